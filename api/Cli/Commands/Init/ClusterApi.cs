using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A member of a LAN pool. The name of one in another datacenter is NODE.DATACENTER.</summary>
internal sealed record ListedMember(string Name, string Address, bool IsAlive, UsedSecrets Secrets)
{
    /// <summary>Its name in its own datacenter.</summary>
    public string Node { get; init; } = Name;

    /// <summary>True in another datacenter than the asked one.</summary>
    public bool IsForeign => Node != Name;

    public bool IsServer { get; init; }

    public bool HasLeft { get; init; }

    /// <summary>The port of a server.</summary>
    public int Port { get; init; }

    public string Datacenter { get; init; } = "";

    /// <summary>Returns a server of another datacenter that cannot be asked.</summary>
    public static ListedMember AwayServer(string datacenter, string node, string address) =>
        new($"{node}.{datacenter}", address, IsAlive: false, new("", "")) { Node = node, Datacenter = datacenter, IsServer = true };
}

/// <summary>Asks the cluster. Failures are IOException.</summary>
/// <param name="folder">Its CA takes the place of the given one.</param>
/// <param name="given">The agent to ask. Null for the servers of the directory, over HTTPS.</param>
/// <param name="time">Clock.</param>
/// <param name="cancellation">Interrupts the requests.</param>
internal sealed class ClusterApi(WorkFolder? folder, ClientSettings? given, TimeProvider time, CancellationToken cancellation)
{
    public const int Port = 8501;

    /// <summary>In the folder: the certificate and key that follow those of -client-cert in a rotation of the CA.</summary>
    public const string CallerPair = "cli.pem";

    private static readonly TimeSpan s_greeting = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private KnownAgent? _server;

    /// <summary>The token of all requests. Secret.</summary>
    public string Token { get; set; } = given?.Token ?? folder?.Read(ManagementToken) ?? "";

    /// <summary>Null if each server is asked on its own port.</summary>
    public ClientSettings? Given => given;

    public static ApiAnswer Checked(ApiAnswer answer) => answer.Error is { } error ? throw new IOException(error) : answer;

