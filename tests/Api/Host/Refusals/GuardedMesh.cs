using System.Text.Json;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host.Gateways;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Refusals;

/// <summary>
/// Three HTTP services at one agent, which <c>web</c> may call: <c>inside</c> has a proxy in the agent, <c>outside</c> runs
/// <c>connect proxy</c>, and <c>envoy</c> has the model of Envoy. They share one token, and the agent has that of its node.
/// </summary>
internal sealed class GuardedMesh : IAsyncDisposable
{
    public const string AllPass = "200 200 200";

    /// <summary>The proxy inside the agent judges each call. The others have closed their ports.</summary>
    public const string AllRefuse = "403 closed closed";

    public const string Secret = "11111111-0000-4000-8000-000000000001", Accessor = "11111111-0000-4000-8000-000000000002";
    public const string Rules = @"service_prefix \'\' { policy = \'write\' }\nnode_prefix \'\' { policy = \'read\' }";

    private const string AgentSecret = "22222222-0000-4000-8000-000000000001";

    /// <summary>
    /// An agent keeps a token for 30 s, and checks that of an idle stream once a minute. The first check may come too early.
    /// </summary>
    private const int ReportSeconds = 180;

    private static readonly string[] s_services = ["inside", "outside", "envoy"];

    private readonly NamedApp _app = new("app");
    private readonly Dictionary<string, int> _ports = s_services.ToDictionary(static name => name, static _ => MeshSteps.NextPort());
    private Func<Stream, Task<Stream>> _asWeb = null!;
    private RunningProxy _outside = null!;
    private string _policy = "";

    public AgentCluster Cluster { get; private set; } = null!;

    public HostedAgent Server => Cluster.Agents[0];

    /// <summary>Has the three services.</summary>
    public HostedAgent Agent => Cluster.Agents[^1];

    public LiveEnvoy Envoy { get; private set; } = null!;

    public static string SettingsOf(string acl = "", string more = "") => MeshSteps.Settings(
        $"{more} 'ports':{{'grpc':8502}},'acl':{{'enabled':true,'default_policy':'deny',{acl}"
        + $"'tokens':{{'initial_management':'root','default':'root','replication':'root','agent':'{AgentSecret}'}} }},");

    /// <param name="clients">0 to have the services at the server.</param>
    /// <param name="acl">Further members of that block, with a comma after each.</param>
    /// <param name="beforeToken">Runs before the token of the services exists. Optional.</param>
    public static async Task<GuardedMesh> StartAsync(int clients = 1, string acl = "", Func<GuardedMesh, Task>? beforeToken = null)
    {
        var mesh = new GuardedMesh { Cluster = await AgentCluster.StartAsync(1, 0, SettingsOf(acl)) };
        await mesh.PrepareAsync();
        if (clients > 0)
            await mesh.Cluster.AddAsync(isServer: false);
        await mesh.Cluster.WaitUntilWholeAsync();
        await (beforeToken?.Invoke(mesh) ?? Task.CompletedTask);
        await mesh.CreateTokenAsync();
        await mesh.ServeAsync();
        return mesh;
    }

    /// <summary>The same in a cluster that somebody else has started, and whose primary datacenter is prepared.</summary>
    public static async Task<GuardedMesh> InAsync(AgentCluster cluster, GuardedMesh primary)
    {
        var mesh = new GuardedMesh { Cluster = cluster, _policy = primary._policy };
        await mesh.ServeAsync();
        return mesh;
    }

    public Task CreateTokenAsync(string secret = Secret, string accessor = Accessor) =>
        Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{secret}','AccessorID':'{accessor}','Policies':[{{'Name':'job'}}]}}");

    public Task DeleteTokenAsync() => Server.WriteAsync($"/v1/acl/token/{Accessor}", method: "DELETE");

    public Task SetPolicyAsync(string rules) => Server.WriteAsync($"/v1/acl/policy/{_policy}", $"{{'Name':'job','Rules':'{rules}'}}");

    /// <summary>Writes the intentions of all three, as <c>name=action</c>.</summary>
    public async Task IntendAsync(params string[] sources)
    {
        string list = string.Join(',', sources.Select(static each => $"{{'Name':'{each.Replace("=", "','Action':'")}'}}"));
        foreach (string service in s_services)
            await Server.EntryAsync("service-intentions", service, $"'Sources':[{list}]");
    }

