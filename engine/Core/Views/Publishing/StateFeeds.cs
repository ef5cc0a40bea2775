using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>The feeds of a server's own state. It finds the views that a change of rows or rights concerns. Not thread-safe.</summary>
/// <param name="values">The values of keys.</param>
/// <param name="rightsOf">Resolves a token from a state at least as new as any that this class is given; null if it is refused.</param>
/// <param name="settings">How this server plans, without a proxy.</param>
internal sealed class StateFeeds(IRecordHeap values, Func<string, ViewRights?> rightsOf, PlanRequest settings) : IFeedSource
{
    private readonly SortedList<int, KindFeeds> _feeds = [];
    private readonly Dictionary<string, HashSet<SubscriberToken>> _tokensByAccessor = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Tokens that were resolved since the last step. One may be missing in both states of the next step.</summary>
    private readonly HashSet<string> _newAccessors = new(StringComparer.OrdinalIgnoreCase);

    private readonly NeighbourWakes _neighbours = new();

    /// <summary>The state of the last step.</summary>
    public StateRoot Root { get; private set; } = StateRoot.Empty;

    public IRecordHeap Values => values;

    public required SnapshotCache Snapshots { get; init; }

    public PlanRequest Settings { get; } = settings with { RefusesSlowFilters = true };

    public ComputedFeeds Computed => field ??= new(this);

    public int Count => Computed.Count + _feeds.Values.Sum(static feeds => feeds.Count);

    public ViewRights? RightsOf(FollowRequest follow, out ViewEnd refusal)
    {
        bool isKnown = TopicKind.Of(follow.Topic.Kind) is not null;
        refusal = isKnown ? ViewEnd.Rights : ViewEnd.Unsupported;
        return isKnown ? rightsOf(follow.Token) : null;
    }

    public Feed? Open(FollowRequest follow, SubscriberToken token, ViewRights rights)
    {
        TopicKind kind = TopicKind.Of(follow.Topic.Kind)!;
        if (kind.RightsFor(follow.Topic.Name, rights) is not { } selecting)
            return null;
        if (token.Views == 0)
        {
            _tokensByAccessor.TryAdd(token.AccessorId, []);
            _tokensByAccessor[token.AccessorId].Add(token);
            _newAccessors.Add(token.AccessorId);
        }

        if (kind is ComputedTopic computed)
            return Computed.Open(computed, follow.Topic, selecting);
        if (!_feeds.TryGetValue((int)follow.Topic.Kind, out KindFeeds? feeds))
            _feeds[(int)follow.Topic.Kind] = feeds = new KindFeeds((TableTopic)kind, this);
        if (follow.Topic.Kind == ViewKind.Prefix && feeds.Count == 0)
            _neighbours.BeginAt(Root.Kv);
        return feeds.Open(follow.Topic, selecting);
    }

    public void Release(Subscription ended)
    {
        if (ended.Feed is StateFeed feed)
            _feeds[(int)feed.Topic.Kind].Release(feed);
        else
            Computed.Release((ComputedFeed)ended.Feed);
        SubscriberToken token = ended.Token;
        if (token.Views > 0)
            return;
        HashSet<SubscriberToken> sharing = _tokensByAccessor[token.AccessorId];
        if (sharing.Remove(token) && sharing.Count == 0)
            _tokensByAccessor.Remove(token.AccessorId);
    }

    /// <summary>Moves to a state, and marks the views that differ. Rights come first, so that no row follows their loss.</summary>
    public void Advance(StateRoot after, Subscriptions subscriptions)
    {
        StateRoot before = Root;
        Root = after;
        if (!ReferenceEquals(before.Acl, after.Acl))
            CheckRights(before.Acl, after.Acl, subscriptions);
        _newAccessors.Clear();
        var news = new List<(Feed Feed, ViewEnd End)>();
        foreach (KindFeeds feeds in _feeds.Values)
            feeds.Advance(before, after, news);
        Computed.Advance(before, after, news);
        foreach ((Feed feed, ViewEnd end) in news)
            subscriptions.Announce(feed, end);
    }

    /// <summary>Does what depends on time.</summary>
    public void Tick(long nowMs, Subscriptions subscriptions)
    {
        Snapshots.Tick(nowMs);
        _neighbours.Tick(Root.Kv, nowMs, _feeds.GetValueOrDefault((int)ViewKind.Prefix), subscriptions);
    }

    /// <summary>A changed token concerns its own views. A changed policy or role may concern any.</summary>
    private void CheckRights(AclTables before, AclTables after, Subscriptions subscriptions)
    {
        bool concernsAll = (before.Policies.Index, before.Roles.Index) != (after.Policies.Index, after.Roles.Index);
        IEnumerable<string> accessors = concernsAll
            ? _tokensByAccessor.Keys
            : OrderedIndexDifference.Between(before.Tokens.ById, after.Tokens.ById)
                .Select(static token => (token.After ?? token.Before)!.AccessorId).Concat(_newAccessors);
        foreach (string accessor in accessors.ToArray())
        {
            (string? secret, ulong? hash) = (null, null);
            foreach (SubscriberToken token in _tokensByAccessor.GetValueOrDefault(accessor)?.ToArray() ?? [])
            {
                if (token.Secret != secret)
                    (secret, hash) = (token.Secret, rightsOf(token.Secret)?.Hash);
                if (hash != token.RightsHash)
                    subscriptions.Revoke(token);
            }
        }
    }
}
