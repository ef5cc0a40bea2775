using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Runtime.Mesh;
using Praetor.Transport.Peering;
using Praetor.Transport.Tls;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Tests.Transport;

/// <summary>Which chains are trusted when the operator lists a CA that another one has signed.</summary>
public sealed class OfflineTrustTests
{
    private const string Host = "web.example";
    private const string Unknown = "x509: certificate signed by unknown authority";

    private readonly TestCertificate _company = TestCertificate.Root("company");
    private readonly TestCertificate _issuing;

    public OfflineTrustTests() => _issuing = _company.Authority("issuing");

    [Fact]
    public void A_listed_intermediate_ends_a_chain_whatever_else_is_sent()
    {
        TestCertificate leaf = _issuing.Leaf(Host), team = _issuing.Authority("team");

        Assert.Null(FaultOf(_issuing, leaf));
        Assert.Null(FaultOf(_issuing, leaf, _issuing));
        Assert.Null(FaultOf(_issuing, leaf, _issuing, _company));
        Assert.Null(FaultOf(_issuing, leaf, _issuing, TestCertificate.Make("company", null, [], toYear: 2001)));
        Assert.Null(FaultOf(_issuing, team.Leaf(Host), team, _issuing, _company));
    }

    [Fact]
    public void A_listed_leaf_is_trusted_and_no_other_of_its_issuer()
    {
        TestCertificate leaf = _issuing.Leaf(Host);

        Assert.Null(FaultOf(leaf, leaf));
        Assert.Null(FaultOf(leaf, leaf, _issuing, _company));
        Assert.StartsWith(Unknown, FaultOf(leaf, _issuing.Leaf(Host), leaf, _issuing), StringComparison.Ordinal);
    }

    [Fact]
    public void A_sibling_and_the_parent_stay_untrusted_although_the_listed_certificate_is_sent_along()
    {
        TestCertificate sibling = _company.Authority("sibling");

        Assert.Equal($"{Unknown} \"CN=sibling\"", FaultOf(_issuing, sibling.Leaf(Host), _issuing));
        Assert.Equal($"{Unknown} \"CN=company\"", FaultOf(_issuing, sibling.Leaf(Host), sibling, _issuing, _company));
        Assert.Equal($"{Unknown} \"CN=company\"", FaultOf(_issuing, _company.Leaf(Host), _issuing, _company));
    }

