using Praetor.Core.Background;

namespace Praetor.Runtime.Admission;

/// <summary>A request has found no memory before anything of it was carried out. Shown as 429, with a time to try again.</summary>
public sealed class RequestsFullException(string cause = "too many large requests are under way")
    : OverloadedException($"rate limit exceeded: {cause}, try again later");

/// <summary>A request would not fit into the free heap even alone. Nothing was written. Shown as 413.</summary>
public sealed class RequestTooLargeException(long roomBytes)
    : Exception($"the request needs more than the {roomBytes >> 20} MiB of memory that this agent has free: send or read less at once");

/// <summary>
/// Bounds the memory of the requests under way. A request that may wait does so once, in the order of arrival, and holds nothing meanwhile.
/// All others get their bytes at once or fail. So does later growth, which may exceed the budget while the heap has room. Thread-safe.
/// </summary>
/// <param name="maxBytes">The budget of a heap with ample room.</param>
/// <param name="roomBytes">Returns the free heap. Half of it lowers the budget, down to a quarter.</param>
/// <param name="time">The clock.</param>
public sealed class RequestBudget(long maxBytes, Func<long> roomBytes, TimeProvider time)
{
    /// <summary>A body up to this length needs no claim, so renewals and locks never wait.</summary>
    public const int SmallBodyBytes = 4096;

    /// <summary>
    /// A command up to this length needs no claim. A small body with its head makes no longer one, nor does a check's update.
    /// </summary>
    public const int SmallCommandBytes = 32 * 1024;

    /// <summary>A body is copied into its command, its log entry and the log's frame, and buffers are rounded up.</summary>
    public const int CopiesOfBody = 4;

    /// <summary>A body that is decoded also becomes strings of twice its bytes, once for its request and once in apply.</summary>
    public const int CopiesOfDocument = CopiesOfBody + 4;

    /// <summary>A transfer ends if it moves less than <see cref="SmallBodyBytes"/> for so long while others need room.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromSeconds(10);

    /// <summary>A waiter gives up after so long.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    /// <summary>No new request passes a waiter of this age. Transfers are watched at the same pace.</summary>
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = [];
    private readonly HashSet<Transfer> _transfers = [];
    private long _heldBytes;
    private long _unreadBytes;
    private long _contendedUntil = long.MinValue;
    private long _watchedAt = time.GetTimestamp();

    /// <summary>Collects garbage if that may free so many bytes, before a request is called too large. Optional.</summary>
    public Action<long>? MakeRoom { get; init; }

    /// <summary>The bytes of all claims.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes);

    /// <summary>The number of requests that wait.</summary>
    public int Waiting => _waiters.Count;

    /// <summary>True if a request waits, or one was refused within the last second.</summary>
    public bool IsContended => Waiting > 0 || time.GetTimestamp() < Volatile.Read(ref _contendedUntil);

    private long LeastBytes => maxBytes / 4;

    private long FreeBytes => Math.Max(roomBytes(), LeastBytes);

    private long CapacityBytes => Math.Clamp(roomBytes() / 2, LeastBytes, maxBytes);

    private bool HasOldWaiter => _waiters.First is { } first && time.GetElapsedTime(first.Value.Since) >= s_step;

    /// <summary>Claims bytes without a wait. A lone request gets them however small the budget is.</summary>
    /// <exception cref="RequestsFullException">Others have the room.</exception>
    /// <exception cref="RequestTooLargeException">The heap does not have it.</exception>
    public Claim Take(long bytes)
    {
        RequireHeap(bytes);
        lock (_gate)
        {
            if (!HasOldWaiter && Fits(bytes, CapacityBytes))
                return Grant(bytes);
        }

        throw Refusal();
    }

    /// <summary>Claims so many copies of a command from another agent, without a wait. Returns null for a small one.</summary>
    public Claim? TakeFor(int commandBytes, int copies) => commandBytes > SmallCommandBytes ? Take((long)copies * commandBytes) : null;

    /// <summary>Claims bytes, and waits for them if it must.</summary>
    /// <param name="bytes">The bytes.</param>
    /// <param name="unreadBytes">
    /// What the kernel may hold for the request meanwhile. A cgroup counts that, so waiters have a budget, too.
    /// </param>
    /// <exception cref="RequestsFullException">Too many wait, or it has waited for <see cref="MaxWait"/>.</exception>
    /// <exception cref="RequestTooLargeException">The heap does not have the room.</exception>
    public ValueTask<Claim> TakeAsync(long bytes, Func<long> unreadBytes)
    {
        RequireHeap(bytes);
        lock (_gate)
        {
            if (!HasOldWaiter && FitsWaiter(bytes))
                return new(Grant(bytes));
            var waiter = new Waiter(bytes, unreadBytes(), time.GetTimestamp());
            if (_waiters.Count == 0 || _unreadBytes + waiter.UnreadBytes <= CapacityBytes)
            {
                _unreadBytes += waiter.UnreadBytes;
                return new(WaitAsync(_waiters.AddLast(waiter)));
            }
        }

        throw Refusal();
    }

    private void RequireHeap(long bytes)
    {
        if (bytes <= LeastBytes || bytes <= FreeBytes)
            return;
        MakeRoom?.Invoke(bytes);
        if (bytes > FreeBytes)
            throw new RequestTooLargeException(FreeBytes);
    }

