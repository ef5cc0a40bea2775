using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Grpc.Ads;

/// <summary>A plan on a server, straight from its state. Only what the plan was made from is kept, since thousands wait at once.</summary>
/// <param name="server">Has the state.</param>
/// <param name="request">The proxy.</param>
/// <param name="rights">The plan is made from what these may read.</param>
/// <param name="changed">Called on any thread. Further changes cause no call until the plan was asked for.</param>
internal sealed class StatePlan(ServerRuntime server, PlanRequest request, Authorizer rights, Action changed) : IPlanSupply
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromHours(1);

    /// <summary>The tickets of all topics wake this one, which remembers a change until the next wait.</summary>
    private readonly WatchTicket _first = server.Watches.Register(WatchTopic.Proxy(request.Node, request.Id));

    private List<WatchTicket> _further = [];
    private PlannedProxy? _planned;
    private ulong _missedBits;
    private volatile bool _isWaiting;

    public ProxyProblem? Failure => null;

    public ProxyPlan? Whole()
    {
        StateRoot root = server.Root;
        PlannedProxy made = ProxyPlanner.Make(root.VisibleTo(rights), request);
        ProxyPlan? plan = made.Plan;
        Keep(made, root);
        return plan;
    }

    public IReadOnlyList<(string Cluster, EndpointSet Set)>? Changes()
    {
        if (_planned is not { } before)
            return null;
        Wait(isRead: true);
        ulong changedBits = _first.TakeChangedBits() | _missedBits;
        _missedBits = 0;
        StateRoot root = server.Root;
        PlannedProxy next = before.At(root.VisibleTo(rights), changedBits);
        Keep(next, root);
        return next.SetsChangedSince(before);
    }

    public ValueTask DisposeAsync()
    {
        _first.Dispose();
        _further.ForEach(static ticket => ticket.Dispose());
        return default;
    }

    private void Keep(PlannedProxy next, StateRoot root)
    {
        bool hasOtherTopics = next.TopicsVersion != _planned?.TopicsVersion;
        _planned = next.WithoutPlan();
        if (!hasOtherTopics)
            return;
        IReadOnlySet<WatchTopic> topics = next.Topics;
        List<WatchTicket> old = _further;
        _further = new List<WatchTicket>(topics.Count);
        try
        {
            foreach (WatchTopic topic in topics)
                _further.Add(server.Watches.Register(topic, _first));
        }
        finally
        {
            old.ForEach(static ticket => ticket.Dispose());
        }

        Wait(isRead: false);
        // A new topic may have changed before it had its ticket.
        if (ReferenceEquals(server.Root, root))
            return;
        _missedBits = ulong.MaxValue;
        changed();
    }

    /// <param name="isRead">True if the state is read next. That covers the changes since the last wait, so they need no call.</param>
    private void Wait(bool isRead)
    {
        if (_isWaiting)
            return;
        _isWaiting = true;
        WaitAsync(isRead).Detach("plan of an Envoy");
    }

    private async Task WaitAsync(bool isRead)
    {
        Task change = NextAsync();
        await (isRead && change.IsCompleted ? NextAsync() : change).ConfigureAwait(false);
        _isWaiting = false;
        changed();
    }

    private Task<WakeReason> NextAsync() => _first.WaitAsync(s_longestWait, CancellationToken.None).AsTask();
}