    public async Task RegisterAsync(string token)
    {
        foreach ((string service, int port) in _ports)
        {
            string place = service == "inside" ? "" : ",'Meta':{'proxy':'external'}";
            await Agent.RegisterAsync(service, $"'Port':{_app.Port},'Connect':{{'SidecarService':{{'Address':'{Agent.Address}',"
                + $"'Port':{port},{MeshSteps.Passing}{place} }} }}", token);
        }
    }

    /// <summary>Returns how a call of <c>web</c> to each of the three ends.</summary>
    public async Task<string> CallAsync()
    {
        async Task<string> ToAsync(string service) => (await Agent.CallAsync(_ports[service], secure: _asWeb)).Split(' ')[0];
        return $"{await ToAsync("inside")} {await ToAsync("outside")} {(Envoy.Call("web") is > 0 and int status ? status : "closed")}";
    }

    /// <summary>Opens a connection of <c>web</c>, and returns how to make a request on it. That gives 0 if there is no answer.</summary>
    public Func<Task<int>> Pool(string service, Version version)
    {
        bool hasConnected = false;
        var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync });
        return async () =>
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, "http://any/") { Version = version };
                request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
                using HttpResponseMessage answer = await client.SendAsync(request);
                return (int)answer.StatusCode;
            }
            catch (HttpRequestException)
            {
                return 0;
            }
        };

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
        {
            if (Interlocked.Exchange(ref hasConnected, true))
                throw new IOException("the connection has ended");
            var connection = new System.Net.Sockets.TcpClient();
            await connection.ConnectAsync(Agent.Address, _ports[service], cancellation);
            return await _asWeb(connection.GetStream());
        }
    }

    public Task UntilAsync(string expected) => GatewaySteps.UntilAsync(expected, CallAsync);

    /// <summary>Waits until the leader has a report with a part from each of some services. No call may fail meanwhile.</summary>
    public async Task UntilReportedAsync(string part, string services = "inside outside envoy", string calls = AllPass)
    {
        foreach (string service in services.Split(' '))
            await MeshSteps.UntilTextAsync(async () => await ReportAsync(service, calls), part, ReportSeconds);
    }

    /// <summary>Waits until each of the three has reported a refusal, with the usual protection.</summary>
    public async Task UntilRefusedAsync()
    {
        await UntilReportedAsync("\"Protection\":\"Followed\"", "inside");
        await UntilReportedAsync("\"Protection\":\"Watched\"", "outside envoy");
    }

    /// <summary>Makes calls, which must all pass, until the Envoy has been turned away so many more times.</summary>
    public async Task CallWhileEnvoyRetriesAsync(int times)
    {
        for (int before = Envoy.Ends.Length; Envoy.Ends.Length < before + times; await Task.Delay(50))
            Assert.Equal(AllPass, await CallAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _outside.DisposeAsync();
        await Envoy.DisposeAsync();
        await Cluster.DisposeAsync();
        _app.Dispose();
    }

    private async Task<string> ReportAsync(string service, string calls)
    {
        Assert.Equal(calls, await CallAsync());
        return (await Server.GetAsync($"/v1/internal/mesh/live/{service}")).Body;
    }

    private async Task PrepareAsync()
    {
        string nodes = @"service_prefix \'\' { policy = \'read\' }\nnode_prefix \'\' { policy = \'write\' }";
        await Server.WriteAsync("/v1/acl/policy", $"{{'Name':'agent','Rules':'{nodes}'}}");
        await Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{AgentSecret}','Policies':[{{'Name':'agent'}}]}}");
        Reply policy = await Server.WriteAsync("/v1/acl/policy", $"{{'Name':'job','Rules':'{Rules}'}}");
        _policy = JsonDocument.Parse(policy.Bytes).RootElement.GetProperty("ID").GetString()!;
        await Server.EntryAsync("proxy-defaults", "global", "'Config':{'protocol':'http'}");
        await IntendAsync("web=allow");
    }

    private async Task ServeAsync()
    {
        await RegisterAsync(Secret);
        _asWeb = await Agent.TlsAsAsync("web", "any");
        _outside = new RunningProxy(Agent, $"-sidecar-for=outside -token={Secret}");
        Envoy = new LiveEnvoy(GrpcCall.At(Agent), "envoy-sidecar-proxy", Secret);
        await UntilAsync(AllPass);
        // By its first report, the proxy outside has had its mark for a while.
        await UntilReportedAsync("\"leaf/outside\"", "outside");
    }
}
