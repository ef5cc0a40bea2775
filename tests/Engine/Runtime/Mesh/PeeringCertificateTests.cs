using System.Net.Security;
using Praetor.Runtime.Peering;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>The certificate that a server shows to peers (mesh 1.5).</summary>
public sealed class PeeringCertificateTests
{
    [Fact]
    public async Task One_that_was_signed_while_the_clock_was_ahead_is_replaced_at_the_next_connection()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        var certificate = new PeeringCertificate(mesh.Server, mesh.Authority.Issuer, mesh.Time);
        mesh.Time.StepWallClock(TimeSpan.FromDays(1));
        await certificate.GetAsync();
        mesh.Time.StepWallClock(TimeSpan.FromDays(-1));
        // Signatures have a rate limit.
        mesh.Time.Advance(TimeSpan.FromSeconds(1));

        SslStreamCertificateContext shown = await certificate.GetAsync();

        Assert.True(shown.TargetCertificate.NotBefore.ToUniversalTime() <= mesh.Time.GetUtcNow().UtcDateTime);
    }

    [Fact]
    public async Task It_stays_in_use_while_the_authority_cannot_sign()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        var certificate = new PeeringCertificate(mesh.Server, mesh.Authority.Issuer, mesh.Time);
        SslStreamCertificateContext first = await certificate.GetAsync();
        mesh.Authority.Providers.Clear();
        mesh.Time.Advance(TimeSpan.FromHours(70));

        Assert.Same(first, await certificate.GetAsync());
    }
}
