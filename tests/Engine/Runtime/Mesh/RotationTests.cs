using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.State.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>A change of the root does not interrupt the mesh (mesh 1.4).</summary>
public sealed class RotationTests
{
    private const string Rsa = """{"CSRMaxPerSecond":0,"LeafCertTTL":"72h","PrivateKeyBits":2048,"PrivateKeyType":"rsa"}""";

    [Fact]
    public async Task A_new_root_is_signed_by_the_one_before_it()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        CertificateAuthority before = mesh.Authority.Now;
        await mesh.Authority.ConfigureAsync(Rsa);
        CertificateAuthority now = mesh.Authority.Now;

        Assert.Equal([false, true], now.Roots.Select(static root => root.IsActive));
        Assert.Equal(before.ActiveRoot!.Id, now.Roots[0].Id);
        using var old = X509Certificate2.CreateFromPem(now.Roots[0].Certificate);
        using var root = X509Certificate2.CreateFromPem(now.Roots[1].Certificate);
        using var crossSigned = X509Certificate2.CreateFromPem(Assert.Single(now.Roots[1].Intermediates));
        Assert.Equal((root.Subject, old.Subject), (crossSigned.Subject, crossSigned.Issuer));
        Assert.Equal(root.PublicKey.ExportSubjectPublicKeyInfo(), crossSigned.PublicKey.ExportSubjectPublicKeyInfo());
        Assert.Equal(mesh.Time.GetUtcNow().AddDays(7), crossSigned.NotAfter.ToUniversalTime());
        Assert.Contains($"spiffe://{now.TrustDomain}", System.Text.Encoding.ASCII.GetString(crossSigned.RawData), StringComparison.Ordinal);
        Assert.Equal(now.Roots[1].Intermediates[0], (await mesh.SignAsync(TestAuthority.Csr(mesh.Authority.UriOf("web")))).Chain[^now.Roots[1].Intermediates[0].Length..]);
    }

    [Fact]
    public async Task Without_cross_signing_only_clients_with_the_new_list_trust_new_certificates()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        IReadOnlyList<AuthorityRoot> before = mesh.Authority.Now.Roots;
        await mesh.Authority.ConfigureAsync(Rsa, force: true);
        X509Certificate2Collection leaf = await mesh.LeafAsync();

        Assert.Empty(mesh.Authority.Now.ActiveRoot!.Intermediates);
        Assert.True(Trust.Verifies(leaf, mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
        Assert.False(Trust.Verifies(leaf, before, mesh.Time.GetUtcNow()));
    }

    [Fact]
    public async Task An_old_root_is_dropped_after_twice_the_lifetime_of_leaf_certificates()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        await mesh.Authority.ConfigureAsync(Rsa);

        mesh.Time.Advance(TimeSpan.FromHours(143));
        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        Assert.Equal(2, mesh.Authority.Now.Roots.Count);

        mesh.Time.Advance(TimeSpan.FromHours(1));
        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        Assert.True(Assert.Single(mesh.Authority.Now.Roots).IsActive);
        Assert.Single(mesh.Authority.Now.Roots[0].Intermediates);

        mesh.Time.Advance(TimeSpan.FromHours(24));
        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        Assert.Empty(mesh.Authority.Now.Roots[0].Intermediates);
    }

    [Fact]
    public async Task Nothing_is_written_when_nothing_changes()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        long before = mesh.Server.Root.Index;

        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        await mesh.Authority.ConfigureAsync(System.Text.Encoding.UTF8.GetString(mesh.Authority.Now.Configuration!.Settings.Span));

        Assert.Equal(before, mesh.Server.Root.Index);
    }

    [Fact]
    public async Task Lifetimes_change_without_a_new_root()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        string root = mesh.Authority.Now.ActiveRoot!.Id;
        await mesh.Authority.ConfigureAsync("""{"LeafCertTTL":"1h"}""");

        Assert.Equal(root, mesh.Authority.Now.ActiveRoot!.Id);
        Assert.Equal(mesh.Time.GetUtcNow().AddHours(1), (await mesh.LeafAsync())[0].NotAfter.ToUniversalTime());
    }

    /// <summary>
    /// Roots change at random moments, agents renew their certificates at once, and clients see each list of roots up to a day late. All of them always accept a certificate that
    /// is in use, and one from before the last change.
    /// </summary>
    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_certificate_in_use_is_trusted_with_the_current_and_the_previous_list_of_roots(int seed)
    {
        var random = new Random(seed);
        await using MeshServer mesh = await MeshServer.StartAsync();
        IReadOnlyList<AuthorityRoot> previous = mesh.Authority.Now.Roots, current = previous;
        DateTimeOffset changedAt = mesh.Time.GetUtcNow();
        X509Certificate2Collection before = await mesh.LeafAsync(), leaf = before;
        for (int step = 0; step < 60; step++)
        {
            mesh.Time.Advance(TimeSpan.FromMinutes(random.Next(1, 60 * 24)));
            if (random.Next(3) == 0)
                await mesh.Authority.ConfigureAsync($$"""{"LeafCertTTL":"{{random.Next(1, 100)}}h","PrivateKeyBits":{{(random.Next(2) == 0 ? 256 : 384)}}}""");
            else
                await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
            DateTimeOffset now = mesh.Time.GetUtcNow();
            if (mesh.Authority.Now.Roots[^1].Id != current[^1].Id)
                (previous, current, changedAt, before) = (current, mesh.Authority.Now.Roots, now, leaf);
            current = mesh.Authority.Now.Roots;
            leaf = await mesh.LeafAsync();

            Assert.True(Trust.Verifies(leaf, current, now), $"step {step}: a new certificate, the new list");
            if (before[0].NotAfter.ToUniversalTime() > now.UtcDateTime)
                Assert.True(Trust.Verifies(before, current, now), $"step {step}: an old certificate, the new list");
            if (now - changedAt < TimeSpan.FromDays(1))
                Assert.True(Trust.Verifies(leaf, previous, now), $"step {step}: a new certificate, the old list");
        }
    }

    /// <summary>OpenSSL builds the same chains, which Envoy, HAProxy and most languages rely on.</summary>
    [Slow]
    [Fact]
    public async Task OpenSsl_accepts_old_and_new_certificates_during_a_rotation()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/openssl"), "openssl is not installed");
        await using MeshServer mesh = await MeshServer.StartAsync();
        mesh.Time.Advance(DateTimeOffset.UtcNow - mesh.Time.GetUtcNow());
        await mesh.Authority.ConfigureAsync("""{"CSRMaxPerSecond":0,"PrivateKeyBits":384}""");
        IReadOnlyList<AuthorityRoot> before = mesh.Authority.Now.Roots;
        X509Certificate2Collection old = await mesh.LeafAsync();
        await mesh.Authority.ConfigureAsync(Rsa);
        X509Certificate2Collection leaf = await mesh.LeafAsync();

        Assert.Equal("leaf: OK", await VerifyAsync(old, mesh.Authority.Now.Roots));
        Assert.Equal("leaf: OK", await VerifyAsync(leaf, mesh.Authority.Now.Roots));
        Assert.Equal("leaf: OK", await VerifyAsync(leaf, before));
        Assert.Equal("leaf: OK", await VerifyAsync(leaf, [mesh.Authority.Now.ActiveRoot!]));
    }

    private static async Task<string> VerifyAsync(X509Certificate2Collection sent, IEnumerable<AuthorityRoot> roots)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("praetor-mesh");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder.FullName, "leaf"), sent[0].ExportCertificatePem());
            await File.WriteAllTextAsync(Path.Combine(folder.FullName, "sent"), string.Join('\n', sent.Skip(1).Select(static each => each.ExportCertificatePem())));
            await File.WriteAllTextAsync(Path.Combine(folder.FullName, "roots"), string.Concat(roots.Select(static root => root.Certificate)));
            string[] intermediates = sent.Count > 1 ? ["-untrusted", "sent"] : [];
            var start = new ProcessStartInfo("/usr/bin/openssl", ["verify", "-no-CApath", "-no-CAstore", "-purpose", "sslserver", "-x509_strict", "-CAfile", "roots", .. intermediates, "leaf"])
            {
                WorkingDirectory = folder.FullName,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using Process openssl = Process.Start(start)!;
            Task<string> error = openssl.StandardError.ReadToEndAsync();
            string output = await openssl.StandardOutput.ReadToEndAsync();
            return (output + await error).Trim();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
