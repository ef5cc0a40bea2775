using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Gateways;

/// <summary>A gateway that leads to a service.</summary>
/// <param name="Gateway">Name of the gateway.</param>
/// <param name="Service">Name of the service, or <c>*</c>.</param>
/// <param name="Protocol">Protocol of the listener; empty for terminating gateways.</param>
internal sealed record GatewayLink(string Gateway, string Service, string Protocol);

/// <summary>The entries of all gateways of one kind, by the services that they lead to. Immutable.</summary>
internal sealed class GatewayLinks
{
    public static readonly GatewayLinks Empty = new(OrderedIndex<GatewayLink[]>.Empty, 0);

    public GatewayLinks(OrderedIndex<GatewayLink[]> byService, long index)
    {
        (ByService, Index) = (byService, index);
        ToAll = To(HostNames.Wildcard);
    }

    /// <summary>The links of each service, sorted by gateway.</summary>
    public OrderedIndex<GatewayLink[]> ByService { get; }

    /// <summary>Log index of the last change of these entries.</summary>
    public long Index { get; }

    /// <summary>True if there are no links.</summary>
    public bool IsEmpty => ByService.Count == 0;

    /// <summary>Gateways that lead to all services.</summary>
    public IReadOnlyList<GatewayLink> ToAll { get; }

    /// <summary>Gateways whose entry names the service.</summary>
    public IReadOnlyList<GatewayLink> To(string service) =>
        !IsEmpty && ByService.TryGet(CatalogKey.Of(service), out GatewayLink[]? links) ? links : [];

    /// <summary>Follows a new, changed or deleted entry, and wakes the callers of services that gain or lose the gateway.</summary>
    public static void Replace(
        OrderedIndexBatch<GatewayLink[]> index, string gateway, ConfigEntry? before, ConfigEntry? after, ChangeSet? changes)
    {
        (ILookup<string, GatewayLink> old, ILookup<string, GatewayLink> next) = (LinksOf(gateway, before), LinksOf(gateway, after));
        foreach (string service in old.Concat(next).Select(static links => links.Key).Distinct())
        {
            byte[] key = CatalogKey.Of(service);
            GatewayLink[] links = [.. (index.TryGet(key, out GatewayLink[]? known) ? known : [])
                .Where(link => CatalogKey.Lower(link.Gateway) != CatalogKey.Lower(gateway))
                .Concat(next[service]).OrderBy(static link => CatalogKey.Lower(link.Gateway), StringComparer.Ordinal)];
            if (links.Length > 0)
                index.Set(key, links);
            else
                index.Remove(key);
            if (old.Contains(service) != next.Contains(service))
                changes?.NameChanged(WatchKind.Upstream, service);
        }
    }

    private static ILookup<string, GatewayLink> LinksOf(string gateway, ConfigEntry? entry)
    {
        IEnumerable<GatewayLink> links = entry switch
        {
            TerminatingGateway { Services: { } services } => services.Select(service => new GatewayLink(gateway, service.Name, "")),
            IngressGateway { Listeners: { } listeners } => listeners.SelectMany(listener =>
                (listener.Services ?? []).Select(service => new GatewayLink(gateway, service.Name, listener.Protocol))),
            _ => [],
        };
        return links.ToLookup(static link => CatalogKey.Lower(link.Service));
    }
}