    [Fact]
    public void A_CA_that_only_has_the_name_of_the_listed_one_is_untrusted()
    {
        foreach (TestCertificate twin in new[] { TestCertificate.Root("issuing"), _company.Authority("issuing") })
        {
            TestCertificate team = twin.Authority("team");
            Assert.StartsWith(Unknown, FaultOf(_issuing, twin.Leaf(Host)), StringComparison.Ordinal);
            Assert.StartsWith(Unknown, FaultOf(_issuing, twin.Leaf(Host), twin, _issuing, _company), StringComparison.Ordinal);
            Assert.StartsWith(Unknown, FaultOf(_issuing, team.Leaf(Host), team, _issuing), StringComparison.Ordinal);
            Assert.StartsWith(Unknown, FaultOf(_issuing, twin, _issuing), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(2000, 2001)]
    [InlineData(2199, 2200)]
    public void The_dates_of_every_certificate_count_also_those_of_the_listed_one(int from, int to)
    {
        TestCertificate old = TestCertificate.Make("old", _company, [TestCertificate.IsAuthority], from, to);
        TestCertificate leaf = TestCertificate.Make("old", _issuing, [], from, to);
        string fault = "x509: certificate has expired or is not yet valid: "
            + $"\"CN=old\" is valid from {from}-01-01T00:00:00Z to {to}-01-01T00:00:00Z";

        Assert.Equal(fault, FaultOf(old, old.Leaf(Host)));
        Assert.Equal(fault, FaultOf(old, old.Leaf(Host), old, _company));
        Assert.Equal(fault, FaultOf(_issuing, leaf));
        Assert.Equal(fault, FaultOf(leaf, leaf));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Constraints_and_usages_count_also_those_of_the_listed_certificate(bool sendsRoot)
    {
        TestCertificate[] above = sendsRoot ? [_company] : [];
        var clientsOnly = new X509EnhancedKeyUsageExtension([TlsMaterial.ClientPurpose], false);
        TestCertificate noAuthority = _issuing.Leaf("other", X509BasicConstraintsExtension.CreateForEndEntity());
        TestCertificate plain = _issuing.Leaf("plain"), odd = _issuing.Leaf(Host, new X509Extension("1.2.3.4", [5, 0], true));
        TestCertificate last = TestCertificate.Make("last", _company, [X509BasicConstraintsExtension.CreateForCertificateAuthority(0)]);
        TestCertificate beyond = last.Authority("beyond"), named = _company.Authority("named", CertificateForm.OnlyBelow(["example"]));
        TestCertificate signsLists = _company.Authority("lists", new X509KeyUsageExtension(X509KeyUsageFlags.CrlSign, true));
        TestCertificate forClients = _company.Authority("clients", clientsOnly);

        Assert.Null(FaultOf(last, last.Leaf(Host), above));
        Assert.Null(FaultOf(named, named.Leaf(Host), above));
        Assert.Contains("invalid CA", FaultOf(_issuing, noAuthority.Leaf(Host), [noAuthority, .. above]), StringComparison.Ordinal);
        Assert.Contains("invalid CA", FaultOf(plain, plain.Leaf(Host), [_issuing, .. above]), StringComparison.Ordinal);
        Assert.Contains("path length", FaultOf(last, beyond.Leaf(Host), [beyond, .. above]), StringComparison.Ordinal);
        Assert.Contains("permitted subtree", FaultOf(named, named.Leaf("web.other"), above), StringComparison.Ordinal);
        Assert.NotNull(FaultOf(signsLists, signsLists.Leaf(Host), above));
        Assert.Contains("key usage", FaultOf(_issuing, _issuing.Leaf(Host, clientsOnly), above), StringComparison.Ordinal);
        Assert.Contains("key usage", FaultOf(forClients, forClients.Leaf(Host), above), StringComparison.Ordinal);
        Assert.Contains("critical", FaultOf(_issuing, odd, above), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_verifies_chain_usage_and_name_below_a_listed_intermediate()
    {
        var clientsOnly = new X509EnhancedKeyUsageExtension([TlsMaterial.ClientPurpose], false);

        Assert.Null(await RefusalAsync(_issuing.Leaf(Host)));
        Assert.Equal($"x509: certificate is valid for \"db.example\", not {Host}", await RefusalAsync(_issuing.Leaf("db.example")));
        Assert.Equal($"{Unknown} \"CN=sibling\"", await RefusalAsync(_company.Authority("sibling").Leaf(Host)));
        Assert.Contains("key usage", await RefusalAsync(_issuing.Leaf(Host, clientsOnly)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_is_verified_by_its_root_and_not_by_the_chain_that_follows_it()
    {
        TestCertificate sibling = _company.Authority("sibling");

        Assert.Null(await RefusalAsync(_issuing.Leaf(Host), DialAsync));
        Assert.StartsWith(Unknown, await RefusalAsync(sibling.Leaf(Host), DialAsync, sibling), StringComparison.Ordinal);

        async Task DialAsync(IPEndPoint server) => await (await new PeeringDialer(TimeProvider.System)
            .DialAsync(server.ToString(), Host, [_issuing.Pem + _company.Pem], TestContext.Current.CancellationToken)).DisposeAsync();
    }

    [Fact]
    public void A_key_that_cannot_be_used_is_refused_with_its_cause_and_the_way_out() => Assert.Equal(
        "Ed25519 private keys are not supported: use an ECDSA key or an RSA key of at least 2048 bits, with a new certificate",
        Assert.Throws<CryptographicException>(() => KeyPair.Read(_issuing.Pem, TestCertificate.Ed25519Key, isRoot: null)).Message);

    [Fact]
    public void The_leaf_of_a_resumed_session_is_verified_with_the_intermediates_of_trusted_chains_only()
    {
        using var files = new Storage.TemporaryDirectory();
        string Write(string name, string text)
        {
            File.WriteAllText(Path.Combine(files.Path, name), text);
            return Path.Combine(files.Path, name);
        }

        TestCertificate own = _issuing.Leaf(Host), team = _issuing.Authority("team"), sibling = _company.Authority("sibling");
        TestCertificate user = team.Leaf("user"), stranger = sibling.Leaf("stranger");
        var settings = new TlsSettings
        {
            CaFile = Write("ca", _issuing.Pem),
            CertFile = Write("cert", own.Pem),
            KeyFile = Write("key", own.KeyPem),
            VerifyIncoming = true,
        };
        var tls = TlsContext.Load(settings);

        Assert.False(Admits(user));
        Assert.True(Admits(user, team));
        Assert.True(Admits(user));
        Assert.False(Admits(stranger, sibling, _company));
        Assert.False(Admits(stranger));
        tls.Reload(settings with { CaFile = Write("ca", sibling.Pem) });
        Assert.False(Admits(user));

        bool Admits(TestCertificate leaf, params TestCertificate[] more)
        {
            CertificateFault? fault = CertificateFault.Missing;
            SslServerAuthenticationOptions options = tls.ServerOptions(judged => fault = judged);
            using X509Chain sent = ChainOf(more);
            options.RemoteCertificateValidationCallback!(this, leaf.Certificate, sent, SslPolicyErrors.None);
            Assert.True(options.AllowTlsResume);
            return fault is null;
        }
    }

    [Fact]
    public void A_path_of_CAs_may_name_a_file_or_have_subdirectories_with_other_files_and_loops()
    {
        using var files = new Storage.TemporaryDirectory();
        string below = Directory.CreateDirectory(Path.Combine(files.Path, "a", "b")).FullName;
        File.WriteAllText(Path.Combine(below, "ca.pem"), _issuing.Pem);
        File.WriteAllText(Path.Combine(below, "ca.key"), _issuing.KeyPem);
        Directory.CreateSymbolicLink(Path.Combine(below, "loop"), files.Path);

        foreach (string path in new[] { files.Path, Path.Combine(below, "ca.pem") })
            Assert.Equal(_issuing.Certificate, Assert.Single(TlsContext.Load(new TlsSettings { CaPath = path }).Authorities));
    }

    [Slow]
    [Fact]
    public void A_path_of_CAs_with_too_many_entries_is_an_error()
    {
        using var files = new Storage.TemporaryDirectory();
        string below = Directory.CreateDirectory(Path.Combine(files.Path, "a")).FullName;
        for (int at = 0; at < AuthorityFiles.MaxEntries; at++)
            File.WriteAllBytes(Path.Combine(below, $"file{at}"), []);

        Assert.Equal($"{files.Path}: more than 10000 files and directories",
            Assert.Throws<IOException>(() => AuthorityFiles.ReadPath(files.Path)).Message);
    }

    private static X509Chain ChainOf(TestCertificate[] sent)
    {
        var chain = new X509Chain();
        chain.ChainPolicy.ExtraStore.AddRange(Array.ConvertAll(sent, static each => each.Certificate));
        return chain;
    }

    private static string? FaultOf(TestCertificate listed, TestCertificate leaf, params TestCertificate[] more)
    {
        using X509Chain sent = ChainOf(more);
        return TlsMaterial.FaultOf([listed.Certificate], leaf.Certificate, sent, TlsMaterial.ServerPurpose, out _)?.Text;
    }

    private Task<string?> RefusalAsync(TestCertificate shown) => RefusalAsync(shown, async server =>
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(server, TestContext.Current.CancellationToken);
        await using var client = new SslStream(socket.GetStream());
        SslClientAuthenticationOptions options = OfflineTrust.ClientOptions([_issuing.Certificate]);
        (options.TargetHost, options.AllowTlsResume) = (Host, false);
        await client.AuthenticateAsClientAsync(options, TestContext.Current.CancellationToken);
    });

    private static async Task<string?> RefusalAsync(TestCertificate shown, Func<IPEndPoint, Task> dial, TestCertificate? sent = null)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task dialing = dial((IPEndPoint)listener.LocalEndpoint);
        await using var accepted = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(cancellation), ownsSocket: true));
        SslStreamCertificateContext context = KeyPair.Read(shown.Pem + sent?.Pem, shown.KeyPem, isRoot: null);
        var options = new SslServerAuthenticationOptions { ServerCertificateContext = context };
        // The client may be gone before the server has ended its part.
        await Record.ExceptionAsync(() => accepted.AuthenticateAsServerAsync(options, cancellation));
        return (await Record.ExceptionAsync(() => dialing))?.GetBaseException().Message;
    }
}
