using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>All services, each with counts of its instances and the reason of the worst failure.</summary>
internal sealed class ServicesTopic : CatalogTopic
{
    /// <summary>Leaves out sidecars, and services whose instances all pass. The overview of a large catalog needs no more.</summary>
    public bool IsOnlyTroubled { get; init; }

    public override string[] Columns { get; } = ["name", "kind", "peer", "instances", "warning", "critical", "maintenance", "tags", "nodes", "source", "flags", "index", "since", "why"];

    /// <summary>The checks of a sidecar count for its service.</summary>
    protected override IEnumerable<string> Changed(CatalogTables before, CatalogTables now)
    {
        if (IsOnlyTroubled && before.ServiceCount == 0)
        {
            return now.FailingChecksByNode().SelectMany(now.InstancesWith)
                .SelectMany(static each => new[] { each.Name, each.Proxy?.DestinationServiceName ?? "" })
                .Select(now.NameOfService).OfType<string>().Distinct(StringComparer.Ordinal);
        }

        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (string name in now.ServicesChangedSince(before))
        {
            names.Add(name);
            if (!before.Variants(name).Concat(now.Variants(name)).Any(static variant => variant.Kind.Length > 0))
                continue;
            foreach (ServiceInstance instance in before.Service(name).Instances.Concat(now.Service(name).Instances))
            {
                if (instance.Service.Proxy?.DestinationServiceName is { } destination && !names.Contains(destination)
                    && now.Service(destination).Instances.FirstOrDefault()?.Service.Name == destination)
                    names.Add(destination);
            }
        }

        return names;
    }

    protected override Action<GoJsonWriter>? ColumnsOf(string name, StateRoot root, RecentChanges changes) =>
        root.Catalog.Service(name) is { Count: > 0 } service && (!IsOnlyTroubled || IsTroubled(service, root))
            ? json => Write(json, service, root, changes)
            : null;

    private static bool IsTroubled(ServiceView service, StateRoot root)
    {
        ServiceRecord first = service.Instances.First().Service;
        return first.Kind != ServiceKinds.ConnectProxy
            && service.Instances.SelectMany(InstanceStatus.ChecksOf(first.Name, root))
                .Any(static check => check.Status != CheckStatus.Passing);
    }

    private static void Write(GoJsonWriter json, ServiceView service, StateRoot root, RecentChanges changes)
    {
        int[] counts = new int[4];
        CheckRecord? worst = null;
        (_, ServiceRecord first, CheckRecord[] firstChecks) = service.Instances.First();
        var tags = new HashSet<string>(StringComparer.Ordinal);
        (int nodes, string? lastNode) = (0, null);
        Func<ServiceInstance, IEnumerable<CheckRecord>> checksOf = InstanceStatus.ChecksOf(first.Name, root);
        foreach (ServiceInstance instance in service.Instances)
        {
            tags.UnionWith(instance.Service.Tags ?? []);
            if (instance.Node.Name != lastNode)
                (nodes, lastNode) = (nodes + 1, instance.Node.Name);
            CheckRecord? worstHere = InstanceStatus.WorstOf(checksOf(instance));
            counts[worstHere is null ? 0 : InstanceStatus.SeverityOf(worstHere)]++;
            if (worstHere is not null && (worst is null || InstanceStatus.SeverityOf(worstHere) > InstanceStatus.SeverityOf(worst)))
                worst = worstHere;
        }

        json.String(first.Kind);
        json.String(first.PeerName);
        json.Number(service.Count);
        json.Number(counts[1]);
        json.Number(counts[3]);
        json.Number(counts[2]);
        json.StringListOrEmpty([.. tags.Order(StringComparer.Ordinal)]);
        json.Number(nodes);
        json.String(first.Meta?.GetValueOrDefault(ServiceSummary.ExternalSource) ?? "");
        json.StringListOrEmpty([.. FlagsOf(first, root)]);
        json.Number(service.Index);
        json.Number(InstanceStatus.SinceOf(worst, changes));
        json.String(InstanceStatus.WhyOf(worst, firstChecks));
    }

    private static IEnumerable<string> FlagsOf(ServiceRecord service, StateRoot root)
    {
        if (service.ConnectNative)
            yield return "native";
        if (ServiceKinds.IsGateway(service.Kind))
            yield return "gateway";
        if (ServiceSummary.ProxiesOf(root.Catalog, service.Name).Any())
            yield return "proxy";
    }
}
