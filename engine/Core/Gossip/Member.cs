namespace Praetor.Core.Gossip;

/// <summary>Status of a member in gossip. Clients see these numbers (http-agent 2.3).</summary>
public enum MemberStatus
{
    /// <summary>Unknown.</summary>
    None = 0,

    /// <summary>Answers probes.</summary>
    Alive = 1,

    /// <summary>Is leaving.</summary>
    Leaving = 2,

    /// <summary>Has left on purpose.</summary>
    Left = 3,

    /// <summary>No longer answers.</summary>
    Failed = 4,
}

/// <summary>One member of a gossip pool. Immutable. Tags are sorted by key (ordinal).</summary>
public sealed record Member
{
    /// <summary>Node name; <c>node.dc</c> in the WAN pool.</summary>
    public required string Name { get; init; }

    /// <summary>IP address.</summary>
    public required string Addr { get; init; }

    /// <summary>Gossip port.</summary>
    public int Port { get; init; }

    /// <summary>Role, datacenter, versions and ports (gossip-raft 3.1).</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = new SortedList<string, string>(StringComparer.Ordinal);

    /// <summary>Current status.</summary>
    public MemberStatus Status { get; init; }

    /// <summary>True unless the member has failed or left.</summary>
    public bool IsUp => Status is MemberStatus.Alive or MemberStatus.Leaving;

    /// <summary>The node id; empty if missing.</summary>
    public string Id => Tags.GetValueOrDefault("id", "");

    /// <summary>Lowest supported version of the gossip protocol.</summary>
    public int ProtocolMin { get; init; } = 1;

    /// <summary>Highest supported version of the gossip protocol.</summary>
    public int ProtocolMax { get; init; } = 5;

    /// <summary>Gossip protocol version in use.</summary>
    public int ProtocolCur { get; init; } = 2;

    /// <summary>Lowest supported version of the membership protocol.</summary>
    public int DelegateMin { get; init; } = 2;

    /// <summary>Highest supported version of the membership protocol.</summary>
    public int DelegateMax { get; init; } = 5;

    /// <summary>Membership protocol version in use.</summary>
    public int DelegateCur { get; init; } = 4;
}
