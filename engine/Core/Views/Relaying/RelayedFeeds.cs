using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;

namespace Praetor.Core.Views.Relaying;

/// <summary>
/// The feeds of a relay: one for each view of its follower, which is one for each topic and token. Each call or subscription that needs a
/// feed counts as a waiter of its view. Without one the view becomes idle. Not thread-safe.
/// </summary>
/// <param name="upstream">Follows the other datacenter.</param>
/// <param name="isLocalToken">True for a token that is only valid in this datacenter. In the other one, its requests are anonymous.</param>
internal sealed class RelayedFeeds(Follower upstream, Func<string, bool> isLocalToken) : IFeedSource
{
    private readonly Dictionary<(string Token, ViewTopic Topic), RelayedFeed> _feeds = [];

    /// <summary>Feeds whose views have lost their stream.</summary>
    private readonly HashSet<RelayedFeed> _left = [];

    /// <summary>Feeds of names that do not exist, which have lost a user.</summary>
    private readonly HashSet<RelayedFeed> _missing = [];
    private Progress _progress = upstream.Progress;

    /// <summary>The feeds for the requests of the call that is being answered, by the agent's numbers.</summary>
    public Dictionary<int, RelayedFeed>? Offered { get; set; }

    /// <summary>The time, for the expiry of tokens.</summary>
    public DateTimeOffset Now { get; set; }

    /// <summary>Returns the feed for a request, and keeps it until <see cref="Unhold"/>. Its view may have ended at once.</summary>
    public RelayedFeed Hold(FollowRequest follow, long nowMs)
    {
        (string Token, ViewTopic Topic) key = (TokenThere(follow.Token), follow.Topic);
        if (!_feeds.TryGetValue(key, out RelayedFeed? feed))
            _feeds[key] = feed = new RelayedFeed(upstream.Follow(key.Token, key.Topic, nowMs));
        feed.View.LastUseMs = nowMs;
        feed.View.AddWaiter();
        return feed;
    }

    public void Unhold(RelayedFeed feed)
    {
        feed.View.RemoveWaiter();
        if (feed.Head.Index == 0)
            _missing.Add(feed);
    }

    /// <summary>True if a request for the feed can be answered now, with rows or with an end.</summary>
    public bool IsSettled(RelayedFeed feed) => feed.View.End != ViewEnd.None || Present(feed) is not null;

    /// <summary>The other datacenter has decided. A view that is not there yet makes the agent ask again.</summary>
    public ViewRights? RightsOf(FollowRequest follow, out ViewEnd refusal)
    {
        RelayedFeed feed = Offered![follow.Id];
        refusal = feed.View.End != ViewEnd.None ? feed.View.End : ViewEnd.Lagged;
        if (Present(feed) is not { } content || feed.View.Topic != follow.Topic)
            return null;
        refusal = ViewEnd.Rights;
        return content.Rights.ExpirationTime <= Now || feed.View.Token != TokenThere(follow.Token) ? null : content.Rights;
    }

    public Feed Open(FollowRequest follow, SubscriberToken token, ViewRights rights)
    {
        RelayedFeed feed = Offered![follow.Id];
        token.IsReplaced = feed.View.Token != token.Secret;
        feed.View.AddWaiter();
        return feed;
    }

    public void Release(Subscription ended) => Unhold((RelayedFeed)ended.Feed);

    /// <summary>Ends the views of an agent's tokens that have ceased to be local, or have begun to.</summary>
    public void CheckTokens(Subscriber subscriber, Publishing.Subscriptions subscriptions)
    {
        foreach (SubscriberToken token in subscriber.Tokens.Values)
        {
            if (token.IsReplaced != (TokenThere(token.Secret) != token.Secret))
                subscriptions.Revoke(token);
        }
    }

    /// <summary>Takes over what the follower has received. True if anything has changed.</summary>
    public bool Advance(Publishing.Subscriptions subscriptions)
    {
        foreach (RelayedFeed feed in _missing)
        {
            if (feed is { Head.Index: 0, View: { End: ViewEnd.None, HasWaiters: false } } && upstream.Read(feed.View) is not null)
                upstream.End(feed.View, ViewEnd.Unknown);
        }

        _missing.Clear();
        View[] changed = upstream.TakeChanged();
        if (changed.Length == 0 && ReferenceEquals(_progress, upstream.Progress))
            return false;
        _progress = upstream.Progress;
        foreach (View view in changed)
        {
            if (_feeds.GetValueOrDefault((view.Token, view.Topic)) is { } feed && feed.View == view)
                Advance(feed, subscriptions);
        }

        // A delivery speaks for all views of its stream. The agents of one that has not resumed yet must ask again.
        foreach (RelayedFeed feed in _left)
        {
            if (Present(feed) is null && _left.Remove(feed))
                subscriptions.Announce(feed, ViewEnd.Lagged);
        }

        return true;
    }

    private void Advance(RelayedFeed feed, Publishing.Subscriptions subscriptions)
    {
        _left.Remove(feed);
        if (upstream.Read(feed.View) is not { } content)
        {
            _feeds.Remove((feed.View.Token, feed.View.Topic));
            subscriptions.Announce(feed, feed.View.End);
            return;
        }

        long version = feed.Version;
        feed.Advance(content.Rows);
        if (feed.Version != version)
            subscriptions.Announce(feed, ViewEnd.None);
        if (!content.IsCurrent)
            _left.Add(feed);
    }

    /// <summary>Returns a feed's content if it is as at the follower's last delivery.</summary>
    private ViewContent? Present(RelayedFeed feed) =>
        upstream.Read(feed.View) is { } content && ReferenceEquals(content.Progress, upstream.Progress) ? content : null;

    private string TokenThere(string token) => isLocalToken(token) ? "" : token;
}
