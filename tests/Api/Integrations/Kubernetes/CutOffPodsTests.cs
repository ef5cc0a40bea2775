using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.State.Acl;
using Praetor.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>Pods whose sidecars report without an entry (kubernetes 6.3).</summary>
public sealed class CutOffPodsTests
{
    private readonly ManualTime _time = new();
    private readonly CutOffPods _pods = new();

    private string? Problem => _pods.Problem(Moment.Of(_time));

    [Fact]
    public void A_pod_that_keeps_reporting_is_named()
    {
        ReportAfter(0, 10);

        Assert.EndsWith(": shop/p1", Problem);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(60)]
    public void Short_gaps_in_the_catalog_are_no_finding(int seconds)
    {
        ReportAfter(0, seconds);

        Assert.Null(Problem);
    }

    [Fact]
    public void The_finding_ends_with_the_reports()
    {
        ReportAfter(0, 10);

        _time.Advance(TimeSpan.FromSeconds(26));

        Assert.Null(Problem);
    }

    private void ReportAfter(params int[] pauses)
    {
        var token = new AclToken
        {
            AccessorId = "a",
            SecretId = "s",
            AuthMethod = "kubernetes-mesh",
            Description = """token created via login: {"pod":"shop/p1","pod-uid":"u1"}""",
        };
        foreach (int seconds in pauses)
        {
            _time.Advance(TimeSpan.FromSeconds(seconds));
            _pods.Note(token, Moment.Of(_time));
        }
    }
}
