using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyFeed;

/// <summary>
/// The plan of one proxy in an agent: its layout, which is a topic of its own, with the endpoint sets that it shares with other proxies.
/// While one of these has no view, it asks the HTTP API for the whole plan. Thread-safe.
/// </summary>
internal sealed class FollowedPlan : IAsyncDisposable
{
    private static readonly DatacenterAnswer s_noView = DatacenterAnswer.Failed("an endpoint set has no view");
    private static readonly DatacenterAnswer s_late = DatacenterAnswer.Failed("the endpoints of a cluster have not arrived");

    private readonly Lock _gate = new();
    private readonly ProxySource _source;
    private readonly TimeProvider _time;
    private readonly Action<Followed> _wake;
    private readonly Follower _ask;

    /// <summary>Its value is an <see cref="Edition"/>, or a whole plan from the HTTP API.</summary>
    private readonly RunningFollower _layouts;

    /// <summary>Runs while the layout has a view, and one of its sets has none.</summary>
    private RunningFollower? _asking;

    /// <summary>The state of <see cref="_layouts"/> that the sets belong to.</summary>
    private Followed _seen = Followed.Pending;
    private (string Cluster, SharedFollowers.Member? Set)[] _sets = [];

    /// <summary>True if the last plan was a layout with all its sets. It is not kept, and the sets tell what changes.</summary>
    private bool _isFromSets;

    /// <summary>Otherwise the last result.</summary>
    private Followed _last = Followed.Pending;

    /// <summary>The <see cref="PlanLayout.AccessHash"/> of the last plan that had all its endpoints; null before the first.</summary>
    private string? _access;

