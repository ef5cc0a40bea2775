using Praetor.Core.Mesh.Plans;
using Praetor.Core.Subscriptions;

namespace Praetor.Core.Mesh.Supply;

/// <summary>What the subscriptions of a far cluster have. Each list is their last good one, and null if they never had any.</summary>
/// <param name="Contact">What their last attempt says about the datacenter.</param>
/// <param name="Instances">The instances there, or the result of the prepared query.</param>
public sealed record FarReport(Contact Contact, IReadOnlyList<PlanEndpoint>? Instances)
{
    /// <summary>The mesh gateways there, for the mode <c>remote</c>.</summary>
    public IReadOnlyList<PlanEndpoint>? Gateways { get; init; }

    /// <summary>The SPIFFE ids in the result of a prepared query.</summary>
    public IReadOnlyList<string> Identities { get; init; } = [];

    /// <summary>Returns what the last attempt of a subscription says about its datacenter. A refusal is a sign of life.</summary>
    public static Contact ContactOf<T>(SubscriptionState<T> state) where T : class => state.Failure switch
    {
        null => state.IsPending ? Contact.Silent : Contact.Answers,
        { Kind: FailureKind.DatacenterFailed } => Contact.Failed,
        { Kind: FailureKind.UnknownDatacenter } => Contact.Absent,
        var failure => failure == state.Refusal ? Contact.Answers : Contact.Silent,
    };
}

/// <summary>All that a <see cref="FarSupply"/> decides from.</summary>
/// <param name="Plan">As the servers have made it.</param>
/// <param name="Reports">One for each cluster; null unless it <see cref="PlanCluster.IsFar"/>.</param>
/// <param name="InUse">The plan that the proxy has, or had before a restart. Only its far and lost clusters count. Optional.</param>
public sealed record FarEvent(ProxyPlan Plan, IReadOnlyList<FarReport?> Reports, ProxyPlan? InUse)
{
    /// <summary>False while no leader stands behind the plan. What it says about peers may then be long over.</summary>
    public bool IsPlanCurrent { get; init; } = true;

    /// <summary>The time of day, in milliseconds since 1970.</summary>
    public long WallMs { get; init; }
}

/// <summary>
/// Fills in the clusters of a plan that lie in other datacenters, behind prepared queries or in peers. Their instances are unknown, last
/// known or alive (dataplane 5.6). A lost cluster keeps them: only <see cref="Failovers"/> acts on that mark. Not thread-safe.
/// </summary>
public sealed class FarSupply
{
    /// <summary>The datacenters and peers that members of failovers are in. Null while there is none, as for most proxies.</summary>
    private Dictionary<string, FarPlace>? _places;

    /// <summary>When the next step is due; null for never.</summary>
    public long? WakeAtMs { get; private set; }

    /// <summary>Returns the clusters of the plan, completed.</summary>
    /// <param name="seen">The newest inputs.</param>
    /// <param name="nowMs">The time of a steady clock.</param>
    public PlanCluster[] Step(FarEvent seen, long nowMs)
    {
        PlanCluster[] clusters = [.. seen.Plan.Clusters];
        StepPlaces(seen, nowMs);
        ILookup<string, PlanCluster>? inUse = null;
        PlanCluster? LastKnown(PlanCluster cluster) => (inUse ??= KnownIn(seen.InUse))[TargetOf(cluster)].FirstOrDefault();
        for (int i = 0; i < clusters.Length; i++)
        {
            PlanCluster cluster = clusters[i];
            if (seen.Reports[i] is { } report)
                cluster = Filled(cluster, report, LastKnown(cluster));
            if (PlaceOf(cluster) is { } name && _places![name] is { IsLost: true } place)
                cluster = cluster with { IsLost = true, IsReturning = place.Standing == Standing.Returning };
            clusters[i] = cluster;
        }

        return clusters;
    }

    /// <summary>Names the datacenter or peer of a member of a failover. Null for a local one, and for any other cluster.</summary>
    private static string? PlaceOf(PlanCluster cluster) => cluster switch
    {
        { IsFailoverMember: false } => null,
        { Remote: { } remote } => $"datacenter {remote.Datacenter}",
        { Tls.Peer: { Length: > 0 } peer } => $"peer {peer}",
        _ => null,
    };

