using Praetor.Core.State.Move;

namespace Praetor.Core.Move;

/// <summary>What the leader does next for an attempt to switch.</summary>
public enum SwitchAction
{
    /// <summary>Nothing, until something has changed or time has passed.</summary>
    Wait,

    /// <summary>Writes the next revision.</summary>
    Write,

    /// <summary>Stages a snapshot for <see cref="SwitchAttempt.IsRefreshed"/>.</summary>
    Refresh,

    /// <summary>Fetches what only a Consul with a leader tells, for <see cref="SwitchAttempt.IsPrepared"/>.</summary>
    Prepare,

    /// <summary>Makes a consistent read at the survivor, and then asks it for <see cref="SwitchAttempt.Confirmed"/>.</summary>
    Confirm,

    /// <summary>Asks the survivor for <see cref="SwitchAttempt.Frozen"/>.</summary>
    Look,

    /// <summary>Stages a stale snapshot of the survivor, and then asks it for <see cref="SwitchAttempt.Copied"/>.</summary>
    Copy,

    /// <summary>Writes the next revision, with the staged snapshot, if any, as the state.</summary>
    WriteWithCopy,
}

/// <summary>An action, and the revision that it writes, if any.</summary>
public readonly record struct SwitchStep(SwitchAction Action, MoveState? Next = null);

/// <summary>What the leader that began an attempt remembers of it. Another leader has none, and aborts.</summary>
/// <param name="Number">Its <see cref="MoveState.Attempt"/>.</param>
/// <param name="Before">The survivor's Raft before the attempt.</param>
public sealed record SwitchAttempt(long Number, ConsulRaft Before)
{
    /// <summary>True when the copy that answers DNS in the hold is staged, or the present one must do.</summary>
    public bool IsRefreshed { get; init; }

    /// <summary>True when the lock-delays are known.</summary>
    public bool IsPrepared { get; init; }

    /// <summary>The survivor's Raft after a consistent read at a bare majority.</summary>
    public ConsulRaft? Confirmed { get; init; }

    /// <summary>The survivor's Raft after all other servers are fenced.</summary>
    public ConsulRaft? Frozen { get; init; }

    /// <summary>The survivor's Raft after its last snapshot.</summary>
    public ConsulRaft? Copied { get; init; }

    /// <summary>Raft's index in that snapshot.</summary>
    public long CopyIndex { get; init; }

    /// <summary>Why an action has failed.</summary>
    public string? Failure { get; init; }
}

/// <summary>What the leader sees at one moment of an attempt.</summary>
/// <param name="AttemptMs">Time since the hold began, or before that since the attempt did.</param>
/// <param name="RevisionMs">Time since the present revision was written.</param>
/// <param name="SilentServer">A server that has not confirmed the present revision; null if all have.</param>
/// <param name="HasSilentClient">True if a client that was heard lately has not.</param>
public readonly record struct SwitchFacts(long AttemptMs, long RevisionMs, string? SilentServer, bool HasSilentClient)
{
    /// <summary>True if every other datacenter of the attempt has completed the present phase. Each waits for the slowest.</summary>
    public bool AreOthersLevel { get; init; } = true;

    /// <summary>Why a host or another datacenter stands against the attempt; null if none does.</summary>
    public string? Objection { get; init; }

    /// <summary>A server that has not reported for <see cref="Switcher.ServerPatienceMs"/>; null if all have.</summary>
    public string? LostServer { get; init; }

    /// <summary>True if a client goes on reporting, but has not confirmed the present revision.</summary>
    public bool HasBusyClient { get; init; }
}

/// <summary>The leader's side of the switch: Consul loses its quorum, and only then gives its last snapshot (README.md). Pure.</summary>
public static class Switcher
{
    /// <summary>The time to reach the hold, and again the time for the hold. An attempt that needs more is aborted.</summary>
    public const long DeadlineMs = 120_000;

    /// <summary>Time for the servers to confirm a hold or a fence.</summary>
    public const long ServerPatienceMs = 3_000;

