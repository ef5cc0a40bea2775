using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>The nodes and meta of each service. They grow with the instances, so the list asks for them only while its filter needs them (ui 3.5).</summary>
internal sealed class ServiceDetailsTopic : CatalogTopic
{
    public override string[] Columns { get; } = ["name", "nodes", "metas"];

    protected override IEnumerable<string> Changed(CatalogTables before, CatalogTables now) => now.ServicesChangedSince(before);

    protected override Action<GoJsonWriter>? ColumnsOf(string name, StateRoot root, RecentChanges changes) =>
        root.Catalog.Service(name) is { Count: > 0 } service ? json => Write(json, service) : null;

    private static void Write(GoJsonWriter json, ServiceView service)
    {
        string? last = null;
        json.BeginArray();
        foreach ((_, RosterEntry entry) in service.Roster.Entries.Scan([]))
        {
            if (service.NodeOf(entry).Name is var node && node != last)
                json.String(last = node);
        }

        json.EndArray();
        json.BeginArray();
        foreach ((_, RosterEntry entry) in service.Roster.Entries.Scan([]))
        {
            if (service.ServiceOf(entry).Meta is { Count: > 0 } meta)
                json.StringMapOrEmpty(meta);
        }

        json.EndArray();
    }
}
