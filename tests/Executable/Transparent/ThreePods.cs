using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Executable.Transparent;

/// <summary>
/// A node with a server, and three pods of the account db with real sidecars: a (10.9.1.2) and b (10.9.2.2) are transparent, and
/// c (10.9.3.2) is not. Each has programs at its main port 80, at 81, and at 82 only on loopback. The node has one at 80, without a
/// sidecar. A program answers with its name, its port and its caller. The tests write routes in place of the sync.
/// </summary>
public sealed class ThreePods : IAsyncLifetime
{
    internal const string NodeAddress = "10.9.0.1";

    private const string App = """
        python3 -c 'from http.server import *
        from threading import Thread
        from socketserver import ThreadingTCPServer
        class Echo(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200); self.end_headers()
                self.wfile.write(f"NAME:{self.server.server_address[1]} from {self.client_address[0]}".encode())
        for place in ("", 80), ("", 81), ("127.0.0.1", 82):
            Thread(target=ThreadingTCPServer(place, Echo).serve_forever).start()'
        """;

    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<char, NetworkNamespace> _pods = [];
    private NetworkNamespace? _node;

    internal NetworkNamespace Node => TwoMachines.OrSkip(_node);

    internal NetworkNamespace A => TwoMachines.OrSkip(_pods.GetValueOrDefault('a'));

    private string Bearer => Path.Join(_directory.Path, "token");

    public async ValueTask InitializeAsync()
    {
        if ((_node = await NetworkNamespace.TryMakeAsync()) is null)
            return;
        Assert.Equal("", await Node.RunAsync($"ip address add {NodeAddress} dev lo; echo 1 > /proc/sys/net/ipv4/ip_forward"));
        Node.Start(App.Replace("NAME", "node"));
        Node.Start($"{Repository.Program} agent -dev -node=node -bind={NodeAddress} -client={NodeAddress} -hcl='acl {{ enabled = true, "
            + "default_policy = \"deny\", tokens { initial_management = \"root\" } }'");
        await AcceptLoginsAsync();
        await PutAsync("config", "{'Kind':'mesh','AllowEnablingPermissiveMutualTLS':true}");
        foreach (string route in new[] { "10.9.1.2 pod db", "10.9.2.2 pod db", "10.9.3.2 direct db 80", RouteTexts.Complete })
            await RouteAsync(route);
        foreach (char name in "abc")
            await AddPodAsync(name);
        foreach (NetworkNamespace pod in _pods.Values)
            await UntilAsync("200", () => pod.RunAsync("curl -qs --noproxy '*' -w '%{http_code}' 127.0.0.1:20100/ready"));
    }

    public ValueTask DisposeAsync()
    {
        foreach (NetworkNamespace pod in _pods.Values)
            pod.Dispose();
        _node?.Dispose();
        _directory.Dispose();
        return default;
    }

    internal Task RouteAsync(string route) => RegisterAsync($"'ID':'{route}','Service':'{RouteTexts.Service}'");

    /// <summary>Writes the entry of a pod's sidecar.</summary>
    internal Task EntryAsync(char name, params string[] tags) => RegisterAsync($$"""
        'Kind':'connect-proxy','ID':'db-sidecar-proxy.{{name}}','Service':'db-sidecar-proxy','Address':'10.9.{{name - '`'}}.2','Port':20000,
        'Tags':['{{string.Join("','", tags.Prepend(PodTags.Routed))}}'],
        'Proxy':{'DestinationServiceName':'db','LocalServicePort':80,'Mode':'{{(name == 'c' ? "direct" : "transparent")}}'}
        """);

    /// <summary>Does what kube-proxy does for an address of a Service. Connections go to the targets in turn.</summary>
    internal async Task ForwardAsync(string address, params string[] targets) => Assert.Equal("", await Node.RunAsync($$"""
        nft 'add table ip services; add chain ip services {{address.Replace('.', '_').Insert(0, "to")}} {
          type nat hook prerouting priority -100; ip daddr {{address}} dnat to numgen inc mod {{targets.Length}} map {
          {{string.Join(", ", targets.Select((target, i) => $"{i} : {target}"))}} }; }'
        """));

    internal Task PutAsync(string path, string body) => UntilAsync("200", () => Node.RunAsync(
        $"curl -qs --noproxy '*' -o /dev/null -w '%{{http_code}}' -H 'X-Consul-Token: root' -X PUT -d '{Quoted(body)}' "
        + $"{NodeAddress}:8500/v1/{path}"));

    private Task RegisterAsync(string service) =>
        PutAsync("catalog/register", $"{{'Node':'k8s-sync','Address':'127.0.0.1','Service':{{{service}}}}}");

    private async Task AcceptLoginsAsync()
    {
        static string Encoded(byte[] bytes) => System.Buffers.Text.Base64Url.EncodeToString(bytes);
        using var key = RSA.Create(2048);
        string signed = $"{Encoded([.. """{"alg":"RS256"}"""u8])}.{Encoded([.. """{"iat":1,"exp":9000000000}"""u8])}";
        byte[] signature = key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        await File.WriteAllTextAsync(Bearer, $"{signed}.{Encoded(signature)}");
        var config = new { JWTValidationPubKeys = new[] { key.ExportSubjectPublicKeyInfoPem() } };
        await PutAsync("acl/auth-method", JsonSerializer.Serialize(new { Name = "kubernetes-mesh", Type = "jwt", Config = config }));
        await PutAsync("acl/binding-rule", "{'AuthMethod':'kubernetes-mesh','BindType':'service','BindName':'db'}");
    }

    private async Task AddPodAsync(char name)
    {
        NetworkNamespace pod = _pods[name] = (await NetworkNamespace.TryMakeAsync())!;
        string network = $"10.9.{name - '`'}";
        Assert.Equal("", await Node.RunAsync($"ip link add name pod-{name} type veth peer name cable netns {pod.HolderId}; "
            + $"ip address add {network}.1/24 dev pod-{name}; ip link set pod-{name} up"));
        Assert.Equal("", await pod.RunAsync($"ip address add {network}.2/24 dev cable; ip link set cable up; "
            + $"ip route add default via {network}.1"));
        if (name != 'c')
        {
            Assert.Equal(TwoMachines.Applied,
                await pod.RunAsync($"{Repository.Program} connect redirect-traffic -proxy-uid=0 -proxy-inbound-port=20000"));
        }

        await EntryAsync(name);
        pod.Start(App.Replace("NAME", $"{name}"));
        pod.Start($"{Repository.Program} connect proxy -http-addr={NodeAddress}:8500 -pod={name} -login-bearer-token-file={Bearer}");
    }
}
