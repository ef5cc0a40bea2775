using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>The feeds of computed topics, also by what they were made from. Not thread-safe.</summary>
internal sealed class ComputedFeeds(StateFeeds source)
{
    private readonly Dictionary<(ViewTopic, Authorizer), ComputedFeed> _byKey = [];
    private readonly Dictionary<WatchTopic, HashSet<ComputedFeed>> _byWatch = [];

    public int Count => _byKey.Count;

    /// <summary>Returns the feed in its present version, or a new one without subscriptions.</summary>
    public ComputedFeed Open(ComputedTopic kind, ViewTopic topic, Authorizer rights)
    {
        if (!_byKey.TryGetValue((topic, rights), out ComputedFeed? feed))
            _byKey[(topic, rights)] = feed = new ComputedFeed(kind, topic, rights, source);
        feed.Refresh();
        return feed;
    }

    /// <summary>Removes a feed if it has no subscriptions.</summary>
    public void Release(ComputedFeed feed)
    {
        if (feed.Subscriptions.Count == 0 && _byKey.Remove(feed.Key))
            List(feed, []);
    }

    /// <summary>Lists a feed under these topics, and no others.</summary>
    public void List(ComputedFeed feed, WatchTopic[] topics)
    {
        if (topics.AsSpan().SequenceEqual(feed.Listed))
            return;
        foreach (WatchTopic topic in feed.Listed)
        {
            if (_byWatch[topic].Remove(feed) && _byWatch[topic].Count == 0)
                _byWatch.Remove(topic);
        }

        foreach (WatchTopic topic in feed.Listed = topics)
            (_byWatch.GetValueOrDefault(topic) ?? (_byWatch[topic] = [])).Add(feed);
    }

    /// <summary>Adds the feeds that may have changed between two states.</summary>
    public void Advance(StateRoot before, StateRoot after, List<(Feed Feed, ViewEnd End)> news)
    {
        if (Count == 0)
            return;
        (HashSet<ComputedFeed> woken, ulong bits) = ([], 0);
        foreach (WatchTopic topic in MeshChanges.Between(before, after))
        {
            woken.UnionWith(_byWatch.GetValueOrDefault(topic) ?? []);
            bits |= topic.Bit;
        }

        foreach (ComputedFeed feed in woken)
        {
            if (feed.Advance(bits))
                news.Add((feed, ViewEnd.None));
        }
    }
}
