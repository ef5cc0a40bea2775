using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Server;

/// <summary>Role, term and leader as last published by the Raft loop. Immutable.</summary>
internal sealed record ConsensusPosition(RaftRole Role, long Term, string? LeaderId, ClusterConfiguration Servers, long TermStartIndex)
{
    public bool IsRecovering { get; private init; }

    /// <summary><see cref="Raft.CampaignsLast"/> at the time of this change.</summary>
    public bool CampaignsLast { get; private init; }

    public static ConsensusPosition Of(Raft raft) => new(raft.Role, raft.Term, raft.LeaderId, raft.Servers, raft.TermStartIndex)
    {
        IsRecovering = raft.IsRecovering,
        CampaignsLast = raft.CampaignsLast,
    };
}

/// <summary>The remaining hold time of a request.</summary>
internal readonly struct HoldTime(TimeProvider time, TimeSpan length)
{
    private readonly long _start = time.GetTimestamp();

    public TimeSpan Left => length - time.GetElapsedTime(_start);

    /// <summary>Returns a hold time that ends no earlier than this one, and no earlier than <paramref name="least"/> from now.</summary>
    public HoldTime AtLeast(TimeSpan least) => Left >= least ? this : new(time, least);
}

/// <summary>
/// The view of consensus that all parts of a server share: who leads, how far the state is applied, and how to wait for a change.
/// Thread-safe.
/// </summary>
internal sealed class ConsensusView(ServerOptions options, TimeProvider time, ApplyLoop apply, ConsensusPosition start, Func<Exception?> deathCause, CancellationToken stopping)
{
    private static readonly TimeSpan s_leastApplyWait = TimeSpan.FromSeconds(5);

    private ConsensusPosition _now = start;
    private volatile ServerSetUp? _setUp;
    private volatile bool _isSetAside;
    private int _interruptions;

    public ConsensusPosition Now => Volatile.Read(ref _now);

    /// <inheritdoc cref="PublishedState.Root"/>
    public StateRoot Root => Published.Root;

    /// <summary>The state, for callers that must not block.</summary>
    public PublishedState Published { get; } = apply.Published;

    /// <summary>Cancelled when the server stops.</summary>
    public CancellationToken Stopping => stopping;

    /// <summary>Cause of death of this server's loop, if one died.</summary>
    public Exception? DeathCause => deathCause();

    /// <summary>Metrics. Optional.</summary>
    public ServerMeters? Meters { get; set; }

    /// <summary>Raised when the role, term or leader has changed, or this server has become a ready leader.</summary>
    public ChangeSignal LeadershipChanged { get; } = new();

    /// <summary>Raised after each applied batch, and when the server stops.</summary>
    public ChangeSignal Applied { get; } = new();

    /// <inheritdoc cref="ApplyLoop.Signals"/>
    public StateSignals Signals => apply.Signals;

    /// <summary>What the first requests wait for; null once they need not.</summary>
    public ServerSetUp? SetUp { get => _setUp; set => _setUp = value; }

    /// <summary>True while this server's state differs from that of the majority. Nothing may be answered or decided from it.</summary>
    public bool IsSetAside { get => _isSetAside; set => _isSetAside = value; }

    /// <summary>The current term if this server leads, has applied an entry of its own term and is not set aside; otherwise null.</summary>
    public long? ReadyTerm =>
        Now is { Role: RaftRole.Leader } now && Published.Index >= now.TermStartIndex && !_isSetAside ? now.Term : null;

    public bool IsReadyLeader => ReadyTerm is not null;

    /// <summary>True while Consul is the authority.</summary>
    public bool IsCopy => Root.Move?.IsCopy ?? options.BeginsAsCopy;

    /// <summary>Rises with each call of <see cref="InterruptWaits"/>.</summary>
    public int Interruptions => Volatile.Read(ref _interruptions);

    /// <summary>Ends the current waits for a committed index, as if their time had passed. Later ones have all of theirs.</summary>
    public void InterruptWaits()
    {
        Interlocked.Increment(ref _interruptions);
        Applied.Raise();
    }

    /// <summary>Publishes a new position and returns the previous one. Called only by the Raft loop.</summary>
    public ConsensusPosition Publish(ConsensusPosition next) => Interlocked.Exchange(ref _now, next);

    public string AddressOf(string id) =>
        id == options.ServerId ? options.RpcAddress : options.AddressOf(id) ?? Now.Servers.Find(id)?.Address ?? "";

    public ServerAddress ServerAddressOf(string id) => new(id, AddressOf(id));

    /// <summary>Starts the hold time of a request.</summary>
    public HoldTime Hold() => new(time, options.RpcHoldTime);

    /// <exception cref="ServerStoppedException">The server has stopped.</exception>
    public void ThrowIfStopped()
    {
        if (stopping.IsCancellationRequested)
            throw new ServerStoppedException(DeathCause);
    }

    /// <summary>Waits until the state satisfies a condition; false if the hold time has passed.</summary>
    /// <exception cref="ServerStoppedException">The server has stopped.</exception>
    public Task<bool> WaitForStateAsync<T>(Func<StateRoot, T, bool> isReached, T wanted, HoldTime hold, CancellationToken cancellation) =>
        WaitAsync(isReached, wanted, hold, isInterruptible: false, cancellation);

    private async Task<bool> WaitAsync<T>(
        Func<StateRoot, T, bool> isReached, T wanted, HoldTime hold, bool isInterruptible, CancellationToken cancellation)
    {
        int interruptions = Interruptions;
        while (!IsReached(isReached, wanted))
        {
            Task applied = Applied.Next;
            if (IsReached(isReached, wanted))
                break;
            ThrowIfStopped();
            TimeSpan left = hold.Left;
            if (left <= TimeSpan.Zero || (isInterruptible && Interruptions != interruptions))
                return false;
            try
            {
                await applied.WithinAsync(left, time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                return IsReached(isReached, wanted);
            }
        }

        return true;
    }

    /// <summary>Waits until an entry is applied; false if the hold time has passed.</summary>
    public Task<bool> WaitUntilAppliedAsync(long index, HoldTime hold, CancellationToken cancellation) =>
        WaitForStateAsync(static (root, index) => root.Index >= index, index, hold, cancellation);

    /// <summary>
    /// Waits until a committed index is applied; false if the time has passed. A leader has the entries and waits only for its own apply
    /// loop, so a short hold time does not cut that wait.
    /// </summary>
    public Task<bool> WaitForCommittedAsync(long index, HoldTime hold, CancellationToken cancellation)
    {
        HoldTime limit = Now.Role == RaftRole.Leader ? hold.AtLeast(s_leastApplyWait) : hold;
        return WaitAsync(static (root, index) => root.Index >= index, index, limit, isInterruptible: true, cancellation);
    }

    private bool IsReached<T>(Func<StateRoot, T, bool> isReached, T wanted) => Published.Loaded is { } root && isReached(root, wanted);
}
