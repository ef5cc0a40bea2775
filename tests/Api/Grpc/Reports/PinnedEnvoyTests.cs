using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Enrollment;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>An Envoy at a client agent with use_auto_cert, whose bootstrap has the root that rotate mesh-ca drops.</summary>
[Slow]
public sealed class PinnedEnvoyTests : IAsyncLifetime
{
    private const string Proxy = "web-sidecar-proxy";
    private const string Finding = $"\"{Proxy}\" trusts a former root";

    private readonly IssuingServer _site = new();
    private HostedAgent _client = null!;

    public async ValueTask InitializeAsync()
    {
        await _site.StartServerAsync();
        _client = await _site.StartAsync("c1", _site.AutoEncrypt, $$"""
            ports { grpc = 8502 grpc_tls = 8503 } tls { grpc { use_auto_cert = true } }
            acl { tokens { default = "{{IssuingServer.Root}}" } } service { name = "web" port = 80 connect { sidecar_service {} } }
            """);
        await _client.UntilBodyAsync("/v1/catalog/connect/web", Proxy);
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Fact]
    public async Task It_is_named_before_the_rotation_and_is_a_finding_until_it_has_connected_anew()
    {
        await using ScriptedEnvoy old = await ConnectAsync($"https://{_client.Address}:8503");
        Assert.DoesNotContain(Finding, (await _client.RunAsync("doctor")).Output, StringComparison.Ordinal);
        string before = await ShownIssuerAsync();

        (int code, _, string error) = await _client.RunAsync("rotate", "mesh-ca");

        Assert.Equal(0, code);
        Assert.Contains($"need a new bootstrap, unless -grpc-ca-file has the new root:\n  c1/{Proxy}", error, StringComparison.Ordinal);
        await MeshSteps.UntilTextAsync(async () => (await _client.RunAsync("doctor")).Output, Finding);
        await _client.UntilAsync(async () => await ShownIssuerAsync() != before, "a new certificate");
        await using ScriptedEnvoy anew = await ConnectAsync($"https://{_client.Address}:8503");
        await _client.UntilAsync(
            async () => !(await _client.RunAsync("doctor")).Output.Contains(Finding, StringComparison.Ordinal), "end of the finding");
    }

    [Fact]
    public async Task One_without_TLS_is_not_named()
    {
        await using ScriptedEnvoy plain = await ConnectAsync(GrpcCall.At(_client));

        (int code, _, string error) = await _client.RunAsync("rotate", "mesh-ca");

        Assert.Equal((0, ""), (code, error));
    }

    [Fact]
    public async Task A_client_that_refuses_the_certificate_is_logged()
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(_client.Address, 8503, TestContext.Current.CancellationToken);
        using var hello = new MemoryStream();
        await using (var unanswered = new SslStream(hello, leaveInnerStreamOpen: true))
            await Assert.ThrowsAsync<IOException>(() => unanswered.AuthenticateAsClientAsync("localhost"));
        byte[] unknownCaAlert = [21, 3, 3, 0, 2, 2, 48];

        await socket.Client.SendAsync((byte[])[.. hello.ToArray(), .. unknownCaAlert]);

        await _site.LoggedAsync("An Envoy with a former root of the mesh needs a new bootstrap");
    }

    private async Task<string> ShownIssuerAsync()
    {
        using X509Certificate2 shown = await IssuingServer.CertificateOfAsync(_client);
        return CertificateForm.SigningKeyId(shown);
    }

    private async Task<ScriptedEnvoy> ConnectAsync(string address)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions = new SslClientAuthenticationOptions
        {
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
        };
        var envoy = new ScriptedEnvoy(address, Proxy, IssuingServer.Root, handler: handler);
        await envoy.UntilAsync(() => envoy.Names(XdsType.Cluster).Length > 0);
        await _client.UntilReportedAsync("web", "\"Connected\":true");
        return envoy;
    }
}
