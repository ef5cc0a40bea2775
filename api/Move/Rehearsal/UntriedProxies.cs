using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Finds the proxies of the catalog that no host has tried, because only their agent knows their tokens. Pure.</summary>
internal static class UntriedProxies
{
    private const int MaxNamed = 5;

    private static readonly string[] s_chainKinds =
        [ServiceRouter.Description.Name, ServiceSplitter.Description.Name, ServiceResolver.Description.Name];

    /// <summary>Returns a reason against a switch; null if there are none.</summary>
    /// <param name="root">The copy.</param>
    /// <param name="isCovered">True for a node that has tried its proxies, or is given up.</param>
    public static string? ReasonOf(StateRoot root, Func<string, bool> isCovered)
    {
        List<ServiceRecord> proxies = [.. root.Catalog.Nodes().Where(node => !isCovered(node.Name))
            .SelectMany(node => root.Catalog.ServicesOfNode(node.Name)).Where(static service => service.Kind.Length > 0)];
        if (proxies.Count == 0)
            return null;
        List<ServiceRecord> routed = proxies.FindAll(proxy => MayPassOtherServices(root, proxy));
        string reason = $"Proxies without an agent in this rehearsal were not tried: {proxies.Count} ({NamesOf(proxies)}). "
            + "This does not block the switch. Check that their tokens have service:read on their upstreams";
        return routed.Count == 0 ? $"{reason}."
            : $"{reason}, and on each service that a route, split or redirect passes. That may concern: {NamesOf(routed)}.";
    }

    /// <summary>The services of a gateway are not in its registration, so it always may.</summary>
    private static bool MayPassOtherServices(StateRoot root, ServiceRecord proxy) => proxy.Kind != ServiceKinds.ConnectProxy
        || (proxy.Proxy?.Upstreams ?? []).Any(upstream =>
            s_chainKinds.Any(kind => root.ConfigEntries.Find(kind, upstream.DestinationName) is not null));

    private static string NamesOf(List<ServiceRecord> proxies) =>
        string.Join(", ", proxies.Take(MaxNamed).Select(static proxy => GoQuote.Printable($"{proxy.Node}/{proxy.Id}")))
            + (proxies.Count > MaxNamed ? $" and {proxies.Count - MaxNamed} more" : "");
}
