using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>Who follows what, with which token. It finds the views that a change of rows or rights concerns. Not thread-safe.</summary>
/// <param name="values">The values of keys.</param>
/// <param name="rightsOf">Resolves a token from a state at least as new as any that this class is given; null if it is refused.</param>
internal sealed class Subscriptions(IRecordHeap values, Func<string, ViewRights?> rightsOf)
{
    private readonly SortedList<int, KindFeeds> _feeds = [];
    private readonly Dictionary<string, HashSet<SubscriberToken>> _tokensByAccessor = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Tokens that were resolved since the last step. One may be missing in both states of the next step.</summary>
    private readonly HashSet<string> _newAccessors = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Agents in the order in which something became due for them. It may have been delivered since.</summary>
    public Queue<Subscriber> Woken { get; } = [];

    /// <summary>Number of views.</summary>
    public int Count { get; private set; }

    public int FeedCount => _feeds.Values.Sum(static feeds => feeds.Count);

    /// <summary>Adds a view. Returns null with the reason if there can be none.</summary>
    public Subscription? Add(Subscriber subscriber, FollowRequest follow, out ViewRights? rights, out ViewEnd refusal)
    {
        rights = rightsOf(follow.Token);
        TopicKind? kind = TopicKind.Of(follow.Topic.Kind);
        refusal = kind is null ? ViewEnd.Unsupported : ViewEnd.Rights;
        SubscriberToken? token = subscriber.Tokens.GetValueOrDefault(follow.Token);
        if (rights is null || kind?.RightsFor(follow.Topic.Name, rights) is not { } selecting
            || (follow.RightsHash != 0 && follow.RightsHash != rights.Hash) || (token is not null && token.RightsHash != rights.Hash))
            return null;
        if (token is null)
        {
            subscriber.Tokens[follow.Token] = token = new SubscriberToken(subscriber, follow.Token, rights);
            _tokensByAccessor.TryAdd(token.AccessorId, []);
            _tokensByAccessor[token.AccessorId].Add(token);
            _newAccessors.Add(token.AccessorId);
        }

        if (!_feeds.TryGetValue((int)follow.Topic.Kind, out KindFeeds? feeds))
            _feeds[(int)follow.Topic.Kind] = feeds = new KindFeeds(kind, values);
        var subscription = new Subscription(follow.Id, token, feeds.Open(follow.Topic, selecting));
        subscription.Feed.Subscriptions.Add(subscription);
        subscriber.Subscriptions[follow.Id] = subscription;
        token.Views++;
        Count++;
        refusal = ViewEnd.None;
        return subscription;
    }

    /// <summary>Ends a view. Its agent's next delivery says so.</summary>
    public void End(Subscription subscription, ViewEnd reason)
    {
        if (subscription.End != ViewEnd.None)
            return;
        (SubscriberToken token, Feed feed) = (subscription.Token, subscription.Feed);
        MakeDue(subscription);
        subscription.End = reason;
        feed.Behind--;
        feed.Subscriptions.Remove(subscription);
        _feeds[(int)feed.Topic.Kind].Release(feed);
        Count--;
        if (--token.Views > 0)
            return;
        token.Owner.Tokens.Remove(token.Secret);
        HashSet<SubscriberToken> sharing = _tokensByAccessor[token.AccessorId];
        if (sharing.Remove(token) && sharing.Count == 0)
            _tokensByAccessor.Remove(token.AccessorId);
    }

    /// <summary>Marks the views that differ between two states. Rights come first, so that no row follows their loss.</summary>
    public void Advance(StateRoot before, StateRoot after)
    {
        if (!ReferenceEquals(before.Acl, after.Acl))
            CheckRights(before.Acl, after.Acl);
        _newAccessors.Clear();
        var news = new List<(Feed Feed, ViewEnd End)>();
        foreach (KindFeeds feeds in _feeds.Values)
            feeds.Advance(before, after, news);
        foreach ((Feed feed, ViewEnd end) in news)
        {
            if (end != ViewEnd.None)
            {
                foreach (Subscription subscription in feed.Subscriptions.ToArray())
                    End(subscription, end);
            }

            foreach (Subscription subscription in feed.Subscriptions)
                MakeDue(subscription);
        }
    }

    private void MakeDue(Subscription subscription)
    {
        if (subscription.IsDue)
            return;
        subscription.IsDue = true;
        subscription.Feed.Behind++;
        Subscriber owner = subscription.Token.Owner;
        if (owner.Due.Count == 0)
            Woken.Enqueue(owner);
        owner.Due.Add(subscription);
    }

    /// <summary>A changed token concerns its own views. A changed policy or role may concern any.</summary>
    private void CheckRights(AclTables before, AclTables after)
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
                if (hash == token.RightsHash)
                    continue;
                foreach (Subscription subscription in token.Owner.Subscriptions.Values.Where(each => each.Token == token))
                    End(subscription, ViewEnd.Rights);
            }
        }
    }
}
