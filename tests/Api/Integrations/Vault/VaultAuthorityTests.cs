using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Integrations.Vault;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Runtime.Mesh;
using Praetor.Tests.Support;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Integrations.Vault;

/// <summary>The certificate authority in a Vault (mesh 1.2).</summary>
public sealed class VaultAuthorityTests
{
    [Fact]
    public async Task Vault_holds_the_keys_and_signs()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        CertificateAuthority authority = mesh.Authority.Now;

        Assert.Equal("Vault CA Primary Cert", authority.ActiveRoot!.Name);
        Assert.True(authority.SigningKey.IsEmpty);
        using var root = X509Certificate2.CreateFromPem(authority.ActiveRoot.Certificate);
        using var signer = X509Certificate2.CreateFromPem(Assert.Single(authority.ActiveRoot.Intermediates));
        Assert.Matches(@"^CN=pri-[0-9a-z]+\.vault\.ca\.", root.Subject);
        Assert.Equal(CertificateForm.Hex(CertificateForm.KeyId(signer)), authority.ActiveRoot.SigningKeyId);
        X509Certificate2Collection leaf = await mesh.LeafAsync();
        Assert.Equal(signer.Subject, leaf[0].Issuer);
        Assert.True(Trust.Verifies(leaf, authority.Roots, mesh.Time.GetUtcNow()));
    }

    /// <summary>Only the names in the request's extension are checked.</summary>
    [Fact]
    public async Task The_subject_of_a_request_does_not_get_into_the_certificate()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=server.dc1.peering.{mesh.Authority.Now.TrustDomain}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(CertificateForm.Identity(mesh.Authority.UriOf("web")));
        using var leaf = X509Certificate2.CreateFromPem((await mesh.Server.SignAsync(request.CreateSigningRequest())).Chain);
        Assert.Equal("", leaf.Subject);
    }

    [Fact]
    public async Task The_signer_is_renewed_after_half_of_its_life()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        string first = mesh.Authority.Now.ActiveRoot!.SigningKeyId;

        mesh.Time.Advance(TimeSpan.FromHours(4379));
        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        Assert.Equal(first, mesh.Authority.Now.ActiveRoot!.SigningKeyId);

        mesh.Time.Advance(TimeSpan.FromHours(2));
        X509Certificate2Collection before = await mesh.LeafAsync();
        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        Assert.NotEqual(first, mesh.Authority.Now.ActiveRoot!.SigningKeyId);
        mesh.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(Trust.Verifies(before, mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
        Assert.True(Trust.Verifies(await mesh.LeafAsync(), mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
    }

    [Fact]
    public async Task The_mesh_moves_from_the_state_to_vault_and_back_without_an_interruption()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.Authority.StartAsync();
        foreach (string provider in new[] { "vault", "consul" })
        {
            IReadOnlyList<AuthorityRoot> previous = mesh.Authority.Now.Roots;
            X509Certificate2Collection before = await mesh.LeafAsync();
            await mesh.Authority.ConfigureAsync(provider == "vault" ? mesh.Settings() : "{}", provider);
            mesh.Time.Advance(TimeSpan.FromMinutes(1));
            X509Certificate2Collection after = await mesh.LeafAsync();

            Assert.True(Trust.Verifies(before, mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()), provider);
            Assert.True(Trust.Verifies(after, mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()), provider);
            Assert.True(Trust.Verifies(after, previous, mesh.Time.GetUtcNow()), provider);
            mesh.Time.Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Theory]
    [InlineData("""{"RootPKIPath":"root","IntermediatePKIPath":"inter"}""", "must provide a Vault token or configure a Vault auth method")]
    [InlineData("""{"Token":"t1","IntermediatePKIPath":"inter"}""", "must provide a valid path to a root PKI backend")]
    [InlineData("""{"Token":"t1","RootPKIPath":"root"}""", "must provide a valid path for the intermediate PKI backend")]
    [InlineData("""{"Token":"t1","RootPKIPath":"root","IntermediatePKIPath":"inter","Address":"vault:8200"}""", "Address is not a URL that begins with https:// or http://")]
    [InlineData("""{"Token":"t1","RootPKIPath":"root","IntermediatePKIPath":"inter","Address":"http://127.44.9.9:1"}""", "Vault at 127.44.9.9:1 cannot be reached: Connection refused")]
    public async Task Settings_that_cannot_work_are_refused(string settings, string text)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        Assert.Equal($"error configuring provider: {text}", (await Assert.ThrowsAsync<AuthorityRefusedException>(() => mesh.Authority.ConfigureAsync(settings, "vault"))).Message);
    }

    [Fact]
    public async Task A_refusal_of_vault_is_shown_on_one_line_without_the_token()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        string text = await mesh.RefusalAsync("\"Token\":\"wrong-secret\"");

        Assert.Equal("Vault refuses sys/mounts/root: permission denied; invalid token <hidden>", text);
    }

    [Fact]
    public async Task Aws_is_refused_by_name()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        Assert.Equal("could not initialize provider: this version has no CA provider aws-pca; use consul or vault",
            (await Assert.ThrowsAsync<AuthorityRefusedException>(() => mesh.Authority.ConfigureAsync("{}", "aws-pca"))).Message);
    }

    [Fact]
    public async Task A_token_that_is_no_header_value_is_refused_without_being_shown()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        string text = await mesh.RefusalAsync("\"Token\":\"a\\nb\"");

        Assert.Equal("Token, TLSServerName or a namespace has a character that HTTP does not allow", text);
    }

    [Fact]
    public async Task The_chain_of_a_root_below_a_company_root_is_published()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string chain = mesh.Vault.MountBelowCompany("root");

        await mesh.ConfigureAsync();

        Assert.Equal(chain, mesh.Authority.Now.ActiveRoot!.Certificate);
    }

    [Fact]
    public async Task A_root_below_a_company_root_is_cross_signed()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        IReadOnlyList<AuthorityRoot> previous = mesh.Authority.Now.Roots;
        mesh.Vault.MountBelowCompany("root2");

        await mesh.ConfigureAsync(root: "root2");

        Assert.NotEqual(previous[0].Id, mesh.Authority.Now.ActiveRoot!.Id);
        Assert.True(Trust.Verifies(await mesh.LeafAsync(), previous, mesh.Time.GetUtcNow()));
    }

    [Fact]
    public async Task A_refused_rotation_leaves_the_signer_in_force_in_its_engine()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        mesh.Vault.Forbidden.Add("POST root/root/sign-self-issued");

        await Assert.ThrowsAsync<AuthorityRefusedException>(() => mesh.ConfigureAsync(root: "root2"));

        Assert.True(Trust.Verifies(await mesh.LeafAsync(), mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
    }

    [Theory]
    [InlineData("consul", "", "", "root")]
    [InlineData("vault", "root", "inter2", "inter2 root")]
    [InlineData("vault", "root2", "inter", "inter root root2")]
    [InlineData("vault", "inter", "inter2", "inter inter2 root")]
    public async Task The_engine_that_no_longer_signs_is_unmounted(string provider, string root, string signer, string mounts)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();

        await mesh.Authority.ConfigureAsync(provider == "vault" ? mesh.Settings(root: root, signer: signer) : "{}", provider);

        Assert.Equal(mounts, string.Join(' ', mesh.Vault.Mounts));
    }

    [Fact]
    public async Task An_archive_from_before_the_unmount_gets_a_new_signer_at_once()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        VaultDuty duty = mesh.Duty();
        using var archive = new MemoryStream();
        await mesh.Server.Server.WriteArchiveAsync(mesh.Server.Server.Root, archive, CancellationToken.None);
        await mesh.Authority.ConfigureAsync("{}");
        archive.Position = 0;
        await mesh.Server.Server.RestoreArchiveAsync(archive, "", CancellationToken.None);

        await duty.LookAsync(CancellationToken.None);

        Assert.True(Trust.Verifies(await mesh.LeafAsync(), mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
    }

    [Fact]
    public async Task Settings_that_a_server_cannot_use_are_a_failing_duty_until_it_can()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string file = mesh.Write("ca.pem", "");
        await mesh.ConfigureAsync($"{VaultMesh.RootToken},\"CAFile\":\"{file}\"");
        File.Delete(file);
        mesh.Restart();
        VaultDuty duty = mesh.Duty();

        await duty.LookAsync(CancellationToken.None);
        Assert.True(duty.Usable.IsFailing);

        mesh.Write("ca.pem", "");
        await duty.LookAsync(CancellationToken.None);
        Assert.False(duty.Usable.IsFailing);
    }

    [Fact]
    public async Task An_engine_that_may_not_be_unmounted_is_a_warning()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();
        mesh.Vault.Forbidden.Add("DELETE");

        await mesh.Authority.ConfigureAsync("{}");

        Assert.Equal("consul", mesh.Authority.Now.Configuration!.Provider);
        Assert.True(mesh.Log.Contains("stays mounted: path=inter error=Vault refuses sys/mounts/inter: permission denied"));
    }

    [Fact]
    public async Task The_signer_of_another_cluster_is_neither_reused_nor_unmounted()
    {
        await using VaultMesh first = await VaultMesh.StartAsync();
        await using VaultMesh second = await VaultMesh.StartAsync();
        await first.ConfigureAsync();

        await second.Authority.ConfigureAsync(first.Settings(), "vault");

        using var signer = X509Certificate2.CreateFromPem(second.Authority.Now.ActiveRoot!.Intermediates[^1]);
        Assert.Equal($"spiffe://{second.Authority.Now.TrustDomain}", MeshCertificates.UriOf(signer));
        await first.Authority.ConfigureAsync("{}");
        Assert.Contains("inter", first.Vault.Mounts);
    }

    [Fact]
    public async Task A_standby_that_redirects_can_be_the_address()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await using FakeVault active = await FakeVault.StartAsync(mesh.Time);
        mesh.Vault.Redirect = path => active.Address + path;

        await mesh.ConfigureAsync(VaultMesh.AppRole);

        Assert.True(Trust.Verifies(await mesh.LeafAsync(), mesh.Authority.Now.Roots, mesh.Time.GetUtcNow()));
        Assert.Equal(1, active.Count("POST inter/sign/leaf-cert login-1"));
    }

    [Fact]
    public async Task Only_one_redirect_is_followed()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        mesh.Vault.Redirect = path => mesh.Vault.Address + path;

        Assert.EndsWith("which redirects again", await mesh.RefusalAsync(VaultMesh.AppRole), StringComparison.Ordinal);
        Assert.Equal(2, mesh.Vault.Requests.Count);
    }

    [Theory]
    [InlineData("https://b:8200/v1/pki/ca/pem", null)]
    [InlineData("http://b:8200/v1/pki/ca/pem", "to b:8200 without TLS")]
    [InlineData("https://b:8200/v1/sys/seal", "to another path")]
    [InlineData("https://b:8200/other?/v1/pki/ca/pem", "to another path")]
    [InlineData("ftp://b/v1/pki/ca/pem", "to another path")]
    public void A_token_follows_a_redirect_only_to_the_same_path_and_under_tls(string to, string? refusal) =>
        Assert.Equal(refusal, VaultConnection.RefusalOfRedirect(new Uri("https://a:8200/v1/pki/ca/pem"), new Uri(to), "pki/ca/pem"));
}