    /// <summary>Time for the clients to confirm the hold. The attempt then goes on without them.</summary>
    public const long ClientPatienceMs = 1_000;

    /// <summary>Time for a host to check whether it could take over. It objects if that takes longer.</summary>
    public const long CheckMs = 30_000;

    /// <summary>Returns why no attempt can begin, or null.</summary>
    /// <param name="consul">The Raft of the Consul beside this leader.</param>
    /// <param name="servers">Ids of Praetor's servers.</param>
    public static string? Refusal(ConsulRaft consul, IReadOnlyCollection<string> servers) =>
        !consul.IsLeader ? "Consul has no leader, or has just changed it"
        : consul.Voters.Concat(consul.Others).FirstOrDefault(id => !servers.Contains(id)) is { } stranger
            ? $"Consul's server {stranger} is none of Praetor's"
        : null;

    /// <summary>Returns the first revision of an attempt.</summary>
    public static MoveState Begin(MoveState move, string survivor) =>
        move.Next(MovePhase.Saving) with { Attempt = move.Attempt + 1, Survivor = survivor, Abort = "", Rehearsal = 0, Decider = "" };

    /// <summary>Returns the revision that ends an attempt, and lets all servers run Consul again.</summary>
    public static MoveState Abort(MoveState move, string reason) => move.Next(MovePhase.Copying) with { Fenced = [], Abort = reason };

    /// <summary>Returns the revision with which Praetor becomes the authority.</summary>
    public static MoveState Commit(MoveState move) => move.Next(MovePhase.Switched) with { Token = "" };

    /// <summary>Returns the next step.</summary>
    /// <param name="move">The move in the leader's state.</param>
    /// <param name="attempt">What the leader remembers; null if it has begun no attempt in its term.</param>
    /// <param name="facts">What it sees.</param>
    public static SwitchStep Step(MoveState move, SwitchAttempt? attempt, SwitchFacts facts)
    {
        // A datacenter that is ready has given its vote. The other one may have committed already.
        if (!move.IsSwitching || move is { Phase: MovePhase.Ready, Decider.Length: > 0 })
            return default;
        if (attempt?.Number != move.Attempt)
            return Write(Abort(move, "Praetor's leader has changed"));
        if (ReasonToAbort(move, attempt, facts) is { } reason)
            return Write(Abort(move, reason));
        // The decider does it last, since it may wait long for the others.
        if (!attempt.IsRefreshed && AreHostsDone(move, facts) && (facts.AreOthersLevel || move.Decider.Length > 0))
            return new SwitchStep(SwitchAction.Refresh);
        if (!IsComplete(move, attempt, facts) || (move.Phase != MovePhase.Fencing && !facts.AreOthersLevel))
            return default;
        return move.Phase switch
        {
            MovePhase.Saving => new SwitchStep(SwitchAction.WriteWithCopy, move.Next(MovePhase.Holding)),
            MovePhase.Holding when !attempt.IsPrepared => new SwitchStep(SwitchAction.Prepare),
            MovePhase.Holding => Write(move.Next(MovePhase.Fencing) with { Fenced = FirstToFence(move.Survivor, attempt.Before) }),
            MovePhase.Fencing => Fence(move, attempt),
            _ => Write(Commit(move)),
        };
    }

    /// <summary>True if this datacenter has carried the present revision out, as far as the attempt waits.</summary>
    public static bool IsComplete(MoveState move, SwitchAttempt? attempt, SwitchFacts facts) =>
        move.Phase == MovePhase.Ready || (attempt is { IsRefreshed: true } && AreHostsDone(move, facts));

    /// <summary>
    /// True if the survivor has every acknowledged write, and no other server can take one. An answer of the survivor counts if this
    /// holds before it is asked, and afterwards for the move of a consistent read.
    /// </summary>
    public static bool IsFrozen(MoveState move, SwitchAttempt? attempt) =>
        move.IsSwitching && attempt?.Number == move.Attempt && attempt.Frozen is { } frozen && frozen.ChangeSince(attempt.Before) is null
        && frozen.AppliedIndex >= attempt.Before.LastLogIndex;

