using System.Text.Json;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>Where a proxy is registered, and where its Envoy connects.</summary>
public enum Place
{
    Client,
    Server,
    Catalog,
}

/// <summary>A server and a client agent with ACLs. Their default token may do all, which no stream must profit from.</summary>
public sealed class EnvoyMesh : IAsyncLifetime
{
    internal const string Settings = """
        {"ports": {"grpc": 8502}, "gossip_lan": {"probe_interval": "5s", "probe_timeout": "3s", "suspicion_mult": 6},
         "connect": {"test_ca_leaf_root_change_spread": "100ms"},
         "telemetry": {"prometheus_retention_time": "1h", "disable_hostname": true},
         "acl": {"enabled": true, "default_policy": "deny", "token_ttl": "1ms",
                 "tokens": {"initial_management": "root", "default": "root"}}}
        """;

    private static int s_number;

    private AgentCluster _cluster = null!;

    internal LogLines Log { get; } = new();

    internal HostedAgent Server => _cluster.Agents[0];

    internal HostedAgent Client => _cluster.Agents[1];

    /// <summary>A name that no other test has.</summary>
    internal static string Fresh(string name) => $"{name}{Interlocked.Increment(ref s_number)}x";

    /// <summary>A token with the identities of services.</summary>
    internal static async Task<(string Secret, string Accessor)> TokenAsync(HostedAgent agent, params string[] services)
    {
        string identities = string.Join(',', services.Select(static service => $"{{'ServiceName':'{service}'}}"));
        Reply made = await agent.WriteAsync("/v1/acl/token", $"{{'ServiceIdentities':[{identities}]}}");
        JsonElement token = JsonDocument.Parse(made.Bytes).RootElement;
        return (token.GetProperty("SecretID").GetString()!, token.GetProperty("AccessorID").GetString()!);
    }

    internal static Task CatalogAsync(HostedAgent agent, string node, string address, string service) =>
        agent.WriteAsync("/v1/catalog/register", $"{{'Node':'{node}','Address':'{address}','Service':{{ {service} }} }}");

    public async ValueTask InitializeAsync() => _cluster = await AgentCluster.StartAsync(1, 1, Settings, log: Log);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    internal async Task<HostedAgent> AddClientAsync(string settings)
    {
        HostedAgent added = await _cluster.AddAsync(isServer: false, more: settings);
        await _cluster.WaitUntilWholeAsync();
        return added;
    }

    /// <summary>A proxy with a new service and token. It is not registered yet.</summary>
    internal async Task<MeshedProxy> ProxyAsync(Place place)
    {
        string service = Fresh("web");
        (string secret, string accessor) = await TokenAsync(Server, service);
        string node = place == Place.Catalog ? $"node-{service}" : "";
        return new MeshedProxy(place == Place.Client ? Client : Server, node, service, secret, accessor);
    }

    /// <summary>Registers an instance of a service in the mesh.</summary>
    internal Task InstanceAsync(string service, string address) => CatalogAsync(Server, $"{service}-{address.Replace('.', '-')}", address,
        $"'Kind':'connect-proxy','Service':'{service}-proxy','Port':21000,'Proxy':{{'DestinationServiceName':'{service}'}}");

    /// <summary>Waits for the lines of the log that have all parts.</summary>
    internal async Task<string[]> LinesAsync(params string[] parts)
    {
        string[] Lines() => [.. Log.All.Where(line => parts.All(part => line.Contains(part, StringComparison.Ordinal)))];
        await Server.UntilAsync(() => Task.FromResult(Lines().Length > 0), $"line with {string.Join(", ", parts)}");
        return Lines();
    }
}

/// <summary>One proxy of a test.</summary>
/// <param name="Agent">Serves its Envoy.</param>
/// <param name="Node">Its node in the catalog; empty if it is registered with the agent.</param>
/// <param name="Service">What it stands for.</param>
/// <param name="Token">Has the identity of that service.</param>
/// <param name="Accessor">Of that token.</param>
internal sealed record MeshedProxy(HostedAgent Agent, string Node, string Service, string Token, string Accessor)
{
    public string Id { get; init; } = $"{Service}-sidecar-proxy";

    /// <summary>The token of a registration with an agent.</summary>
    public string RegistrationToken { get; init; } = Token;

    public static string Upstreams(params string[] services) => "'Upstreams':["
        + string.Join(',', services.Select(static (name, i) => $"{{'DestinationName':'{name}','LocalBindPort':{9100 + i}}}")) + "]";

    public Task RegisterAsync(string proxy = "'LocalServicePort':8080", int port = 21000) => RegisterAsync(
        $"{Service}-sidecar-proxy", $"'Kind':'connect-proxy','Port':{port},'Proxy':{{'DestinationServiceName':'{Service}',{proxy} }}");

    public Task RegisterGatewayAsync(string kind) => RegisterAsync(Service, $"'Kind':'{kind}-gateway','Port':8443");

    public Task DeregisterAsync() => Node.Length == 0
        ? Agent.WriteAsync($"/v1/agent/service/deregister/{Id}")
        : Agent.WriteAsync("/v1/catalog/deregister", $"{{'Node':'{Node}','ServiceID':'{Id}'}}");

    public ScriptedEnvoy Connect(string? token = null) => new(GrpcCall.At(Agent), Id, token ?? Token, Node);

    /// <summary>Connects an Envoy, and waits until it has its listeners.</summary>
    public async Task<ScriptedEnvoy> StartAsync(string? token = null)
    {
        ScriptedEnvoy envoy = Connect(token);
        await envoy.StartAsync();
        return envoy;
    }

    private Task RegisterAsync(string name, string fields) => Node.Length == 0
        ? Agent.RegisterAsync(name, $"'ID':'{Id}','Address':'{Agent.Address}',{fields}", RegistrationToken)
        : EnvoyMesh.CatalogAsync(Agent, Node, "10.0.0.1", $"'ID':'{Id}','Service':'{name}',{fields}");
}