    /// <summary>Chooses a server that knows a leader. One that goes away, or is stolen, must not get the token.</summary>
    public async Task ConnectAsync(string avoided)
    {
        if (given is not null)
        {
            string way = $"Name another agent with {(folder is ClusterDirectory ? "init -adopt " : "")}-http-addr.";
            if (Uri.TryCreate($"http://{given.Address.Split("://")[^1]}", UriKind.Absolute, out Uri? url) && url.IdnHost is [_, ..] host
                && (host == avoided || (folder as ClusterDirectory)?.Servers.Exists(each => each.Is(avoided) && each.Is(host)) == true))
                throw new IOException($"{given.Address} is {avoided} itself, which must not get the token. {way}");
            if (await AskForLeaderAsync(null) is { } problem)
            {
                throw new IOException($"{given.Address} does not answer with a leader: {problem}\n"
                    + $"If its certificate is unknown, name its present CA in -ca-file or CONSUL_CACERT. If it is down: {way}");
            }

            return;
        }

        List<string> errors = [];
        foreach (KnownAgent server in ((ClusterDirectory)folder!).Servers.Where(server => !server.Is(avoided)))
        {
            if (await AskForLeaderAsync(server) is not { } problem)
            {
                _server = server;
                return;
            }

            errors.Add($"\n  {server.Host}: {problem}");
        }

        throw new IOException($"No server of the directory answers with a leader:{string.Concat(errors)}\n"
            + "Start the servers, or open port 8501. If their certificates are unknown, -dir names the directory of another cluster.\n"
            + "If it is an outdated copy, fetch tls/ca.pem from a server, and run init -adopt with that as -ca-file.");
    }

    /// <summary>Returns null if a server answers now, and knows a leader. Where only one agent can be asked, gossip decides.</summary>
    public async Task<string?> ProblemOfAsync(KnownAgent server)
    {
        if (given is null)
            return await AskForLeaderAsync(server);
        if (!(await MembersAsync()).Exists(member => member.Name == server.Node && member.IsAlive))
            return "it is not alive";
        // The API of a hand-made server may be closed to us. The doctor calls its server port, and so knows of a loss before gossip.
        bool Names(JsonElement finding) =>
            (finding.Text("Topic") == Topics.Quorum || finding.Text("Text").StartsWith(Finding.OfServerPort, StringComparison.Ordinal))
            && finding.Field("Nodes").Elements().Any(node => $"{node}" == server.Node);
        return (await GetAsync("/v1/operator/doctor")).Field("Findings").Elements().Where(Names)
            .Select(static finding => CliOutput.Plain(finding.Text("Text"))).FirstOrDefault();
    }

    public Task<ApiAnswer> SendAsync(HttpMethod method, string target, byte[]? body = null, string? token = null, KnownAgent? to = null) =>
        to is not null && given is not null
            ? throw new IOException($"The directory knows no address of the API of {to.Node}.")
            : SendAsync(to ?? _server, method, target, body, token ?? Token, s_patience);

    public async Task WriteAsync(HttpMethod method, string target, JsonNode? body = null) =>
        Checked(await SendAsync(method, target, body is null ? null : Encoding.UTF8.GetBytes(body.ToJsonString())));

    public async Task<JsonElement> GetAsync(string target)
    {
        using JsonDocument? json = (await SendAsync(HttpMethod.Get, target)).ReadJson(out string? error);
        return json?.RootElement.Clone() ?? throw new IOException(error);
    }

    /// <summary>Returns a target for another datacenter; empty means the asked one.</summary>
    public static string In(string datacenter, string path) =>
        datacenter.Length == 0 ? path : $"{path}?dc={Uri.EscapeDataString(datacenter)}";

    /// <summary>Returns an object that is to be changed; null if there is none.</summary>
    public async Task<JsonObject?> FindAsync(string target, string? token = null) =>
        await SendAsync(HttpMethod.Get, target, token: token) is { Status: not (403 or 404) } found
            ? JsonNode.Parse(Checked(found).Body)?.AsObject()
            : null;

    /// <summary>Returns the members that are alive or have failed, and if wanted those that have left.</summary>
    public async Task<List<ListedMember>> MembersAsync(bool withLeft = false) =>
        MembersIn(await GetAsync("/v1/agent/members")).FindAll(member => withLeft || !member.HasLeft);

    /// <summary>Reads a list of members.</summary>
    public static List<ListedMember> MembersIn(JsonElement list)
    {
        const int Alive = 1, Failed = 4;
        List<ListedMember> members = [];
        foreach (JsonElement each in list.Elements())
        {
            JsonElement tags = each.Field("Tags");
            var used = UsedSecrets.Of(name => tags.Text(name) is [_, ..] value ? value : null);
            members.Add(new ListedMember(each.Text("Name"), each.Text("Addr"), each.Number("Status") == Alive, used)
            {
                IsServer = tags.Text("role") == "consul",
                HasLeft = each.Number("Status") is not (Alive or Failed),
                Port = ushort.TryParse(tags.Text("port"), out ushort port) ? port : 0,
                Datacenter = tags.Text("dc"),
            });
        }

        return members;
    }

    /// <summary>Returns the gossip key that most members send with; null if gossip is not encrypted.</summary>
    public async Task<string?> GossipKeyAsync()
    {
        if (!await IsEncryptedAsync())
            return null;
        return KeyringAnswer.Of(Checked(await SendAsync(HttpMethod.Get, "/v1/operator/keyring?local-only=true"))).Pools[0].Primary;
    }

    public async Task<bool> IsEncryptedAsync() => (await GetAsync("/v1/agent/self")).At("Stats", "serf_lan").Text("encrypted") == "true";

    public async Task<bool> IsFederatedAsync() => (await DatacentersAsync()).Count > 1;

    /// <summary>Returns the datacenters with a server that has not left, also the asked one.</summary>
    public async Task<List<string>> DatacentersAsync() =>
        [.. (await GetAsync("/v1/catalog/datacenters")).Elements().Select(static name => $"{name}")];

    /// <summary>Returns null if a server, or else the given agent, knows one.</summary>
    public async Task<string?> AskForLeaderAsync(KnownAgent? server)
    {
        ApiAnswer leader = await SendAsync(server, HttpMethod.Get, "/v1/status/leader", null, "", s_greeting);
        return leader.Error ?? (leader.Body.AsSpan().StartsWith("\"\""u8) ? "no leader" : null);
    }

    /// <summary>Each request has its own connection, because the CA and the token may change between two.</summary>
    private async Task<ApiAnswer> SendAsync(KnownAgent? to, HttpMethod method, string target, byte[]? body, string token, TimeSpan patience)
    {
        ClientSettings settings = given ?? new() { Address = $"https://{new IPEndPoint(GoAddress.Parse(to!.Address), Port)}" };
        settings = settings with { Token = token };
        if (given is null || folder?.Read(Authority).Length > 0)
            settings = settings with { CaFile = folder!.PathOf(Authority), CaPath = null };
        if (folder?.Read(CallerPair).Length > 0)
            settings = settings with { ClientCertificate = folder.PathOf(CallerPair), ClientKey = folder.PathOf(CallerPair) };
        if (ConsulClient.Create(settings, out ConsulClient made) is { } error)
            throw new IOException(error);
        using ConsulClient client = made;
        using var timer = time.Deadline(patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return await client.SendAsync(method, new ApiQuery(target), body is null ? default(ReadOnlyMemory<byte>?) : body, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new ApiAnswer(0, [], $"{settings.Address} does not answer");
        }
    }
}
