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
    /// <summary>The name of the member's node. In the WAN pool, a dot and the name of its datacenter follow.</summary>
    public required string Name { get; init; }

    /// <summary>The IP address at which other members reach it.</summary>
    public required string Addr { get; init; }

    /// <summary>The port at which it takes part in gossip.</summary>
    public int Port { get; init; }

    /// <summary>
    /// What the member announces about itself, such as its datacenter in <c>dc</c>, its node ID in <c>id</c>, and its versions and ports.
    /// The tag <c>role</c> is <c>consul</c> for a server and <c>node</c> for a client agent.
    /// </summary>
    /// <remarks>See (gossip-raft 3.1).</remarks>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = new SortedList<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The state of the member: <c>1</c> is alive, <c>2</c> leaving, <c>3</c> left, <c>4</c> failed and <c>0</c> unknown. Members that have
    /// left or failed stay in the list for a while.
    /// </summary>
    public MemberStatus Status { get; init; }

    /// <summary>True unless the member has failed or left.</summary>
    public bool IsUp => Status is MemberStatus.Alive or MemberStatus.Leaving;

    /// <summary>The node id; empty if missing.</summary>
    public string Id => Tags.GetValueOrDefault("id", "");

    /// <summary>The lowest version of the gossip protocol that the member supports.</summary>
    public int ProtocolMin { get; init; } = 1;

    /// <summary>The highest version of the gossip protocol that the member supports.</summary>
    public int ProtocolMax { get; init; } = 5;

    /// <summary>The version of the gossip protocol that the member uses.</summary>
    public int ProtocolCur { get; init; } = 2;

    /// <summary>The lowest version of the membership protocol, which runs on top of gossip, that the member supports.</summary>
    public int DelegateMin { get; init; } = 2;

    /// <summary>The highest version of the membership protocol that the member supports.</summary>
    public int DelegateMax { get; init; } = 5;

    /// <summary>The version of the membership protocol that the member uses.</summary>
    public int DelegateCur { get; init; } = 4;
}
