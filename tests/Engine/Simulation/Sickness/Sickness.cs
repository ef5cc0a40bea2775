using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>What is wrong with a server that goes on running.</summary>
internal enum Ailment
{
    None,
    SlowDisk,
    HungDisk,
    SlowApply,
    StuckApply,
    SlowLink,
    StuckLink,

    /// <summary>A long message blocks its connection, as a wrong MTU does.</summary>
    OnlyShortMessages,

    /// <summary>Some kinds of Raft's messages are lost.</summary>
    OnlySomeKinds,

    /// <summary>Raft's connections stay, and calls get none, as behind a firewall that refuses new ones.</summary>
    NoCalls,
    NoGossip,
}

/// <summary>Repairs that a run can take out. The simulation must miss each of them.</summary>
public enum MissingRepair
{
    None,

    /// <summary>A heartbeat counts as the proof of a current state.</summary>
    AgeByHeartbeat,

    /// <summary>A server that is behind stands aside, whatever the others are.</summary>
    AsideAmongEquals,

    /// <summary>A leader with a slow disk hands over to any follower.</summary>
    HandoverToAnyone,

    /// <summary>An election must end within its timeout, however slow the disks are.</summary>
    FixedElectionDeadline,

    /// <summary>A leader always believes its gossip.</summary>
    GossipTrusted,

    /// <summary>A leader with broken gossip gives way each time.</summary>
    GivesWayAgain,

    /// <summary>A leader stays although it applies nothing.</summary>
    StaysWhileBehind,

    /// <summary>A leader does not learn that its entries get lost.</summary>
    LossUnnoticed,

    /// <summary>A leader stays although its followers cannot call it.</summary>
    StaysWithoutCalls,

    /// <summary>A follower that cannot call its leader blames it, whatever the other voters find.</summary>
    BlameWithoutWitnesses,

    /// <summary>A follower that cannot call its leader keeps its agents.</summary>
    KeepsAgentsWithoutCalls,
}

/// <summary>The sickness of one run. It strikes a minority of the servers, or all of them alike.</summary>
internal sealed record Sickness(Ailment Ailment, int Servers)
{
    private static readonly Ailment[] s_shared =
        [Ailment.None, Ailment.SlowDisk, Ailment.SlowApply, Ailment.SlowLink, Ailment.NoCalls, Ailment.NoGossip];

    /// <summary>The number of sick servers.</summary>
    public int Victims { get; private init; }

    public bool StrikesLeader { get; private init; }

    /// <summary>The leader dies while all are equally slow.</summary>
    public bool KillsLeader { get; private init; }

    public int SyncMs { get; private init; }

    /// <summary>The time that a slow apply loop takes for an entry.</summary>
    public int ApplyMs { get; private init; }

    /// <summary>What a slow link carries, for all of its connections together.</summary>
    public int LinkBytesPerMs { get; private init; }

    public bool AffectsInput { get; private init; }

    public bool AffectsOutput { get; private init; }

    /// <summary>One bit for each lost <see cref="RaftMessageKind"/>.</summary>
    public int LostKinds { get; private init; }

    /// <summary>The writers use client agents. Otherwise they run on the leader's host.</summary>
    public bool WritesAtAgents { get; private init; }

    public bool IsShared => Victims == Servers;

    /// <summary>Broken gossip takes more than a minute to have all its effects.</summary>
    public int LastsMs => Ailment == Ailment.NoGossip ? 130_000 : 45_000;

    public static Sickness Draw(Random random)
    {
        bool isShared = random.Next(3) == 0;
        Ailment ailment = isShared ? s_shared[random.Next(s_shared.Length)] : (Ailment)random.Next(1, (int)Ailment.NoGossip + 1);
        int[] sizes = (isShared, ailment) switch
        {
            (true, _) => [1, 2, 3, 3, 5],
            (_, Ailment.SlowApply or Ailment.StuckApply) => [2, 3, 3, 5],
            _ => [3, 3, 5],
        };
        int servers = sizes[random.Next(sizes.Length)];
        int minority = servers == 5 ? random.Next(1, 3) : 1;
        int directions = random.Next(1, 4);
        return new Sickness(ailment, servers)
        {
            Victims = isShared ? servers : minority,
            StrikesLeader = random.Next(2) == 0,
            KillsLeader = isShared && servers >= 3 && ailment is Ailment.None or Ailment.SlowDisk && random.Next(2) == 0,
            SyncMs = random.Next(200, isShared ? 3000 : 8000),
            ApplyMs = isShared ? random.Next(4, 10) : random.Next(100, 3000),
            LinkBytesPerMs = random.Next(250, 1000),
            AffectsInput = (directions & 1) != 0,
            AffectsOutput = (directions & 2) != 0,
            LostKinds = random.Next(1, 1 << 7),
            WritesAtAgents = random.Next(3) > 0,
        };
    }
}
