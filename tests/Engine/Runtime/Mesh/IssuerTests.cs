using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Acl;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>Which requests for certificates are signed (mesh 1.5).</summary>
public sealed class IssuerTests
{
    private const string Foreign = "99999999-2222-3333-4444-555555555555.consul";

    [Theory]
    [InlineData("spiffe://{td}/ns/default/dc/dc2/svc/web", "SPIFFE ID in CSR from a different datacenter: dc2, we are dc1")]
    [InlineData("spiffe://{td}/ns/x/dc/dc1/svc/web", "SPIFFE ID in CSR must be of the default namespace and partition")]
    [InlineData("spiffe://{td}/ap/x/ns/default/dc/dc1/svc/web", "SPIFFE ID in CSR must be of the default namespace and partition")]
    [InlineData("spiffe://{td}/ap/x/gateway/mesh/dc/dc1", "SPIFFE ID in CSR must be of the default namespace and partition")]
    [InlineData($"spiffe://{Foreign}/ns/default/dc/dc1/svc/web", "SPIFFE ID in CSR from a different trust domain: " + Foreign + ", we are {td}")]
    [InlineData("spiffe://{td}/svc/web", "SPIFFE ID is not in the expected format: spiffe://{td}/svc/web")]
    [InlineData("http://{td}/ns/default/dc/dc1/svc/web", "SPIFFE ID must have 'spiffe' scheme")]
    [InlineData("spiffe://{td}/agent/server/dc/dc1", "SPIFFE ID in CSR must be a service, mesh-gateway, or agent ID")]
    [InlineData(null, "CSR SAN contains an invalid number of URIs: 0")]
    public async Task A_request_for_a_foreign_identity_is_refused(string? uri, string text)
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        string Filled(string with) => with.Replace("{td}", mesh.Authority.Now.TrustDomain, StringComparison.Ordinal);

