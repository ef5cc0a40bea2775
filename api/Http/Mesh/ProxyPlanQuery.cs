using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;

namespace Praetor.Api.Http.Mesh;

/// <summary>
/// The plan of one proxy, for callers who may write the service that it stands for. Anybody can register a proxy with any upstreams,
/// so the plan is made from what the caller may read. For one request.
/// </summary>
/// <param name="plan">The proxy.</param>
/// <param name="rights">The caller's rights when the request begins.</param>
internal sealed class ProxyPlanQuery(PlanRequest plan, Authorizer rights) : BlockingQuery
{
    // The last result, so that a wait makes a new plan only if something that it depends on has changed.
    private PlannedProxy? _latest;
    private long _latestIndex;
    private Authorizer _rights = rights;

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.ConfigEntries);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [.. At(root).Topics.Where(topic => topic != Topic)];

    public override long IndexOf(StateRoot root) => At(root).IndexOf(root);

    public override bool IsMissing(StateRoot root) => At(root).Service is null;

    public override object? ContentOf(StateRoot root)
    {
        _latest = At(root).WithoutPlan();
        return _latest.ContentHash;
    }

    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        if (!ReferenceEquals(_rights, request.Caller.Authorizer))
            (_rights, _latest) = (request.Caller.Authorizer, null);
        request.Require(ProxyRights.Needed(At(root).Service));
        return new ValueTask<StateRoot>(root);
    }

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        if ((At(root).Plan ?? ProxyPlanner.Make(root.VisibleTo(_rights), plan).Plan) is not { } found)
            return ReadOutcome.Refused(404, $"no proxy with ID {GoQuote.Quote(plan.Id)} on node {GoQuote.Quote(plan.Node)}");
        PlanJson.Write(json, found);
        return ReadOutcome.Found;
    }

    private PlannedProxy At(StateRoot root)
    {
        if (_latest is null)
            _latest = ProxyPlanner.Make(root.VisibleTo(_rights), plan);
        else if (_latestIndex != root.Index)
            _latest = _latest.At(root.VisibleTo(_rights));
        _latestIndex = root.Index;
        return _latest;
    }
}
