using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Praetor.Runtime.Agent.Checks;
using static System.Net.Security.TlsCipherSuite;

namespace Praetor.Tests.Agent.Checks;

/// <summary>Every kind of check with TLS, at servers that Go accepts and the defaults of .NET do not. Most speak only HTTP/2.</summary>
public class OddTlsServerTests
{
    private const string ServerUsage = "1.3.6.1.5.5.7.3.1";

    private static readonly byte[] s_rsaKey = MakeRsaKey();

    private int _handshakes;

    [Theory]
    [InlineData(TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256)]
    [InlineData(TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256)]
    public async Task A_server_with_only_ChaCha20_passes(TlsCipherSuite suite)
    {
        using var certificate = CertificateFor(suite);
        await using var server = await StartAsync(_ => Only(suite, certificate));
        await AssertAllAsync("passing", server.Target, Trusting(certificate));
    }

    /// <summary>HTTP/2 forbids these suites.</summary>
    [Slow]
    [Theory]
    [InlineData(TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA)]
    [InlineData(TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA)]
    [InlineData(TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384)]
    [InlineData(TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA)]
    [InlineData(TLS_RSA_WITH_AES_128_GCM_SHA256)]
    [InlineData(TLS_RSA_WITH_AES_256_CBC_SHA)]
    public async Task A_server_with_only_an_older_cipher_suite_passes(TlsCipherSuite suite)
    {
        using var certificate = CertificateFor(suite);
        await using var server = await StartAsync(_ => Only(suite, certificate), HttpProtocols.Http1);
        foreach (CheckSpec spec in KindsAt(server.Target)[..2])
            Assert.Equal("passing", (await Probe.RunAsync(spec with { TlsSkipVerify = true })).Status);
    }

    [Fact]
    public async Task The_next_run_begins_with_the_handshake_that_has_worked()
    {
        using var certificate = Probe.Certificate([], [IPAddress.Loopback]);
        await using var server = await StartAsync(_ => Only(TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, certificate));
        CheckSpec spec = KindsAt(server.Target)[0] with { Interval = TimeSpan.FromSeconds(1) };
        using var probe = CheckRunners.CreateProbe(spec, Trusting(certificate), TimeProvider.System)!;
        await probe.RunAsync(TestContext.Current.CancellationToken);
        _handshakes = 0;

        Assert.Equal(("passing", 1), ((await probe.RunAsync(TestContext.Current.CancellationToken)).Status, _handshakes));
    }

