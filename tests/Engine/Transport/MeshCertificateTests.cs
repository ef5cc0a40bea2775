using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Ports;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Transport;

/// <summary>What certificates of the mesh, and callers without any, may do on the server port (datacenters 7). All certificates carry the servers' DNS name.</summary>
public sealed class MeshCertificateTests : IDisposable
{
    private const string Agent = "spiffe://mesh.consul/agent/client/dc/dc1/id/n2";
    private const string Service = "spiffe://mesh.consul/ns/default/dc/dc1/svc/web";

    private readonly TlsFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Slow]
    [Theory]
    [InlineData(Agent, "Http")]
    [InlineData(Service, "")]
    [InlineData(Service + "@odd", "")]
    [InlineData("spiffe://mesh.consul/agent/server/dc/dc1", "")]
    [InlineData("spiffe://mesh.consul/gateway/mesh/dc/dc1", "")]
    [InlineData("spiffe://mesh.consul/agent/client/dc/dc2/id/n2", "")]
    [InlineData("spiffe://other.consul/agent/client/dc/dc1/id/n2", "")]
    public async Task Of_the_mesh_only_an_agent_of_this_datacenter_may_call_and_never_as_a_server(string uri, string allowed)
    {
        // The mesh has a root of its own, or shares that of ca_file.
        foreach (Certificates mesh in new[] { _files.OtherCa, _files.Ca })
        {
            Assert.Equal(allowed, await AllowedAsync(Server(mesh), Holder(mesh, uri)));
            Assert.Equal(allowed, await AllowedAsync(Server(mesh, "ca server incoming"), Holder(mesh, uri)));
        }
    }

    [Fact]
    public async Task An_agent_certificate_of_another_root_is_refused() => Assert.Equal("", await AllowedAsync(Server(_files.Ca), Holder(_files.OtherCa, Agent)));

    [Theory]
    [InlineData(Agent, "has expired or is not yet valid")]
    [InlineData(Service, "signed by unknown authority")]
    public async Task Only_the_certificate_of_an_agent_is_refused_as_expired(string uri, string reason)
    {
        (string certificate, string key) = _files.OtherCa.Issue("localhost", "holder", uri, isExpired: true);
        var settings = new TlsSettings { CaFile = _files.Ca.CaFile, CertFile = certificate, KeyFile = key, VerifyOutgoing = true };
        await using RpcPair pair =
            await RpcPair.StartAsync(new RpcPairOptions { ServerTls = Server(_files.OtherCa), ClientTls = TlsContext.Load(settings) });

        Exception refused = await Assert.ThrowsAnyAsync<Exception>(
            async () => await pair.Client.CallAsync(pair.To, ServerMethod.Http, default, TimeSpan.FromSeconds(30), default));

        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_certificate_may_have_an_identity_of_another_system() =>
        Assert.Equal("Http Propose", await AllowedAsync(Server(_files.OtherCa), Holder(_files.Ca, "spiffe://example.org/server")));

    [Slow]
    [Theory]
    [InlineData(Agent, "ca hostname", "")]
    [InlineData(Service, "ca hostname", "")]
    [InlineData(Service, "ca outgoing", "")]
    [InlineData("", "ca hostname", "Http Propose")]
    public async Task A_listener_with_a_certificate_of_the_mesh_is_not_called_even_if_its_root_is_trusted(string uri, string caller, string allowed) =>
        Assert.Equal(allowed, await AllowedAsync(Holder(_files.Ca, uri), _files.ContextOf(caller, "c")!));

    [Fact]
    public void A_certificate_below_an_intermediate_of_the_mesh_is_of_the_mesh()
    {
        (DateTimeOffset now, TimeSpan life) = (DateTimeOffset.UtcNow.AddHours(-1), TimeSpan.FromDays(1));
        var rootKey = SigningKey.Create("ec", 256);
        using var root = new Signer(Signer.NewRoot(rootKey, "mesh", 1, now, life), rootKey);
        using var key = SigningKey.Create("ec", 256);
        using X509Certificate2 intermediate = root.SignAuthority(key.PublicKey, new CertificateAuthority { ClusterId = "mesh", Configuration = new("consul", """{"IntermediateCertTTL":"8760h"}"""u8.ToArray()) }, 2, now);
        using var leafKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 leaf = new CertificateRequest("CN=server.dc1.consul", leafKey, HashAlgorithmName.SHA256).Create(intermediate.SubjectName, key.Signatures, now, now + life, [3]);
        using var sent = new X509Chain();
        sent.ChainPolicy.ExtraStore.Add(intermediate);

        Assert.Null(TlsMaterial.FaultOf([root.Certificate], leaf, sent, TlsMaterial.ServerPurpose, out bool isOfMesh));
        Assert.True(isOfMesh);
    }

    [Theory]
    [InlineData(true, "", "AutoEncrypt AutoConfig")]
    [InlineData(true, "dc1", "")]
    [InlineData(false, "", "")]
    public async Task A_caller_without_a_certificate_may_only_ask_a_server_that_issues_them_for_one(bool issues, string datacenter, string allowed) =>
        Assert.Equal(allowed, await AllowedAsync(Server(issues ? _files.OtherCa : null, "ca server incoming"), _files.ContextOf("ca hostname", "c")!, datacenter));

    [Theory]
    [InlineData("ca server", "Http Propose")]
    [InlineData("ca other", "Http Propose")]
    [InlineData("ca client", "")]
    public async Task An_agent_verifies_servers_with_the_CAs_and_the_name_check_that_it_has_received(string server, string allowed)
    {
        TlsContext agent = _files.ContextOf("ca outgoing", "c")!;
        (string certificate, string key) = _files.Ca.Issue("localhost");

        agent.Use(new ReceivedTls(await File.ReadAllTextAsync(certificate), await File.ReadAllTextAsync(key), await File.ReadAllTextAsync(_files.OtherCa.CaFile), VerifyServerHostname: true));

        Assert.Equal(allowed, await AllowedAsync(_files.ContextOf(server, "s")!, agent));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_address_in_the_certificate_of_a_stranger_is_not_fetched(bool strangerCalls)
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        TlsContext stranger = Holder(_files.OtherCa, "", $"http://{target.LocalEndpoint}/issuer");

        Assert.Equal("", await (strangerCalls ? AllowedAsync(Server(null), stranger) : AllowedAsync(stranger, _files.ContextOf("ca hostname", "c")!)));
        Assert.False(target.Pending());
    }

    [Fact]
    public async Task Both_sides_use_the_intermediates_that_the_other_sends()
    {
        using var intermediate = new Certificates("Intermediate", _files.Ca);
        (string certificate, string key) = intermediate.Issue("server.dc1.consul");
        await File.AppendAllTextAsync(certificate, "\n" + await File.ReadAllTextAsync(intermediate.CaFile));
        TlsContext both = TlsContext.Load(new TlsSettings { CaFile = _files.Ca.CaFile, CertFile = certificate, KeyFile = key, VerifyIncoming = true, VerifyOutgoing = true });

        Assert.Equal("Http Propose", await AllowedAsync(both, both));
    }

    [Fact]
    public void A_newcomer_has_the_right_to_three_calls() => Assert.Equal(["Call AutoEncrypt", "Call AutoConfig", "Call ReportClock"],
        from form in Enum.GetValues<MethodForm>()
        from method in Enumerable.Range(0, 256)
        where CallerRights.Allow(CallerRole.Newcomer, form, (ServerMethod)method)
        select $"{form} {(ServerMethod)method}");

    /// <summary>Returns which methods, typical of each role, a caller can use that claims to be a server.</summary>
    private static async Task<string> AllowedAsync(TlsContext server, TlsContext caller, string datacenter = "dc1")
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = server, ClientTls = caller, ClientIdentity = new NodeIdentity("id-2", "n2", datacenter, IsServer: true) });
        List<ServerMethod> allowed = [];
        foreach (ServerMethod method in new[] { ServerMethod.Http, ServerMethod.Propose, ServerMethod.AutoEncrypt, ServerMethod.AutoConfig })
        {
            try
            {
                await pair.Client.CallAsync(pair.To, method, default, TimeSpan.FromSeconds(30), default);
                allowed.Add(method);
            }
            catch (Exception refused) when (refused is ServerErrorException or ServerCallException { MayHaveRun: false })
            {
                // A time-out or a closed port is no refusal.
                Assert.Matches(@"certificate|^method \d+ is not known$", refused.Message);
            }
        }

        return string.Join(' ', allowed);
    }

    private TlsContext Server(Certificates? mesh, string settings = "ca server incoming hostname")
    {
        TlsContext server = _files.ContextOf(settings, "s")!;
        if (mesh is not null)
            server.AgentAuthority = () => new CertificateAuthority { ClusterId = "mesh", Roots = [new AuthorityRoot { Certificate = File.ReadAllText(mesh.CaFile) }] };
        return server;
    }

    private TlsContext Holder(Certificates issuer, string uri, string issuerUrl = "")
    {
        (string certificate, string key) = issuer.Issue("server.dc1.consul", "holder", uri, issuerUrl: issuerUrl);
        return TlsContext.Load(new TlsSettings { CaFile = _files.Ca.CaFile, CertFile = certificate, KeyFile = key, VerifyOutgoing = true });
    }
}
