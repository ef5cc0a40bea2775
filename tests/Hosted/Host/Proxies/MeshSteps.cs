using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Proxies;

/// <summary>What tests of agents with proxies do. JSON is written with single quotes.</summary>
internal static class MeshSteps
{
    /// <summary>A check that passes from the start, so that no test waits for the first run of the usual one.</summary>
    public const string Passing = "'Check':{'TTL':'1h','Status':'passing'}";

    private static readonly HttpClient s_http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false });
    private static int s_port = 23000;

    /// <summary>Below the ports that the kernel gives out.</summary>
    private static int s_freePort = Random.Shared.Next(26_000, 29_000);

    /// <summary>Agents that run proxies. Their gossip is patient, because a node that is taken for failed gets no traffic.</summary>
    public static string Settings(string more = "", string connect = "'drain_time':'0s'") => Json(
        $"{{ {more} 'gossip_lan':{{'probe_interval':'5s','probe_timeout':'3s','suspicion_mult':6}}, 'connect':{{'proxy':'built-in','test_ca_leaf_root_change_spread':'500ms',{connect} }} }}");

    /// <summary>A port for the address of an agent, which no other test has.</summary>
    public static int NextPort() => Interlocked.Increment(ref s_port);

    /// <summary>A port for ::1 or a wildcard, which all tests share. One of the kernel's choice could be taken before its use.</summary>
    public static int FreePort()
    {
        int[] taken = [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(each => each.Port)];
        while (true)
        {
            int port = Interlocked.Increment(ref s_freePort);
            if (!taken.Contains(port))
                return port;
        }
    }

    public static async Task<Reply> WriteAsync(this HostedAgent agent, string path, string body = "", string token = "", string method = "PUT")
    {
        Reply reply = await agent.SendAsync(method, path, Json(body), token.Length > 0 ? $"X-Consul-Token: {token}" : "");
        Assert.True(reply.Status == 200, $"{method} {path}: {reply.Status} {reply.Body}");
        return reply;
    }

    public static Task EntryAsync(this HostedAgent agent, string kind, string name, string fields) => agent.WriteAsync("/v1/config", $"{{'Kind':'{kind}','Name':'{name}',{fields} }}");

    public static Task RegisterAsync(this HostedAgent agent, string name, string fields, string token = "") => agent.WriteAsync("/v1/agent/service/register", $"{{'Name':'{name}',{fields} }}", token);

    /// <summary>Registers a service with a sidecar, and returns the sidecar's port. An id <c>api.2</c> belongs to the service <c>api</c>.</summary>
    public static async Task<int> SidecarAsync(this HostedAgent agent, string id, int appPort, string proxy = "", string sidecar = Passing, string token = "")
    {
        int port = NextPort();
        await agent.RegisterAsync(id.Split('.')[0], $"'ID':'{id}','Port':{appPort},'Connect':{{'SidecarService':{{'Address':'{agent.Address}','Port':{port},'Proxy':{{ {proxy} }},{sidecar} }} }}", token);
        return port;
    }

    /// <summary>Registers the service <c>to-DESTINATION</c> with one upstream, and returns the upstream's port.</summary>
    public static async Task<int> CallerAsync(this HostedAgent agent, string destination, string upstream = "", string sidecar = Passing, string token = "")
    {
        int port = NextPort();
        await agent.SidecarAsync($"to-{destination}", 1, $"'Upstreams':[{{ {upstream} 'DestinationName':'{destination}','LocalBindAddress':'{agent.Address}','LocalBindPort':{port} }}]", sidecar, token);
        return port;
    }

    public static Task GatewayAsync(this HostedAgent agent, string kind, string name) => agent.RegisterAsync(name, $"'Kind':'{kind}-gateway','Address':'{agent.Address}','Port':{NextPort()}");

    /// <summary>Makes a new root, which renews all certificates. Successive numbers give different settings.</summary>
    public static Task RotateRootAsync(this HostedAgent agent, int number) =>
        agent.WriteAsync("/v1/connect/ca/configuration", $"{{'Provider':'consul','Config':{{'PrivateKeyType':'ec','PrivateKeyBits':{(number % 2 == 0 ? 384 : 256)} }} }}");

    /// <summary>Returns the body of the answer, or <c>no listener</c>, or <c>closed</c>. Without a client, it takes a new connection.</summary>
    public static async Task<string> CallAsync(this HostedAgent agent, int port, string path = "/", HttpClient? client = null)
    {
        try
        {
            using HttpResponseMessage answer = await (client ?? s_http).GetAsync(new Uri($"http://{agent.Address}:{port}{path}"));
            return await answer.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException failure)
        {
            return failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused } ? "no listener" : "closed";
        }
    }

    public static Task UntilAnswerAsync(this HostedAgent agent, int port, string expected) => UntilTextAsync(async () => $"<{await agent.CallAsync(port)}>", $"<{expected}>");

    public static Task UntilReportedAsync(this HostedAgent agent, string service, string part) => UntilTextAsync(async () => (await agent.GetAsync($"/v1/internal/mesh/live/{service}")).Body, part);

    /// <summary>Reads a text until it contains a part, and returns it.</summary>
    public static async Task<string> UntilTextAsync(Func<Task<string>> read, string part, int seconds = 60)
    {
        for (DateTime end = DateTime.UtcNow.AddSeconds(seconds); ; await Task.Delay(50))
        {
            string text = await read();
            if (text.Contains(part, StringComparison.Ordinal))
                return text;
            Assert.True(DateTime.UtcNow < end, $"no {part} in {text}");
        }
    }

    /// <summary>Returns thumbprint and names of the certificate that a port shows; empty if it shows none.</summary>
    public static async Task<string> ShownCertificateAsync(this HostedAgent agent, int port)
    {
        string shown = "";
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(agent.Address, port);
            await using var tls = new SslStream(connection.GetStream(), false, (_, peer, _, _) =>
            {
                shown = $"{peer!.GetCertHashString()} {((X509Certificate2)peer).Extensions["2.5.29.17"]?.Format(false)}";
                return false;
            });
            await tls.AuthenticateAsClientAsync("shop.example");
        }
        catch (Exception refused) when (refused is SocketException or IOException or AuthenticationException)
        {
            // Only the certificate matters.
        }

        return shown;
    }

    private static string Json(string text) => text.Replace('\'', '"');
}
