using System.Text;
using Praetor.Api.Grpc.Serving;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>The plans that are cached to check the requests of proxies.</summary>
public sealed class RecentNeedsTests
{
    [Theory]
    [InlineData(10, 10, 10, 1)]
    [InlineData(5000, 10, 10, 2)]
    [InlineData(10, 5000, 10, 2)]
    [InlineData(10, 10, 5000, 2)]
    public async Task A_plan_is_not_kept_under_a_long_id_node_or_token(int id, int node, int token, int expectedReads)
    {
        var mesh = new MeshState();
        mesh.RegisterSidecar("web", 21000);
        var plan = new DatacenterAnswer(200, 1, Encoding.UTF8.GetBytes(MeshState.Json(mesh.Plan("web-21000"))));
        int reads = 0;
        await using var hub = new SubscriptionHub(AskAsync, new ManualTime());
        var needs = new RecentNeeds(hub, []);

        for (int i = 0; i < 2; i++)
            Assert.Null(await needs.RefusalAsync(new string('i', id), new string('n', node), new string('t', token), static _ => true));

        Assert.Equal(expectedReads, reads);

        ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
        {
            reads++;
            return new(plan);
        }
    }
}
