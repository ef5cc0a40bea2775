using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;

namespace Praetor.Core.Mesh.Binding;

/// <summary>A route at a listener that it names, and fits.</summary>
/// <param name="Listener">The listener.</param>
/// <param name="Route">The route.</param>
/// <param name="Conflict">What another route has kept from it; null if nothing.</param>
/// <param name="IsOut">True if the listener must not take it.</param>
internal sealed record PortClaim(ApiListener Listener, BoundRoute Route, string? Conflict = null, bool IsOut = false);

/// <summary>Decides between routes that claim one TCP port of a gateway, or the same requests at one port (mesh 4.11). Pure.</summary>
internal static class PortClaims
{
    /// <summary>The conditions of a gateway about the routes that have lost.</summary>
    public static IEnumerable<EntryCondition> LostAt(ApiGateway? gateway) =>
        (gateway?.Status?.Conditions ?? []).Where(each => each.Resource is { } about && about.Kind != gateway!.Kind.Name);

    /// <summary>Returns the claims with their outcomes, for each listener in the order in which it tries its routes.</summary>
    /// <param name="gateway">The gateway.</param>
    /// <param name="stored">What serves its ports now. Optional.</param>
    /// <param name="claims">Sorted by listener, and then by name.</param>
    /// <param name="createdAt">Orders the routes of which none serves yet.</param>
    public static List<PortClaim> Settle(
        ApiGateway gateway, BoundApiGateway? stored, List<PortClaim> claims, Func<ConfigEntry, long> createdAt)
    {
        List<ApiListener> listeners = [.. gateway.Listeners ?? []];
        // The planners of all releases serve in this order, so an upgrade moves no port.
        var places = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);
        foreach (ApiListener listener in listeners)
        {
            foreach (EntryReference route in stored?.Listeners?.FirstOrDefault(each => each.Name == listener.Name)?.Routes ?? [])
                places.TryAdd($"{listener.Name}/{route.Kind}/{route.Name}", places.Count);
        }

        // A listener has no routes after a rename, or while it lacks its certificate. Those that had lost still wait then.
        var lost = LostAt(gateway).Select(static each => each.Resource!.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        int PlaceOf(PortClaim claim) =>
            places.TryGetValue($"{claim.Listener.Name}/{claim.Route.Entry.Kind.Name}/{claim.Route.Entry.Name}", out int place) ? place
            : places.Count + (lost.Contains(claim.Route.Entry.Name) ? 1 : 0);
        var owners = new Dictionary<string, PortClaim>(StringComparer.Ordinal);
        List<PortClaim> settled = [];
        foreach (PortClaim claim in claims.OrderBy(PlaceOf).ThenBy(each => createdAt(each.Route.Entry)))
        {
            (ApiListener listener, BoundRoute route) = (claim.Listener, claim.Route);
            string[] wanted = [.. route.WantsAt(listener)];
            PortClaim[] rivals = [.. wanted.Select(owners.GetValueOrDefault).OfType<PortClaim>().Where(each => each.Route != route)];
            // Rules stay in reserve behind those of their rivals. At an earlier listener they would come first.
            bool isOut = Array.Exists(rivals, each => route.IsTcp || listeners.IndexOf(each.Listener) > listeners.IndexOf(listener));
            Array.ForEach(isOut ? [] : wanted, each => owners.TryAdd(each, claim));
            settled.Add(rivals is [var rival, ..] ? new(listener, route, ConflictOf(gateway, claim, rival.Route), isOut) : claim);
        }

        // Among different rules of equal rank, the names of their routes decide.
        return [.. listeners.SelectMany(listener =>
            (settled.Exists(each => each.Listener == listener && each.Conflict is not null) ? settled : claims)
                .Where(each => each.Listener == listener))];
    }

    private static string ConflictOf(ApiGateway gateway, PortClaim claim, BoundRoute rival) =>
        $"{claim.Route.Entry.Kind.Name} {GoQuote.Quote(claim.Route.Entry.Name)} does not get {(rival.IsTcp ? "" : "some requests at ")}"
        + $"port {claim.Listener.Port} of gateway {GoQuote.Quote(gateway.Name)}: "
        + $"{GoQuote.Quote(rival.Entry.Name)} had {(rival.IsTcp ? "it" : "a rule for them")} first";
}
