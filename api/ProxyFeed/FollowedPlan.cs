using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyFeed;

/// <summary>
/// The plan of one proxy in an agent: its layout, which is a topic of its own, with the endpoint sets that it shares with other proxies.
/// Each of these comes from its view, and from the HTTP API only while it has none. Thread-safe.
/// </summary>
internal sealed class FollowedPlan : IAsyncDisposable
{
    private static readonly DatacenterFailure s_noView = new("an endpoint set has no view");
    private static readonly DatacenterFailure s_late = new("the endpoints of a cluster have not arrived");

    private readonly Lock _gate = new();
    private readonly ProxySource _source;
    private readonly TimeProvider _time;
    private readonly Action _wake;
    private readonly Follower<ProxyPlan> _ask;
    private readonly RunningFollower<Edition> _layouts;

    /// <summary>Runs while the layout has a view, and one of its sets has none. Only the endpoints of its plans are used.</summary>
    private RunningFollower<ProxyPlan>? _asking;

    /// <summary>The state of <see cref="_layouts"/> that the sets belong to.</summary>
    private Followed<Edition> _seen = Followed<Edition>.Pending;
    private (string Cluster, SharedFollowers.Member<EndpointSet>? Set)[] _sets = [];

    /// <summary>True if the last plan was a layout with all its sets. It is not kept, and the sets tell what changes.</summary>
    private bool _isFromSets;

    /// <summary>Otherwise the last result.</summary>
    private Followed<ProxyPlan> _last = Followed<ProxyPlan>.Pending;

    /// <summary>The last endpoints of each cluster, which outlast its view. Null while the sets have them all.</summary>
    private Dictionary<string, IReadOnlyList<PlanEndpoint>>? _kept;

    /// <summary>The <see cref="PlanLayout.AccessHash"/> of the last complete plan that the proxy took; null before the first.</summary>
    private string? _access;

    /// <summary>Cancelled when other intentions have waited long enough for endpoints.</summary>
    private CancellationTokenSource? _patience;
    private bool _isWoken;

    /// <param name="source">Of a proxy in an agent.</param>
    /// <param name="time">Clock.</param>
    /// <param name="changed">Called on any thread, under a lock. Further changes cause no call until the plan was asked for.</param>
    public FollowedPlan(ProxySource source, TimeProvider time, Action changed)
    {
        (_source, _time, Followers follow) = (source, time, source.FollowersOf(time));
        _ask = follow.AskedPlan(source);
        _wake = () =>
        {
            if (!Interlocked.Exchange(ref _isWoken, true))
                changed();
        };
        _layouts = new(follow.Watched<Edition>(Topic, static watch => new(new Edition(watch, null)), (publish, stopping) =>
            _ask(asked => publish(new(asked.Value is { } plan ? new Edition(null, plan) : null, asked.Failure)), stopping)), _wake, time);
    }

    private ViewTopic Topic => ViewTopic.OfPlan(_source.Agent!.Node, _source.Id, _source.IsForEnvoy);

    private bool LacksView => Array.Exists(_sets, static each => each.Set?.Latest.Failure == s_noView);

    private bool AwaitsSet => Array.Exists(_sets, static each => each.Set is { Latest.Value: null });

    /// <summary>Returns the newest plan. It is pending again while a new layout waits for its sets.</summary>
    public Followed<ProxyPlan> Whole()
    {
        lock (_gate)
            return Read(isTaken: true);
    }