    private bool Fits(long bytes, long capacityBytes) => bytes == 0 || _heldBytes == 0 || _heldBytes + bytes <= capacityBytes;

    /// <summary>Those who can wait leave a third to those who cannot, and to growth.</summary>
    private bool FitsWaiter(long bytes) => Fits(bytes, CapacityBytes / 3 * 2);

    private Claim Grant(long bytes)
    {
        _heldBytes += bytes;
        return new Claim(this) { Bytes = bytes };
    }

    private RequestsFullException Refusal()
    {
        Volatile.Write(ref _contendedUntil, time.GetTimestamp() + time.TimestampFrequency);
        EndStalled();
        return new RequestsFullException();
    }

    private async Task<Claim> WaitAsync(LinkedListNode<Waiter> place)
    {
        Task<Claim> granted = place.Value.Granted.Task;
        while (true)
        {
            await ((Task)granted).WithinAsync(s_step, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (granted.IsCompleted)
                return await granted.ConfigureAwait(false);
            EndStalled();
            lock (_gate)
            {
                if (place.List is not null && time.GetElapsedTime(place.Value.Since) >= MaxWait)
                {
                    Remove(place);
                    place.Value.Granted.SetException(new RequestsFullException());
                }

                // The heap may have more room by now.
                ServeWaiters();
            }
        }
    }

    private void Remove(LinkedListNode<Waiter> place)
    {
        _waiters.Remove(place);
        _unreadBytes -= place.Value.UnreadBytes;
    }

    private void ServeWaiters()
    {
        while (_waiters.First is { } first && FitsWaiter(first.Value.Bytes))
        {
            Remove(first);
            first.Value.Granted.SetResult(Grant(first.Value.Bytes));
        }
    }

    private void Grow(Claim claim, long bytes)
    {
        RequireHeap(bytes);
        lock (_gate)
        {
            long heldBytes = _heldBytes - claim.Bytes + bytes;
            if (heldBytes <= FreeBytes)
            {
                _heldBytes = heldBytes;
                claim.Bytes = bytes;
                return;
            }
        }

        throw Refusal();
    }

    private void Shrink(Claim claim, long bytes)
    {
        lock (_gate)
        {
            _heldBytes -= claim.Bytes - bytes;
            claim.Bytes = bytes;
            ServeWaiters();
        }
    }

    /// <summary>Called only while others need room.</summary>
    private void EndStalled()
    {
        List<Transfer> stalled;
        lock (_gate)
        {
            if (time.GetElapsedTime(_watchedAt) < s_step)
                return;
            _watchedAt = time.GetTimestamp();
            stalled = [.. _transfers.Where(transfer => time.GetElapsedTime(transfer.LastProgress(_watchedAt)) >= StallTime)];
            _transfers.ExceptWith(stalled);
        }

        stalled.ForEach(static transfer => transfer.End());
    }

    private Transfer Watch(Func<long> movedBytes, Action end)
    {
        var transfer = new Transfer(this, movedBytes, end, time.GetTimestamp());
        lock (_gate)
            _transfers.Add(transfer);
        return transfer;
    }

    /// <summary>The bytes of one request, until it is disposed.</summary>
    public sealed class Claim : IDisposable
    {
        private readonly RequestBudget _budget;

        internal Claim(RequestBudget budget) => _budget = budget;

        /// <summary>What it holds.</summary>
        public long Bytes { get; internal set; }

        /// <summary>Makes it hold at least so many bytes, without a wait.</summary>
        /// <exception cref="RequestsFullException">Others have the room.</exception>
        /// <exception cref="RequestTooLargeException">The heap does not have it.</exception>
        public void GrowTo(long bytes)
        {
            if (bytes > Bytes)
                _budget.Grow(this, bytes);
        }

        /// <summary>Makes it hold at most so many bytes.</summary>
        public void ShrinkTo(long bytes)
        {
            if (bytes < Bytes)
                _budget.Shrink(this, bytes);
        }

        /// <summary>Notes that the request waits for its client, until the result is disposed.</summary>
        /// <param name="movedBytes">Returns a count that grows with the transfer. It is called under a lock.</param>
        /// <param name="end">Ends the request if it stalls. It can still be called just after the disposal.</param>
        public IDisposable Watch(Func<long> movedBytes, Action end) => _budget.Watch(movedBytes, end);

        /// <inheritdoc/>
        public void Dispose() => _budget.Shrink(this, 0);
    }

    private sealed record Waiter(long Bytes, long UnreadBytes, long Since)
    {
        public TaskCompletionSource<Claim> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Transfer(RequestBudget budget, Func<long> movedBytes, Action end, long begunAt) : IDisposable
    {
        private long _seenBytes = movedBytes();
        private long _progressAt = begunAt;

        public long LastProgress(long now)
        {
            long bytes = movedBytes();
            if (bytes - _seenBytes < SmallBodyBytes)
                return _progressAt;
            _seenBytes = bytes;
            return _progressAt = now;
        }

        public void End() => end();

        public void Dispose()
        {
            lock (budget._gate)
                budget._transfers.Remove(this);
        }
    }
}
