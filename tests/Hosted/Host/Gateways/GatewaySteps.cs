using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Praetor.Tests.Host.Peering;

namespace Praetor.Tests.Host.Gateways;

/// <summary>What operators and callers do with agents that run proxies. Each agent has a loopback address of its own, so all ports are free. JSON is written with single quotes.</summary>
internal static class GatewaySteps
{
    public const string Closed = "closed";

    public static string Quoted(string text) => text.Replace('\'', '"');

    public static async Task WriteAsync(this HostedAgent agent, params string[] entries)
    {
        foreach (string entry in entries)
            Assert.Equal("200 true", PeeringSteps.Line(await agent.SendAsync("PUT", "/v1/config", Quoted(entry))));
    }

    /// <summary>Registers a service or gateway at the agent's address.</summary>
    public static async Task RegisterAsync(this HostedAgent agent, string name, int port, string more) =>
        Assert.Equal("200", PeeringSteps.Line(await agent.SendAsync("PUT", "/v1/agent/service/register", Quoted($"{{'Name':'{name}','Address':'{agent.Address}','Port':{port},{more}}}"))));

    /// <summary>Registers a sidecar without checks. Each upstream is the members of an object.</summary>
    public static Task SidecarAsync(this HostedAgent agent, string service, int port, int localPort, params string[] upstreams) => agent.RegisterAsync($"{service}-proxy", port,
        $"'Kind':'connect-proxy','Proxy':{{'DestinationServiceName':'{service}','LocalServicePort':{localPort},'Upstreams':[{string.Join(',', upstreams.Select(upstream => $"{{'LocalBindAddress':'{agent.Address}',{upstream}}}"))}]}}");

    /// <summary>A request on a new connection, with the path as it is given. Returns status and body, or <see cref="Closed"/>.</summary>
    public static async Task<string> CallAsync(this HostedAgent agent, int port, string path = "/", string header = "", string host = "any", Func<Stream, Task<Stream>>? secure = null)
    {
        try
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Parse(agent.Address), port);
            await using Stream stream = secure is null ? client.GetStream() : await secure(client.GetStream());
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n{header}{(header.Length > 0 ? "\r\n" : "")}\r\n"));
            using var reader = new StreamReader(stream);
            return (await reader.ReadToEndAsync(patience.Token)).Split("\r\n\r\n", 2) is [var head, var body] ? $"{head[9..12]} {body}".Trim() : Closed;
        }
        catch (Exception failure) when (failure is IOException or SocketException or System.Security.Authentication.AuthenticationException)
        {
            return Closed;
        }
    }

    /// <summary>Asks until the answer is the expected one.</summary>
    public static async Task UntilAsync(string expected, Func<Task<string>> ask)
    {
        for (DateTime end = DateTime.UtcNow.AddSeconds(60); await ask() is var answer && answer != expected; await Task.Delay(50))
            Assert.True(DateTime.UtcNow < end, $"the answer is '{answer}' and not '{expected}'");
    }

    public static async Task<string> TrustDomainAsync(this HostedAgent agent) => (await agent.JsonAsync("/v1/agent/connect/ca/roots")).GetProperty("TrustDomain").GetString()!;

    /// <summary>Returns how a service opens TLS with a server name. It accepts any server.</summary>
    public static async Task<Func<Stream, Task<Stream>>> TlsAsAsync(this HostedAgent agent, string service, string serverName)
    {
        JsonElement leaf = await agent.JsonAsync($"/v1/agent/connect/ca/leaf/{service}");
        string chain = leaf.GetProperty("CertPEM").GetString()!;
        var sent = new X509Certificate2Collection();
        sent.ImportFromPem(chain);
        return Tls(serverName, static _ => { }, SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(chain, leaf.GetProperty("PrivateKeyPEM").GetString()), sent, offline: true));
    }

    /// <summary>Returns how a client opens TLS, and reports the certificate of the server.</summary>
    public static Func<Stream, Task<Stream>> Tls(string serverName, Action<X509Certificate2> seen, SslStreamCertificateContext? own = null) => async plain =>
    {
        var secured = new SslStream(plain);
        await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = serverName,
            ClientCertificateContext = own,
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
        });
        seen((X509Certificate2)secured.RemoteCertificate!);
        return secured;
    };
}
