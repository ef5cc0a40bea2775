namespace Praetor.Core.Views.Publishing;

/// <summary>The stream of one agent, at the server.</summary>
/// <param name="agent">Node id of the agent.</param>
/// <param name="stream">The agent's name for the stream.</param>
internal sealed class Subscriber(string agent, ulong stream)
{
    public string Agent => agent;

    public ulong Stream => stream;

    /// <summary>Its views, by the agent's numbers. One that has ended stays until the agent is told.</summary>
    public Dictionary<int, Subscription> Subscriptions { get; } = [];

    /// <summary>Its tokens, by secret.</summary>
    public Dictionary<string, SubscriberToken> Tokens { get; } = new(StringComparer.Ordinal);

    /// <summary>The views that the next delivery must mention.</summary>
    public List<Subscription> Due { get; } = [];

    /// <summary>Answers the call that waits for changes; null while there is none.</summary>
    public Action<byte[]>? Waiting { get; set; }

    /// <summary>Sends on that call without ending it; null for an agent that polls.</summary>
    public PushDelivery? Push { get; set; }

    /// <summary>What is left of that call's credit. The last delivery may overdraw it.</summary>
    public int Credit { get; set; }

    /// <summary>When that call gets a delivery without changes.</summary>
    public long PulseAtMs { get; set; }

    public long LastCallMs { get; set; }

    /// <summary>Until then, its long deliveries may still be on their way. It grants nothing meanwhile.</summary>
    public long ReceivingUntilMs { get; set; }

    /// <summary>Number of deliveries so far.</summary>
    public long Deliveries { get; set; }
}

/// <summary>A token that an agent has views for.</summary>
internal sealed class SubscriberToken(Subscriber owner, string secret, ViewRights rights)
{
    public Subscriber Owner => owner;

    public string Secret => secret;

    public string AccessorId { get; } = rights.Caller.AccessorId;

    public ulong RightsHash { get; } = rights.Hash;

    public DateTimeOffset? ExpirationTime { get; } = rights.ExpirationTime;

    /// <summary>A relay has replaced it by the anonymous token, because it is valid in this datacenter only.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>Number of its views that have not ended.</summary>
    public int Views { get; set; }
}

/// <summary>One view of one agent, at the server.</summary>
internal sealed class Subscription(int id, SubscriberToken token, Feed feed)
{
    public int Id => id;

    public SubscriberToken Token => token;

    public Feed Feed => feed;

    /// <summary>The version of the feed that the agent was sent.</summary>
    public long Version { get; set; } = feed.Version;

    /// <summary>True while it is in <see cref="Subscriber.Due"/>.</summary>
    public bool IsDue { get; set; }

    public ViewEnd End { get; set; }

    /// <summary>Null unless the view is on its way in pieces. Its changes are sent meanwhile, too.</summary>
    public UnsentSlices? Unsent { get; set; }
}
