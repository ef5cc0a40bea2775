using Praetor.Core.Mesh.Identities;

namespace Praetor.Tests.Mesh.Identities;

/// <summary>Identities of the mesh (mesh 1.1).</summary>
public class SpiffeIdTests
{
    private const string Domain = "11111111-2222-3333-4444-555555555555.consul";

    [Theory]
    [InlineData($"spiffe://{Domain}", IdentityKind.Authority, "", "")]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc/web", IdentityKind.Service, "dc1", "web")]
    [InlineData($"spiffe://{Domain}/ap/team/ns/space/dc/dc1/svc/web", IdentityKind.Service, "dc1", "web")]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc/a%2Fb%20c", IdentityKind.Service, "dc1", "a/b c")]
    [InlineData($"spiffe://{Domain}/agent/client/dc/dc1/id/node-1", IdentityKind.Agent, "dc1", "node-1")]
    [InlineData($"spiffe://{Domain}/ap/team/agent/client/dc/dc1/id/node-1", IdentityKind.Agent, "dc1", "node-1")]
    [InlineData($"spiffe://{Domain}/agent/server/dc/dc1", IdentityKind.Server, "dc1", "")]
    [InlineData($"spiffe://{Domain}/gateway/mesh/dc/dc1", IdentityKind.MeshGateway, "dc1", "")]
    [InlineData($"spiffe://{Domain}/ap/team/gateway/mesh/dc/dc1", IdentityKind.MeshGateway, "dc1", "")]
    public void Each_form_is_read_and_written(string uri, IdentityKind kind, string datacenter, string name)
    {
        Assert.True(SpiffeId.TryParse(uri, out SpiffeId? id, out _));
        Assert.Equal((kind, Domain, datacenter, name), (id.Kind, id.TrustDomain, id.Datacenter, id.Name));
        Assert.Equal(uri, id.ToString());
    }

    [Fact]
    public void An_identity_is_written_from_its_parts()
    {
        Assert.Equal($"spiffe://{Domain}", SpiffeId.OfAuthority(Domain).ToString());
        Assert.Equal($"spiffe://{Domain}/ns/default/dc/dc1/svc/web", SpiffeId.OfService(Domain.ToUpperInvariant(), "dc1", "web").ToString());
        Assert.Equal($"spiffe://{Domain}/agent/client/dc/dc1/id/node", SpiffeId.OfAgent(Domain, "dc1", "node").ToString());
        Assert.Equal($"spiffe://{Domain}/agent/server/dc/dc1", SpiffeId.OfServer(Domain, "dc1").ToString());
        Assert.Equal($"spiffe://{Domain}/gateway/mesh/dc/dc1", SpiffeId.OfMeshGateway(Domain, "dc1").ToString());
    }

    [Theory]
    [InlineData($"http://{Domain}/ns/default/dc/dc1/svc/web", "SPIFFE ID must have 'spiffe' scheme")]
    [InlineData("web", "SPIFFE ID must have 'spiffe' scheme")]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc", null)]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc/", null)]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc/web/more", null)]
    [InlineData($"spiffe://{Domain}/ns/default/dc//svc/web", null)]
    [InlineData($"spiffe://{Domain}/ap/team/agent/server/dc/dc1", null)]
    [InlineData($"spiffe://{Domain}/", null)]
    [InlineData("spiffe://localhost", null)]
    [InlineData("spiffe:///ns/default/dc/dc1/svc/web", null)]
    [InlineData($"spiffe://user@{Domain}/ns/default/dc/dc1/svc/web", null)]
    [InlineData($"spiffe://{Domain}:80/ns/default/dc/dc1/svc/web", null)]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc/web?x", null)]
    [InlineData($"spiffe://{Domain}/ns/default/dc/dc1/svc/web#x", null)]
    public void Other_forms_are_refused(string uri, string? error)
    {
        Assert.False(SpiffeId.TryParse(uri, out _, out string text));
        Assert.Equal(error ?? $"SPIFFE ID is not in the expected format: {uri}", text);
    }

    [Fact]
    public void A_wrong_escape_is_refused() =>
        Assert.False(SpiffeId.TryParse($"spiffe://{Domain}/ns/default/dc/dc1/svc/%zz", out _, out _));
}
