namespace Praetor.Core.Views.Publishing;

/// <summary>Where feeds and rights come from: the server's own state, or another datacenter.</summary>
internal interface IFeedSource
{
    /// <summary>Returns the rights of a request's token; null with the reason if it can have no view.</summary>
    ViewRights? RightsOf(FollowRequest follow, out ViewEnd refusal);

    /// <summary>Returns the feed for one more subscription; null if the rights do not allow the read.</summary>
    Feed? Open(FollowRequest follow, SubscriberToken token, ViewRights rights);

    /// <summary>Undoes <see cref="Open"/>. The feed and the token no longer count the subscription.</summary>
    void Release(Subscription ended);
}

/// <summary>The subscriptions of all streams, by topic and token, and the updates that each still needs. Not thread-safe.</summary>
internal sealed class Subscriptions(IFeedSource source)
{
    /// <summary>Agents in the order in which something became due for them. It may have been delivered since.</summary>
    public Queue<Subscriber> Woken { get; } = [];

    /// <summary>Number of views.</summary>
    public int Count { get; private set; }

    /// <summary>Adds a view. Returns null with the reason if there can be none.</summary>
    public Subscription? Add(Subscriber subscriber, FollowRequest follow, out ViewRights? rights, out ViewEnd refusal)
    {
        if ((rights = source.RightsOf(follow, out refusal)) is null)
            return null;
        refusal = ViewEnd.Rights;
        SubscriberToken token = subscriber.Tokens.GetValueOrDefault(follow.Token) ?? new SubscriberToken(subscriber, follow.Token, rights);
        if ((follow.RightsHash != 0 && follow.RightsHash != rights.Hash) || token.RightsHash != rights.Hash
            || source.Open(follow, token, rights) is not { } feed)
            return null;
        var subscription = new Subscription(follow.Id, token, feed);
        feed.Subscriptions.Add(subscription);
        subscriber.Subscriptions[follow.Id] = subscription;
        if (token.Views++ == 0)
            subscriber.Tokens[follow.Token] = token;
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
        Count--;
        if (--token.Views == 0)
            token.Owner.Tokens.Remove(token.Secret);
        source.Release(subscription);
    }

    /// <summary>Ends the views of a token whose rights have changed.</summary>
    public void Revoke(SubscriberToken token)
    {
        foreach (Subscription subscription in token.Owner.Subscriptions.Values.Where(each => each.Token == token))
            End(subscription, ViewEnd.Rights);
    }

    /// <summary>Makes the changes of a feed due for all its views, or ends them if there is a reason.</summary>
    public void Announce(Feed feed, ViewEnd end)
    {
        if (end != ViewEnd.None)
        {
            foreach (Subscription subscription in feed.Subscriptions.ToArray())
                End(subscription, end);
        }

        foreach (Subscription subscription in feed.Subscriptions)
            MakeDue(subscription);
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
}
