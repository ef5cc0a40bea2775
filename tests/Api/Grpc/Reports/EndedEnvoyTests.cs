using Praetor.Api.Http.Mesh;
using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Tests.State;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>How long the leader remembers an Envoy without a stream (mesh 14).</summary>
public sealed class EndedEnvoyTests
{
    private const long Term = 1;

    private readonly StateHarness _state = new();
    private readonly LiveProxyEndpoints _live = new(new(IsAllowed: true, ""));

    [Slow]
    [Theory]
    [InlineData("passing", 6000, true)]
    [InlineData("critical", 15, true)]
    [InlineData("critical", 16, false)]
    public void It_is_forgotten_after_a_quarter_of_an_hour_only_if_its_node_has_failed(string node, int minute, bool isKnown)
    {
        Register(node);
        Report(0, isOfEnvoy: true);
        Assert.Equal(isKnown, IsKnownAt(minute));
    }

    [Theory]
    [InlineData(15, true)]
    [InlineData(16, false)]
    public void It_does_not_return_when_a_built_in_proxy_stops_that_has_long_had_its_place(int lastMinute, bool returns)
    {
        Register("passing");
        Report(0, isOfEnvoy: true);
        for (double minute = 0; minute <= lastMinute; minute += 0.25)
            Report(minute, isOfEnvoy: false);
        Assert.Equal(returns, IsKnownAt(60));
    }

    private static Moment At(double minute) => new Moment(DateTimeOffset.UnixEpoch, TimeSpan.Zero) + TimeSpan.FromMinutes(minute);

    private void Register(string status) => _state.Register(
        Node("n") with { Service = Service("gate") with { Kind = ServiceKinds.MeshGateway }, Checks = [Check("serfHealth", status)] });

    private void Report(double minute, bool isOfEnvoy) => Assert.Null(_live.Take(
        _state.Root, Caller.Unrestricted, new("n", "gate", "", "", [.. "{}"u8], At(minute)) { IsOfEnvoy = isOfEnvoy, Term = Term }));

    private bool IsKnownAt(int minute) =>
        _live.VisibleTo(_state.Root, Term, Authorizer.Everything, At(minute)).ServicesWithEnvoys().Count > 0;
}