    /// <summary>
    /// Returns the clusters with other endpoints than at the last call of either method. Null if more has changed, or during a wait
    /// for endpoints, which only a taken plan ends.
    /// </summary>
    public List<(string Cluster, EndpointSet Set)>? Changes()
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _isWoken, false);
            bool isSame = _asking is null && ReferenceEquals(_layouts.Latest, _seen) && _seen.Value is { Watch.IsOpen: true };
            if (isSame && !LacksView && (_isFromSets || (AwaitsSet && _patience is not { IsCancellationRequested: true })))
                return _isFromSets ? ChangedSets() : [];
            (Followed<ProxyPlan> before, Followed<ProxyPlan> after) = (_last, Read(isTaken: false));
            return after.IsPending || before.IsSameAs(after) ? []
                : before.Value is { } old && after.Value is { } plan && before.Failure?.Text == after.Failure?.Text
                    && before.Obstacle == after.Obstacle && _patience is null
                ? SetupDifference.EndpointsOnly(old, plan)?.ConvertAll(static each => (each.Name, EndpointSet.Of(each.Endpoints)))
                : null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _layouts.DisposeAsync().ConfigureAwait(false);
        // Without a watch, it leaves all sets.
        Whole();
        _patience?.Dispose();
    }

    /// <summary>Many writes to an instance leave its endpoint as it is.</summary>
    private static Follower<EndpointSet> FollowSet(Followers follow, string name)
    {
        EndpointSet? last = null;
        return follow.Watched<EndpointSet>(
            new ViewTopic(ViewKind.EndpointSet, name),
            watch => watch.Read()?.Computed is EndpointSet set && last?.SequenceEqual(set) != true ? new(last = set) : null,
            (publish, _) =>
            {
                publish(new(last = null, s_noView));
                return Task.CompletedTask;
            });
    }

    /// <param name="isTaken">False if the proxy does not get the result, whose intentions must then still limit a later wait.</param>
    private Followed<ProxyPlan> Read(bool isTaken)
    {
        Interlocked.Exchange(ref _isWoken, false);
        if (_isFromSets)
            _kept = EndpointsOfSets();
        Edition? edition = (_seen = _layouts.Latest).Value;
        if (isTaken && edition?.Asked is { } asked)
            NoteAccess(new PlanLayout(null, asked, []));
        PlanLayout? layout = edition?.Read(isKept: !_source.IsForEnvoy);
        Join(layout, edition?.Watch?.Caller.Authorizer);
        if (LacksView)
            _asking ??= new(_ask, _wake, _time);
        else if (!AwaitsSet)
            Duties.OfProcess.Track("end of a proxy input", Interlocked.Exchange(ref _asking, null)?.DisposeAsync().AsTask());
        _isFromSets = false;
        Followed<ProxyPlan> result = layout is null ? new(edition?.Asked, _seen.Failure)
            : layout.Plan is not null ? Complete(layout, isTaken)
            : new(null, RefusalOf(layout, edition!.Watch!.Caller));
        if (!_isFromSets && result.Value is not null && _source.Agent!.Shared.Topics is { } topics)
            result = new(result.Value, result.Failure) { Obstacle = ObstacleOf(topics, layout) };
        _last = _isFromSets ? Followed<ProxyPlan>.Pending : result;
        _kept = _isFromSets ? null : EndpointsOf(result.Value) ?? _kept;
        return result;
    }

    private ProxyProblem? ObstacleOf(ITopicSource topics, PlanLayout? layout) => layout is null ? topics.ObstacleOf(Topic)
        : layout.Sets.Select(set => topics.ObstacleOf(new(ViewKind.EndpointSet, set))).OfType<ProxyProblem>().FirstOrDefault();

    private void WakeBySet(Followed<EndpointSet> _) => _wake();

    /// <summary>Follows exactly the sets of a layout. Tokens share a set only if a server lets them read the whole catalog.</summary>
    private void Join(PlanLayout? layout, Authorizer? rights)
    {
        (var old, (SharedFollowers shared, string token, _, _)) = (_sets, _source.Agent!);
        _sets = new (string, SharedFollowers.Member<EndpointSet>?)[layout?.Sets.Count ?? 0];
        Action<Followed<EndpointSet>> wake = WakeBySet;
        for (int i = 0; i < _sets.Length; i++)
        {
            (string name, bool isShared) = (layout!.Sets[i], rights!.CatalogReadAll);
            string key = isShared ? name : $"{token.Length} {token} {name}";
            _sets[i].Cluster = layout.Plan!.Clusters[i].Name;
            if (i < old.Length && old[i].Set?.Key == key)
                (_sets[i].Set, old[i].Set) = (old[i].Set, null);
            else if (name.Length > 0)
                _sets[i].Set = shared.Join<EndpointSet>(
                    new(key, by => FollowSet(by, name), Lingers: false, Accepts: given => !isShared || given.CatalogReadAll), token, wake);
        }

        Array.ForEach(old, static each => each.Set?.Dispose());
    }

    /// <summary>Calls to a cluster without its endpoints fail. Only a change of access, which may be a deny, is worth that.</summary>
    private Followed<ProxyPlan> Complete(PlanLayout layout, bool isTaken)
    {
        (Followed<ProxyPlan>? asked, bool isComplete) = (_asking?.Latest, true);
        Dictionary<string, IReadOnlyList<PlanEndpoint>>? answered = EndpointsOf(asked is { Failure: null } ? asked.Value : null);
        PlanCluster[] clusters = [.. layout.Plan!.Clusters];
        for (int i = 0; i < clusters.Length; i++)
        {
            if (_sets[i].Set is not { } set)
                continue;
            set.TakeNews();
            (Followed<EndpointSet> viewed, IReadOnlyList<PlanEndpoint>? kept) = (set.Latest, _kept?.GetValueOrDefault(clusters[i].Name));
            IReadOnlyList<PlanEndpoint>? current = viewed.Value is not null && viewed.Failure != s_noView ? viewed.Value
                : answered?.GetValueOrDefault(clusters[i].Name) ?? (viewed.Failure == s_noView ? kept : null);
            isComplete &= current is not null;
            clusters[i] = clusters[i] with { Endpoints = current ?? kept ?? viewed.Value ?? EndpointSet.Empty };
        }

        // After a layout was used without its endpoints, a return to the earlier intentions is a change, too.
        bool isLate = _patience is { IsCancellationRequested: true };
        if ((isComplete && isTaken) || (!isLate && _access == layout.AccessHash))
            NoteAccess(layout);
        else if (!isComplete && _access is not null && _patience is null)
            (_patience = _time.Deadline(FollowedInputs.Patience)).Token.Register(_wake);
        _isFromSets = isComplete && asked is null;
        return isComplete ? new(layout.Plan with { Clusters = clusters }, asked?.Failure ?? _seen.Failure)
            : isLate ? new(layout.Plan with { Clusters = clusters }, asked?.Failure ?? s_late)
            : new(null, asked?.Failure);
    }

    /// <summary>Notes that the proxy has the intentions of this layout, so that only others begin a wait.</summary>
    private void NoteAccess(PlanLayout layout)
    {
        _access = layout.AccessHash;
        Interlocked.Exchange(ref _patience, null)?.Dispose();
    }

    private static Dictionary<string, IReadOnlyList<PlanEndpoint>>? EndpointsOf(ProxyPlan? plan) =>
        plan?.Clusters.DistinctBy(static each => each.Name).ToDictionary(static each => each.Name, static each => each.Endpoints);

    private Dictionary<string, IReadOnlyList<PlanEndpoint>> EndpointsOfSets()
    {
        Dictionary<string, IReadOnlyList<PlanEndpoint>> found = [];
        foreach ((string cluster, SharedFollowers.Member<EndpointSet>? set) in _sets)
        {
            if (set?.Latest.Value is { } endpoints)
                found[cluster] = endpoints;
        }

        return found;
    }

    private List<(string, EndpointSet)> ChangedSets()
    {
        List<(string, EndpointSet)> changed = [];
        foreach ((string cluster, SharedFollowers.Member<EndpointSet>? set) in _sets)
        {
            if (set?.TakeNews() == true)
                changed.Add((cluster, set.Latest.Value!));
        }

        return changed;
    }

    /// <summary>The stream of an Envoy waits for its registration, whatever its rights.</summary>
    private DatacenterFailure RefusalOf(PlanLayout layout, Caller caller)
    {
        try
        {
            if (layout.Service is not null || !_source.IsForEnvoy)
                caller.RefuseIfMissing(caller.Authorizer.Missing(ProxyRights.Needed(layout.Service)));
            return new(ProxyRights.Unknown(_source.Agent!.Node, _source.Id), Rejection.NotFound);
        }
        catch (PermissionDeniedException denied)
        {
            return new(denied.Message, Rejection.Forbidden, denied.Kind);
        }
    }

    /// <summary>A layout between two changes, or else a whole plan. An Envoy's layout is not kept, since a server has thousands.</summary>
    private sealed class Edition(ITopicWatch? watch, ProxyPlan? asked)
    {
        private PlanLayout? _kept;

        public ITopicWatch? Watch => watch;

        public ProxyPlan? Asked => asked;

        public PlanLayout? Read(bool isKept)
        {
            PlanLayout? layout = watch is { IsOpen: true } ? _kept ?? (PlanLayout?)watch.Read()?.Computed : null;
            _kept = isKept ? layout : null;
            return layout;
        }
    }
}
