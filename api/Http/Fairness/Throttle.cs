using Praetor.Core.Fairness;

namespace Praetor.Api.Http.Fairness;

/// <summary>The queues of one slowed client. Its timer runs only while requests wait. Thread-safe.</summary>
internal sealed class Throttle : IDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly PacedQueue<TaskCompletionSource<long>>[] _lanes = [new(Lane.Ordinary), new(Lane.Blocking), new(Lane.Urgent), new(Lane.Lease)];
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private bool _hasWaiting;
    private bool _wasHeld;
    private bool _isDisposed;

    public Throttle(TimeProvider time)
    {
        _time = time;
        _timer = time.CreateTimer(_ => ReleaseDue(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private long NowUs => _time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond;

    public void SetShare(double share)
    {
        lock (_gate)
        {
            foreach (var queue in _lanes)
                queue.Share = share;
        }
    }

    /// <summary>Returns a task that completes with the paid cost when the request may run; null if it is refused.</summary>
    public Task<long>? Enter(Lane lane)
    {
        lock (_gate)
        {
            if (_lanes[(int)lane].TryPass(NowUs, out long paidUs) || _isDisposed)
                return Task.FromResult(paidUs);
            _wasHeld = true;
            var turn = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            if (!_lanes[(int)lane].TryEnqueue(turn))
                return null;
            Arm();
            return turn.Task;
        }
    }

    public void Settle(Lane lane, long paidUs, long costUs)
    {
        lock (_gate)
            _lanes[(int)lane].Settle(NowUs, paidUs, costUs);
    }

    /// <summary>True if a request has waited since the last call.</summary>
    public bool TakeWasHeld()
    {
        lock (_gate)
        {
            bool wasHeld = _wasHeld;
            _wasHeld = _hasWaiting;
            return wasHeld;
        }
    }

    /// <summary>Lets all requests run.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer.Dispose();
            foreach (var queue in _lanes)
                Array.ForEach(queue.Drain(), static turn => turn.SetResult(0));
        }
    }

    private void ReleaseDue()
    {
        lock (_gate)
        {
            _hasWaiting = false;
            long nowUs = NowUs;
            foreach (var queue in _lanes)
            {
                while (queue.TryDequeue(nowUs, out var turn, out long paidUs))
                    turn.SetResult(paidUs);
                if (queue.Count > 0)
                    Arm();
            }
        }
    }

    private void Arm()
    {
        if (!_hasWaiting)
            _timer.Change(s_step, Timeout.InfiniteTimeSpan);
        _hasWaiting = true;
    }
}
