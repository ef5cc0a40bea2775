using Praetor.Api.Http.Reads;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;

namespace Praetor.Api.Http.ConfigEntries;

/// <summary>The services that peers may use (mesh 10). Who may read the config entry sees all of them.</summary>
internal sealed class ExportedServicesQuery : BlockingQuery
{
    private static readonly string s_kind = ExportedServices.Description.Name;

    private readonly Filter<ExportedName> _filter;

    public ExportedServicesQuery(Filter<ExportedName> filter)
    {
        _filter = filter;
        Guard = static request => request.Caller.RefuseIfMissing(EntryAccess.MissingRead(request.Caller.Authorizer, s_kind, ExportedServices.Default));
    }

    /// <summary>What filters can select.</summary>
    public static SelectorSchema<ExportedName> Selectors { get; } = new SelectorSchema<ExportedName>()
        .String("Service", static exported => exported.Service)
        .Object("Consumers", static exported => exported, new SelectorSchema<ExportedName>().StringList("Peers", static exported => exported.Peers));

    public override WatchTopic Topic { get; } = WatchTopic.Named(WatchKind.ConfigEntryKind, s_kind);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [WatchTopic.Table(WatchTable.Services)];

    public override long IndexOf(StateRoot root) => Math.Max(root.ConfigEntries.IndexOf(s_kind), root.Catalog.ServicesIndex);

    /// <summary>Most changes of the catalog change nothing here.</summary>
    public override object ContentOf(StateRoot root) => CompactJson.Of(json => Render(root, json));

    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        Guard!(request);
        return new ValueTask<StateRoot>(root);
    }

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.ObjectList(ExportedName.All(root).Where(_filter.Matches), exported =>
        {
            json.Member("Service"u8, exported.Service);
            json.Name("Consumers"u8);
            json.BeginObject();
            json.Name("Peers"u8);
            json.StringList(exported.Peers);
            json.EndObject();
        });
        return ReadOutcome.Found;
    }
}
