using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>The entry that the sync has written for the sidecar of this pod (kubernetes 6.2). Thread-safe.</summary>
/// <param name="service">The pod's name in the mesh.</param>
/// <param name="pod">Its name in Kubernetes.</param>
/// <param name="ask">Asks the servers.</param>
internal sealed class PodEntry(string service, string pod, DatacenterCall ask)
{
    private volatile string _node = "";

    public string Id { get; } = PodIdentity.IdOf(service + PodIdentity.ProxySuffix, pod);

    /// <summary>Returns its metadata; null while there is no entry.</summary>
    /// <exception cref="IOException">The servers do not answer.</exception>
    public async Task<JsonElement?> FindAsync(CancellationToken cancellation)
    {
        ApiQuery query = new ApiQuery($"/v1/catalog/service/{Uri.EscapeDataString(service + PodIdentity.ProxySuffix)}")
            .With("filter", $"ServiceID == {GoQuote.Quote(Id)}");
        JsonElement found = (await ask(new("GET", query.ToString()), cancellation)).Json().Elements().FirstOrDefault();
        if (found.Text("Node") is not [_, ..] node)
            return null;
        _node = node;
        return found.Field("ServiceMeta");
    }

    /// <summary>A <see cref="DatacenterCall"/> that names the entry's node. When the sync gets another node, it finds that.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        string node = _node;
        DatacenterAnswer answer = await ask(request switch
        {
            WantedPlan plan => plan with { Node = node, Query = "?pod=true" },
            OwnReport report => report with { Node = node },
            MarkQuestion question => question with { Node = node },
            _ => request,
        }, cancellation);
        bool isGone = request is WantedPlan && answer.Failure?.Rejection == Rejection.NotFound;
        return isGone && await FindAsync(cancellation) is not null && _node != node ? await AskAsync(request, cancellation) : answer;
    }
}
