using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;

namespace Praetor.Core.Mesh.Binding;

/// <summary>An entry as it must be.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Name">Its name.</param>
/// <param name="Entry">The entry; null if it must not exist.</param>
public sealed record WantedEntry(EntryKind Kind, string Name, ConfigEntry? Entry);

/// <summary>
/// Binds routes to the listeners of API gateways, and tells in the status of each entry what came of it (mesh 4.11). The result is one <see cref="BoundApiGateway"/> for
/// each gateway.
/// </summary>
public sealed class GatewayBinding
{
    /// <summary>A gateway's status names at most so many routes with conflicts. Each of these has its own status.</summary>
    private const int MaxConflicts = 20;

    private readonly IConfigEntries _entries;
    private readonly string _now;
    private readonly IReadOnlyList<BoundRoute> _routes;
    private readonly ILookup<string, BoundRoute> _routesByGateway;

    // Which gateways have taken a route: the names of their listeners.
    private readonly HashSet<(BoundRoute Route, string Gateway, string Listener)> _bound = [];
    private readonly Dictionary<BoundRoute, List<EntryCondition>> _conflicts = [];

    private GatewayBinding(IConfigEntries entries, string datacenter, DateTimeOffset now)
    {
        _entries = entries;
        _now = GoTime.Format(now);
        _routes = BoundRoute.All(entries, datacenter);
        _routesByGateway = _routes.SelectMany(static route => route.Parents.Select(parent => Tuple.Create(parent.Name, route)))
            .ToLookup(static pair => pair.Item1, static pair => pair.Item2, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>
    /// Judges all routes once, and returns the entries that are not as they must be: gateways first. Writing one changes no other result.
    /// </summary>
    /// <param name="entries">All entries.</param>
    /// <param name="datacenter">The datacenter of the servers.</param>
    /// <param name="now">Time of new conditions.</param>
    /// <param name="createdAt">Returns the index at which a route was first written. Optional.</param>
    public static IEnumerable<WantedEntry> Changes(
        IConfigEntries entries, string datacenter, DateTimeOffset now, Func<ConfigEntry, long>? createdAt = null) =>
        new GatewayBinding(entries, datacenter, now).Changes(createdAt ?? (static _ => 0));

    private IEnumerable<WantedEntry> Changes(Func<ConfigEntry, long> createdAt)
    {
        // Routes come last: their status depends on what the gateways have taken.
        foreach (ApiGateway gateway in _entries.All(ApiGateway.Description))
        {
            var conditions = new List<EntryCondition>();
            BoundApiGateway? stored = _entries.Find(BoundApiGateway.Description, gateway.Name);
            List<PortClaim> claims = [.. (gateway.Listeners ?? []).SelectMany(listener => _routesByGateway[gateway.Name].Distinct()
                .Where(route => IsFor(route, gateway, listener)).Select(route => new PortClaim(listener, route)))];
            BoundApiGateway bound = Bind(gateway, PortClaims.Settle(gateway, stored, claims, createdAt), conditions);
            if (stored is null || !bound.Kind.Encode(bound).AsSpan().SequenceEqual(bound.Kind.Encode(stored)))
                yield return new WantedEntry(bound.Kind, bound.Name, bound);
            if (StatusChange(gateway, conditions) is { } change)
                yield return change;
        }

        foreach (BoundApiGateway bound in _entries.All(BoundApiGateway.Description))
        {
            if (_entries.Find(ApiGateway.Description, bound.Name) is null)
                yield return new WantedEntry(bound.Kind, bound.Name, null);
        }

        foreach (BoundRoute route in _routes)
        {
            if (StatusChange(route.Entry, [.. ConditionsOf(route), .. _conflicts.GetValueOrDefault(route) ?? []]) is { } change)
                yield return change;
        }
    }

    private static WantedEntry? StatusChange(JudgedEntry entry, IReadOnlyList<EntryCondition> conditions) =>
        entry.Has(conditions) ? null : new WantedEntry(entry.Kind, entry.Name, entry.With(conditions));

    private BoundApiGateway Bind(ApiGateway gateway, List<PortClaim> claims, List<EntryCondition> conditions)
    {
        bool isValid = true;
        var listeners = new List<BoundApiListener>();
        var services = new Dictionary<string, List<EntryReference>>(StringComparer.Ordinal);
        var listed = new HashSet<BoundRoute>();
        var lost = new List<EntryCondition>();
        foreach (ApiListener listener in gateway.Listeners ?? [])
        {
            var resource = new EntryReference { Kind = gateway.Kind.Name, Name = gateway.Name, SectionName = listener.Name };
            EntryReference? missing = (listener.Tls?.Certificates ?? []).FirstOrDefault(IsMissing);
            isValid &= missing is null;
            List<PortClaim> own = claims.FindAll(claim => claim.Listener == listener);
            // Without its certificates, a listener would accept plain connections.
            BoundRoute[] routes = missing is null ? [.. own.Where(static each => !each.IsOut).Select(static each => each.Route)] : [];
            foreach (PortClaim claim in own.Where(static each => each.Conflict is not null))
            {
                lost.Add(Condition("Conflicted", true, "RouteConflict", claim.Conflict!, claim.Route.Reference));
                // With the rival's name in them, the statuses of many equal rules would all be written again when it goes.
                string message = claim.Route.IsTcp ? claim.Conflict! : "an earlier route has a rule for the same requests";
                _conflicts.TryAdd(claim.Route, []);
                _conflicts[claim.Route].Add(Condition("Conflicted", true, "RouteConflict", message, resource));
            }

            foreach (BoundRoute route in routes)
            {
                _bound.Add((route, gateway.Name, listener.Name));
                if (!listed.Add(route))
                    continue;
                foreach (string service in route.Services)
                {
                    if (!services.TryGetValue(service, out List<EntryReference>? known))
                        services.Add(service, known = []);
                    known.Add(route.Reference);
                }
            }

            listeners.Add(new BoundApiListener
            {
                Name = listener.Name,
                Routes = routes.Length == 0 ? null : [.. routes.Select(static route => route.Reference)],
                Certificates = missing is null ? listener.Tls?.Certificates : null,
            });
            conditions.Add(missing is null
                ? Condition("ResolvedRefs", true, "ResolvedRefs", "resolved refs", resource)
                : Condition("ResolvedRefs", false, "InvalidCertificateRef", $"{missing.Kind} {GoQuote.Quote(missing.Name)} was not found", resource));
            conditions.Add(listener.Protocol == "tcp" && own.Exists(static each => each.IsOut)
                ? Condition("Conflicted", true, "RouteConflict", "TCP-based listeners currently only support binding a single route", resource)
                : Condition("Conflicted", false, "NoConflict", "listener has no route conflicts", resource));
        }

        conditions.AddRange(lost.Take(MaxConflicts));
        conditions.Insert(0, isValid
            ? Condition("Accepted", true, "Accepted", "gateway is valid", null)
            : Condition("Accepted", false, "InvalidCertificates", "gateway references invalid certificates", null));
        return new BoundApiGateway
        {
            Name = gateway.Name,
            Listeners = listeners.Count == 0 ? null : listeners,
            Services = services.Count == 0 ? null : new SortedList<string, IReadOnlyList<EntryReference>?>(services.ToDictionary(static pair => pair.Key, static pair => (IReadOnlyList<EntryReference>?)pair.Value), StringComparer.Ordinal),
        };
    }

    private IEnumerable<EntryCondition> ConditionsOf(BoundRoute route)
    {
        if (route.Refusal is { } refusal)
        {
            yield return Condition("Accepted", false, refusal.Reason, refusal.Message, null);
            yield break;
        }

        yield return Condition("Accepted", true, "Accepted", "route is valid", null);
        foreach (EntryReference parent in route.Parents)
        {
            if (_entries.Find(ApiGateway.Description, parent.Name) is not { } gateway)
                yield return Condition("Bound", false, "GatewayNotFound", "gateway was not found", parent);
            else if ((gateway.Listeners ?? []).Any(listener => IsNamed(parent, gateway, listener) && _bound.Contains((route, gateway.Name, listener.Name))))
                yield return Condition("Bound", true, "Bound", "successfully bound route", parent);
            else
                yield return Condition("Bound", false, "FailedToBind", Obstacle(route, parent, gateway), parent);
        }
    }

    private string Obstacle(BoundRoute route, EntryReference parent, ApiGateway gateway)
    {
        ApiListener? listener = (gateway.Listeners ?? []).FirstOrDefault(each => IsNamed(parent, gateway, each));
        return listener is null
            ? $"gateway {GoQuote.Quote(gateway.Name)} has no listener {GoQuote.Quote(parent.SectionName)}"
            : _conflicts.GetValueOrDefault(route)?.Find(each => each.Resource!.Name == gateway.Name
                && (parent.SectionName.Length == 0 || parent.SectionName == each.Resource.SectionName))?.Message
            ?? $"listener {GoQuote.Quote(listener.Name)} of gateway {GoQuote.Quote(gateway.Name)} cannot take the route: "
                + (route.Mismatch(listener) ?? "its certificates are missing");
    }

    private static bool IsFor(BoundRoute route, ApiGateway gateway, ApiListener listener) =>
        route.Refusal is null && route.Mismatch(listener) is null && route.Parents.Any(parent => IsNamed(parent, gateway, listener));

    private static bool IsNamed(EntryReference parent, ApiGateway gateway, ApiListener listener) =>
        string.Equals(parent.Name, gateway.Name, StringComparison.OrdinalIgnoreCase) && (parent.SectionName.Length == 0 || parent.SectionName == listener.Name);

    private bool IsMissing(EntryReference certificate) => EntryKinds.Find(certificate.Kind) is not { } kind || _entries.FindAny(kind, certificate.Name) is null;

    private EntryCondition Condition(string type, bool isTrue, string reason, string message, EntryReference? resource) =>
        new() { Type = type, Status = isTrue ? "True" : "False", Reason = reason, Message = message, Resource = resource, LastTransitionTime = _now };
}
