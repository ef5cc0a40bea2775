using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Subscriptions;

namespace Praetor.Core.Mesh.Supply;

/// <summary>What happens to a <see cref="PlanSupply"/>. Immutable.</summary>
public abstract record PlanEvent
{
    /// <summary>Returns the event for a subscription that has no layout.</summary>
    /// <param name="whole">The current or stale config from a response. Optional.</param>
    /// <param name="refusal">Why the config is refused. Optional.</param>
    public static PlanEvent WithoutLayout(ProxyPlan? whole, DatacenterFailure? refusal)
    {
        if (refusal is not null && SubscriptionPolicy.ProxyConfig.IsRefusal(refusal))
            return new NoPlan(refusal.Rejection == Rejection.NotFound ? SupplyAnswer.Deregistered : SupplyAnswer.Refused);
        return whole is null ? new NoPlan(SupplyAnswer.Away) : new WholePlan(whole);
    }

    /// <summary>The proxy already runs, with intentions from before a restart or from another stream.</summary>
    /// <param name="InUse">Has the endpoints that it uses. Null if these are not known.</param>
    public sealed record Recalled(ProxyPlan? InUse) : PlanEvent;

    /// <summary>The newest layout of the view, with what is known of its endpoints.</summary>
    /// <param name="Value">It has a plan.</param>
    /// <param name="Sets">One for each cluster.</param>
    /// <param name="Answer">The last plan from the HTTP API, while that answers. It may be older, so only its endpoints count.</param>
    public sealed record Layout(PlanLayout Value, IReadOnlyList<ViewedSet> Sets, ProxyPlan? Answer) : PlanEvent;

    /// <summary>The newest plan from the HTTP API, while the layout has no view.</summary>
    public sealed record WholePlan(ProxyPlan Value) : PlanEvent;

    /// <summary>Neither source has a plan.</summary>
    /// <param name="Why">Any answer but <see cref="SupplyAnswer.Supplied"/>.</param>
    public sealed record NoPlan(SupplyAnswer Why) : PlanEvent;

    /// <summary>A view has brought other endpoints, which the proxy gets without a new plan.</summary>
    public sealed record Endpoints(string Cluster, EndpointSet Set) : PlanEvent;

    /// <summary>The proxy has got the last offer.</summary>
    public sealed record Taken : PlanEvent;

    /// <summary>The last offer waits for other inputs, such as a certificate.</summary>
    public sealed record Postponed(ProxyPlan Offer) : PlanEvent;

    /// <summary>Time has passed.</summary>
    public sealed record Tick : PlanEvent;
}

/// <summary>How the view of an endpoint set stands.</summary>
public enum SetState
{
    /// <summary>The cluster has no set: its endpoints are a part of the layout.</summary>
    InLayout,

    /// <summary>The view has not answered yet.</summary>
    Awaited,

    /// <summary>The view has the endpoints.</summary>
    Viewed,

    /// <summary>There is no view, so only the HTTP API can tell them.</summary>
    WithoutView,
}

/// <summary>An endpoint set with the last endpoints of its view; null if there were none.</summary>
public readonly record struct ViewedSet(SetState State, EndpointSet? Last = null)
{
    /// <summary>Converts the state of a set's subscription. Without a leader, its view is still the best source.</summary>
    public static ViewedSet Of(SubscriptionState<EndpointSet> state)
    {
        EndpointSet? last = state.Match(unknown: null, current: static set => set, stale: static set => set, refused: null);
        if (ReferenceEquals(state.Failure, DatacenterFailure.NoView))
            return new(SetState.WithoutView, last);
        return new(last is null ? SetState.Awaited : SetState.Viewed, last);
    }
}

/// <summary>What the shell of a <see cref="PlanSupply"/> is to do after a step.</summary>
/// <param name="Offer">The plan that the proxy may get now. Only an event about the plan has one.</param>
/// <param name="AsksForEndpoints">True while the HTTP API is to be asked beside the view.</param>
/// <param name="WakeAtMs">When a tick is due; null for never.</param>
public readonly record struct PlanEffects(ProxyPlan? Offer, bool AsksForEndpoints, long? WakeAtMs)
{
    /// <summary>True if the offer is the layout, and each of its sets is current.</summary>
    public bool IsComplete { get; init; }

    /// <summary>True if the offer is the layout without some endpoints, because a possible deny could wait no longer.</summary>
    public bool LacksEndpoints { get; init; }
}
