using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>The endpoint sets of one layout, which the proxies of an agent follow together. For one caller at a time.</summary>
/// <param name="agent">Null in a proxy of its own, which has no layouts.</param>
/// <param name="wake">Called on any thread when a set has changed.</param>
internal sealed class FollowedSets(FeedingAgent? agent, Action wake)
{
    private static readonly DatacenterFailure s_noView = new("an endpoint set has no view");

    private (string Cluster, SharedFollowers.Member<EndpointSet>? Set)[] _sets = [];

    /// <summary>The state of the set that is worst off. It takes one pass, because each proxy asks at each change.</summary>
    public SetState WorstState
    {
        get
        {
            SetState worst = SetState.Viewed;
            foreach ((_, SharedFollowers.Member<EndpointSet>? set) in _sets)
            {
                if (set?.Latest is not { } state)
                    continue;
                if (state.Failure == s_noView)
                    return SetState.WithoutView;
                if (state.Value is null)
                    worst = SetState.Awaited;
            }

            return worst;
        }
    }

    /// <summary>Follows exactly the sets of a layout. Tokens share a set only if a server lets them read the whole catalog.</summary>
    public void Join(PlanLayout? layout, Authorizer? rights)
    {
        var old = _sets;
        _sets = new (string, SharedFollowers.Member<EndpointSet>?)[layout?.Sets.Count ?? 0];
        Action<Followed<EndpointSet>> changed = _ => wake();
        for (int i = 0; i < _sets.Length; i++)
        {
            string name = layout!.Sets[i];
            bool isShared = rights!.CatalogReadAll;
            string key = isShared ? name : $"{agent!.Token.Length} {agent.Token} {name}";
            _sets[i].Cluster = layout.Plan!.Clusters[i].Name;
            if (i < old.Length && old[i].Set?.Key == key)
            {
                _sets[i].Set = old[i].Set;
                old[i].Set = null;
            }
            else if (name.Length > 0)
            {
                _sets[i].Set = agent!.Shared.Join(InputOf(key, name, isShared), agent.Token, changed);
            }
        }

        Array.ForEach(old, static each => each.Set?.Dispose());
    }

    /// <summary>Returns how each set stands, in the order of the clusters.</summary>
    public ViewedSet[] TakeAll() => Array.ConvertAll(_sets, static each =>
    {
        each.Set?.TakeNews();
        return each.Set?.Latest switch
        {
            null => new ViewedSet(SetState.InLayout),
            var state when state.Failure == s_noView => new ViewedSet(SetState.WithoutView, state.Value),
            var state => new ViewedSet(state.Value is null ? SetState.Awaited : SetState.Viewed, state.Value),
        };
    });

    /// <summary>Returns the sets that have changed since they were last taken. All must have arrived.</summary>
    public List<(string Cluster, EndpointSet Set)> TakeChanged()
    {
        List<(string, EndpointSet)> changed = [];
        foreach ((string cluster, SharedFollowers.Member<EndpointSet>? set) in _sets)
        {
            if (set?.TakeNews() == true)
                changed.Add((cluster, set.Latest.Value!));
        }

        return changed;
    }

    private static SharedInput<EndpointSet> InputOf(string key, string name, bool isShared) =>
        new(key, by => Follow(by, name), Lingers: false, Accepts: given => !isShared || given.CatalogReadAll);

    /// <summary>Publishes a set only when its endpoints differ, because many writes to an instance leave its endpoint as it is.</summary>
    private static Follower<EndpointSet> Follow(Followers follow, string name)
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
}
