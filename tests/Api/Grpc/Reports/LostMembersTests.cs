using System.Text;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Tests.State;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>What <c>connect explain</c> takes from reports about members of a failover that the leader can reach (mesh 14).</summary>
public sealed class LostMembersTests
{
    private static readonly Moment s_now = new(DateTimeOffset.UnixEpoch, TimeSpan.Zero);
    private static readonly ChainTarget s_inPeer = new(new("api", "", "dc1", "east"));
    private static readonly ChainTarget s_far = new(new("api", "", "dc2", "")) { Sni = "api.default.dc2.internal.td" };

    [Theory]
    [InlineData("east", "peer east has only just returned")]
    [InlineData("west", "")]
    public void A_peer_is_passed_over_while_an_Envoy_counts_it_as_lost(string lost, string expected) =>
        Assert.Equal(expected, LossOf(s_inPeer, OfEnvoy(new("api.default.default.x.external.td", IsAvoided: true, lost)), isOfEnvoy: true));

    [Fact]
    public void A_peer_is_passed_over_while_a_built_in_proxy_counts_it_as_lost() =>
        Assert.NotEmpty(LossOf(s_inPeer, """{"Upstreams":[{"Name":"api","Service":"api","LostPeer":"east"}]}""", isOfEnvoy: false));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_datacenter_is_passed_over_while_the_Envoys_avoid_it(bool isAvoided) =>
        Assert.Equal(isAvoided, LossOf(s_far, OfEnvoy(new("api.default.dc2", isAvoided, "")), isOfEnvoy: true).Length > 0);

    [Theory]
    [InlineData("""{"Upstreams":[{"Name":"api.default.dc2","Service":"api","Healthy":0}]}""", true)]
    [InlineData("""{"Upstreams":[{"Name":"api.default.dc2","Service":"api","Healthy":1}]}""", false)]
    [InlineData("""{"Upstreams":[7,{"Name":7,"LostPeer":[]}],"Details":7}""", false)]
    public void A_datacenter_is_passed_over_while_the_built_in_proxies_use_no_instance_there(string report, bool expected) =>
        Assert.Equal(expected, LossOf(s_far, report, isOfEnvoy: false).Length > 0);

    private static string OfEnvoy(FarMember member) =>
        Encoding.UTF8.GetString(new FakeEnvoy { Standing = ProxyStanding.None with { FarMembers = [member] } }.Report());

    private static string LossOf(ChainTarget member, string report, bool isOfEnvoy)
    {
        var state = new StateHarness();
        var live = new LiveProxyEndpoints(new(IsAllowed: true, ""));
        state.Register(Node("n") with { Service = Service("gate") with { Kind = ServiceKinds.IngressGateway } });
        byte[] bytes = Encoding.UTF8.GetBytes(report);
        Assert.Null(live.Take(state.Root, Caller.Unrestricted, new("n", "gate", "", "", [.. bytes], s_now) { IsOfEnvoy = isOfEnvoy }));
        VisibleReports reports = live.VisibleTo(state.Root, term: null, Authorizer.Everything, s_now);
        return new LostMembers("gate", reports, static _ => true, s_now.Wall).LossOf(member);
    }
}