    /// <summary>A greeting that offers an earlier session is longer by its ticket.</summary>
    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task No_run_offers_to_resume_the_session_of_the_run_before(SslProtocols version)
    {
        using var certificate = Probe.Certificate([]);
        using var listener = Probe.Unused(out int port);
        listener.Listen();
        SslServerAuthenticationOptions server = Showing(certificate);
        server.EnabledSslProtocols = version;
        var spec = new CheckSpec { Http = $"https://127.0.0.1:{port}", TlsServerName = $"{Guid.NewGuid()}.test", TlsSkipVerify = true };

        Assert.Equal(await GreetingBytesAsync(), await GreetingBytesAsync());

        async Task<int> GreetingBytesAsync()
        {
            Task<CheckResult> run = Probe.RunAsync(spec);
            using Socket socket = await listener.AcceptAsync();
            int length = await socket.ReceiveAsync(new byte[16 << 10], SocketFlags.Peek);
            await using var tls = new SslStream(new NetworkStream(socket));
            await tls.AuthenticateAsServerAsync(server);
            await tls.WriteAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());
            Assert.Equal("passing", (await run).Status);
            return length;
        }
    }

    [Fact]
    public async Task An_HTTP2_connection_ends_with_its_run()
    {
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await H2ProbeTests.StartAsync(static _ => Task.CompletedTask, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.UseHttps(Probe.Certificate([], [IPAddress.Loopback]));
            listen.Use(serve => async connection =>
            {
                await serve(connection);
                closed.TrySetResult();
            });
        });
        var spec = new CheckSpec { Http = $"https://{server.Target}", TlsSkipVerify = true, Interval = TimeSpan.FromSeconds(1) };
        using var probe = CheckRunners.CreateProbe(spec, new CheckRunnerOptions(), TimeProvider.System)!;

        Assert.Equal("passing", (await probe.RunAsync(TestContext.Current.CancellationToken)).Status);
        await closed.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Slow]
    [Theory]
    [InlineData("*.corp.test", "my_app.corp.test", "passing")]
    [InlineData("*.my_zone.test", "a.my_zone.test", "passing")]
    [InlineData("*.test", "a.test", "passing")]
    [InlineData("*.CORP.test", "My_App.corp.test.", "passing")]
    [InlineData("a.corp.test.", "a.corp.test", "passing")]
    [InlineData("*.corp.test", "a.my_app.corp.test", "critical")]
    [InlineData("*.corp.test", "corp.test", "critical")]
    [InlineData("a*.corp.test", "a_b.corp.test", "critical")]
    [InlineData("*.0.0.1", "127.0.0.1", "critical")]
    public async Task Names_match_as_in_Go(string listed, string asked, string status)
    {
        using var certificate = Probe.Certificate([listed]);
        await using var server = await StartAsync(_ => Showing(certificate));
        await AssertAllAsync(status, server.Target, Trusting(certificate), asked);
    }

    [Theory]
    [InlineData("2.5.29.37.0", "passing")]
    [InlineData("1.3.6.1.5.5.7.3.2", "critical")]
    public async Task A_certificate_for_any_usage_is_one_for_servers(string usage, string status)
    {
        using var certificate = RsaCertificate(usage);
        await using var server = await StartAsync(_ => Showing(certificate));
        await AssertAllAsync(status, server.Target, Trusting(certificate));
    }

    [Slow]
    [Theory]
    [InlineData("localhost", "", "passing")]
    [InlineData("n2", "", "passing")]
    [InlineData("other", "", "critical")]
    [InlineData("n2", "app.corp.test", "critical")]
    public async Task With_the_agents_TLS_a_server_has_the_dialed_name_or_the_agents(string listed, string serverName, string status)
    {
        using var certificate = Probe.Certificate([listed]);
        await using var server = await StartAsync(_ => Showing(certificate));
        await AssertAllAsync(status, server.Target.Replace("127.0.0.1", "localhost"), Trusting(certificate), serverName);
    }

    [Theory]
    [InlineData("localhost", "localhost")]
    [InlineData("localhost", "localhost.")]
    [InlineData("n2", "localhost")]
    public async Task A_server_that_insists_on_its_name_in_SNI_passes(string name, string host)
    {
        using var certificate = Probe.Certificate([name]);
        await using var server = await StartAsync(sent => sent == name ? Showing(certificate) : throw new AuthenticationException());
        await AssertAllAsync("passing", server.Target.Replace("127.0.0.1", host), Trusting(certificate));
    }

    [Fact]
    public async Task A_server_of_HTTP2_that_ignores_ALPN_passes_gRPC_checks_and_pings()
    {
        using var certificate = Probe.Certificate([], [IPAddress.Loopback]);
        await using var behind = await H2ProbeTests.StartAsync(context => H2ProbeTests.AnswerAsync(context, [0x08, 1], "0"));
        foreach (int kind in (int[])[2, 3])
        {
            using var listener = Probe.Unused(out int port);
            listener.Listen();
            Task<CheckResult> run = Probe.RunAsync(KindsAt($"127.0.0.1:{port}")[kind], Trusting(certificate));
            await using var tunnel = new SslStream(new NetworkStream(await listener.AcceptAsync(), ownsSocket: true));
            await tunnel.AuthenticateAsServerAsync(Showing(certificate));
            using var inner = new TcpClient();
            await inner.ConnectAsync(IPEndPoint.Parse(behind.Target));
            using var end = new CancellationTokenSource();
            Task copies = Task.WhenAll(tunnel.CopyToAsync(inner.GetStream(), end.Token), inner.GetStream().CopyToAsync(tunnel, end.Token));

            Assert.Equal("passing", (await run).Status);
            await end.CancelAsync();
            await copies.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_missing_client_certificate_is_named_as_the_cause(int kind)
    {
        using var certificate = Probe.Certificate([], [IPAddress.Loopback]);
        await using var server = await StartAsync(_ =>
        {
            SslServerAuthenticationOptions options = Showing(certificate);
            options.ClientCertificateRequired = true;
            return options;
        });

        CheckResult result = await Probe.RunAsync(KindsAt(server.Target)[kind], Trusting(certificate));

        Assert.Contains("the server asks for a client certificate, and the agent has none for checks", result.Output);
    }

    private static CheckSpec[] KindsAt(string target) =>
    [
        new() { Http = $"https://{target}" }, new() { Tcp = target, TcpUseTls = true },
        new() { Grpc = target, GrpcUseTls = true }, new() { H2Ping = target },
    ];

    private static async Task AssertAllAsync(string status, string target, CheckRunnerOptions options, string serverName = "")
    {
        foreach (CheckSpec spec in KindsAt(target))
        {
            CheckResult result = await Probe.RunAsync(spec with { TlsServerName = serverName }, options);
            Assert.True(result.Status == status && (status == "passing" || result.Output.Contains("x509")), result.Output);
        }
    }

    private static CheckRunnerOptions Trusting(X509Certificate2 certificate) =>
        new() { AgentTls = () => new CheckTls([certificate], null), AgentTlsName = "n2" };

    private static SslServerAuthenticationOptions Showing(X509Certificate2 certificate) =>
        new() { ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true) };

    private static SslServerAuthenticationOptions Only(TlsCipherSuite suite, X509Certificate2 certificate)
    {
        SslServerAuthenticationOptions options = Showing(certificate);
#pragma warning disable CA5398 // Later versions have suites of their own.
        options.EnabledSslProtocols = SslProtocols.Tls12;
#pragma warning restore CA5398
        options.CipherSuitesPolicy = OperatingSystem.IsLinux() ? new([suite]) : null;
        return options;
    }

    private static X509Certificate2 CertificateFor(TlsCipherSuite suite) =>
        suite.ToString().Contains("ECDSA") ? Probe.Certificate([], [IPAddress.Loopback]) : RsaCertificate(ServerUsage);

    private static byte[] MakeRsaKey()
    {
        using var key = RSA.Create(2048);
        return key.ExportRSAPrivateKey();
    }

    private static X509Certificate2 RsaCertificate(string usage)
    {
        using var key = RSA.Create();
        key.ImportRSAPrivateKey(s_rsaKey, out _);
        var request = new CertificateRequest($"CN={Guid.NewGuid()}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private Task<H2ProbeTests.Http2Server> StartAsync(
        Func<string, SslServerAuthenticationOptions> optionsOf, HttpProtocols protocols = HttpProtocols.Http2) =>
        H2ProbeTests.StartAsync(context => H2ProbeTests.AnswerAsync(context, [0x08, 1], "0"), listen =>
        {
            listen.Protocols = protocols;
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = hello =>
                {
                    Interlocked.Increment(ref _handshakes);
                    return new(optionsOf(hello.ClientHelloInfo.ServerName));
                },
            });
        });
}
