using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Http;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.Move;
using Praetor.Runtime.Datacenters;
using Praetor.Transport.Http1;

namespace Praetor.Api.Move;

/// <summary>A server in Consul's Raft configuration.</summary>
internal sealed record ConsulServer(string Id, string Node, string Address, bool IsVoter, bool IsLeader);

/// <summary>
/// Praetor's own requests to the Consul agent beside it. They throw <see cref="IOException"/> without a usable answer, and
/// <see cref="PermissionDeniedException"/> if Consul refuses the token. Thread-safe.
/// </summary>
internal sealed class ConsulApi(ChildConnections connections)
{
    /// <summary>Returns the first two numbers of a version such as v1.15.0-dev; null if it has another form.</summary>
    public static Version? ReleaseOf(string version) =>
        Version.TryParse(string.Join('.', version.TrimStart('v').Split('.').Take(2)), out Version? release) ? release : null;

    /// <summary>Sends a request, and returns any answer: a <see cref="DatacenterCall"/>.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        var body = new ArrayBufferWriter<byte>();
        (int status, HeaderList headers) = await SendAsync(request, _ => body, cancellation).ConfigureAwait(false);
        _ = long.TryParse(headers.First(HeaderNames.Index), CultureInfo.InvariantCulture, out long index);
        return new DatacenterAnswer(status, index, body.WrittenMemory);
    }

    /// <summary>Returns any answer with its headers, for a client.</summary>
    public async Task<HeldAnswer> FetchAsync(string method, string target, string token, CancellationToken cancellation)
    {
        using var body = new PooledBuffer();
        var request = new DatacenterRequest(method, target) { Token = token };
        (int status, HeaderList headers) = await SendAsync(request, _ => body, cancellation).ConfigureAwait(false);
        return body.Length <= HeldAnswer.MaxBytes ? new(status, headers, body.Span.ToArray()) : HeldAnswer.TooLong;
    }

    /// <summary>Demands a management token: only that sees the secrets of tokens. In doubt, a snapshot decides.</summary>
    public async Task JudgeAsync(string token, CancellationToken cancellation)
    {
        var request = new DatacenterRequest("GET", $"/v1/acl/token/{AclBuiltIn.AnonymousAccessor}") { Token = token };
        DatacenterAnswer answer = await AskAsync(request, cancellation).ConfigureAwait(false);
        bool isClear = answer.Status == 200 ? answer.Text.Contains("\"SecretID\":\"anonymous\"", StringComparison.Ordinal)
            : answer.Status == 401 && answer.Text.Contains("ACL support disabled", StringComparison.Ordinal);
        if (!isClear)
            await SaveAsync(token, isStale: true, Stream.Null, cancellation).ConfigureAwait(false);
    }

    /// <summary>True if the server beside this one knows a leader, which may be itself.</summary>
    public Task<bool> HasLeaderAsync(CancellationToken cancellation) =>
        ReadAsync("/v1/status/leader", "", static json => json.GetString() is [_, ..], cancellation);

    /// <summary>Writes a snapshot. A stale one needs no leader.</summary>
    public async Task SaveAsync(string token, bool isStale, Stream archive, CancellationToken cancellation)
    {
        var request = new DatacenterRequest("GET", isStale ? "/v1/snapshot?stale" : "/v1/snapshot") { Token = token };
        var error = new ArrayBufferWriter<byte>();
        PipeWriter writer = PipeWriter.Create(archive, new StreamPipeWriterOptions(leaveOpen: true));
        (int status, _) = await SendAsync(request, answered => answered == 200 ? writer : error, cancellation).ConfigureAwait(false);
        await writer.CompleteAsync().ConfigureAwait(false);
        Demand(request, new DatacenterAnswer(status, 0, error.WrittenMemory));
    }

    /// <summary>Makes a read that only a leader with a quorum can answer.</summary>
    public Task<bool> ConfirmLeaderAsync(string token, CancellationToken cancellation) =>
        ReadAsync("/v1/catalog/node/praetor-move?consistent", token, static _ => true, cancellation);

    /// <summary>Returns the RPC addresses of Consul's voters. It needs no token.</summary>
    public Task<string[]> PeersAsync(CancellationToken cancellation) => ReadAsync<string[]>(
        "/v1/status/peers", "", static json => [.. Items(json).Select(static each => each.Json.GetString() ?? "")], cancellation);

    /// <summary>Returns the latest configuration of the server beside this one.</summary>
    public Task<ConsulServer[]> ServersAsync(string token, CancellationToken cancellation) => ReadAsync<ConsulServer[]>(
        "/v1/operator/raft/configuration?stale", token,
        static json => [.. Items(json.GetProperty("Servers"u8)).Select(static each => new ConsulServer(
            each.Text("ID"), each.Text("Node"), each.Text("Address"), each.Is("Voter"), each.Is("Leader")))], cancellation);

    /// <summary>Returns what the server beside this one tells of its Raft. The term is read last.</summary>
    public async Task<ConsulRaft> RaftAsync(string token, CancellationToken cancellation)
    {
        ConsulServer[] servers = await ServersAsync(token, cancellation).ConfigureAwait(false);
        string[] IdsOf(bool voters) => [.. servers.Where(each => each.IsVoter == voters).Select(static each => each.Id)];
        return await ReadAsync("/v1/agent/self", token, json =>
        {
            var raft = new Item(json.GetProperty("Stats"u8).GetProperty("raft"u8));
            long Number(string name) => long.Parse(raft.Text(name), CultureInfo.InvariantCulture);
            return new ConsulRaft(raft.Text("state") == "Leader", Number("last_log_term"), IdsOf(voters: true), IdsOf(voters: false))
            {
                LastLogIndex = Number("last_log_index"),
                CommitIndex = Number("commit_index"),
                AppliedIndex = Number("applied_index"),
            };
        }, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the members of a pool that have not left.</summary>
    public Task<Member[]> MembersAsync(string token, bool isWan, CancellationToken cancellation) => ReadAsync<Member[]>(
        isWan ? "/v1/agent/members?wan=1" : "/v1/agent/members", token,
        static json => [.. Items(json).Select(MemberOf).Where(static each => each.Status is MemberStatus.Alive or MemberStatus.Failed)],
        cancellation);

    /// <summary>Returns true if this Consul supports Envoys that Praetor refuses. Without a gRPC port it lists none.</summary>
    public Task<bool> TakesOldEnvoysAsync(string token, CancellationToken cancellation) => ReadAsync("/v1/agent/self", token, static json =>
    {
        static bool IsBelow(string version, Version least) => !(ReleaseOf(version) >= least);
        return Items(json.Field("xDS").Field("SupportedProxies").Field("envoy")) is { Count: > 0 } envoys
            ? envoys.Exists(static each => IsBelow(each.Json.AsText(), XdsNode.OldestEnvoy))
            : IsBelow(json.Field("Config").Text("Version"), new Version(1, 23));
    }, cancellation);

    /// <summary>Returns the checks of the agent.</summary>
    public Task<ConsulCheck[]> ChecksAsync(string token, CancellationToken cancellation) =>
        ReadAsync<ConsulCheck[]>("/v1/agent/checks", token, static json => [.. Items(json).Select(static each => new ConsulCheck(
            each.Text("CheckID"), each.Text("Name"), each.Text("ServiceID"), each.Text("Status"), each.Text("Type"), each.Text("Notes")))],
            cancellation);

    private static Member MemberOf(Item member)
    {
        var tags = new Dictionary<string, string>();
        foreach (JsonProperty tag in member.Json.GetProperty("Tags"u8).EnumerateObject())
            tags[tag.Name] = tag.Value.GetString() ?? "";
        return new Member
        {
            Name = member.Text("Name"),
            Addr = member.Text("Addr"),
            Port = member.Json.GetProperty("Port"u8).GetInt32(),
            Status = (MemberStatus)member.Json.GetProperty("Status"u8).GetInt32(),
            Tags = tags,
        };
    }

    private static List<Item> Items(JsonElement list)
    {
        List<Item> items = [];
        if (list.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty each in list.EnumerateObject())
                items.Add(new Item(each.Value));
        }
        else if (list.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined))
        {
            foreach (JsonElement each in list.EnumerateArray())
                items.Add(new Item(each));
        }

        return items;
    }

    private static void Demand(DatacenterRequest request, DatacenterAnswer answer)
    {
        if (answer.Status == 200)
            return;
        string text = $"Consul answers {request} with {answer.Status}: {answer.Text.Trim()}";
        throw answer.Status == 403 || RequestFailure.OfWire(text).IsOfToken
            ? new PermissionDeniedException(text)
            : new IOException(text);
    }

    private async Task<T> ReadAsync<T>(string target, string token, Func<JsonElement, T> read, CancellationToken cancellation)
    {
        var request = new DatacenterRequest("GET", target) { Token = token };
        DatacenterAnswer answer = await AskAsync(request, cancellation).ConfigureAwait(false);
        Demand(request, answer);
        try
        {
            using JsonDocument json = JsonDocument.Parse(answer.Body);
            return read(json.RootElement);
        }
        catch (Exception odd) when (odd is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new IOException($"Consul's answer to {request} has an unknown form: {odd.Message}", odd);
        }
    }

    private async Task<(int Status, HeaderList Headers)> SendAsync(
        DatacenterRequest request, Func<int, IBufferWriter<byte>> bodyOf, CancellationToken cancellation)
    {
        if (request.Token.Any(char.IsControl))
            throw new UnknownTokenException();
        string head = $"{request} HTTP/1.1\r\nHost: localhost\r\nX-Consul-Token: {request.Token}\r\nContent-Length: {request.Body.Length}";
        byte[] sent = [.. Encoding.UTF8.GetBytes(head), .. "\r\n\r\n"u8, .. request.Body.Span];
        using ChildConnection child = await connections.OpenAsync(cancellation).ConfigureAwait(false);
        using CancellationTokenRegistration ending = cancellation.Register(child.Socket.Abort);
        try
        {
            if (!await child.Socket.SendAsync(sent).ConfigureAwait(false)
                || !await child.ReadHeadAsync(request.Method).ConfigureAwait(false))
                throw new IOException($"Consul did not answer {request}");
            // The limit cuts only the PooledBuffer of FetchAsync.
            await child.CopyBodyAsync(bodyOf(child.Head.Status), HeldAnswer.MaxBytes).ConfigureAwait(false);
            return (child.Head.Status, child.Head.Headers);
        }
        finally
        {
            // Callers must not go on on an event loop.
            await Task.Yield();
        }
    }

    private sealed record Item(JsonElement Json)
    {
        public string Text(string name) => Json.GetProperty(name).GetString() ?? "";

        public bool Is(string name) => Json.GetProperty(name).GetBoolean();
    }
}
