using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;

namespace Praetor.Core.Mesh.Supply;

/// <summary>How the intentions of a proxy compare with the newest that its agent has.</summary>
public enum SupplyState
{
    /// <summary>The proxy has no plan yet. Its first plan waits for all endpoints, because it takes no calls until then.</summary>
    Starting,

    /// <summary>It has the newest intentions. Another layout waits for its endpoints without a limit.</summary>
    Current,

    /// <summary>Other intentions wait for endpoints or further inputs, for a limited time.</summary>
    Waiting,

    /// <summary>That time is over. The next offer goes without what is missing.</summary>
    Overdue,

    /// <summary>It has the newest intentions, but lacks endpoints. Until it has them all, no layout waits.</summary>
    Incomplete,
}

/// <summary>
/// Decides which plan one proxy is offered, and when. Calls to a cluster without its endpoints fail, so a new layout waits for them.
/// Only other intentions limit that wait, because they may be a deny. Not thread-safe.
/// </summary>
public sealed class PlanSupply
{
    /// <summary>How long other intentions wait. An Envoy's build adds to it, and both together must stay below 2 s.</summary>
    public const long PatienceMs = 1_500;

    /// <summary>Stands for intentions that this supply has not seen, and equals no hash.</summary>
    private const string UnknownAccess = "unknown";

    /// <summary>The last known endpoints of each cluster. They outlast its view.</summary>
    private Dictionary<string, IReadOnlyList<PlanEndpoint>> _endpoints = [];

    /// <summary>The <see cref="PlanLayout.AccessHash"/> of the newest plan, of the last offer, and of what the proxy has.</summary>
    private string _newestAccess = "", _offeredAccess = "", _takenAccess = "";
    private bool _isOfferIncomplete;

    /// <summary>An offer that waits for other inputs. It may have a deny, so a later layout that waits must not hide it.</summary>
    private ProxyPlan? _postponed;

    /// <summary>The listeners of the last whole plan. While they are the same object, its intentions need no new hash.</summary>
    private IReadOnlyList<PlanListener>? _hashedListeners;
    private long _dueMs;

    public SupplyState State { get; private set; }

    /// <summary>
    /// The last answer that an outage does not undo. A refusal or a deregistration stands until the proxy has taken a later plan.
    /// </summary>
    public SupplyAnswer Answer { get; private set; } = SupplyAnswer.Away;

    /// <inheritdoc cref="PlanEffects.AsksForEndpoints"/>
    public bool AsksForEndpoints { get; private set; }

    /// <summary>Handles one event.</summary>
    /// <param name="happened">The event.</param>
    /// <param name="nowMs">The time of a steady clock.</param>
    public PlanEffects Step(PlanEvent happened, long nowMs)
    {
        if (State == SupplyState.Waiting && nowMs >= _dueMs)
            State = SupplyState.Overdue;
        PlanEffects effects = default;
        switch (happened)
        {
            case PlanEvent.Recalled recalled:
                Recall(recalled.InUse);
                break;
            case PlanEvent.Layout layout:
                effects = OnLayout(layout, nowMs);
                break;
            case PlanEvent.WholePlan whole:
                effects = effects with { Offer = OnWholePlan(whole.Value, nowMs) };
                break;
            case PlanEvent.NoPlan none:
                effects = effects with { Offer = OnNoPlan(none.Why) };
                break;
            case PlanEvent.Endpoints changed:
                _endpoints[changed.Cluster] = changed.Set;
                break;
            case PlanEvent.Taken:
                OnTaken(nowMs);
                break;
            case PlanEvent.Postponed postponed when State != SupplyState.Starting:
                _postponed = postponed.Offer;
                break;
        }

        return effects with { AsksForEndpoints = AsksForEndpoints, WakeAtMs = State == SupplyState.Waiting ? _dueMs : null };
    }

    private static Dictionary<string, IReadOnlyList<PlanEndpoint>> EndpointsOf(IReadOnlyList<PlanCluster> clusters)
    {
        Dictionary<string, IReadOnlyList<PlanEndpoint>> found = new(clusters.Count, StringComparer.Ordinal);
        foreach (PlanCluster cluster in clusters)
        {
            if (!cluster.IsUnknown)
                found[cluster.Name] = cluster.Endpoints;
        }

        return found;
    }

    private void Recall(ProxyPlan? inUse)
    {
        State = SupplyState.Current;
        _newestAccess = _takenAccess = UnknownAccess;
        _endpoints = EndpointsOf(inUse?.Clusters ?? []);
    }

