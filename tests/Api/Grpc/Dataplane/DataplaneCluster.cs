using System.Text.Json;
using Google.Protobuf;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Dataplane;

/// <summary>
/// Two servers and a client agent that deny by default. Their default token may do everything, so a call that gets it by mistake is seen.
/// The service web runs on node n1 with a sidecar, and the auth method j gives the team web the identity web.
/// </summary>
public sealed class DataplaneCluster : IAsyncLifetime
{
    public const string DnsToken = "0d000000-0000-0000-0000-000000000001";
    public const string NodeId = "0d000000-0000-0000-0000-000000000002";

    private const string Settings = $$$"""
        {"ports": {"grpc": 8502}, "gossip_lan": {"suspicion_mult": 600}, "connect": {"enabled": true},
         "advertise_addr_wan": "192.0.2.1",
         "acl": {"enabled": true, "default_policy": "deny",
                 "tokens": {"initial_management": "root", "default": "root", "dns": "{{{DnsToken}}}"}} }
        """;

    private AgentCluster? _cluster;

    internal IReadOnlyList<HostedAgent> Servers => [.. _cluster!.Agents.Where(static agent => agent.IsServer)];

    internal HostedAgent Follower { get; private set; } = null!;

    internal HostedAgent Client => _cluster!.Agents[2];

    internal LogLines Log { get; } = new(Microsoft.Extensions.Logging.LogLevel.Warning);

    internal static string Bearer(string team) =>
        TestTokens.Sign($$"""{"iat":{{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}},"exp":4000000000,"team":"{{team}}"}""");

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(servers: 2, clients: 1, Settings, log: Log);
        HostedAgent leader = await _cluster.LeaderAsync();
        Follower = Servers.First(server => server != leader);
        await Follower.UntilBodyAsync("/v1/connect/ca/roots", "ActiveRootID");
        await PutAsync("config", """
            {"Kind":"proxy-defaults","Name":"global","Config":{"central":[1,{"a":true}],"both":"central"},"AccessLogs":{"Enabled":true}}
            """);
        await PutAsync("config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        await RegisterAsync("""{"Service":"web","Port":80}""");
        await RegisterAsync("""{"Service":"db","Port":81}""");
        await RegisterAsync("""{"Kind":"ingress-gateway","ID":"in-1","Service":"in","Port":82}""");
        await RegisterAsync("""
            {"Kind":"connect-proxy","ID":"web-1-proxy","Service":"web-proxy","Port":83,
             "Proxy":{"DestinationServiceName":"web","Config":{"both":"own"}}}
            """);
        await PutAsync("acl/auth-method", JsonSerializer.Serialize(new
        {
            Name = "j",
            Type = "jwt",
            Config = new { JWTValidationPubKeys = new[] { TestTokens.PublicPem }, ClaimMappings = new { team = "team" } },
        }));
        await PutAsync("acl/binding-rule", """{"AuthMethod":"j","Selector":"value.team==web","BindType":"service","BindName":"web"}""");
        await TokenAsync("""node_prefix "" { policy = "read" } service "web" { policy = "read" }""", DnsToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }

    internal Task<HostedAgent> AddClientAsync(string settings) => _cluster!.AddAsync(isServer: false, settings: settings);

    /// <summary>A write of the operator that must succeed.</summary>
    internal async Task<Reply> PutAsync(string path, string body)
    {
        Reply reply = await Follower.SendAsync("PUT", $"/v1/{path}", body);
        Assert.True(reply.Status == 200, $"{path}: {reply.Status} {reply.Body}");
        return reply;
    }

    /// <summary>Creates a token with these rules, and waits until all servers have it.</summary>
    internal async Task<string> TokenAsync(string rules = "", string? secret = null)
    {
        secret ??= Guid.NewGuid().ToString();
        await PutAsync("acl/policy", JsonSerializer.Serialize(new { Name = $"p-{secret}", Rules = rules }));
        await PutAsync("acl/token", $$"""{"SecretID":"{{secret}}","Policies":[{"Name":"p-{{secret}}"}]}""");
        foreach (HostedAgent server in Servers)
            await server.UntilBodyAsync($"/v1/acl/token/self?token={secret}", secret);
        return secret;
    }

    internal async Task DeleteAsync(string token)
    {
        JsonElement own = await Follower.JsonAsync($"/v1/acl/token/self?token={token}");
        Assert.Equal(200, (await Follower.SendAsync("DELETE", $"/v1/acl/token/{own.GetProperty("AccessorID")}")).Status);
    }

    /// <summary>Calls a method of the package hashicorp.consul at the follower.</summary>
    internal Task<GrpcReply> CallAsync(string method, IMessage request, string token = "", HostedAgent? agent = null) =>
        GrpcCall.UnaryAsync(GrpcCall.At(agent ?? Follower), $"/hashicorp.consul.{method}", request, token);

    internal async Task<GrpcCall> WatchAsync(string method, IMessage request, string token)
    {
        GrpcCall call = GrpcCall.Open(GrpcCall.At(Follower), $"/hashicorp.consul.{method}", token);
        await call.SendAsync(request);
        await call.CompleteAsync();
        return call;
    }

    private Task<Reply> RegisterAsync(string service) =>
        PutAsync("catalog/register", $$"""{"ID":"{{NodeId}}","Node":"n1","Address":"10.0.0.1","Service":{{service}}}""");
}

/// <summary>The tests that share it.</summary>
[CollectionDefinition(nameof(DataplaneCluster))]
public sealed class WithDataplaneCluster : ICollectionFixture<DataplaneCluster>;

/// <summary>Names of methods below the package hashicorp.consul.</summary>
internal static class Methods
{
    public const string WatchServers = "serverdiscovery.ServerDiscoveryService/WatchServers";
    public const string Features = "dataplane.DataplaneService/GetSupportedDataplaneFeatures";
    public const string Bootstrap = "dataplane.DataplaneService/GetEnvoyBootstrapParams";
    public const string Login = "acl.ACLService/Login";
    public const string Logout = "acl.ACLService/Logout";
    public const string WatchRoots = "connectca.ConnectCAService/WatchRoots";
    public const string Sign = "connectca.ConnectCAService/Sign";
    public const string Query = "dns.DNSService/Query";
}
