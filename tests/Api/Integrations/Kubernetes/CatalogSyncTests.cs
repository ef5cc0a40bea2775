using System.Text;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.Kubernetes;

public sealed class CatalogSyncTests
{
    [Fact]
    public async Task An_attempt_that_ends_during_a_comparison_begins_no_other()
    {
        await using var api = new CannedServer(request => CannedServer.Answer("200 OK", request.Contains("watch=1") ? "" : Kube.List([])));
        using var ended = new CancellationTokenSource();
        var time = new ManualTime();
        var kubernetes = new KubernetesClient(_ => Task.FromResult(KubernetesCluster.Of(api.Url, "t", null)), time);
        var writer = new SyncLock(Answer, "k8s-sync", "n1", TimeSpan.FromSeconds(10), time);
        bool hasReadLate = false;
        var sync = new CatalogSync(new SyncRules(), kubernetes, Answer, Read, writer, time);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sync.RunAsync(() => { }, ended.Token));

        Assert.False(hasReadLate);

        // Like a leader, this catalog answers a cancelled read. The exception ends a loop that would otherwise spin.
        ValueTask<NodeReading> Read(bool isWhole, CancellationToken cancellation)
        {
            hasReadLate = ended.IsCancellationRequested;
            ended.Token.ThrowIfCancellationRequested();
            return new(new NodeReading(1, null));
        }

        ValueTask<DatacenterAnswer> Answer(DatacenterRequest request, CancellationToken _)
        {
            // The first transaction is the last step of the comparison: it creates the node.
            if (request.Resource == "/v1/txn")
                ended.Cancel();
            string body = request.Resource == "/v1/session/create" ? """{"ID":"s"}""" : "true";
            return new(new DatacenterAnswer(request.Method == "GET" ? 404 : 200, 1, Encoding.UTF8.GetBytes(body)));
        }
    }
}
