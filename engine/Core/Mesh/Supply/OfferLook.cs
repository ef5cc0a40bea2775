using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Core.Mesh.Supply;

/// <summary>What must be read to find out what has changed for a proxy.</summary>
public enum Look
{
    /// <summary>Nothing: the layout still waits for a set.</summary>
    Nothing,

    /// <summary>Only the endpoint sets.</summary>
    Sets,

    /// <summary>A whole offer, to compare it with the last one.</summary>
    Offer,
}

/// <summary>An offer as the shell has passed it on.</summary>
/// <param name="Plan">Null if there was none.</param>
/// <param name="Failure">Why it is not current; null if it is.</param>
/// <param name="Obstacle">Why it has no view. Optional.</param>
public sealed record ShownOffer(ProxyPlan? Plan, DatacenterFailure? Failure = null, ProxyProblem? Obstacle = null)
{
    /// <summary>True while the first config is on its way, or a new layout waits for its sets.</summary>
    public bool IsPending => Plan is null && Failure is null;

    /// <summary>The failure or else the obstacle; null without both.</summary>
    public ProxyProblem? Problem => ProxyProblem.Of(Failure, ProblemKind.Plan, "plan") ?? Obstacle;
}

/// <summary>
/// Decides whether a change needs a whole build, or only endpoints. An Envoy's build is dear and waits for its turn, while endpoints
/// leave at once. Not thread-safe.
/// </summary>
/// <param name="supply">Makes the offers.</param>
public sealed class OfferLook(PlanSupply supply)
{
    /// <summary>The last offer. Null if that was a layout with all its sets: it is not kept, and the sets tell what changes.</summary>
    public ShownOffer? Last { get; private set; } = new(Plan: null);

    /// <summary>True if an offer was a layout with all its sets.</summary>
    public static bool IsFromSets(PlanEffects effects) => effects is { IsComplete: true, AsksForEndpoints: false };

    /// <summary>Takes each offer, with the effects that it came with.</summary>
    public void Note(ShownOffer offer, PlanEffects effects) => Last = IsFromSets(effects) ? null : offer;

    /// <summary>Decides after a wake.</summary>
    /// <param name="isSameLayout">True if the view of the last offer's layout is open, and has not changed.</param>
    /// <param name="sets">The worst state among its sets.</param>
    public Look Next(bool isSameLayout, SetState sets)
    {
        if (!isSameLayout || supply.AsksForEndpoints || sets == SetState.WithoutView || supply.State == SupplyState.Overdue)
            return Look.Offer;
        if (Last is null)
            return Look.Sets;
        return sets == SetState.Awaited && supply.State != SupplyState.Incomplete ? Look.Nothing : Look.Offer;
    }

    /// <summary>Returns the clusters in which two offers differ. Null if more differs, or if other intentions are not taken yet.</summary>
    /// <param name="before"><see cref="Last"/>, before the other one was noted.</param>
    /// <param name="after">The newest offer.</param>
    public List<PlanCluster>? Difference(ShownOffer? before, ShownOffer after)
    {
        if (after.Plan is not null && supply.State is SupplyState.Waiting or SupplyState.Overdue)
            return null;
        if (after.IsPending && before?.Failure is null)
            return [];
        if (before is null || before.Failure != after.Failure || before.Obstacle != after.Obstacle)
            return null;
        if (ReferenceEquals(before.Plan, after.Plan))
            return [];
        return before.Plan is { } old && after.Plan is { } plan ? PlanDifference.EndpointsOnly(old, plan) : null;
    }
}
