using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>
/// A service at the server and its caller at the client agent, each with a token of its own, and the means to break them.
/// </summary>
internal sealed class MeshCall(HostedAgent server, HostedAgent client, string name) : IDisposable
{
    public const string Pong = "+PONG\r\n";
    public const string Ok = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

    private readonly int _appPort = NextPort();
    private readonly int _farPort = NextPort();
    private readonly int _nearPort = NextPort();
    private TcpListener? _app;
    private TcpListener? _squatter;
    private int _port = NextPort();
    private bool _isHttp;
    private bool _isTls;

    public string Destination => name;

    public string Source => $"to-{name}";

    /// <summary>What the service answers to anything.</summary>
    public string Answer { get; set; } = Pong;

    public async Task StartAsync(bool isHttp = false)
    {
        await BeginAsync(isHttp);
        await ServiceAsync();
        await CallerAsync();
    }

    public async Task StartBehindTerminatingGatewayAsync()
    {
        await BeginAsync(isHttp: false);
        await server.RegisterAsync(name, $"'Address':'{server.Address}','Port':{_appPort}");
        await server.EntryAsync("terminating-gateway", $"exit-{name}", $"'Services':[{{'Name':'{name}'}}]");
        await TerminatingGatewayAsync(await TokenAsync($"exit-{name}", name));
        await CallerAsync();
    }

    public async Task StartBehindApiGatewayAsync()
    {
        _isTls = true;
        await BeginAsync(isHttp: false);
        await ServiceAsync();
        await CertificateAsync(days: 1);
        await server.EntryAsync("api-gateway", Source, $"'Listeners':[{{'Name':'l','Port':{_port},'Protocol':'tcp',"
            + $"'TLS':{{'Certificates':[{{'Kind':'inline-certificate','Name':'{name}'}}]}} }}]");
        await server.EntryAsync("tcp-route", name,
            $"'Parents':[{{'Kind':'api-gateway','Name':'{Source}'}}],'Services':[{{'Name':'{name}'}}]");
        await ApiGatewayAsync();
    }

    public void StartApp()
    {
        var listener = new TcpListener(IPAddress.Parse(server.Address), _appPort);
        (_app = listener).Start();
        _ = Task.Run(async () =>
        {
            while (true)
                _ = ServeAsync(await listener.AcceptSocketAsync());
        });
    }

    public void StopApp() => _app?.Dispose();

    public async Task ServiceAsync(string? localAddress = null, string? elsewhere = null)
    {
        string place = elsewhere is null ? $"'Port':{_farPort}" : $"'Port':{elsewhere},'Meta':{{'proxy':'external'}}";
        await server.RegisterAsync(name, $"'Port':{_appPort},'Connect':{{'SidecarService':{{'Address':'{server.Address}',{place},{Passing},"
            + $"'Proxy':{{'LocalServiceAddress':'{localAddress ?? server.Address}'}} }} }}", await TokenAsync(name));
    }

    /// <summary>Registers the far sidecar at the port of another service's sidecar.</summary>
    public async Task ConfuseAsync() => await ServiceAsync(elsewhere: $"{await server.SidecarAsync($"not-{name}", 1)}");

    public async Task CallerAsync(string? token = null) => await client.RegisterAsync(Source,
        $"'Port':1,'Connect':{{'SidecarService':{{'Address':'{client.Address}','Port':{_nearPort},{Passing},'Proxy':{{'Upstreams':"
        + $"[{{'DestinationName':'{name}','LocalBindAddress':'{client.Address}','LocalBindPort':{_port} }}]}} }} }}",
        token ?? await TokenAsync(Source));

    /// <summary>Moves the upstream to a port on which another program listens.</summary>
    public Task TakePortAsync()
    {
        _squatter = new TcpListener(IPAddress.Parse(client.Address), _port = NextPort());
        _squatter.Start();
        return CallerAsync();
    }

