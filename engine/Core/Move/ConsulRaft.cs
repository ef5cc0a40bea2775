namespace Praetor.Core.Move;

/// <summary>What one Consul server tells of its Raft.</summary>
/// <param name="IsLeader">True if it holds itself for the leader.</param>
/// <param name="LastLogTerm">Term of its last entry.</param>
/// <param name="Voters">Ids of the voters of its latest configuration.</param>
/// <param name="Others">Ids of the servers without a vote.</param>
public sealed record ConsulRaft(bool IsLeader, long LastLogTerm, string[] Voters, string[] Others)
{
    /// <summary>Index of its last entry.</summary>
    public long LastLogIndex { get; init; }

    /// <summary>Index of the last entry that it knows to be committed.</summary>
    public long CommitIndex { get; init; }

    /// <summary>Index of the last entry that its state has.</summary>
    public long AppliedIndex { get; init; }

    /// <summary>Returns a change since an earlier look that may have let another server take writes; null if there is none.</summary>
    public string? ChangeSince(ConsulRaft before) =>
        LastLogTerm != before.LastLogTerm ? $"Consul has elected a leader: its term went from {before.LastLogTerm} to {LastLogTerm}"
        : !IsSame(Voters, before.Voters) || !IsSame(Others, before.Others) ? "the set of Consul's servers has changed"
        : null;

    private static bool IsSame(string[] one, string[] other) => one.Length == other.Length && Array.TrueForAll(one, other.Contains);
}
