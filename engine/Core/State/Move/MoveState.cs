using Praetor.Core.Codec;

namespace Praetor.Core.State.Move;

/// <summary>How far a move from Consul has come. Stored on disk: existing values never change.</summary>
public enum MovePhase : byte
{
    /// <summary>Consul is the authority, and the state is a copy. Every attempt to switch begins here, and an abort returns here.</summary>
    Copying = 1,

    /// <summary>Each host checks that it could take over. Consul's servers save their state, to return with it after an abort.</summary>
    Saving = 2,

    /// <summary>Fronts hold what needs Consul's leader.</summary>
    Holding = 3,

    /// <summary>The servers of <see cref="MoveState.Fenced"/> do not run Consul.</summary>
    Fencing = 4,

    /// <summary>Consul has no quorum, and the state is its last one. Only the datacenter that decides can end the attempt.</summary>
    Ready = 5,

    /// <summary>Praetor is the authority.</summary>
    Switched = 6,

    /// <summary>Agents close the extra port, and set Consul's files aside.</summary>
    Finished = 7,
}

/// <summary>One of Consul's servers, and so one of Praetor's.</summary>
/// <param name="Datacenter">Its datacenter; empty for this one.</param>
/// <param name="Id">Node id.</param>
/// <param name="Name">Node name.</param>
/// <param name="Address">host:port of its usual RPC port.</param>
/// <param name="GossipPort">Its port in the LAN pool, or in the WAN pool for another datacenter.</param>
public sealed record MoveServer(
    [Field(1)] string Datacenter, [Field(2)] string Id, [Field(3)] string Name, [Field(4)] string Address, [Field(5)] int GossipPort);

/// <summary>A move from Consul, as the log has it. No import replaces it, and no archive has it. Immutable.</summary>
public sealed partial record MoveState
{
    /// <summary>A copy that is formed anew begins after the next multiple of this revision, above all that any host has stored.</summary>
    public const long Formation = 1L << 32;

    /// <summary>Rises by one with each change. A host follows the highest that it has seen.</summary>
    [Field(1)] public long Revision { get; init; }

    /// <summary>How far the move has come.</summary>
    [Field(2)] public MovePhase Phase { get; init; } = MovePhase.Copying;

    /// <summary>Number of the running or last attempt to switch.</summary>
    [Field(3)] public long Attempt { get; init; }

    /// <summary>The servers of all datacenters. Agents find them here until they gossip.</summary>
    [Field(4)] public MoveServer[] Servers { get; init; } = [];

    /// <summary>Id of the server whose Consul leads in this attempt, and gives the last snapshot.</summary>
    [Field(5)] public string Survivor { get; init; } = "";

    /// <summary>Ids of the servers that must not run Consul.</summary>
    [Field(6)] public string[] Fenced { get; init; } = [];

    /// <summary>The datacenter whose log has the outcome of this attempt; empty if it is this one.</summary>
    [Field(7)] public string Decider { get; init; } = "";

    /// <summary>The number of this attempt in that log.</summary>
    [Field(8)] public long DecidersAttempt { get; init; }

    /// <summary>Why the last attempt was aborted; empty if it was not.</summary>
    [Field(9)] public string Abort { get; init; } = "";

    /// <summary>Consul's index that the copy has; 0 before the first import.</summary>
    [Field(10)] public long CopyIndex { get; init; }

    /// <summary>Unix time of that import.</summary>
    [Field(11)] public long CopiedAtMs { get; init; }

    /// <summary>Number of the running rehearsal; 0 without one.</summary>
    [Field(12)] public long Rehearsal { get; init; }

    /// <summary>The management token with which servers read Consul. Empty after the switch. Secret.</summary>
    [Field(13)] public string Token { get; init; } = "";

    /// <summary>The servers of this datacenter.</summary>
    public MoveServer[] OwnServers => Array.FindAll(Servers, static each => each.Datacenter.Length == 0);

    /// <summary>True while no client may write to this state, and no timer may change it.</summary>
    public bool IsCopy => Phase < MovePhase.Switched;

    /// <summary>True during an attempt to switch.</summary>
    public bool IsSwitching => Phase is > MovePhase.Copying and < MovePhase.Switched;

    /// <summary>The next revision, in a phase.</summary>
    public MoveState Next(MovePhase phase) => this with { Revision = Revision + 1, Phase = phase };

    /// <summary>Skips the revisions of earlier copies, and their attempts, for whose end another datacenter may still wait.</summary>
    public MoveState After(long used) => this with { Revision = used + Revision, Attempt = (used / Formation * 1000) + Attempt };

    /// <summary>The token is left out.</summary>
    public override string ToString() => $"revision {Revision}: {Phase}, attempt {Attempt}";

    /// <summary>Writes it with its token.</summary>
    [Mapping]
    public partial void Write(FieldWriter to);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    [Mapping]
    public static partial MoveState Read(ref FieldReader from);

    private static MovePhase PhaseOfRead(ref FieldReader from) =>
        (MovePhase)from.Byte() is >= MovePhase.Copying and <= MovePhase.Finished and var phase
            ? phase
            : throw new InvalidDataException("unknown phase of a move");
}
