using System.Text;
using System.Text.Json;
using Praetor.Api.Http.Reads;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Operator;

/// <summary>operator/usage: how many nodes, services and instances there are (http-core 10). The service of the servers themselves is not billable.</summary>
internal sealed class UsageQuery(string datacenter, ReadConsistency consistency) : BlockingQuery
{
    /// <summary>Kinds of the mesh in the order of the answer; plain services are in none of them.</summary>
    private static readonly string[] s_meshKinds =
    [
        ServiceKinds.ApiGateway, "connect-native", ServiceKinds.ConnectProxy, "inference-gateway", ServiceKinds.IngressGateway,
        ServiceKinds.MeshGateway, ServiceKinds.TerminatingGateway,
    ];

    /// <summary>The counts of other datacenters as JSON, by name.</summary>
    private SortedList<string, string> Others { get; init; } = [];

    /// <summary>With <c>?global</c>, other datacenters are asked after the wait. Those that fail are left out (datacenters 2.6).</summary>
    public static async ValueTask ReadAsync(ApiRequest request)
    {
        QueryOptions options = request.ReadOptions;
        var query = new UsageQuery(request.Options.Datacenter, options.Consistency);
        if (request.Query.Has("global") && request.Services.Datacenters?.All is { } all)
        {
            await BlockingQueryRunner.ReadAsync(request, query, options).ConfigureAwait(false);
            string target = options.Consistency == ReadConsistency.Stale ? "/v1/operator/usage?stale" : "/v1/operator/usage";
            query = new UsageQuery(request.Options.Datacenter, options.Consistency) { Others = await all.GatherAsync(request, target, CountsOf).ConfigureAwait(false) };
            options = options with { Index = 0 };
        }

        await BlockingQueryRunner.AnswerAsync(request, query, options).ConfigureAwait(false);
    }

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Services);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [WatchTopic.Table(WatchTable.Nodes)];

    public override long IndexOf(StateRoot root) => Math.Max(root.Catalog.ServicesIndex, root.Catalog.NodesIndex);

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        int instances = 0;
        int billable = 0;
        int[] mesh = new int[s_meshKinds.Length];
        foreach (ServiceVariant service in root.Catalog.Variants())
        {
            instances += service.Count;
            int kind = Array.IndexOf(s_meshKinds, service.ConnectNative ? "connect-native" : service.Kind);
            if (kind >= 0)
                mesh[kind] += service.Count;
            if (service.Kind.Length == 0 && !service.Name.Equals(ServiceRecord.OfServers, StringComparison.OrdinalIgnoreCase))
                billable += service.Count;
        }

        json.BeginObject();
        json.Name("Usage"u8);
        json.BeginObject();
        json.Name(datacenter);
        json.BeginObject();
        json.Member("Services"u8, root.Catalog.ServiceNames().Count());
        json.Member("ServiceInstances"u8, instances);
        json.Name("ConnectServiceInstances"u8);
        json.BeginObject();
        for (int i = 0; i < mesh.Length; i++)
        {
            json.Name(s_meshKinds[i]);
            json.Number(mesh[i]);
        }

        json.EndObject();
        json.Member("BillableServiceInstances"u8, billable);
        json.Member("Nodes"u8, root.Catalog.CountNodes());
        json.EndObject();
        foreach ((string name, string counts) in Others)
        {
            json.Name(name);
            json.Raw(Encoding.UTF8.GetBytes(counts));
        }

        json.EndObject();
        AnswerMetadata.Write(json, IndexOf(root), AnswerMetadata.NameOf(consistency));
        json.EndObject();
        return ReadOutcome.Found;
    }

    private static string? CountsOf(string name, JsonElement answer) =>
        answer.ValueKind == JsonValueKind.Object && answer.TryGetProperty("Usage", out JsonElement usage)
        && usage.ValueKind == JsonValueKind.Object && usage.TryGetProperty(name, out JsonElement counts) ? counts.GetRawText() : null;
}
