using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Executable.Transparent;

/// <summary>
/// Two network namespaces with a cable between them. The pod (10.9.0.2) has the service web with a transparent sidecar in a process of its own. The node (10.9.0.1) has the agent,
/// which runs the sidecar of pay and a terminating gateway. Services answer with the address of their machine and that of the caller. Proxies run as root, and callers as another user.
/// </summary>
public sealed class TwoMachines : IAsyncLifetime
{
    internal const string Applied = "Successfully applied traffic redirection rules";

    private const string Agent = "-http-addr=10.9.0.1:8500";
    private const string Curl = "curl -qs --noproxy '*' -m 20";
    private const string App = """
        python3 -c 'from http.server import *
        from socketserver import ThreadingTCPServer
        class Echo(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200); self.end_headers()
                self.wfile.write(("NAME from " + self.client_address[0]).encode())
        ThreadingTCPServer(("", 80), Echo).serve_forever()'
        """;

    private readonly TemporaryDirectory _directory = new();
    private NetworkNamespace? _node, _pod;

    internal NetworkNamespace Node => OrSkip(_node);

    internal NetworkNamespace Pod => OrSkip(_pod);

    public async ValueTask InitializeAsync()
    {
        if ((_node = await NetworkNamespace.TryMakeAsync()) is null || (_pod = await NetworkNamespace.TryMakeAsync()) is null)
            return;
        Assert.Equal("", await Node.RunAsync($"ip link add name cable type veth peer name cable netns {Pod.HolderId}; ip address add 10.9.0.1/24 dev cable; ip link set cable up; ip address add 192.0.2.7 dev lo"));
        Assert.Equal("", await Pod.RunAsync("ip address add 10.9.0.2/24 dev cable; ip link set cable up; ip route add default via 10.9.0.1"));
        Node.Start(App.Replace("NAME", "node", StringComparison.Ordinal));
        Pod.Start(App.Replace("NAME", "pod", StringComparison.Ordinal));
        Node.Start($"{Repository.Program} agent -dev -node=node -bind=10.9.0.1 -client=10.9.0.1");
        await WriteAsync("{'Kind':'mesh'}");
        foreach (string service in new[]
        {
            "{'Name':'out','Kind':'terminating-gateway','Port':8443}",
            "{'Name':'pay-proxy','Kind':'connect-proxy','Port':21000,'Proxy':{'DestinationServiceName':'pay','LocalServicePort':80,'Upstreams':[{'DestinationName':'web','LocalBindPort':9000}]}}",
            """
            {'Name':'web-proxy','Kind':'connect-proxy','Address':'10.9.0.2','Port':21000,'Meta':{'proxy':'external'},
             'Proxy':{'DestinationServiceName':'web','LocalServicePort':80,'Mode':'transparent','TransparentProxy':{'OutboundListenerPort':15002},'Expose':{'Paths':[{'Path':'/health','LocalPathPort':80,'ListenerPort':21500}]}}}
            """,
        })
        {
            Assert.Equal("", await PutAsync("agent/service/register", service));
        }

        Pod.Start($"{Repository.Program} connect proxy {Agent} -proxy-id=web-proxy");
        await UntilAsync("pod from 127.0.0.1", () => CallAsync(Node, "127.0.0.1:9000"));
    }

    public ValueTask DisposeAsync()
    {
        _pod?.Dispose();
        _node?.Dispose();
        _directory.Dispose();
        return default;
    }

    /// <summary>Removes all rules of the pod.</summary>
    internal Task ClearAsync() => Pod.RunAsync("iptables -t nat -F CONSUL_PROXY_INBOUND; iptables -t nat -F CONSUL_PROXY_OUTPUT; nft delete table ip praetor");

    /// <summary>Runs the command on the node for the pod. It finds only one of the two tools.</summary>
    internal async Task RedirectAsync(string tool, string flags) => Assert.Equal(Applied, await Node.RunAsync($"""
        tools={_directory.Path}/{tool}; mkdir -p $tools; for name in nsenter {tool} {(tool == "nft" ? "" : "iptables-restore")}; do ln -sf $(command -v $name) $tools; done
        PATH=$tools {Repository.Program} connect redirect-traffic {Agent} -netns={Pod.Path} -proxy-uid=0 {flags}
        """));

    internal Task WriteAsync(string entry) => UntilAsync("true", () => PutAsync("config", entry));

    internal static Task<string> CallAsync(NetworkNamespace from, string target, int user = 1234) => from.RunAsync($"setpriv --reuid={user} {Curl} {target} || echo {Closed}");

    private Task<string> PutAsync(string path, string body) => Node.RunAsync($"{Curl} -X PUT -d '{Quoted(body)}' 10.9.0.1:8500/v1/{path}");

    internal static NetworkNamespace OrSkip(NetworkNamespace? made)
    {
        Assert.SkipWhen(made is null, "needs the right to make network namespaces, and ip, nft, iptables, curl, dig and python3");
        return made;
    }
}
