using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Runtime.Enrollment;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Tests.Host.Enrollment;

/// <summary>A server with TLS, a gossip key and access control that offers auto_encrypt and auto_config, and its client agents.</summary>
public sealed class IssuingServer : IAsyncLifetime
{
    internal const string Root = "0f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";
    internal const string AsRoot = $"X-Consul-Token: {Root}";
    internal const string GossipKey = "AAECAwQFBgcICQoLDA0ODw==";

    private readonly Certificates _files = new();
    private readonly Dictionary<string, string> _addresses = [];
    private readonly List<HostedAgent> _agents = [];

    internal HostedAgent Server { get; private set; } = null!;

    /// <summary>The log of all agents.</summary>
    internal LogLines Log { get; } = new();

    internal string AutoEncrypt => $$"""auto_encrypt { tls = true } encrypt = "{{GossipKey}}" retry_join = ["{{Server.Address}}:8301"] acl { enabled = true tokens { agent = "{{Root}}" } }""";

    public async ValueTask InitializeAsync() => await StartServerAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (HostedAgent agent in _agents)
            await agent.DisposeAsync();
        _files.Dispose();
    }

    internal static string Jwt(string node, string issuer = "platform", int lifeSeconds = 3600) =>
        TestTokens.Sign(JsonSerializer.Serialize(new { sub = node, iss = issuer, iat = 1, exp = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + lifeSeconds }));

    internal string PathOf(string name) => Path.Combine(_files.Folder, name);

    internal string AutoConfig(string node, bool hasJwt = true)
    {
        if (hasJwt)
            File.WriteAllText(PathOf($"{node}.jwt"), Jwt(node) + "\n");
        return $$"""tls { defaults { verify_outgoing = true } } auto_config { enabled = true intro_token_file = "{{PathOf(node)}}.jwt" server_addresses = ["{{Server.Address}}"] }""";
    }

    internal async Task StartServerAsync(string more = "", string datacenter = "dc1")
    {
        (string cert, string key) = _files.Issue($"server.{datacenter}.consul", datacenter);
        Server = await StartAsync($"server-{datacenter}", $$"""
            server = true bootstrap_expect = 1 encrypt = "{{GossipKey}}" datacenter = "{{datacenter}}" primary_datacenter = "dc1"
            tls { internal_rpc { cert_file = "{{cert}}" key_file = "{{key}}" verify_incoming = true verify_server_hostname = true } }
            acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Root}}" agent = "{{Root}}" replication = "{{Root}}" } }
            auto_encrypt { allow_tls = true }
            auto_config { authorization { enabled = true static {
              jwt_validation_pub_keys = [{{JsonSerializer.Serialize(TestTokens.PublicPem)}}] bound_issuer = "platform" clock_skew_leeway = "5s" allow_reuse = false
              claim_mappings { sub = "node" } claim_assertions = ["value.node != root", "value.node == \"${node}\""]
            } } }
            """, more);
        await Server.UntilAsync(async () => (await Server.SendAsync("GET", "/v1/connect/ca/configuration", header: AsRoot)).Status == 200, "authority");
    }

    /// <summary>Starts an agent that has the CA file. A name keeps its address and data.</summary>
    internal async Task<HostedAgent> StartAsync(string name, string settings, string more = "", TimeProvider? time = null)
    {
        string address = _addresses[name] = _addresses.GetValueOrDefault(name) ?? Loopback.FreshAddress();
        HostedAgent agent = await HostedAgent.StartAsync(time ?? TimeProvider.System, Log, name, address, name.StartsWith("server", StringComparison.Ordinal), [$$"""
            node_name = "{{name}}" data_dir = "{{PathOf(name)}}" bind_addr = "{{address}}" client_addr = "{{address}}" retry_interval = "200ms"
            ports { https = 8501 } limits { rpc_client_timeout = "20m" } tls { defaults { ca_file = "{{_files.CaFile}}" } }
            """, settings, more]).WaitAsync(TimeSpan.FromMinutes(2));
        lock (_agents)
            _agents.Add(agent);
        return agent;
    }

    internal Task LoggedAsync(string text) => Server.UntilAsync(() => Task.FromResult(Log.All.Any(line => line.Contains(text, StringComparison.Ordinal))), text);

    /// <summary>Waits until a request passes through the agent. A stream has a new connection, so the server verifies the current certificate.</summary>
    internal static Task WorksAsync(HostedAgent agent) => agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/snapshot", header: AsRoot)).Status == 200, "answer of a server");

    /// <summary>Returns the certificate that the agent serves HTTPS with.</summary>
    internal static async Task<X509Certificate2> CertificateOfAsync(HostedAgent agent)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(agent.Address, 8501);
        await using var tls = new SslStream(socket.GetStream(), false, static (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "localhost", AllowTlsResume = false });
        return X509CertificateLoader.LoadCertificate(tls.RemoteCertificate!.GetRawCertData());
    }

    /// <summary>Calls the server as a newcomer, or with a certificate and the claim to be a server.</summary>
    internal async Task<ReadOnlyMemory<byte>> CallAsync(ServerMethod method, ReadOnlyMemory<byte> request, ReceivedTls? certificate = null)
    {
        var tls = TlsContext.Load(new TlsSettings { CaFile = _files.CaFile, VerifyOutgoing = true });
        if (certificate is not null)
            tls.Use(certificate);
        await using var client = new RpcClient(new NodeIdentity("id", "n", certificate is null ? "" : "dc1", IsServer: true), new RpcOptions(), tls, TimeProvider.System, NullLogger.Instance);
        return await client.CallAsync(new ServerAddress("", $"{Server.Address}:8300"), method, request, TimeSpan.FromSeconds(60), default);
    }

    internal async Task<string> RefusalAsync(ServerMethod method, EnrollmentRequest request) =>
        (await Assert.ThrowsAsync<ServerErrorException>(() => CallAsync(method, request.Encode()))).Message;

    internal async Task<JsonElement> ReadAsync(string path) => JsonDocument.Parse((await Server.SendAsync("GET", path, header: AsRoot)).Bytes).RootElement;

    internal async Task<JsonElement[]> TokensOfAsync(string node) =>
        [.. (await ReadAsync("/v1/acl/tokens")).EnumerateArray().Where(token => token.GetProperty("Description").GetString() == $"Auto Config Token for Node \"{node}\"")];
}
