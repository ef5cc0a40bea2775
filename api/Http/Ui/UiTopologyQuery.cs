using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Http.Ui;

/// <summary>
/// internal/ui/service-topology: who talks to a service and to whom it talks, as its proxies are registered and gateways lead, and as intentions allow where proxies find their destinations by themselves.
/// </summary>
/// <param name="service">Name of the service.</param>
/// <param name="kind">Kind that the client says it has.</param>
/// <param name="otherwise">The decision without a matching intention.</param>
internal sealed class UiTopologyQuery(string service, string kind, IntentionDecision otherwise) : UiMeshRead
{
    private const string Registered = "proxy-registration";

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        CatalogTables catalog = root.Catalog;
        json.BeginObject();
        json.Member("Protocol"u8, ChainCompiler.ProtocolOf(root.ConfigEntries, service));
        json.Member("TransparentProxy"u8, ServiceSummary.IsTransparent(ServiceSummary.ProxiesOf(catalog, service)));
        json.Name("Upstreams"u8);
        Write(json, catalog, Upstreams(root), other => Decide(root.ConfigEntries, service, other));
        json.Name("Downstreams"u8);
        Write(json, catalog, Downstreams(root), other => Decide(root.ConfigEntries, other, service));
        json.Member("FilteredByACLs"u8, root.Viewer is { HasHidden: true });
        json.EndObject();
        return ReadOutcome.Found;
    }

    private SortedDictionary<string, string> Upstreams(StateRoot root)
    {
        CatalogTables catalog = root.Catalog;
        EntryTable entries = root.ConfigEntries;
        var found = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string behind in GatewayServices.BehindEntrance(root, service))
            found.TryAdd(behind, SourceOf(entries, service));
        foreach (ServiceInstance proxy in ServiceSummary.ProxiesOf(catalog, service))
        {
            foreach (string upstream in UpstreamsOf(proxy.Service))
                found.TryAdd(upstream, Registered);
        }

        if (kind.Length == 0 && FindsByItself(catalog, service))
            AddAll(found, catalog, other => Decide(entries, service, other));
        return found;
    }

    private SortedDictionary<string, string> Downstreams(StateRoot root)
    {
        CatalogTables catalog = root.Catalog;
        EntryTable entries = root.ConfigEntries;
        var found = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string gateway in GatewayServices.EntrancesTo(root, service))
            found.TryAdd(gateway, SourceOf(entries, gateway));
        catalog.NoteHiddenInstances();
        foreach (ServiceRecord proxy in catalog.InstancesWhere(static each => each.Kind == ServiceKinds.ConnectProxy))
        {
            if (proxy.Proxy is { } settings && UpstreamsOf(proxy).Contains(service, StringComparer.OrdinalIgnoreCase))
                found.TryAdd(settings.DestinationServiceName, Registered);
        }

        if (kind.Length == 0)
            AddAll(found, catalog, other => FindsByItself(catalog, other) ? Decide(entries, other, service) : null);
        return found;
    }

    /// <summary>The routes of an API gateway are entries of their own.</summary>
    private static string SourceOf(EntryTable entries, string gateway) => entries.Find(BoundApiGateway.Description.Name, gateway) is null ? Registered : "routing-config";

    private IntentionDecision Decide(EntryTable entries, string source, string destination) =>
        IntentionMatches.Decide(entries, source, destination, otherwise);

    private void AddAll(SortedDictionary<string, string> found, CatalogTables catalog, Func<string, IntentionDecision?> decide)
    {
        foreach (string name in catalog.ServiceNames())
        {
            bool isOther = name != ServiceRecord.OfServers && !string.Equals(name, service, StringComparison.OrdinalIgnoreCase);
            if (isOther && catalog.Variants(name).Any(static variant => variant.Kind == ServiceKinds.Typical)
                && decide(name) is { } decision && MayTalk(decision))
                found.TryAdd(name, SourceOf(decision));
        }
    }

    /// <summary>An intention for single requests allows some of them.</summary>
    private static bool MayTalk(IntentionDecision decision) => decision.IsAllowed || decision.Intention?.Permissions is not null;

    private static string SourceOf(IntentionDecision decision) => decision.Intention is null ? "default-allow" : HasExact(decision) ? "specific-intention" : "wildcard-intention";

    private static bool HasExact(IntentionDecision decision) => decision.Intention is { SourceName: not ServiceIntentions.Wildcard, DestinationName: not ServiceIntentions.Wildcard };

    /// <summary>A transparent proxy and a native service reach what they are not told of.</summary>
    private static bool FindsByItself(CatalogTables catalog, string name) =>
        catalog.EndpointsOf(name).Instances.Any(static endpoint => endpoint.Service.ConnectNative || endpoint.Service.Proxy?.Mode == "transparent");

    private static IEnumerable<string> UpstreamsOf(ServiceRecord proxy) =>
        (proxy.Proxy?.Upstreams ?? []).Where(static upstream => upstream.DestinationType is "" or "service" && upstream.DestinationPeer.Length == 0).Select(static upstream => upstream.DestinationName);

    private void Write(
        GoJsonWriter json, CatalogTables catalog, SortedDictionary<string, string> found, Func<string, IntentionDecision> decide)
    {
        json.BeginArray();
        foreach ((string name, string source) in found)
        {
            if (new ServiceSummary(catalog, name).AddAll() is { Count: > 0 } summary)
                summary.Write(json, more => WriteDecision(more, source, decide(name)));
        }

        json.EndArray();
    }

    private void WriteDecision(GoJsonWriter json, string source, IntentionDecision decision)
    {
        json.Member("Source"u8, source);
        json.Name("Intention"u8);
        json.BeginObject();
        json.Member("Allowed"u8, decision.IsAllowed);
        json.Member("HasPermissions"u8, decision.Intention?.Permissions is not null);
        json.Member("ExternalSource"u8, decision.Intention?.Meta?.GetValueOrDefault(ServiceSummary.ExternalSource) ?? "");
        json.Member("HasExact"u8, HasExact(decision));
        json.Member("DefaultAllow"u8, otherwise.IsAllowed);
        json.EndObject();
    }
}
