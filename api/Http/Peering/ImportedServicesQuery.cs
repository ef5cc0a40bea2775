using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Peering;

namespace Praetor.Api.Http.Peering;

/// <summary>The services that peers export to this cluster (mesh 10). One object for each request.</summary>
internal sealed class ImportedServicesQuery(Filter<ImportedServicesQuery.Row> filter) : BlockingQuery
{
    private static readonly SelectorSchema<Row> s_selectors = new SelectorSchema<Row>()
        .String("Service", static row => row.Service)
        .String("SourcePeer", static row => row.Peer);

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Peerings);

    public static ValueTask ReadAsync(ApiRequest request) =>
        RowFilters.AnswerAsync(request, s_selectors, static filter => new ImportedServicesQuery(filter) { Guard = RequireRight });

    public override long IndexOf(StateRoot root) => root.Peerings.Index;

    /// <summary>Most changes of a peering change nothing here.</summary>
    public override object ContentOf(StateRoot root) => CompactJson.Of(json => Render(root, json));

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        List<Row> rows = [];
        foreach (PeeringRecord peering in root.Viewer?.SeesImports() == false ? [] : root.Peerings.All())
            rows.AddRange(peering.Remote.Services.Select(service => new Row(service, peering.Name)).Where(filter.Matches));
        // The sort is stable, so the peers of one service stay in order.
        json.ObjectList(rows.OrderBy(static row => row.Service, StringComparer.Ordinal), row =>
        {
            json.Member("Service"u8, row.Service);
            json.Member("SourcePeer"u8, row.Peer);
        });
        return ReadOutcome.Found;
    }

    private static void RequireRight(ApiRequest request) => request.Require(new AclRight(AclResource.Mesh, AclLevel.Read));

    /// <summary>One service of one peer.</summary>
    internal sealed record Row(string Service, string Peer);
}
