using Grpc.Core;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

public sealed class AskedPlanTests
{
    [Fact]
    public async Task The_plan_of_a_server_that_knows_no_Envoy_is_never_used()
    {
        var plan = new ProxyPlan
        {
            Node = "n",
            Id = "web",
            Kind = "connect-proxy",
            Service = "web",
            Datacenter = "dc1",
            TrustDomain = "td.consul",
            Identity = "",
            Roots = [],
            Listeners = [],
            Clusters = [],
        };
        var time = new ManualTime();
        byte[] body = CompactJson.BytesOf(json => PlanJson.Write(json, plan));
        var source = new ProxySource("web", (_, _) => new(new DatacenterAnswer(200, 1, body))) { IsForEnvoy = true };
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var asked = new AskedPlan(new Followers(source.Ask, time).Plan(source), time, () => answered.TrySetResult());
        Assert.Null(asked.Whole());
        await answered.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);

        RpcException end = Assert.Throws<RpcException>(asked.Whole);

        Assert.Equal(StatusCode.Unavailable, end.StatusCode);
        Assert.Contains("a server of an older release", end.Status.Detail, StringComparison.Ordinal);
    }
}
