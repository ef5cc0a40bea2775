using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Codec;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A member of the LAN pool that has not left. Secrets is its <see cref="SecretsTag"/>.</summary>
internal sealed record ListedMember(string Name, string Address, bool IsAlive, string Secrets)
{
    public bool IsServer { get; init; }

    public bool Uses(string secret) => SecretsTag.Has(Secrets, secret);
}

/// <summary>Asks the servers of a directory over HTTPS, with its CA and its management token. Failures are IOException.</summary>
internal sealed class ClusterApi(ClusterDirectory directory, TimeProvider time, CancellationToken cancellation)
{
    private static readonly TimeSpan s_greeting = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private KnownAgent? _server;

    /// <summary>The token of all requests. Secret.</summary>
    public string Token { get; set; } = directory.Read(ManagementToken);

    public static ApiAnswer Checked(ApiAnswer answer) => answer.Error is { } error ? throw new IOException(error) : answer;

    /// <summary>Chooses a server that knows a leader. One that goes away, or is stolen, must not get the token.</summary>
    public async Task ConnectAsync(string avoided)
    {
        List<string> errors = [];
        foreach (KnownAgent server in directory.Servers.Where(server => !server.Is(avoided)))
        {
            if (await ProblemOfAsync(server) is not { } problem)
            {
                _server = server;
                return;
            }

            errors.Add($"\n  {server.Host}: {problem}");
        }

        throw new IOException($"No server of the directory answers with a leader:{string.Concat(errors)}\n"
            + "Start the servers, or open port 8501. If their certificates are unknown, -dir names the directory of another cluster.");
    }

    /// <summary>Returns null if a server answers now, and knows a leader.</summary>
    public async Task<string?> ProblemOfAsync(KnownAgent server)
    {
        ApiAnswer leader = await SendAsync(server, HttpMethod.Get, "/v1/status/leader", null, "", s_greeting);
        return leader.Error ?? (leader.Body.AsSpan().StartsWith("\"\""u8) ? "no leader" : null);
    }

    public Task<ApiAnswer> SendAsync(HttpMethod method, string target, byte[]? body = null, string? token = null, KnownAgent? to = null) =>
        SendAsync(to ?? _server!, method, target, body, token ?? Token, s_patience);

    public async Task WriteAsync(HttpMethod method, string target, JsonNode? body = null) =>
        Checked(await SendAsync(method, target, body is null ? null : Encoding.UTF8.GetBytes(body.ToJsonString())));

    public async Task<JsonElement> GetAsync(string target)
    {
        using JsonDocument? json = (await SendAsync(HttpMethod.Get, target)).ReadJson(out string? error);
        return json?.RootElement.Clone() ?? throw new IOException(error);
    }

    /// <summary>Returns an object that is to be changed; null if there is none.</summary>
    public async Task<JsonObject?> FindAsync(string target, string? token = null) =>
        await SendAsync(HttpMethod.Get, target, token: token) is { Status: not (403 or 404) } found
            ? JsonNode.Parse(Checked(found).Body)?.AsObject()
            : null;

    public async Task<List<ListedMember>> MembersAsync()
    {
        const int Alive = 1, Failed = 4;
        List<ListedMember> members = [];
        foreach (JsonElement each in (await GetAsync("/v1/agent/members")).Elements())
        {
            if (each.Number("Status") is not (Alive or Failed))
                continue;
            JsonElement tags = each.Field("Tags");
            var member = new ListedMember(each.Text("Name"), each.Text("Addr"), each.Number("Status") == Alive, tags.Text(SecretsTag.Name));
            members.Add(member with { IsServer = tags.Text("role") == "consul" });
        }

        return members;
    }

    /// <summary>Each request has its own connection, because the CA and the token may change between two.</summary>
    private async Task<ApiAnswer> SendAsync(KnownAgent to, HttpMethod method, string target, byte[]? body, string token, TimeSpan patience)
    {
        string address = $"https://{new IPEndPoint(GoAddress.Parse(to.Address), 8501)}";
        var settings = new ClientSettings { Address = address, CaFile = directory.PathOf(Authority), Token = token };
        if (ConsulClient.Create(settings, out ConsulClient made) is { } error)
            throw new IOException(error);
        using ConsulClient client = made;
        using var timer = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return await client.SendAsync(method, new ApiQuery(target), body is null ? default(ReadOnlyMemory<byte>?) : body, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new ApiAnswer(0, [], $"{address} does not answer");
        }
    }
}
