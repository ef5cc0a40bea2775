using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy.Security;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Transport;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>A mesh whose root is signed by the root of a company (mesh 1.2).</summary>
public sealed class CompanyRootTests : IAsyncLifetime
{
    private readonly TestCertificate _company = TestCertificate.Root("company");
    private readonly TestCertificate _root;
    private MeshServer _mesh = null!;

    public CompanyRootTests() => _root = _company.Authority("mesh");

    private CertificateAuthority Now => _mesh.Authority.Now;

    public async ValueTask InitializeAsync() => _mesh = await StartAsync(isSetUp: true);

    public ValueTask DisposeAsync() => _mesh.DisposeAsync();

    [Fact]
    public async Task The_chain_of_a_root_is_published_without_a_key_that_was_pasted_into_it()
    {
        await UseAsync(_root, _root.Pem + _root.KeyPem + "\n" + _company.Pem);
        await _mesh.Authority.Control.MaintainAsync(CancellationToken.None);

        Assert.Equal(_root.Pem + _company.Pem, Now.ActiveRoot!.Certificate);
        Assert.Equal(AuthorityRotation.IdOf(_root.Certificate), Now.ActiveRoot.Id);
        X509Certificate2Collection sent = [(await _mesh.LeafAsync())[0], _root.Certificate];
        Assert.True(Trust.Verifies(sent, [new() { Certificate = _company.Pem }], DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task A_root_that_was_stored_without_its_chain_gets_it_back()
    {
        await UseAsync(_root, _root.Pem + _company.Pem);
        CertificateAuthority before = Now with { Roots = [Now.ActiveRoot! with { Certificate = _root.Pem }] };
        await _mesh.Server.ProposeAsync(new SetCertificateAuthority(before, Now.Index).Encode(), CancellationToken.None);

        await _mesh.Authority.Control.MaintainAsync(CancellationToken.None);

        Assert.Equal(_root.Pem + _company.Pem, Assert.Single(Now.Roots).Certificate);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Proxies_with_the_old_and_with_the_new_roots_trust_new_leaves_through_rotations(bool hasChain)
    {
        foreach (TestCertificate? root in new[] { _root, _company.Authority("next"), null })
        {
            AuthorityRoot old = Now.ActiveRoot!;
            // The rate of signatures is limited.
            _mesh.Time.Advance(TimeSpan.FromSeconds(1));
            await (root is null ? _mesh.Authority.ConfigureAsync("{}") : UseAsync(root, root.Pem + (hasChain ? _company.Pem : "")));
            X509Certificate2Collection leaf = await _mesh.LeafAsync();

            Assert.NotEqual(old.Id, Now.ActiveRoot!.Id);
            Assert.Null(FaultOf(leaf, [old]));
            Assert.Null(FaultOf(leaf, [Now.ActiveRoot]));
            Assert.Null(FaultOf(leaf, Now.Roots));
        }
    }

    [Fact]
    public async Task An_agent_of_the_mesh_is_recognized_but_not_one_that_another_CA_of_the_company_has_signed()
    {
        await UseAsync(_root, _root.Pem + _company.Pem);
        X509Extension identity = CertificateForm.Identity($"spiffe://{Now.TrustDomain}/agent/client/dc/dc1/id/n2");

        Assert.True(MeshCertificates.IsAgent(TestCertificate.Make("n2", _root, [identity]).Certificate, null, Now, "dc1", out _));
        Assert.False(MeshCertificates.IsAgent(TestCertificate.Make("n2", _company, [identity]).Certificate, null, Now, "dc1", out _));
    }

    [Fact]
    public async Task Another_datacenter_publishes_the_chain_and_its_leaves_are_trusted()
    {
        await UseAsync(_root, _root.Pem + _company.Pem);
        await using MeshServer second = await StartAsync(isSetUp: false);

        await FollowAsync(second);

        Assert.Equal(_root.Pem + _company.Pem, second.Authority.Now.ActiveRoot!.Certificate);
        Assert.Null(FaultOf(await second.LeafAsync(), [Now.ActiveRoot!]));
    }

    [Fact]
    public async Task Another_datacenter_is_told_if_the_root_may_sign_no_CA()
    {
        var last = TestCertificate.Make("last", _company, [X509BasicConstraintsExtension.CreateForCertificateAuthority(0)]);
        await UseAsync(last, last.Pem);
        await using MeshServer second = await StartAsync(isSetUp: false);

        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => FollowAsync(second));

        Assert.EndsWith("path length of 0, and other datacenters need one of at least 1", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Ed25519_key_is_refused_by_name()
    {
        string settings = JsonSerializer.Serialize(new { PrivateKey = TestCertificate.Ed25519Key });

        Exception refused = await Assert.ThrowsAsync<AuthorityRefusedException>(() => _mesh.Authority.ConfigureAsync(settings));

        Assert.Contains("Ed25519 private keys are not supported: use an ECDSA key", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0A0A0A0A-1111-2222-3333-444444444444", "^0a0a0a0a-1111-2222-3333-444444444444.consul$")]
    [InlineData("oops", "^[0-9a-f-]{36}.consul$")]
    public async Task A_configured_cluster_id_names_a_new_mesh_only(string id, string domain)
    {
        (string settings, string before) = ($$"""{"cluster_id":"{{id}}"}""", Now.TrustDomain);
        await using MeshServer fresh = await StartAsync(isSetUp: false);

        await fresh.Authority.ConfigureAsync(settings);
        await _mesh.Authority.ConfigureAsync(settings);

        Assert.Matches(domain, fresh.Authority.Now.TrustDomain);
        Assert.Equal(before, Now.TrustDomain);
    }

    /// <summary>Verifiers use the clock of the system, so the authority's is set to that.</summary>
    private static async Task<MeshServer> StartAsync(bool isSetUp)
    {
        MeshServer mesh = await MeshServer.StartAsync(isSetUp: false);
        mesh.Time.Advance(DateTimeOffset.UtcNow.AddMinutes(-1) - mesh.Time.GetUtcNow());
        await mesh.Server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        if (isSetUp)
            await mesh.Authority.StartAsync();
        return mesh;
    }

    private Task UseAsync(TestCertificate root, string chain) =>
        _mesh.Authority.ConfigureAsync(JsonSerializer.Serialize(new { PrivateKey = root.KeyPem, RootCert = chain }));

    private async Task FollowAsync(MeshServer second)
    {
        var primary = new PrimaryAuthority(_mesh.Server, _mesh.Authority.Providers, callers: null);
        var secondary = new SecondaryAuthority(second.Authority.Providers["consul"],
            (request, _, cancellation) => primary.AnswerAsync(request, cancellation), static () => "", second.Time);
        var providers = new Dictionary<string, IAuthorityProvider> { ["consul"] = secondary };
        using var control = new AuthorityControl(second.Server, providers, second.Time, NullLogger.Instance);
        await control.ConfigureAsync(static _ => new AuthorityConfiguration("consul", "{}"u8.ToArray()), "", CancellationToken.None);
    }

    private string? FaultOf(X509Certificate2Collection sent, IEnumerable<AuthorityRoot> roots)
    {
        X509Certificate2Collection listed = [.. roots.Select(static root => X509Certificate2.CreateFromPem(root.Certificate))];
        var trust = new MeshTrust([new("", Now.TrustDomain, listed)]);
        using var chain = new X509Chain { ChainPolicy = trust.NewPolicy() };
        chain.ChainPolicy.ExtraStore.AddRange(sent);
        chain.Build(sent[0]);
        trust.Verify(chain, out _, out string? fault);
        return fault;
    }
}