    /// <summary>Equal for clusters with the same endpoints. The name is not: that of a member stays when its target changes.</summary>
    private static string TargetOf(PlanCluster cluster) => $"{cluster.Tls?.ServerName} {cluster.Remote?.GatewayMode}";

    private static ILookup<string, PlanCluster> KnownIn(ProxyPlan? plan) =>
        (plan?.Clusters ?? []).Where(static cluster => cluster is { IsFar: true, IsUnknown: false }).ToLookup(TargetOf);

    /// <summary>Returns the cluster with the endpoints of its report, or else with the last known ones.</summary>
    private static PlanCluster Filled(PlanCluster cluster, FarReport report, PlanCluster? before)
    {
        if (cluster.Query.Length > 0 || cluster.Remote!.GatewayMode is not ("local" or "remote"))
            return report.Instances is { } found ? With(cluster, found, report.Identities) : AsBefore(cluster, before);
        if ((cluster.Remote.GatewayMode == "local" ? cluster.Endpoints : report.Gateways) is not { } gateways)
            return AsBefore(cluster, before);
        // Gateways are only as healthy as the service behind them, or no failover would pass them.
        bool? isDown = report.Instances is { } instances ? !instances.Any(static each => each.IsHealthy) : before?.IsDown;
        return cluster with
        {
            Endpoints = isDown == true ? [.. gateways.Select(static each => each with { IsHealthy = false })] : gateways,
            IsDown = isDown == true,
            // A lone target has no other way, so it follows its gateways whatever is behind them.
            IsUnknown = cluster.IsUnknown || (isDown is null && cluster.IsFailoverMember && gateways.Count > 0),
        };
    }

    private static PlanCluster AsBefore(PlanCluster cluster, PlanCluster? before) => before is null
        ? cluster with { IsUnknown = true }
        : With(cluster, before.Endpoints, before.Tls?.Identities ?? []) with { IsDown = before.IsDown };

    private static PlanCluster With(PlanCluster cluster, IReadOnlyList<PlanEndpoint> endpoints, IReadOnlyList<string> identities) =>
        cluster is { Query.Length: > 0, Tls: { } tls }
            ? cluster with { Endpoints = endpoints, Tls = tls with { Identities = identities } }
            : cluster with { Endpoints = endpoints };

    private static Contact ContactOfPeer(PlanCluster member, bool isPlanCurrent)
    {
        if (!isPlanCurrent)
            return Contact.Silent;
        return member.PeerLostAtMs > 0 ? Contact.Absent : Contact.Answers;
    }

    /// <summary>Gives each place one step with the highest report of its members, and forgets the places that no member is in.</summary>
    private void StepPlaces(FarEvent seen, long nowMs)
    {
        Dictionary<string, Sighting>? sightings = null;
        for (int i = 0; i < seen.Plan.Clusters.Count; i++)
        {
            PlanCluster member = seen.Plan.Clusters[i];
            if (PlaceOf(member) is not { } name)
                continue;
            Contact contact = seen.Reports[i]?.Contact ?? ContactOfPeer(member, seen.IsPlanCurrent);
            sightings ??= new(StringComparer.Ordinal);
            if (sightings.GetValueOrDefault(name) is not { } known || contact > known.Contact)
                sightings[name] = new Sighting(contact, member.PeerLostAtMs > 0 ? Math.Max(0, seen.WallMs - member.PeerLostAtMs) : 0);
        }

        Dictionary<string, FarPlace>? before = _places;
        _places = sightings is null ? null : new(StringComparer.Ordinal);
        WakeAtMs = null;
        foreach ((string name, Sighting sighting) in sightings ?? [])
        {
            FarPlace place = before?.GetValueOrDefault(name)
                ?? new FarPlace(wasLost: seen.InUse?.Clusters.Any(each => each.IsLost && PlaceOf(each) == name) == true);
            place.Step(sighting.Contact, nowMs, sighting.AbsentForMs);
            _places![name] = place;
            if (WakeAtMs is null || place.WakeAtMs < WakeAtMs)
                WakeAtMs = place.WakeAtMs;
        }
    }

    private sealed record Sighting(Contact Contact, long AbsentForMs);
}
