using System.Collections.Concurrent;
using System.Diagnostics;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Server;

/// <summary>
/// Serves reads from local state on any server, so that reads scale with the number of servers. Only the index that the state must have
/// reached comes from the leader. Thread-safe.
/// </summary>
internal sealed class ServerReads
{
    private static readonly TimeSpan s_catchUpTime = TimeSpan.FromSeconds(1);

    private readonly ConsensusView _consensus;
    private readonly LeaderClient _leader;
    private readonly RaftLoop _raftLoop;
    private readonly ReadGate _gate;
    private readonly ConcurrentDictionary<object, RequestCoalescer<ReadConsistency, long>[]> _barriers = new();
    private readonly long _recoveredIndex;
    private volatile bool _hasHeardOfLeader;

    /// <summary>The state was once as new as a leader's. That may be below the recovered index, since a leader can cut the log.</summary>
    private volatile bool _wasConfirmed;

    /// <summary>Creates the reads of a server whose log ended at <paramref name="recoveredIndex"/> when it started.</summary>
    public ServerReads(ConsensusView consensus, LeaderClient leader, RaftLoop raftLoop, long recoveredIndex)
    {
        _recoveredIndex = recoveredIndex;
        _consensus = consensus;
        _leader = leader;
        _raftLoop = raftLoop;
        _gate = new ReadGate(() => raftLoop.Reads.ConfirmAsync(), JoinBarrier);
    }

    /// <inheritdoc cref="ServerRuntime.IsFresh"/>
    public bool IsFresh => _consensus is { SetUp: null, IsSetAside: false } && MayReadAtOnce(ReadConsistency.Default);

    /// <inheritdoc cref="ServerRuntime.HasHadLeader"/>
    public bool HasHadLeader => _consensus.SetUp is null && HasState;

    private bool HasState =>
        _consensus.Published.Loaded is { } root && (_wasConfirmed || (_hasHeardOfLeader && root.Index >= _recoveredIndex));

    /// <summary>Updates the facts about consensus after each Raft turn. Called by the Raft loop.</summary>
    public void Publish(in ReadFacts known)
    {
        if (known.KnowsLeader && !_hasHeardOfLeader)
            _hasHeardOfLeader = true;
        _gate.Publish(known);
    }

    /// <inheritdoc cref="ServerRuntime.ReadAsync"/>
    public ValueTask<StateRoot> ReadAsync(ReadConsistency consistency, CancellationToken cancellation) =>
        _consensus.SetUp is { HoldsCaller: true } setUp
            ? ReadAfterAsync(setUp, consistency, cancellation)
            : ReadNowAsync(consistency, cancellation);

    /// <inheritdoc cref="ServerRuntime.CatchUpAsync"/>
    public async Task CatchUpAsync(TimeProvider time)
    {
        using CancellationTokenSource limit = time.Deadline(s_catchUpTime);
        try
        {
            await ReadAsync(ReadConsistency.Default, limit.Token).ConfigureAwait(false);
        }
        catch (Exception late) when (late is OperationCanceledException or NoLeaderException or ServerStoppedException)
        {
            // The present state decides.
        }
    }

    /// <summary>Returns the index that a follower must have applied before reading.</summary>
    /// <exception cref="NotLeaderException">This server does not lead.</exception>
    public Task<long> LeadersIndexAsync(ReadConsistency consistency) =>
        _consensus.SetUp is { } setUp && _consensus.Now.Role == RaftRole.Leader
            ? LeadersIndexAfterAsync(setUp, consistency)
            : _gate.LeadersIndexAsync(consistency, _raftLoop.NowMs) ?? throw new NotLeaderException();

    private async Task<long> LeadersIndexAfterAsync(ServerSetUp setUp, ReadConsistency consistency)
    {
        await setUp.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        return await LeadersIndexAsync(consistency).ConfigureAwait(false);
    }

    private async ValueTask<StateRoot> ReadAfterAsync(ServerSetUp setUp, ReadConsistency consistency, CancellationToken cancellation)
    {
        // Without a leader nothing is set up, and the read fails as any other.
        await ReadNowAsync(consistency, cancellation).ConfigureAwait(false);
        await setUp.WaitAsync(cancellation).ConfigureAwait(false);
        return await ReadNowAsync(consistency, cancellation).ConfigureAwait(false);
    }

    private ValueTask<StateRoot> ReadNowAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        _consensus.ThrowIfStopped();
        if (_consensus.IsSetAside)
            return ValueTask.FromException<StateRoot>(new NoLeaderException());
        // Before its first leader, a server's state is empty, or that of an old snapshot. It must not answer (gossip-raft 8).
        bool mayRead = (consistency == ReadConsistency.Stale && HasState) || MayReadAtOnce(consistency);
        return mayRead && _consensus.Published.Loaded is { } root ? new(root) : ReadConfirmedAsync(consistency, cancellation);
    }

    private bool MayReadAtOnce(ReadConsistency consistency) =>
        _gate.TryGetIndex(consistency, _raftLoop.NowMs, out long index) && _consensus.Published.Index >= index;

    private async ValueTask<StateRoot> ReadConfirmedAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        using TraceSpan? span = TraceSpan.Current?.Child("wait for read index");
        HoldTime hold = _consensus.Hold();
        int interruptions = _consensus.Interruptions;
        long begun = Stopwatch.GetTimestamp();
        do
        {
            _consensus.ThrowIfStopped();
            try
            {
                Task<long>? index = _gate.IndexAsync(consistency, _raftLoop.NowMs);
                if (index is null)
                    continue;
                if (!cancellation.CanBeCanceled)
                    await EventLoop.After(index);
                long committed = await index.WaitAsync(cancellation).ConfigureAwait(false);
                if (await _consensus.WaitForCommittedAsync(committed, hold, cancellation).ConfigureAwait(false))
                {
                    _wasConfirmed = true;
                    _consensus.Meters?.ConsistentRead.Record(ServerMeters.Since(begun));
                    return _consensus.Root;
                }
            }
            catch (Exception again) when (again is NotLeaderException or NoLeaderException or ServerCallException or ServerErrorException)
            {
                // A read changes nothing, so it is always safe to retry.
            }
        }
        while (_consensus.Interruptions == interruptions && await _leader.WaitForChangeAsync(hold, cancellation).ConfigureAwait(false));
        throw new NoLeaderException();
    }

    /// <summary>Each event loop asks for its own reads. All other threads ask together.</summary>
    private Task<long> JoinBarrier(ReadConsistency consistency)
    {
        RequestCoalescer<ReadConsistency, long>[] own = _barriers.GetOrAdd(EventLoop.Current ?? (object)this, static (owner, reads) =>
        [
            new(_ => reads.AskLeaderAsync(ReadConsistency.Default), owner as EventLoop),
            new(_ => reads.AskLeaderAsync(ReadConsistency.Consistent), owner as EventLoop),
        ], this);
        return own[consistency == ReadConsistency.Consistent ? 1 : 0].AskAsync(consistency, out _);
    }

    private async Task<long> AskLeaderAsync(ReadConsistency consistency)
    {
        ServerAddress leader = _leader.Elsewhere ?? throw new NoLeaderException();
        ReadOnlyMemory<byte> answer = await _leader.CallForAllAsync(leader, ServerMethod.ReadIndex, new[] { (byte)consistency }).ConfigureAwait(false);
        return BitConverter.ToInt64(answer.Span);
    }
}
