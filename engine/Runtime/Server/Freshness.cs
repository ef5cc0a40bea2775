using Praetor.Core.Consensus;
using Praetor.Core.Views;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Server;

/// <summary>How current a server's state is. Headers, waits, views, DNS and the choice of a server use this one age. Thread-safe.</summary>
public sealed class Freshness
{
    private readonly ConsensusView _consensus;
    private readonly RaftLoop _raftLoop;
    private readonly CopyAge _age;
    private long _commitIndex;
    private volatile bool _isBehind;

    internal Freshness(ConsensusView consensus, RaftLoop raftLoop)
    {
        _consensus = consensus;
        _raftLoop = raftLoop;
        _age = new CopyAge(raftLoop.NowMs);
    }

    /// <summary>Time since the last heartbeat whose commit index is applied; zero on a leader that keeps up.</summary>
    public TimeSpan Age => TimeSpan.FromMilliseconds(_age.AgeMs(_consensus.Published.Index, Leads, _raftLoop.NowMs));

    /// <summary>Time since the last message of a leader; zero on a leader. It says nothing about the state.</summary>
    public TimeSpan Silence => TimeSpan.FromMilliseconds(_age.SilenceMs(Leads, _raftLoop.NowMs));

    /// <summary>Whether it knows a leader, and its <see cref="Age"/>.</summary>
    public LeaderContact Contact
    {
        get
        {
            long nowMs = _raftLoop.NowMs;
            bool leads = Leads;
            long ageMs = _age.AgeMs(_consensus.Published.Index, leads, nowMs);
            return LeaderContact.Of(_consensus.Now.LeaderId, _age.SilenceMs(leads, nowMs), ageMs);
        }
    }

    /// <summary>True while other servers answer in place of this one.</summary>
    public bool IsAside => _isBehind || IsSetAside;

    /// <summary>True while they do so because its state differs. It then does not answer even if they are silent.</summary>
    public bool IsSetAside => _consensus.IsSetAside;

    /// <summary>True while they do so because its state is old (<see cref="AsideRule"/>).</summary>
    internal bool IsBehind { get => _isBehind; set => _isBehind = value; }

    /// <summary>True while it has committed entries that it has not applied.</summary>
    internal bool HasBacklog => _consensus.Published.Index < Volatile.Read(ref _commitIndex);

    private bool Leads => _consensus.Now.Role == RaftRole.Leader;

    /// <summary>Returns what holds the state up.</summary>
    public Task<Holdup> HoldupAsync() => _raftLoop.InspectAsync(raft =>
    {
        long nowMs = _raftLoop.NowMs;
        return new Holdup((long)Age.TotalMilliseconds, nowMs - raft.WritingSinceMs ?? 0, raft.WriteTimes.LeastAt(nowMs), HasBacklog);
    });

    /// <summary>Called by the Raft loop after each turn.</summary>
    internal void OnTurn(Raft raft)
    {
        Volatile.Write(ref _commitIndex, raft.CommitIndex);
        _age.Note(raft, _consensus.Published.Index);
    }
}
