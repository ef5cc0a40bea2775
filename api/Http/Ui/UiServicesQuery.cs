using Praetor.Api.Http.Reads;
using Praetor.Core.Caching;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Ui;

/// <summary>internal/ui/services: a summary of each service, by name.</summary>
internal sealed class UiServicesQuery(Filter<ServiceInstance> filter) : UiMeshRead
{
    /// <summary>A name's place in the order.</summary>
    private const int NameBytes = 64;

    private readonly RowSelection _selection = RowSelection.Of(filter);
    private readonly bool _isFiltered = !filter.IsEmpty;

    public override long PassBytes(StateRoot root) => (long)NameBytes * root.Catalog.ServiceNameCount;

    public override RowList Rows(StateRoot root)
    {
        var gateways = GatewayCounts.Of(root);
        IEnumerable<Listed> services = Catalogs(root)
            .SelectMany(each => _selection.ServiceNames(each.Catalog)
                .Select(name => new Listed(each.Catalog, name, ReferenceEquals(each.Catalog, root.Catalog) ? gateways : null)))
            .OrderBy(static each => each.Name, StringComparer.Ordinal);
        return !_isFiltered
            ? RowList.Of(services, static (json, each) => each.Write(json))
            : RowList.Of(services.SelectMany(StepsOf), step => !step.Entry.Exists || _selection.Keeps(step.View, step.Entry), Take);
    }

    /// <summary>A filter decides what a summary counts, so each instance is a row. A last step without one writes the summary.</summary>
    private IEnumerable<Step> StepsOf(Listed service)
    {
        ServiceSummary summary = service.BeginSummary();
        ServiceView view = service.Catalog.Service(service.Name);
        foreach (RosterEntry entry in _selection.Candidates(view))
            yield return new Step(summary, view, entry);
        yield return new Step(summary, view, default);
    }

    private static void Take(GoJsonWriter json, Step step)
    {
        if (step.Entry.Exists)
            step.Summary.Add(step.View.InstanceOf(step.Entry, keep: false));
        else if (step.Summary.Count > 0)
            step.Summary.Write(json);
    }

    private sealed record Step(ServiceSummary Summary, ServiceView View, RosterEntry Entry);

    private sealed record Listed(CatalogTables Catalog, string Name, GatewayCounts? Gateways)
    {
        private int Associated => Gateways?.ServicesOf(Name) ?? 0;

        private bool HasGateway => Gateways?.LeadTo(Name) == true;

        public ServiceSummary BeginSummary() => new(Catalog, Name) { AssociatedServices = Associated, HasGateway = HasGateway };

        /// <summary>The text stays with the service until that changes. It is far smaller than the instances.</summary>
        public void Write(GoJsonWriter json)
        {
            if (Catalog.SummariesOf(Name) is not { } owner)
            {
                Render(json);
                return;
            }

            string key = $"ui {Associated} {HasGateway}";
            if (owner.Find<KeptText>(key) is not { } kept)
            {
                kept = owner.Keep(key, new KeptText(owner, key, CompactJson.BytesOf(Render)));
                Catalog.Budget.TryKeep(kept, KeptText.EmptyBytes + kept.Json.Length);
            }

            kept.NoteUse();
            json.Raw(kept.Json);
        }

        private void Render(GoJsonWriter json) => BeginSummary().AddAll().Write(json);
    }

    private sealed class KeptText(DerivedAnswers owner, string key, byte[] json) : ReadCache
    {
        public const int EmptyBytes = 240;

        public byte[] Json => json;

        protected override void Drop() => owner.Remove(key);
    }
}