    public void FreePort() => _squatter?.Dispose();

    public Task TerminatingGatewayAsync(string token) =>
        server.RegisterAsync($"exit-{name}", $"'Kind':'terminating-gateway','Address':'{server.Address}','Port':{_farPort}", token);

    public async Task ApiGatewayAsync(string? token = null) => await client.RegisterAsync(Source,
        $"'Kind':'api-gateway','Address':'{client.Address}','Port':{_nearPort}",
        token ?? await NewTokenAsync(
            $"'TemplatedPolicies':[{{'TemplateName':'builtin/api-gateway','TemplateVariables':{{'Name':'{Source}'}} }}]"));

    public async Task CertificateAsync(int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=shop.example", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(days));
        await server.EntryAsync("inline-certificate", name,
            $"'Certificate':'{certificate.ExportCertificatePem()}','PrivateKey':'{key.ExportPkcs8PrivateKeyPem()}'"
                .ReplaceLineEndings("\\n"));
    }

    public Task ProtocolAsync(string protocol) => server.EntryAsync("service-defaults", name, $"'Protocol':'{protocol}'");

    public Task IntentionAsync(string action) =>
        server.EntryAsync("service-intentions", name, $"'Sources':[{{'Name':'{Source}','Action':'{action}'}}]");

    public Task DeleteIntentionAsync() => server.WriteAsync($"/v1/config/service-intentions/{name}", method: "DELETE");

    public Task<string> TokenAsync(params string[] services) =>
        NewTokenAsync($"'ServiceIdentities':[{string.Join(',', services.Select(static service => $"{{'ServiceName':'{service}'}}"))}]");

    /// <summary>A token that has a right to the services with a prefix, and to no others.</summary>
    public async Task<string> NarrowTokenAsync(string prefix, string level)
    {
        string policy = Guid.NewGuid().ToString("N");
        string rules = $@"service_prefix \'{prefix}\' {{ policy = \'{level}\' }}\nnode_prefix \'\' {{ policy = \'read\' }}";
        await server.WriteAsync("/v1/acl/policy", $"{{'Name':'{policy}','Rules':'{rules}'}}");
        return await NewTokenAsync($"'Policies':[{{'Name':'{policy}'}}]");
    }

    /// <summary>Makes one call as the calling program would. True if it gets the answer that it expects.</summary>
    public async Task<bool> WorksAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(client.Address, _port, limit.Token);
            await using Stream stream = !_isTls ? connection.GetStream()
                : new SslStream(connection.GetStream(), false, static (_, peer, _, _) => ((X509Certificate2)peer!).NotAfter > DateTime.Now);
            if (stream is SslStream secured)
                await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "shop.example" }, limit.Token);
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes(_isHttp ? "GET / HTTP/1.1\r\nhost: a\r\n\r\n" : "*1\r\n$4\r\nPING\r\n"), limit.Token);
            return await new StreamReader(stream).ReadLineAsync(limit.Token) == (_isHttp ? "HTTP/1.1 200 OK" : "+PONG");
        }
        catch (Exception error) when (error is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _app?.Dispose();
        _squatter?.Dispose();
    }

    private async Task BeginAsync(bool isHttp)
    {
        (_isHttp, Answer) = (isHttp, isHttp ? Ok : Pong);
        StartApp();
        await ProtocolAsync(isHttp ? "http" : "tcp");
        await IntentionAsync("allow");
    }

    private async Task<string> NewTokenAsync(string fields) =>
        JsonDocument.Parse((await server.WriteAsync("/v1/acl/token", $"{{ {fields} }}")).Body)
            .RootElement.GetProperty("SecretID").GetString()!;

    private async Task ServeAsync(Socket socket)
    {
        using (socket)
        {
            if (await socket.ReceiveAsync(new byte[4096]) > 0)
                await socket.SendAsync(Encoding.ASCII.GetBytes(Answer));
        }
    }
}