        Assert.Equal(Filled(text), await RefusalAsync(mesh, TestAuthority.Csr(uri is null ? null : Filled(uri), "web")));
    }

    [Fact]
    public async Task A_request_with_two_identities_an_email_address_or_a_name_of_the_servers_is_refused()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        string web = mesh.Authority.UriOf("web");

        Assert.Equal("CSR SAN contains an invalid number of URIs: 2", await RefusalAsync(mesh, TestAuthority.Csr(web, names => names.AddUri(new Uri(web)))));
        Assert.Equal("CSR SAN does not allow specifying email addresses", await RefusalAsync(mesh, TestAuthority.Csr(web, static names => names.AddEmailAddress("a@b"))));
        Assert.Equal("CSR SAN contains a DNS name of the servers", await RefusalAsync(mesh, TestAuthority.Csr(web, $"server.dc1.peering.{mesh.Authority.Now.TrustDomain}")));
    }

    [Theory]
    [InlineData("service \"web\" { policy = \"write\" }", "/ns/default/dc/dc1/svc/web", null)]
    [InlineData("service \"web\" { policy = \"read\" }", "/ns/default/dc/dc1/svc/web", "'service:write' on \"web\"")]
    [InlineData("service \"web\" { policy = \"write\" }", "/ns/default/dc/dc1/svc/db", "'service:write' on \"db\"")]
    [InlineData("node \"n1\" { policy = \"write\" }", "/agent/client/dc/dc1/id/n1", null)]
    [InlineData("node \"n1\" { policy = \"write\" }", "/agent/client/dc/dc1/id/n2", "'node:write' on \"n2\"")]
    [InlineData("mesh = \"write\"", "/gateway/mesh/dc/dc1", null)]
    [InlineData("mesh = \"read\"", "/gateway/mesh/dc/dc1", "'mesh:write'")]
    public async Task The_caller_needs_the_right_to_the_identity(string rules, string path, string? missing)
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        byte[] csr = TestAuthority.Csr($"spiffe://{mesh.Authority.Now.TrustDomain}{path}");
        Caller caller = new RuledCallers(new Dictionary<string, string> { ["t"] = rules }).CallerOf("t")!;

        if (missing is null)
            Assert.EndsWith(path, (await mesh.SignAsync(csr, caller)).Identity.ToString(), StringComparison.Ordinal);
        else
            Assert.Contains(missing, (await Assert.ThrowsAsync<PermissionDeniedException>(() => mesh.SignAsync(csr, caller))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_that_does_not_know_the_trust_domain_gets_it()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();

        IssuedCertificate issued = await mesh.SignAsync(TestAuthority.Csr("spiffe://dummy.trustdomain/agent/client/dc/dc1/id/n1", "localhost"));

        Assert.Equal($"spiffe://{mesh.Authority.Now.TrustDomain}/agent/client/dc/dc1/id/n1", issued.Identity.ToString());
        Assert.Contains(issued.Identity.ToString(), Text(issued), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_gets_the_identity_of_the_servers()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        string domain = mesh.Authority.Now.TrustDomain;

        IssuedCertificate issued = await mesh.Authority.Issuer.SignOwnAsync(TestAuthority.Csr($"spiffe://{domain}/agent/server/dc/dc1", $"server.dc1.peering.{domain}"), CancellationToken.None);

        Assert.Equal($"spiffe://{domain}/agent/server/dc/dc1", issued.Identity.ToString());
    }

    [Slow]
    [Fact]
    public async Task Malformed_and_forged_requests_are_refused()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        byte[] good = TestAuthority.Csr(mesh.Authority.UriOf("web"));
        var random = new Random(1);
        for (int round = 0; round < 2000; round++)
        {
            byte[] bad = [.. good];
            bad[random.Next(bad.Length)] ^= (byte)(1 << random.Next(8));
            Assert.True((await Assert.ThrowsAsync<SigningRefusedException>(() => mesh.SignAsync(bad[..(round % 3 == 0 ? random.Next(bad.Length) : bad.Length)]))).IsMalformed);
        }

        Assert.Equal("CSR is too long", await RefusalAsync(mesh, new byte[20_000]));
    }

    [Fact]
    public async Task A_key_with_a_curve_of_its_own_or_of_extreme_length_is_refused()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();

        Assert.Contains("unsupported key", await RefusalAsync(mesh, WithKey("1.2.840.10045.2.1", 65)), StringComparison.Ordinal);
        Assert.Contains("unsupported key", await RefusalAsync(mesh, WithKey("1.2.840.113549.1.1.1", 2000)), StringComparison.Ordinal);
        using ECDsa unusual = ECDsa.Create(ECCurve.NamedCurves.brainpoolP256r1);
        Assert.Contains("unsupported key", await RefusalAsync(mesh, new CertificateRequest("", unusual, HashAlgorithmName.SHA256).CreateSigningRequest()), StringComparison.Ordinal);
    }

    /// <summary>Its verification would take as long as a hundred others.</summary>
    [Fact]
    public async Task A_key_with_a_long_exponent_is_refused()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        var key = new AsnWriter(AsnEncodingRules.DER);
        using (key.PushSequence())
        {
            key.WriteInteger(BigInteger.One << 3071);
            key.WriteInteger((BigInteger.One << 3070) + 1);
        }

        Assert.Contains("unsupported key", await RefusalAsync(mesh, WithKey("1.2.840.113549.1.1.1", key.Encode())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dns_name_that_some_programs_cut_is_refused()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(CertificateForm.Identity(mesh.Authority.UriOf("web"), [$"server.dc1.peering.{mesh.Authority.Now.TrustDomain}\0.x"]));
        Assert.Equal("CSR SAN contains a DNS name with other characters than letters, digits, and -_.*", await RefusalAsync(mesh, request.CreateSigningRequest()));
    }

    [Slow]
    [Fact]
    public async Task A_cluster_that_takes_over_an_archive_uses_no_serial_number_again()
    {
        await using MeshServer old = await MeshServer.StartAsync();
        using var archive = new MemoryStream();
        await old.Server.WriteArchiveAsync(old.Server.Root, archive, CancellationToken.None);
        var used = new HashSet<string>();
        for (int i = 0; i < 300; i++, old.Time.Advance(TimeSpan.FromSeconds(1)))
            used.Add((await old.SignAsync(TestAuthority.Csr(old.Authority.UriOf("web")))).SerialNumber);

        await using MeshServer next = await MeshServer.StartAsync();
        archive.Position = 0;
        await next.Server.RestoreArchiveAsync(archive, "", CancellationToken.None);

        Assert.Equal(old.Authority.Now.SigningKey.ToArray(), next.Authority.Now.SigningKey.ToArray());
        Assert.DoesNotContain((await next.SignAsync(TestAuthority.Csr(next.Authority.UriOf("web")))).SerialNumber, used);
    }

    [Fact]
    public async Task Nothing_is_signed_before_the_authority_is_set_up_and_after_its_root_has_expired()
    {
        await using MeshServer mesh = await MeshServer.StartAsync(isSetUp: false);
        Assert.Equal("CA is uninitialized and unable to sign certificates yet: provider is nil", await RefusalAsync(mesh, TestAuthority.Csr("spiffe://x.consul/agent/client/dc/dc1/id/n1")));

        await mesh.Authority.StartAsync();
        mesh.Time.Advance(TimeSpan.FromHours(87600));

        Assert.Equal("root expired: certificate expired, expiration date: 2035-12-31 00:00:00 +0000 UTC ", await RefusalAsync(mesh, TestAuthority.Csr(mesh.Authority.UriOf("web"))));
    }

    [Fact]
    public async Task A_burst_is_slowed_down_and_then_refused()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        byte[] csr = TestAuthority.Csr(mesh.Authority.UriOf("web"));

        // 50 a second: one at once, and 25 more within half a second.
        Task<IssuedCertificate>[] all = [.. Enumerable.Range(0, 30).Select(_ => mesh.SignAsync(csr))];
        mesh.Time.Advance(TimeSpan.FromSeconds(1));
        await Task.WhenAll(all).ContinueWith(static _ => { }, TaskScheduler.Default);

        Assert.Equal(26, all.Count(static each => each.IsCompletedSuccessfully));
        var refused = Assert.IsType<SigningRefusedException>(all[^1].Exception!.InnerException);
        Assert.Equal(("Rate limit reached, try again later", true), (refused.Message, refused.IsRateLimit));
        IssuedCertificate[] issued = await Task.WhenAll(all.Where(static each => each.IsCompletedSuccessfully));
        Assert.Equal(26, issued.Select(static each => each.SerialNumber).Distinct().Count());
    }

    [Slow]
    [Fact]
    public async Task Five_thousand_certificates_make_twenty_log_entries()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        await mesh.Authority.ConfigureAsync("""{"CSRMaxPerSecond":0}""");
        byte[] csr = TestAuthority.Csr(mesh.Authority.UriOf("web"));
        long before = mesh.Server.Root.Index;

        for (int i = 0; i < 5000; i++)
            await mesh.SignAsync(csr);

        Assert.InRange(mesh.Server.Root.Index - before, 19, 21);
    }

    /// <summary>The begin of a request, with parameters of the key that are no name of a curve.</summary>
    private static byte[] WithKey(string type, int keyBytes) => WithKey(type, new byte[keyBytes]);

    private static byte[] WithKey(string type, byte[] key)
    {
        var request = new AsnWriter(AsnEncodingRules.DER);
        using (request.PushSequence())
        using (request.PushSequence())
        {
            request.WriteInteger(0);
            request.PushSequence().Dispose();
            using (request.PushSequence())
            {
                using (request.PushSequence())
                {
                    request.WriteObjectIdentifier(type);
                    request.PushSequence().Dispose();
                }

                request.WriteBitString(key);
            }
        }

        return request.Encode();
    }

    private static string Text(IssuedCertificate issued)
    {
        using var leaf = X509Certificate2.CreateFromPem(issued.Chain);
        return System.Text.Encoding.ASCII.GetString(leaf.RawData);
    }

    private static async Task<string> RefusalAsync(MeshServer mesh, byte[] csr) => (await Assert.ThrowsAsync<SigningRefusedException>(() => mesh.SignAsync(csr))).Message;
}