    /// <summary>The last one that the layout had, too. While the layout keeps it, a plan with another is newer.</summary>
    private string? _matched;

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
        _wake = _ =>
        {
            if (!Interlocked.Exchange(ref _isWoken, true))
                changed();
        };
        _layouts = Run(follow.Watched(Topic, static watch => new Edition(watch), _ask));
    }

    private ViewTopic Topic => ViewTopic.OfPlan(_source.Agent!.Node, _source.Id, _source.IsForEnvoy);

    private bool LacksView => Array.Exists(_sets, static each => each.Set?.Latest.Failure == s_noView);

    private bool AwaitsSet => Array.Exists(_sets, static each => each.Set is { Latest.Value: null });

    /// <summary>Returns the newest plan. It is pending again while a new layout waits for its sets.</summary>
    public Followed Whole()
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _isWoken, false);
            var edition = (_seen = _layouts.Latest).Value as Edition;
            PlanLayout? layout = edition?.Read(isKept: !_source.IsForEnvoy);
            Join(layout, edition?.Watch.Caller.Authorizer);
            if (LacksView)
                _asking ??= Run(_ask);
            else if (!AwaitsSet)
                Interlocked.Exchange(ref _asking, null)?.DisposeAsync().AsTask().Detach("end of a proxy input");
            _isFromSets = layout?.Plan is not null && _asking is null && !AwaitsSet;
            Followed result = edition is null ? _seen
                : layout?.Plan is not null ? Complete(layout)
                : new(null, layout is null ? _seen.Failure : RefusalOf(layout, edition.Watch.Caller));
            if (!_isFromSets && result.Value is not null && _source.Agent!.Shared.Topics is { } topics)
                result = result with { Obstacle = ObstacleOf(topics, layout) };
            _last = _isFromSets ? Followed.Pending : result;
            return result;
        }
    }

    /// <summary>Returns the clusters with other endpoints than at the last call of either method. Null if more has changed.</summary>
    public List<(string Cluster, EndpointSet Set)>? Changes()
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _isWoken, false);
            bool isSame = _asking is null && ReferenceEquals(_layouts.Latest, _seen) && _seen.Value is Edition { Watch.IsOpen: true };
            if (isSame && !LacksView && (_isFromSets || (AwaitsSet && _patience is not { IsCancellationRequested: true })))
                return _isFromSets ? ChangedSets() : [];
            (Followed before, Followed after) = (_last, Whole());
            return after == Followed.Pending || before.IsSameAs(after) ? []
                : (before, after) is ((ProxyPlan old, null), (ProxyPlan plan, null)) && before.Obstacle == after.Obstacle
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
    private static Follower FollowSet(Followers follow, string name)
    {
        EndpointSet? last = null;
        return follow.Watched(
            new ViewTopic(ViewKind.EndpointSet, name),
            watch => watch.Read()?.Computed is EndpointSet set && last?.SequenceEqual(set) != true ? last = set : null,
            (publish, _) =>
            {
                publish(new Followed(last = null, s_noView));
                return Task.CompletedTask;
            });
    }

    private ProxyProblem? ObstacleOf(ITopicSource topics, PlanLayout? layout) => layout is null ? topics.ObstacleOf(Topic)
        : layout.Sets.Select(set => topics.ObstacleOf(new(ViewKind.EndpointSet, set))).OfType<ProxyProblem>().FirstOrDefault();

    private RunningFollower Run(Follower follower) => new(follower, () => _wake(Followed.Pending), _time);

    /// <summary>Follows exactly the sets of a layout. Tokens share a set only if a server lets them read the whole catalog.</summary>
    private void Join(PlanLayout? layout, Authorizer? rights)
    {
        (var old, (SharedFollowers shared, string token, _, _)) = (_sets, _source.Agent!);
        _sets = new (string, SharedFollowers.Member?)[layout?.Sets.Count ?? 0];
        for (int i = 0; i < _sets.Length; i++)
        {
            (string name, bool isShared) = (layout!.Sets[i], rights!.CatalogReadAll);
            string key = isShared ? name : $"{token.Length} {token} {name}";
            _sets[i].Cluster = layout.Plan!.Clusters[i].Name;
            if (i < old.Length && old[i].Set?.Key == key)
                (_sets[i].Set, old[i].Set) = (old[i].Set, null);
            else if (name.Length > 0)
                _sets[i].Set = shared.Join(
                    new(key, by => FollowSet(by, name), Lingers: false, Accepts: given => !isShared || given.CatalogReadAll), token, _wake);
        }

        Array.ForEach(old, static each => each.Set?.Dispose());
    }

    /// <summary>Calls to a cluster without its endpoints fail. Only a change of access, which may be a deny, is worth that.</summary>
    private Followed Complete(PlanLayout layout)
    {
        Followed asked = _asking?.Latest ?? Followed.Pending;
        ProxyPlan Filled() => layout.Plan! with { Clusters = [.. layout.Plan!.Clusters.Select(WithEndpoints)] };
        if (_isFromSets || asked.Value is not null)
            _access = (_isFromSets ? layout : new PlanLayout(null, (ProxyPlan?)asked.Value, [])).AccessHash;
        if (_access is null || _access == layout.AccessHash)
            Interlocked.Exchange(ref _patience, null)?.Dispose();
        else if (_patience is null && _matched != layout.AccessHash)
            (_patience = new(FollowedInputs.Patience, _time)).Token.Register(() => _wake(Followed.Pending));
        _matched = _access == layout.AccessHash ? _access : _matched;
        return _isFromSets ? _seen with { Value = Filled() }
            : _patience is { IsCancellationRequested: true } ? new(Filled(), asked.Failure ?? s_late)
            : asked;
    }

    private PlanCluster WithEndpoints(PlanCluster cluster, int at)
    {
        _sets[at].Set?.TakeNews();
        IReadOnlyList<PlanEndpoint>? asked = _isFromSets ? null
            : (_asking?.Latest.Value as ProxyPlan)?.Clusters.FirstOrDefault(each => each.Name == cluster.Name)?.Endpoints;
        return _sets[at].Set is { } set
            ? cluster with { Endpoints = asked ?? set.Latest.Value as EndpointSet ?? EndpointSet.Empty }
            : cluster;
    }

    private List<(string, EndpointSet)> ChangedSets()
    {
        List<(string, EndpointSet)> changed = [];
        foreach ((string cluster, SharedFollowers.Member? set) in _sets)
        {
            if (set?.TakeNews() == true)
                changed.Add((cluster, (EndpointSet)set.Latest.Value!));
        }

        return changed;
    }

    /// <summary>The stream of an Envoy waits for its registration, whatever its rights.</summary>
    private DatacenterAnswer RefusalOf(PlanLayout layout, Caller caller)
    {
        try
        {
            if (layout.Service is not null || !_source.IsForEnvoy)
                caller.RefuseIfMissing(caller.Authorizer.Missing(ProxyRights.Needed(layout.Service)));
            return DatacenterAnswer.Refused(404, ProxyRights.Unknown(_source.Agent!.Node, _source.Id));
        }
        catch (PermissionDeniedException denied)
        {
            return DatacenterAnswer.Refused(403, denied.Message, denied.Kind);
        }
    }

    /// <summary>A layout between two changes. That of an Envoy is not kept, since a server has thousands.</summary>
    private sealed class Edition(ITopicWatch watch)
    {
        private PlanLayout? _kept;

        public ITopicWatch Watch => watch;

        public PlanLayout? Read(bool isKept)
        {
            PlanLayout? layout = watch.IsOpen ? _kept ?? (PlanLayout?)watch.Read()?.Computed : null;
            _kept = isKept ? layout : null;
            return layout;
        }
    }
}
