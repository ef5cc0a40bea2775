namespace Praetor.Core.Gossip;

/// <summary>Type of pool: all agents of a datacenter, or the servers of all datacenters (gossip-raft 1).</summary>
public enum PoolKind : byte
{
    /// <summary>All agents of one datacenter.</summary>
    Lan = 1,

    /// <summary>Servers of all datacenters.</summary>
    Wan = 2,
}

/// <summary>Intervals and limits of a pool (gossip-raft 1.1). Times are in milliseconds. Immutable.</summary>
public sealed record GossipProfile
{
    /// <summary>Interval of gossip rounds while the broadcast queue has rumours.</summary>
    public int GossipIntervalMs { get; init; } = 200;

    /// <summary>Number of members that receive rumours in each round.</summary>
    public int GossipNodes { get; init; } = 3;

    /// <summary>Interval of probes, and basis of their deadline.</summary>
    public int ProbeIntervalMs { get; init; } = 1000;

    /// <summary>Time to wait for a direct answer before other members are asked to probe.</summary>
    public int ProbeTimeoutMs { get; init; } = 500;

    /// <summary>Factor of the suspicion time.</summary>
    public int SuspicionMult { get; init; } = 4;

    /// <summary>Ratio of the longest to the shortest suspicion time.</summary>
    public int SuspicionMaxTimeoutMult { get; init; } = 6;

    /// <summary>Factor of the number of transmissions of a rumour.</summary>
    public int RetransmitMult { get; init; } = 4;

    /// <summary>Number of members that are asked for an indirect probe.</summary>
    public int IndirectChecks { get; init; } = 3;

    /// <summary>Interval of full state exchanges in a small pool.</summary>
    public int PushPullIntervalMs { get; init; } = 30_000;

    /// <summary>Time for which dead members still receive gossip, so that they can return.</summary>
    public int GossipToTheDeadMs { get; init; } = 30_000;

    /// <summary>Maximum duration of an exchange.</summary>
    public int StreamTimeoutMs { get; init; } = 10_000;

    /// <summary>Time after its failure in which a member gets its name back from a node that has taken it over.</summary>
    public int DeadReclaimMs { get; init; } = 30_000;

    /// <summary>Time for which failed members are kept.</summary>
    public long ReconnectTimeoutMs { get; init; } = 72L * 3600 * 1000;

    /// <summary>Time for which left members are kept.</summary>
    public long TombstoneTimeoutMs { get; init; } = 24L * 3600 * 1000;

    /// <summary>Interval of removing expired members.</summary>
    public int ReapIntervalMs { get; init; } = 15_000;

    /// <summary>Interval of attempts to reach a failed member.</summary>
    public int ReconnectIntervalMs { get; init; } = 10_000;

    /// <summary>Time for which intents of unknown members are remembered.</summary>
    public int RecentIntentMs { get; init; } = 300_000;

    /// <summary>Largest packet without encryption, in bytes.</summary>
    public int MaxPacketBytes { get; init; } = 1360;

    /// <summary>Largest user event, in bytes.</summary>
    public int MaxUserEventBytes { get; init; } = DefaultUserEventBytes;

    /// <summary>The value of <see cref="MaxUserEventBytes"/> in all agents.</summary>
    public const int DefaultUserEventBytes = 512;

    /// <summary>Defaults for a LAN.</summary>
    public static GossipProfile Lan { get; } = new();

    /// <summary>Defaults for a WAN.</summary>
    public static GossipProfile Wan { get; } = new()
    {
        GossipIntervalMs = 500,
        ProbeIntervalMs = 5000,
        ProbeTimeoutMs = 3000,
        SuspicionMult = 6,
        PushPullIntervalMs = 60_000,
        GossipToTheDeadMs = 60_000,
        StreamTimeoutMs = 30_000,
        ReconnectIntervalMs = 30_000,
    };

    /// <summary>This profile for -dev. Indirect probes need half of the probe interval.</summary>
    public GossipProfile ForDevelopment() => this with { GossipIntervalMs = 100, ProbeIntervalMs = 100, ProbeTimeoutMs = 50, SuspicionMult = 3 };

    /// <summary>Number of transmissions of a rumour in a pool of this size.</summary>
    public int Retransmits(int members) => RetransmitMult * (int)Math.Ceiling(Math.Log10(members + 1));

    /// <summary>Shortest suspicion time in a pool of this size, in microseconds.</summary>
    public long SuspicionMinUs(int members) => (long)(SuspicionMult * Math.Max(1, Math.Log10(Math.Max(1, members))) * ProbeIntervalMs * 1000);

    /// <summary>Interval of state exchanges in a pool of this size, in microseconds.</summary>
    public long PushPullUs(int members)
    {
        long factor = members <= 32 ? 1 : (long)Math.Ceiling(Math.Log2(members) - 5) + 1;
        return factor * PushPullIntervalMs * 1000;
    }
}

/// <summary>Identity of this node in a pool.</summary>
public sealed record GossipIdentity
{
    /// <summary>The pool.</summary>
    public required PoolKind Pool { get; init; }

    /// <summary>Name in the pool; <c>node.dc</c> in the WAN.</summary>
    public required string Name { get; init; }

    /// <summary>Address for other members.</summary>
    public required System.Net.IPEndPoint EndPoint { get; init; }

    /// <summary>Tags of this node. Admission checks <c>dc</c>, <c>id</c> and <c>role</c>.</summary>
    public required IReadOnlyDictionary<string, string> Tags { get; init; }

    /// <summary>Networks that members must belong to (serf_lan_allowed_cidrs); empty allows all.</summary>
    public IReadOnlyList<System.Net.IPNetwork> AllowedNetworks { get; init; } = [];

    /// <summary>
    /// True if it has no earlier run on its disk, and no address to join. Until it has a pool, it then goes to any that misses a member
    /// with its name and address.
    /// </summary>
    public bool IsBlank { get; init; }

    /// <summary>
    /// First incarnation. Use a value that grows with every start, such as the time. Then other members need not doubt whether an older run
    /// is meant.
    /// </summary>
    public long FirstIncarnation { get; init; } = 1;
}