    private PlanEffects OnLayout(PlanEvent.Layout shown, long nowMs)
    {
        _hashedListeners = null;
        NoteAccess(shown.Value.AccessHash, nowMs);
        AsksForEndpoints = NeedsAnswers(shown.Sets);
        ProxyPlan plan = Fill(shown, out bool isComplete);
        if (!isComplete && State is not (SupplyState.Overdue or SupplyState.Incomplete))
            return new PlanEffects { Offer = _postponed };
        NoteOffer(plan, isComplete);
        return new PlanEffects { Offer = plan, IsComplete = isComplete, LacksEndpoints = !isComplete };
    }

    /// <summary>The HTTP API is asked from the first set without a view until all sets have one.</summary>
    private bool NeedsAnswers(IReadOnlyList<ViewedSet> sets)
    {
        for (int i = 0; i < sets.Count; i++)
        {
            if (sets[i].State == SetState.WithoutView || (AsksForEndpoints && sets[i].State == SetState.Awaited))
                return true;
        }

        return false;
    }

    /// <summary>Returns the layout with the best endpoints that are known. It is complete if none of them may still arrive.</summary>
    private ProxyPlan Fill(PlanEvent.Layout shown, out bool isComplete)
    {
        Dictionary<string, IReadOnlyList<PlanEndpoint>>? answered = shown.Answer is { } answer ? EndpointsOf(answer.Clusters) : null;
        PlanCluster[] clusters = [.. shown.Value.Plan!.Clusters];
        isComplete = true;
        for (int i = 0; i < clusters.Length; i++)
        {
            ViewedSet set = shown.Sets[i];
            if (set.State == SetState.InLayout)
                continue;
            IReadOnlyList<PlanEndpoint>? last = _endpoints.GetValueOrDefault(clusters[i].Name) ?? set.Last;
            IReadOnlyList<PlanEndpoint>? current = set.State == SetState.Viewed ? set.Last : answered?.GetValueOrDefault(clusters[i].Name);
            // Without a view and an answer, nothing better than the last endpoints is on its way.
            isComplete &= current is not null || (set.State == SetState.WithoutView && last is not null);
            IReadOnlyList<PlanEndpoint>? best = current ?? last;
            clusters[i] = clusters[i] with { Endpoints = best ?? EndpointSet.Empty, IsUnknown = best is null };
        }

        return shown.Value.Plan with { Clusters = clusters };
    }

    private ProxyPlan OnWholePlan(ProxyPlan plan, long nowMs)
    {
        if (!ReferenceEquals(_hashedListeners, plan.Listeners) || plan.Listeners.Count == 0)
            NoteAccess(new PlanLayout(null, plan, []).AccessHash, nowMs);
        _hashedListeners = plan.Listeners;
        AsksForEndpoints = false;
        NoteOffer(plan, isComplete: true);
        return plan;
    }

    /// <summary>A plan from before a deregistration or a refusal must not be offered afterwards: it could take a deny back.</summary>
    private ProxyPlan? OnNoPlan(SupplyAnswer why)
    {
        AsksForEndpoints = false;
        if (why == SupplyAnswer.Away)
            return _postponed;
        Answer = why;
        _postponed = null;
        return null;
    }

    /// <summary>Begins or ends the wait of other intentions. Further changes within a wait do not prolong it.</summary>
    private void NoteAccess(string access, long nowMs)
    {
        _newestAccess = access;
        bool isTaken = access == _takenAccess;
        switch (State)
        {
            case SupplyState.Current when !isTaken:
                State = SupplyState.Waiting;
                _dueMs = nowMs + PatienceMs;
                break;
            case SupplyState.Incomplete when !isTaken:
                State = SupplyState.Overdue;
                break;
            case SupplyState.Waiting or SupplyState.Overdue when isTaken:
                State = SupplyState.Current;
                // An offer that waits has intentions which no longer apply.
                _postponed = null;
                break;
        }
    }

    private void NoteOffer(ProxyPlan plan, bool isComplete)
    {
        _offeredAccess = _newestAccess;
        _isOfferIncomplete = !isComplete;
        _endpoints = EndpointsOf(plan.Clusters);
        // The new offer takes the place of one that waits.
        _postponed = _postponed is null ? null : plan;
    }

    /// <summary>Only now do the intentions count as delivered: an offer may be looked at and not be used.</summary>
    private void OnTaken(long nowMs)
    {
        Answer = SupplyAnswer.Supplied;
        _takenAccess = _offeredAccess;
        _postponed = null;
        if (_takenAccess == _newestAccess)
            State = _isOfferIncomplete ? SupplyState.Incomplete : SupplyState.Current;
        else
            NoteAccess(_newestAccess, nowMs);
    }
}
