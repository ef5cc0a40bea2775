using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Praetor.Api.Hosting;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Enrollment;
using Praetor.Tests.Host.Peering;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>The gRPC ports of whole agents, and their certificates (dataplane 1).</summary>
[Slow]
public sealed class GrpcPortTests : IDisposable
{
    /// <summary>Only a server of gRPC gives this answer.</summary>
    private const StatusCode Served = StatusCode.Unimplemented;
    private const string Method = "/no.Service/Method";
    private const string OfServers = "server.dc1.peering.";
    private const string Refused = "refused";
    private const string Server = "server = true bootstrap_expect = 1";

    private readonly Certificates _files = new();
    private readonly LogLines _log = new();
    private readonly string _address = Loopback.FreshAddress();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(Server)]
    [InlineData("")]
    public async Task Servers_and_client_agents_answer_at_both_ports(string role)
    {
        await using HostedAgent agent = await StartAsync($"{role} ports {{ grpc = 8502 grpc_tls = 8503 }} {TlsOf("own.example")}");

        Assert.Equal(Served, (await GrpcCall.UnaryAsync(GrpcCall.At(agent), Method, [])).Code);
        Assert.Equal("own.example", await ShownAsync(agent));
        Assert.Equal(StatusCode.Unavailable, (await GrpcCall.UnaryAsync($"http://{_address}:8503", Method, [])).Code);
        Assert.Contains("\"Ports\":{\"Plaintext\":8502,\"TLS\":8503}",
            (await agent.GetAsync("/v1/agent/self")).Body, StringComparison.Ordinal);
        AssertLogged($"Starting server: address={_address}:8503 network=tcp protocol=grpc_tls");
        AssertLogged("it speaks no TLS, which needs ports.grpc");
    }

    [Fact]
    public async Task Both_ports_can_be_Unix_sockets()
    {
        (string plain, string secured) = (Path.Combine(_files.Folder, "plain"), Path.Combine(_files.Folder, "secured"));
        await using HostedAgent agent = await StartAsync($$"""
            ports { grpc = 8502 grpc_tls = 8503 } addresses { grpc = "unix://{{plain}}" grpc_tls = "unix://{{secured}}" }
            unix_sockets { mode = "600" } {{TlsOf("own.example")}}
            """);

        Assert.Equal(Served, (await GrpcCall.UnaryAsync("http://local_agent", Method, [], handler: Dialing(plain))).Code);
        Assert.Equal("own.example", await ShownAsync(agent, handler: Dialing(secured)));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(plain) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task A_server_without_files_shows_its_certificate_of_the_mesh_but_not_behind_mesh_gateways()
    {
        await using HostedAgent agent = await StartAsync(Server);
        await agent.UntilAsync(async () => (await ShownAsync(agent)).StartsWith(OfServers, StringComparison.Ordinal), "certificate");
        string name = await ShownAsync(agent);
        Assert.Equal(name, await ShownAsync(agent, name));

        await agent.SendAsync("PUT", "/v1/config", """{"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": true}}""");

        Assert.Equal((Refused, name), (await ShownAsync(agent, name), await ShownAsync(agent)));
    }

    [Fact]
    public async Task Peers_need_no_certificate_at_a_port_that_demands_one_of_gRPC_clients()
    {
        using var other = new Certificates("Other CA");
        await using AgentCluster dialer = await AgentCluster.StartAsync(1);
        await using HostedAgent agent = await StartAsync($"{Server} {TlsOf("own.example", "verify_incoming = true")}");

        await dialer.Agents[0].DialAsync(agent, "shared");

        await dialer.Agents[0].UntilStateAsync("shared", "ACTIVE");
        Assert.Equal("own.example", await ShownAsync(agent, own: _files.Issue("caller", "caller")));
        Assert.Equal((Refused, Refused), (await ShownAsync(agent), await ShownAsync(agent, own: other.Issue("caller"))));
    }

    [Fact]
    public async Task A_reload_takes_new_files_and_keeps_the_old_certificate_if_they_are_unusable()
    {
        await using HostedAgent agent = await StartAsync($"ports {{ grpc_tls = 8503 }} {TlsOf("old.example")}");

        (string certificate, _) = _files.Issue("new.example");
        Assert.Null(await agent.Host.ReloadAsync(default));
        Assert.Equal("new.example", await ShownAsync(agent));

        File.Delete(certificate);
        Assert.StartsWith("Failed to load cert/key pair", await agent.Host.ReloadAsync(default), StringComparison.Ordinal);
        Assert.Equal("new.example", await ShownAsync(agent));
    }

    [Fact]
    public async Task Unusable_files_are_a_warning_until_a_reload_finds_good_ones()
    {
        string settings = TlsOf("own.example");
        File.Delete(Path.Combine(_files.Folder, "node.pem"));
        await using HostedAgent agent = await StartAsync($"{Server} {settings}");

        AssertLogged("this agent serves no gRPC at ports.grpc_tls: tls.grpc is unusable: Failed to load cert/key pair");
        Assert.Null(await agent.Host.ReloadAsync(default));
        Assert.Equal(Refused, await ShownAsync(agent));
        _files.Issue("own.example");
        Assert.Null(await agent.Host.ReloadAsync(default));
        Assert.Equal("own.example", await ShownAsync(agent));
    }

    [Fact]
    public async Task A_client_agent_shows_its_certificate_from_the_servers_only_with_use_auto_cert()
    {
        await using var site = new IssuingServer();
        await site.StartServerAsync();
        HostedAgent with = await site.StartAsync("with", site.AutoEncrypt,
            "ports { grpc_tls = 8503 } tls { grpc { use_auto_cert = true } }");
        HostedAgent without = await site.StartAsync("without", site.AutoEncrypt, "ports { grpc_tls = 8503 }");

        Assert.Null(await with.Host.ReloadAsync(default));

        Assert.Equal(("localhost", Refused), (await ShownAsync(with), await ShownAsync(without)));
        await site.LoggedAsync("this agent serves no gRPC at ports.grpc_tls: it has no certificate: set tls.grpc.cert_file");
    }

    [Theory]
    [InlineData("ports { grpc = 8502 }", 8502, "this agent serves no gRPC at ports.grpc")]
    [InlineData("ports { grpc_tls = 8503 }", 8503, "this agent serves no gRPC at ports.grpc_tls")]
    [InlineData(Server, 8503, "this server cannot accept peers at ports.grpc_tls")]
    public async Task A_port_that_is_taken_is_a_warning(string settings, int port, string warning)
    {
        using Socket taken = Take(port);

        await using HostedAgent agent = await StartAsync(settings);

        AssertLogged($"{warning}: listen tcp {_address}:{port}: bind: address already in use");
        Assert.False((await agent.JsonAsync("/v1/agent/self")).TryGetProperty("xDS", out _));
    }

    [Fact]
    public async Task A_server_that_accepts_peers_does_not_start_if_its_configured_port_is_taken()
    {
        using Socket taken = Take(8503);

        AgentStartException failure =
            await Assert.ThrowsAsync<AgentStartException>(() => StartAsync($"{Server} ports {{ grpc_tls = 8503 }}"));

        Assert.StartsWith("this server cannot accept peers at ports.grpc_tls", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>An address for documentation stands for a public one, so that nothing listens beyond loopback.</summary>
    [Theory]
    [InlineData("192.0.2.1", "", true)]
    [InlineData("", "", false)]
    [InlineData("192.0.2.1", "acl { enabled = true }", false)]
    [InlineData("192.0.2.1", "connect { enabled = false }", false)]
    [InlineData("192.0.2.1", "verify_incoming", false)]
    public async Task A_server_warns_if_anybody_on_the_network_can_get_certificates(string address, string guard, bool isWarned)
    {
        guard = guard == "verify_incoming" ? TlsOf("own.example", "verify_incoming = true") : guard;

        await using HostedAgent agent = await StartAsync($"{Server} addresses {{ grpc_tls = \"{_address} {address}\" }} {guard}");

        Assert.Equal(isWarned ? 1 : 0, _log.All.Count(static line => line.StartsWith("[WARN]", StringComparison.Ordinal)
            && line.Contains("neither acl.enabled nor tls.grpc.verify_incoming is set", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_HTTP_API_keeps_a_port_that_gRPC_is_given_too()
    {
        await using HostedAgent agent = await StartAsync("ports { grpc = 8500 }");

        Assert.Equal(200, (await agent.GetAsync("/v1/agent/self")).Status);
        AssertLogged("this agent serves no gRPC at ports.grpc: listen tcp");
    }

    private static SocketsHttpHandler Dialing(string path) => new()
    {
        UseProxy = false,
        ConnectCallback = async (_, cancellation) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    /// <summary>Returns the DNS name in the certificate of the TLS port, if a call is served there.</summary>
    private static async Task<string> ShownAsync(
        HostedAgent agent, string? serverName = null, (string Certificate, string Key)? own = null, SocketsHttpHandler? handler = null)
    {
        string? shown = null;
        handler ??= new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(IPAddress.Parse(agent.Address), 8503, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        handler.SslOptions = new SslClientAuthenticationOptions
        {
            AllowTlsResume = false,
            ClientCertificates = own is var (certificate, key) ? [X509Certificate2.CreateFromPemFile(certificate, key)] : null,
            RemoteCertificateValidationCallback = (_, found, _, _) =>
                (shown = ((X509Certificate2)found!).GetNameInfo(X509NameType.DnsName, forIssuer: false)) is not null,
        };
        GrpcReply reply = await GrpcCall.UnaryAsync($"https://{serverName ?? agent.Address}:8503", Method, [], handler: handler);
        return reply.Code == Served ? shown! : Refused;
    }

    private Socket Take(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Parse(_address), port));
        socket.Listen();
        return socket;
    }

    private string TlsOf(string name, string more = "")
    {
        (string certificate, string key) = _files.Issue(name);
        return $$"""tls { grpc { ca_file = "{{_files.CaFile}}" cert_file = "{{certificate}}" key_file = "{{key}}" {{more}} } }""";
    }

    private void AssertLogged(string text) => Assert.Contains(_log.All, line => line.Contains(text, StringComparison.Ordinal));

    private Task<HostedAgent> StartAsync(string settings) => HostedAgent.StartAsync(TimeProvider.System, _log, "a", _address,
        settings.StartsWith(Server, StringComparison.Ordinal),
        [$"""node_name = "a" data_dir = "{_files.Folder}/data" bind_addr = "{_address}" client_addr = "{_address}" """, settings]);
}