    private static bool AreHostsDone(MoveState move, SwitchFacts facts) => facts is { SilentServer: null, Objection: null }
        && !(move.Phase <= MovePhase.Holding && facts.HasSilentClient && facts.RevisionMs < ClientPatienceMs)
        && !(move.Phase == MovePhase.Saving && facts.HasBusyClient && facts.RevisionMs < CheckMs + ServerPatienceMs);

    private static SwitchStep Fence(MoveState move, SwitchAttempt attempt)
    {
        string[] all = AllToFence(move.Survivor, attempt.Before);
        if (move.Fenced.Length < all.Length)
            return attempt.Confirmed is null ? new SwitchStep(SwitchAction.Confirm) : Write(move.Next(move.Phase) with { Fenced = all });
        if (attempt.Frozen is null && !all.Contains(move.Survivor))
            return new SwitchStep(SwitchAction.Look);
        return attempt.Copied is null || MayCommitMore(attempt.Copied, attempt.CopyIndex)
            ? new SwitchStep(SwitchAction.Copy)
            : new SwitchStep(SwitchAction.WriteWithCopy, move.Next(MovePhase.Ready));
    }

    /// <summary>
    /// If autopilot removes one of an even number of voters, the quorum shrinks, and what killed servers had stored can be committed yet.
    /// That ends when the survivor steps down.
    /// </summary>
    private static bool MayCommitMore(ConsulRaft survivor, long copyIndex) =>
        survivor.IsLeader && survivor.Voters.Length % 2 == 0 && survivor.LastLogIndex > copyIndex;

    private static string? ReasonToAbort(MoveState move, SwitchAttempt attempt, SwitchFacts facts)
    {
        if (facts.Objection is { } objection)
            return objection;
        // Saving a large state takes as long as it takes, and holds nothing. But a server goes on reporting meanwhile.
        if (facts.LostServer is { } lost && move.Phase == MovePhase.Saving && facts.RevisionMs > ServerPatienceMs)
            return $"the server {lost} does not report";
        if (facts.SilentServer is { } silent && move.Phase is MovePhase.Holding or MovePhase.Fencing && facts.RevisionMs > ServerPatienceMs)
            return $"the server {silent} did not confirm within {ServerPatienceMs / 1000} s";
        if (facts.AttemptMs > DeadlineMs)
            return $"it took more than {DeadlineMs / 1000} s";
        // A follower would have passed the consistent read on, to a leader with other writes.
        if (attempt.Confirmed is { IsLeader: false })
            return "Consul's leader has stepped down";
        // Until the survivor's set of voters is committed, a majority of the former set needs no survivor.
        if (attempt.Confirmed?.CommitIndex < attempt.Before.LastLogIndex)
            return "Consul does not commit its log";
        // A stale snapshot has what is applied. What is only committed is acknowledged after it.
        if (attempt.Copied?.CommitIndex > attempt.CopyIndex)
            return "Consul's snapshot lacks its last writes";
        return attempt.Failure ?? attempt.Confirmed?.ChangeSince(attempt.Before) ?? attempt.Copied?.ChangeSince(attempt.Before);
    }

    /// <summary>All but a bare majority with the survivor. From then on, nothing is committed without the survivor.</summary>
    private static string[] FirstToFence(string survivor, ConsulRaft consul) =>
        [.. consul.Others, .. consul.Voters.Where(id => id != survivor).Skip(consul.Voters.Length / 2)];

    /// <summary>A single voter is its own quorum, so it is fenced, too. Its state is read from its files.</summary>
    private static string[] AllToFence(string survivor, ConsulRaft consul) =>
        [.. consul.Others, .. consul.Voters.Where(id => id != survivor || consul.Voters.Length == 1)];

    private static SwitchStep Write(MoveState next) => new(SwitchAction.Write, next);
}
