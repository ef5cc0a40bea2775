using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Server;

/// <summary>
/// Executes a request on the leader: locally if this server leads, otherwise by a call. Retries until the hold time has passed.
/// Thread-safe.
/// </summary>
internal sealed class LeaderClient(ConsensusView consensus, IRpcClient? calls, ServerOptions options, TimeProvider time)
{
    /// <summary>Pause between two attempts if leadership has not changed.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan s_sharedCallTimeout = TimeSpan.FromSeconds(5);

    private CancellationTokenSource _calls = new();
    private long _holdsEndedAt;

    /// <summary>Called by <see cref="EndHolds"/>, for requests that wait elsewhere. Optional.</summary>
    public Action? HoldsEnded { get; init; }

    /// <summary>True for a server that cannot call other servers.</summary>
    public bool IsAlone => calls is null;

    /// <summary>Address of the leader if it is another server and its address is known; otherwise null.</summary>
    public ServerAddress? Elsewhere => calls is not null && consensus.Now is { Role: not RaftRole.Leader, LeaderId: { } leader } ? consensus.ServerAddressOf(leader) : null;

    public static bool IsWorthAnotherTry(Exception failure) =>
        failure is NotLeaderException or LeadershipLostException or ServerCallException
            or ServerErrorException { Code: (byte)ServerError.NotLeader or (byte)ServerError.LeadershipLost };

    /// <summary>Executes a request locally on the leader, or calls the leader. Use it only for requests that are safe to repeat.</summary>
    /// <exception cref="NoLeaderException">No leader within the hold time.</exception>
    public async Task<T> AskAsync<T>(Func<Task<T>> here, Func<ServerAddress, Task<T>> there, CancellationToken cancellation)
    {
        HoldTime hold = consensus.Hold();
        do
        {
            consensus.ThrowIfStopped();
            try
            {
                if (consensus.IsReadyLeader)
                    return await here().ConfigureAwait(false);
                if (Elsewhere is { } leader)
                    return await there(leader).ConfigureAwait(false);
            }
            catch (Exception again) when (IsWorthAnotherTry(again))
            {
                // Retry in the next iteration.
            }
        }
        while (await WaitForChangeAsync(hold, cancellation).ConfigureAwait(false));
        throw new NoLeaderException();
    }

    /// <summary>As above, with an encoded request and answer for a remote leader.</summary>
    /// <exception cref="NoLeaderException">No leader within the hold time.</exception>
    public Task<T> AskAsync<T>(Func<Task<T>> here, Func<ReadOnlyMemory<byte>, T> read, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        AskAsync(here, async leader => read(await CallAsync(leader, method, request, cancellation).ConfigureAwait(false)), cancellation);

    /// <summary>
    /// Calls the leader on behalf of several callers. The timeout is short, because one dead call would hold all of them.
    /// </summary>
    /// <exception cref="ServerCallException">No answer, or it is no longer the leader.</exception>
    public ValueTask<ReadOnlyMemory<byte>> CallForAllAsync(ServerAddress leader, ServerMethod method, ReadOnlyMemory<byte> request) =>
        CallAsync(leader, method, request, s_sharedCallTimeout, consensus.Stopping);

    /// <summary>Calls the leader for as long as it is the leader.</summary>
    /// <exception cref="ServerCallException">No answer, or it is no longer the leader.</exception>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress leader, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        CallAsync(leader, method, request, options.CallTimeout(), cancellation);

    /// <summary>
    /// Cancels calls to a deposed leader. It may be frozen with its connections open, so they would never complete. On the pool, because
    /// what waits for them continues there.
    /// </summary>
    public void AbandonCalls()
    {
        CancellationTokenSource ended = Interlocked.Exchange(ref _calls, new CancellationTokenSource());
        ThreadPool.UnsafeQueueUserWorkItem(static calls => calls.Cancel(), ended, preferLocal: false);
    }

    /// <summary>Ends the hold time of the requests that wait for a leader now. Later ones have all of theirs.</summary>
    public void EndHolds()
    {
        Volatile.Write(ref _holdsEndedAt, time.GetTimestamp());
        AbandonCalls();
        HoldsEnded?.Invoke();
    }

    /// <summary>Waits until leadership may have changed; false when the hold time is over.</summary>
    public async Task<bool> WaitForChangeAsync(HoldTime hold, CancellationToken cancellation)
    {
        TimeSpan left = hold.Left;
        long endedAt = Volatile.Read(ref _holdsEndedAt);
        if (left <= TimeSpan.Zero || (endedAt != 0 && time.GetElapsedTime(endedAt) < options.RpcHoldTime - left))
            return false;
        TimeSpan pause = IsAlone ? left : RetryPause;
        using var timer = time.Deadline(pause < left ? pause : left);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, consensus.Stopping, timer.Token);
        Task changed = consensus.LeadershipChanged.Next;
        // A leader of several servers pauses, too: it refuses writes while it transfers its leadership.
        if (IsAlone && consensus.IsReadyLeader)
            return true;
        try
        {
            await changed.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            consensus.ThrowIfStopped();
        }

        return consensus.IsReadyLeader || hold.Left > TimeSpan.Zero;
    }

    private async ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress leader, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
    {
        if (calls is null)
            throw new ServerCallException("this server is alone", mayHaveRun: false);
        CancellationToken leads = Volatile.Read(ref _calls).Token;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(leads, cancellation);
        try
        {
            // Take the token before checking the leader, so that a change in between is not missed.
            if (consensus.Now.LeaderId != leader.Id)
                throw new ServerCallException("the leader has changed", mayHaveRun: false);
            return await calls.CallAsync(leader, method, request, timeout, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (leads.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            // Continue on another thread. The following code may be slow and would block the thread that cancels.
            await Task.Yield();
            throw new ServerCallException("the leader has changed", mayHaveRun: true);
        }
    }
}
