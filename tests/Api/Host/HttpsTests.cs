using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Tests.Cli;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Host;

/// <summary>The HTTP API under TLS (http-core 1.1, config 5.2), with certificates that the command line has made.</summary>
public sealed class HttpsTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _address = Loopback.FreshAddress();

    public async ValueTask InitializeAsync()
    {
        await MakeAsync("tls", "ca", "create");
        await MakeAsync("tls", "cert", "create", "-server");
        await MakeAsync("tls", "cert", "create", "-client");
    }

    public ValueTask DisposeAsync()
    {
        _files.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Requests_are_answered_over_either_version_of_http(int version)
    {
        await using HostedAgent agent = await StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate!.Subject == "CN=server.dc1.consul" } });
        using var request = new HttpRequestMessage(HttpMethod.Put, $"https://{_address}:8501/v1/kv/a") { Version = new Version(version, version == 1 ? 1 : 0), VersionPolicy = HttpVersionPolicy.RequestVersionExact, Content = new StringContent("sealed") };

        using HttpResponseMessage answer = await client.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal((HttpStatusCode.OK, version, "true"), (answer.StatusCode, answer.Version.Major, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)));
        Assert.Equal("sealed", (await agent.GetAsync("/v1/kv/a?raw")).Body);
    }

    [Fact]
    public async Task A_watch_runs_on_an_agent_that_has_only_HTTPS_and_demands_a_certificate()
    {
        await using HostedAgent agent = await HostedAgent.StartAsync("s", _address, isServer: true, [$$"""
            data_dir = "{{FileOf("data")}}" bind_addr = "{{_address}}" client_addr = "{{_address}}" ports { http = -1, https = 8501 }
            verify_incoming_https = true ca_file = "{{FileOf("consul-agent-ca.pem")}}" server = true bootstrap = true
            cert_file = "{{FileOf("dc1-server-consul-0.pem")}}" key_file = "{{FileOf("dc1-server-consul-0-key.pem")}}"
            watches = [{ type = "key", key = "w", args = ["touch", "{{FileOf("seen")}}"] }]
            """]);

        await agent.UntilAsync(() => Task.FromResult(File.Exists(FileOf("seen"))), "the handler");
    }

    [Fact]
    public async Task Hundreds_of_blocking_queries_on_one_HTTP_2_connection_delay_no_other_request()
    {
        await using HostedAgent agent = await StartAsync();
        using HttpClient client = Http2Client();
        using var stop = new CancellationTokenSource();
        Task<HttpResponseMessage>[] watches = [.. Enumerable.Range(0, 300).Select(_ => client.GetAsync("/v1/kv/watched?index=99999&wait=60s", stop.Token))];
        await UntilHeldAsync(agent, watches.Length);

        Assert.Equal("true", await (await client.PutAsync("/v1/kv/renewed", new StringContent("x"), TestContext.Current.CancellationToken)).Content.ReadAsStringAsync(TestContext.Current.CancellationToken));

        Assert.DoesNotContain(watches, static watch => watch.IsCompleted);
        await stop.CancelAsync();
    }

    [Theory]
    [InlineData("J\u00f6rg", 1)]
    [InlineData("x", 60_000)]
    public async Task A_header_that_is_odd_or_long_does_not_end_the_other_requests_of_an_HTTP_2_connection(string text, int times)
    {
        await using HostedAgent agent = await StartAsync();
        using HttpClient client = Http2Client();
        Task<HttpResponseMessage> watch = client.GetAsync("/v1/kv/watched?index=99999&wait=60s", TestContext.Current.CancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/status/leader") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        request.Headers.TryAddWithoutValidation("X-User", string.Concat(Enumerable.Repeat(text, times)));

        Assert.Equal(HttpStatusCode.OK, (await client.SendAsync(request, TestContext.Current.CancellationToken)).StatusCode);

        Assert.False(watch.IsCompleted);
    }

    [Fact]
    public async Task The_command_line_verifies_the_agent()
    {
        await using HostedAgent agent = await StartAsync();

        Assert.Equal((0, ""), await RunAsync(("CONSUL_CACERT", FileOf("consul-agent-ca.pem")), ("CONSUL_TLS_SERVER_NAME", "server.dc1.consul")));
        (int code, string error) = await RunAsync(("CONSUL_CACERT", FileOf("consul-agent-ca.pem")), ("CONSUL_TLS_SERVER_NAME", "other.dc1.consul"));
        Assert.Equal(1, code);
        Assert.Contains("certificate", error, StringComparison.Ordinal);
        Assert.Equal(1, (await RunAsync(("CONSUL_TLS_SERVER_NAME", "server.dc1.consul"))).Code);
        Assert.Equal((0, ""), await RunAsync(("CONSUL_HTTP_SSL_VERIFY", "false")));
    }

    [Fact]
    public async Task A_client_without_a_required_certificate_is_refused()
    {
        await using HostedAgent agent = await StartAsync("verify_incoming = true");

        (int code, string error) = await RunAsync(("CONSUL_HTTP_SSL_VERIFY", "false"));
        Assert.Equal(1, code);
        Assert.Contains("The client certificate is refused: tls: certificate required, but none was sent", error, StringComparison.Ordinal);
        Assert.Equal((0, ""), await RunAsync(("CONSUL_HTTP_SSL_VERIFY", "false"), ("CONSUL_CLIENT_CERT", FileOf("dc1-client-consul-0.pem")), ("CONSUL_CLIENT_KEY", FileOf("dc1-client-consul-0-key.pem"))));
    }

    [Fact]
    public async Task A_refused_client_gets_an_alert_in_TLS_1_2_and_an_answer_in_TLS_1_3_and_changes_nothing()
    {
        await using HostedAgent agent = await StartAsync("verify_incoming = true");
        TestCertificate stranger = TestCertificate.Root("other").Leaf("cli");
        const string Refused = "400 The client certificate is refused: ";

#pragma warning disable CA5398 // The versions differ.
        Assert.Equal("remote error: tls: handshake failure", await PutAsync(SslProtocols.Tls12, HttpVersion.Version11, null));
        Assert.Equal("remote error: tls: unknown ca", await PutAsync(SslProtocols.Tls12, HttpVersion.Version20, stranger));
        foreach (Version version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            Assert.Equal($"{Refused}tls: certificate required, but none was sent", await PutAsync(SslProtocols.Tls13, version, null));
            Assert.Equal($"{Refused}x509: certificate signed by unknown authority \"CN=other\"",
                await PutAsync(SslProtocols.Tls13, version, stranger));
        }
#pragma warning restore CA5398

        Assert.Equal(404, (await agent.GetAsync("/v1/kv/a")).Status);

        async Task<string?> PutAsync(SslProtocols protocol, Version version, TestCertificate? own)
        {
            using HttpClient client = Http2Client(protocol, own);
            client.DefaultRequestVersion = version;
            try
            {
                using HttpResponseMessage answer =
                    await client.PutAsync("/v1/kv/a", new ByteArrayContent(new byte[200_000]), TestContext.Current.CancellationToken);
                return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)}";
            }
            catch (HttpRequestException refused)
            {
                return CertificateFault.AlertIn(refused) ?? refused.ToString();
            }
        }
    }

    [Fact]
    public async Task Agent_and_command_line_trust_the_issuing_CA_that_they_list_and_the_command_line_sends_its_intermediates()
    {
        TestCertificate issuing = TestCertificate.Root("company").Authority("issuing"), team = issuing.Authority("team");
        TestCertificate server = issuing.Leaf("server.dc1.consul"), user = team.Leaf("cli");
        (string Name, string Text)[] files = [("consul-agent-ca.pem", issuing.Pem), ("dc1-server-consul-0.pem", server.Pem),
            ("dc1-server-consul-0-key.pem", server.KeyPem), ("cli.pem", user.Pem + team.Pem), ("cli.key", user.KeyPem)];
        foreach ((string name, string text) in files)
            await File.WriteAllTextAsync(FileOf(name), text, TestContext.Current.CancellationToken);
        await using HostedAgent agent = await StartAsync("verify_incoming = true");

        Assert.Equal((0, ""), await RunAsync(("CONSUL_CAPATH", FileOf("consul-agent-ca.pem")),
            ("CONSUL_TLS_SERVER_NAME", "server.dc1.consul"), ("CONSUL_CLIENT_CERT", FileOf("cli.pem")),
            ("CONSUL_CLIENT_KEY", FileOf("cli.key"))));
    }

    [Fact]
    public async Task Migrate_reaches_its_source_under_mutual_TLS_by_its_own_flags_only()
    {
        await using HostedAgent source = await StartAsync("verify_incoming = true");
        await using AgentCluster target = await AgentCluster.StartAsync(servers: 1);
        await Task.WhenAll(Migration.ClusterPair.UntilReadyAsync(source), Migration.ClusterPair.UntilReadyAsync(target.Agents[0]));
        File.Copy(FileOf("consul-agent-ca.pem"), Path.Combine(Directory.CreateDirectory(FileOf("roots")).FullName, "ca.pem"));
        (string root, string name) = ($"-from-ca-file={FileOf("consul-agent-ca.pem")}", "-from-tls-server-name=server.dc1.consul");
        string[] identity = [$"-from-client-cert={FileOf("dc1-client-consul-0.pem")}", $"-from-client-key={FileOf("dc1-client-consul-0-key.pem")}"];

        Assert.Contains("cannot read the source", await MigrateAsync([root, name, .. identity.Select(static flag => flag["-from".Length..])]));
        Assert.Contains("cannot read the source", await MigrateAsync([root["-from".Length..], name, .. identity]));
        Assert.Contains("cannot read the source", await MigrateAsync([root, "-from-tls-server-name=other", .. identity]));
        Assert.Equal("", await MigrateAsync(["-dry-run", $"-from-ca-path={FileOf("roots")}", name, .. identity]));
        Assert.Equal("", await MigrateAsync([root, name, .. identity]));
        Assert.Equal("x", (await target.Agents[0].GetAsync("/v1/kv/ready?raw")).Body);

        async Task<string> MigrateAsync(string[] flags) => (await target.Agents[0].RunAsync(["migrate", "-force", $"-from={_address}:8501", .. flags])).Error;
    }

    [Fact]
    public async Task A_new_certificate_serves_new_connections_after_a_reload()
    {
        await using HostedAgent agent = await StartAsync();
        string before = await SerialAsync();
        await MakeAsync("tls", "cert", "create", "-server");
        File.Copy(FileOf("dc1-server-consul-1.pem"), FileOf("dc1-server-consul-0.pem"), overwrite: true);
        File.Copy(FileOf("dc1-server-consul-1-key.pem"), FileOf("dc1-server-consul-0-key.pem"), overwrite: true);

        Assert.Equal(before, await SerialAsync());
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/reload", "")).Status);
        Assert.NotEqual(before, await SerialAsync());

        string inForce = await SerialAsync();
        await File.WriteAllTextAsync(FileOf("dc1-server-consul-0.pem"), "nothing of that kind", TestContext.Current.CancellationToken);
        Reply refused = await agent.SendAsync("PUT", "/v1/agent/reload", "");
        Assert.Equal(500, refused.Status);
        Assert.StartsWith("Failed to load cert/key pair: ", refused.Body, StringComparison.Ordinal);
        Assert.Equal(inForce, await SerialAsync());
    }

    [Fact]
    public async Task An_agent_with_a_short_RSA_key_runs_and_warns_at_its_start_and_at_a_reload()
    {
        using var rsa = RSA.Create(1024);
        using X509Certificate2 weak = new CertificateRequest("CN=weak", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        string key = FileOf("dc1-server-consul-0-key.pem");
        await File.WriteAllTextAsync(FileOf("dc1-server-consul-0.pem"), weak.ExportCertificatePem(), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(key, rsa.ExportRSAPrivateKeyPem(), TestContext.Current.CancellationToken);
        using var log = new LogLines(LogLevel.Warning);

        await using HostedAgent agent = await StartAsync(log: log);
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/reload", "")).Status);

        string warning = $"key_file {key}: the RSA key has only 1024 bits, so TLS handshakes fail on most systems: "
            + "use an ECDSA key or an RSA key of at least 2048 bits, with a new certificate";
        Assert.Equal(2, log.All.Count(line => line.Contains(warning, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_request_without_TLS_gets_an_explanation()
    {
        await using HostedAgent agent = await StartAsync();
        using RawConnection plain = await ConnectAsync();
        await plain.SendAsync("GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n");
        Reply reply = await plain.ReadReplyAsync();
        Assert.Equal((400, "Client sent an HTTP request to an HTTPS server.\n"), (reply.Status, reply.Body));
        Assert.True(await plain.IsClosedAsync());
    }

    [Fact]
    public async Task Invalid_TLS_handshakes_are_harmless()
    {
        await using HostedAgent agent = await StartAsync();
        using (RawConnection other = await ConnectAsync())
        {
            await other.SendAsync("\0\0\0");
            await other.EndSendingAsync();
            await other.IsClosedAsync();
        }

        Assert.Equal((0, ""), await RunAsync(("CONSUL_HTTP_SSL_VERIFY", "false")));
    }

    private async Task<HostedAgent> StartAsync(string more = "", ILoggerFactory? log = null)
    {
        HostedAgent agent = await HostedAgent.StartAsync(
            TimeProvider.System, log ?? NullLoggerFactory.Instance, "alone", _address, isServer: true, [$$"""
            node_name = "alone", bind_addr = "{{_address}}", client_addr = "{{_address}}", server = true, bootstrap = true, data_dir = "{{FileOf("data")}}"
            ports { https = 8501 }
            tls { https { ca_file = "{{FileOf("consul-agent-ca.pem")}}" cert_file = "{{FileOf("dc1-server-consul-0.pem")}}" key_file = "{{FileOf("dc1-server-consul-0-key.pem")}}" {{more}} } }
            """]);
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/ready", "x")).Status == 200, "leader");
        return agent;
    }

    /// <summary>Waits until the agent holds so many queries. The gauge also counts the few of its own duties.</summary>
    private static async Task UntilHeldAsync(HostedAgent agent, int count)
    {
        long held = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter == agent.Host.Meter && instrument.Name == "rpc.queries_blocking")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => held = value);
        listener.Start();
        await agent.UntilAsync(() =>
        {
            listener.RecordObservableInstruments();
            return Task.FromResult(held >= count);
        }, "held queries");
    }

    /// <summary>A client that has one connection for all requests, and sends headers in Latin-1.</summary>
    private HttpClient Http2Client(SslProtocols protocols = default, TestCertificate? own = null) => new(new SocketsHttpHandler
    {
        SslOptions =
        {
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate!.Subject == "CN=server.dc1.consul",
            EnabledSslProtocols = protocols,
            ClientCertificateContext = own is null ? null : KeyPair.Read(own.Pem, own.KeyPem, isRoot: null),
        },
        RequestHeaderEncodingSelector = static (_, _) => System.Text.Encoding.Latin1,
    })
    {
        BaseAddress = new Uri($"https://{_address}:8501"),
        DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    private async Task<RawConnection> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Parse(_address), 8501, TestContext.Current.CancellationToken);
        return new RawConnection(socket);
    }

    private string FileOf(string name) => Path.Combine(_files.Path, name);

    private async Task MakeAsync(params string[] words) => Assert.Equal(0, await new TestConsole { Directory = _files.Path }.RunAsync(words));

    private async Task<(int Code, string Error)> RunAsync(params (string, string)[] environment)
    {
        var console = new TestConsole([("CONSUL_HTTP_ADDR", $"https://{_address}:8501"), .. environment]);
        int code = await console.RunAsync("catalog", "nodes");
        return (code, console.Error);
    }

    private async Task<string> SerialAsync()
    {
        string serial = "";
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => (serial = certificate!.GetSerialNumberString()).Length > 0 } });
        await client.GetAsync($"https://{_address}:8501/v1/status/leader", TestContext.Current.CancellationToken);
        return serial;
    }
}
