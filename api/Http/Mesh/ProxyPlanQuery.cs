using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;

namespace Praetor.Api.Http.Mesh;

/// <summary>
/// The plan of one proxy, for callers who may write the service that it stands for. Anybody can register a proxy with any upstreams,
/// so the plan is made from what the caller may read. For one request.
/// </summary>
/// <param name="plan">The proxy.</param>
/// <param name="rights">The caller's rights.</param>
internal sealed class ProxyPlanQuery(PlanRequest plan, Authorizer rights) : BlockingQuery
{
    // The last result, so that a wait makes a new plan only if something that it depends on has changed.
    private PlannedProxy? _latest;
    private long _latestIndex;

    // For changes: the plan that the proxy has, if it is known here.
    private PlannedProxy? _base;

    /// <summary>Set if the proxy asks for changes. Optional.</summary>
    public PlanSubscription? Subscription { get; init; }

    public override WatchTopic Topic { get; } = WatchTopic.Proxy(plan.Node, plan.Id);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [.. At(root).Topics.Where(topic => topic != Topic)];

    public override object TopicsVersion(StateRoot root) => At(root).TopicsVersion;

    public override long IndexOf(StateRoot root) => At(root).IndexOf(root);

    public override object? ContentOf(StateRoot root)
    {
        _latest = At(root).WithoutPlan();
        return _latest.Service is null ? Missing : _latest.ContentHash;
    }

    /// <summary>Rendering would count the plan as sent, and keep it during the wait.</summary>
    public override ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request) => default;

    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        request.Require(ProxyRights.Needed(At(root).Service));
        return new ValueTask<StateRoot>(root);
    }

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        PlannedProxy current = At(root);
        if (current.Service is null)
            return ReadOutcome.Refused(404, ProxyRights.Unknown(plan.Node, plan.Id));
        if (current.Layout is null && (Subscription is null || !current.HasLayoutOf(Subscription.Since)))
            current = ProxyPlanner.Make(root.VisibleTo(rights), plan);
        if (Subscription is not { } changes)
        {
            PlanJson.Write(json, current.Plan!);
            return ReadOutcome.Found;
        }

        PlanChanges.Write(json, current, changes.Since, _base);
        changes.Recent.Put(changes.Proxy, rights, current, changes.Time);
        return ReadOutcome.Found;
    }

    private PlannedProxy At(StateRoot root)
    {
        if (_latest is not null && _latestIndex == root.Index)
            return _latest;
        if (_latest is null && _base is null)
            _latest = _base = Subscription?.Recent.Take(Subscription.Proxy, rights, Subscription.Since);
        StateRoot visible = root.VisibleTo(rights);
        (_latest, _latestIndex) = (_latest?.At(visible) ?? ProxyPlanner.Make(visible, plan), root.Index);
        // Another server may have sent this plan.
        if (Subscription is { Since.Length: > 0 } && _base is null && _latest.ContentHash == Subscription.Since)
            _base = _latest.WithoutPlan();
        return _latest;
    }
}

/// <summary>A request for the changes of a plan.</summary>
/// <param name="Proxy">Equal for requests that ask for the same plan.</param>
/// <param name="Since">The version that the proxy has; empty for none.</param>
/// <param name="Recent">Keeps the plan for the next request.</param>
/// <param name="Time">Clock.</param>
internal sealed record PlanSubscription(string Proxy, string Since, RecentPlans Recent, TimeProvider Time);
