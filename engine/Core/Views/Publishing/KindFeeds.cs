using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>The feeds of one kind, by name and rights. Not thread-safe.</summary>
internal sealed class KindFeeds(TableTopic kind, StateFeeds source) : IChangedTopics
{
    private readonly Dictionary<string, Dictionary<Authorizer, StateFeed>> _byName = new(StringComparer.Ordinal);

    /// <summary>How many names have each length.</summary>
    private readonly int[] _lengths = new int[ViewTopic.MaxNameLength + 1];
    private Dictionary<string, HashSet<string?>> _changed = new(StringComparer.Ordinal);

    public IEnumerable<string> Names => _byName.Keys;

    public IEnumerable<StateFeed> All => _byName.Values.SelectMany(static feeds => feeds.Values);

    /// <summary>Number of feeds.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the feed, or a new one without subscriptions.</summary>
    public StateFeed Open(ViewTopic topic, Authorizer rights)
    {
        if (!_byName.TryGetValue(topic.Name, out Dictionary<Authorizer, StateFeed>? feeds))
        {
            _byName[topic.Name] = feeds = [];
            _lengths[topic.Name.Length]++;
        }

        if (feeds.TryGetValue(rights, out StateFeed? feed))
            return feed;
        Count++;
        return feeds[rights] = new StateFeed(kind, topic, rights, source);
    }

    /// <summary>Removes a feed if it has no subscriptions.</summary>
    public void Release(StateFeed feed)
    {
        if (feed.Subscriptions.Count > 0)
            return;
        Dictionary<Authorizer, StateFeed> feeds = _byName[feed.Topic.Name];
        feeds.Remove(feed.Rights);
        Count--;
        if (feeds.Count == 0 && _byName.Remove(feed.Topic.Name))
            _lengths[feed.Topic.Name.Length]--;
    }

    /// <summary>Advances the feeds that two states differ for. Adds those that have changed or must end.</summary>
    public void Advance(StateRoot before, StateRoot after, List<(Feed Feed, ViewEnd End)> news)
    {
        if (Count == 0)
            return;
        kind.FindChanges(before, after, this);
        if (_changed.Count == 0)
            return;
        foreach ((string name, HashSet<string?> parts) in _changed)
        {
            foreach (StateFeed feed in _byName[name].Values)
            {
                long version = feed.Version;
                ViewEnd end = feed.Advance(before, after, parts.Contains(null) ? [null] : parts);
                if (end != ViewEnd.None || feed.Version != version)
                    news.Add((feed, end));
            }
        }

        // Clearing would cost as much as the largest step ever has.
        _changed = new(StringComparer.Ordinal);
    }

    public void AddHead(string name) => PartsOf(name);

    public void AddRows(string name, string? part) => PartsOf(name)?.Add(part);

    public IEnumerable<string> PrefixesOf(string text)
    {
        for (int length = Math.Min(text.Length, ViewTopic.MaxNameLength); length >= 0; length--)
        {
            if (_lengths[length] > 0 && text[..length] is var prefix && _byName.ContainsKey(prefix))
                yield return prefix;
        }
    }

    private HashSet<string?>? PartsOf(string name) =>
        _changed.TryGetValue(name, out HashSet<string?>? parts) ? parts : _byName.ContainsKey(name) ? _changed[name] = [] : null;
}
