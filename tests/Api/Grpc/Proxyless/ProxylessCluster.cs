using System.Collections.Concurrent;
using System.Text;
using Grpc.Core;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>A server and a client agent with access control, whose own tokens may do everything, and gRPC servers to register.</summary>
public sealed class ProxylessCluster : IAsyncLifetime
{
    private const string Settings = """
        {"ports": {"grpc": 8502}, "gossip_lan": {"suspicion_mult": 600},
         "acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root", "default": "root", "agent": "root"}}}
        """;

    private static readonly Marshaller<byte[]> s_bytes = Marshallers.Create(static bytes => bytes, static bytes => bytes);

    private readonly ConcurrentDictionary<string, GrpcRig> _apps = new();
    private AgentCluster? _cluster;

    internal LogLines Log { get; } = new();

    internal HostedAgent Server => _cluster!.Agents[0];

    internal HostedAgent Client => _cluster!.Agents[1];

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, Settings, log: Log);
        await Server.EntryAsync("proxy-defaults", "global", "'Config':{'protocol':'grpc'}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        foreach (GrpcRig app in _apps.Values)
            await app.DisposeAsync();
    }

    /// <summary>Returns a token that may read all nodes, and the services with a prefix.</summary>
    internal async Task<string> TokenAsync(string prefix)
    {
        string rules = $@"service_prefix \'{prefix}\' {{ policy = \'read\' }}\nnode_prefix \'\' {{ policy = \'read\' }}";
        string id = Guid.NewGuid().ToString(), secret = Guid.NewGuid().ToString();
        await Server.WriteAsync("/v1/acl/policy", $"{{'Name':'{id}','Rules':'{rules}'}}");
        await Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{secret}','Policies':[{{'Name':'{id}'}}]}}");
        return secret;
    }

    /// <summary>Starts a real client with the file that the command prints.</summary>
    internal async Task<RealClient> ClientAsync(string library, string token, HostedAgent? agent = null)
    {
        agent ??= Client;
        (int code, string bootstrap, string error) =
            await agent.RunAsync("connect", "grpc-bootstrap", $"-grpc-addr={agent.Address}:8502", $"-token={token}");
        Assert.Equal((0, ""), (code, error));
        return RealClient.Start(library, bootstrap);
    }

    /// <summary>Registers or changes an instance, which answers with its name. It has a tag of that name.</summary>
    internal Task InstanceAsync(string service, string name, string status = "passing", string more = "") => Server.WriteAsync(
        "/v1/catalog/register",
        $$"""
        {'Node':'{{service}}-{{name}}','Address':'127.0.0.1','Check':{'Name':'up','Status':'{{status}}','ServiceID':'{{service}}'},
         'Service':{ {{more}} 'Service':'{{service}}','Port':{{_apps.GetOrAdd(name, Serve).EndPoint.Port}},'Tags':['{{name}}'] } }
        """);

    /// <summary>Writes a resolver with one subset for each of these tags.</summary>
    internal Task SubsetsAsync(string service, string more, params string[] tags) => Server.EntryAsync(
        "service-resolver",
        service,
        $"{more} 'Subsets':{{ {string.Join(',', tags.Select(static tag => $"'{tag}':{{'Filter':'{tag} in Service.Tags'}}"))} }}");

    internal Task UntilLoggedAsync(params string[] parts) => Client.UntilAsync(
        () => Task.FromResult(Log.All.Any(line => parts.All(line.Contains))), $"line with {string.Join(" and ", parts)}");

    /// <summary>Methods: Who and Other return the instance's name, Shaky fails once before it does, and Hang never answers.</summary>
    private static GrpcRig Serve(string name)
    {
        byte[] answer = Encoding.UTF8.GetBytes(name);
        static Method<byte[], byte[]> Named(string method) => new(MethodType.Unary, "test.Names", method, s_bytes, s_bytes);
        return GrpcRig.Start(ServerServiceDefinition.CreateBuilder()
            .AddMethod(Named("Who"), (byte[] _, ServerCallContext _) => Task.FromResult(answer))
            .AddMethod(Named("Other"), (byte[] _, ServerCallContext _) => Task.FromResult(answer))
            .AddMethod(Named("Shaky"), (byte[] _, ServerCallContext call) => call.RequestHeaders.Get("grpc-previous-rpc-attempts") is null
                ? throw new RpcException(new Status(StatusCode.ResourceExhausted, "try again"))
                : Task.FromResult(answer))
            .AddMethod(Named("Hang"), async (byte[] _, ServerCallContext call) =>
            {
                await Task.Delay(Timeout.Infinite, call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return call.Deadline < DateTime.MaxValue ? throw new RpcException(new Status(StatusCode.DeadlineExceeded, "")) : answer;
            })
            .Build());
    }
}
