using Praetor.Core.Background;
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
    private bool _isArmed;
    private bool _isDisposed;

    public Throttle(TimeProvider time, double share)
    {
        _time = time;
        _timer = new DutyTimer(time, "fairness", OnTimer);
        SetShare(share);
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

    /// <summary>
    /// Returns the turn of a request; null if it is refused. The turn completes with the paid cost when the request may run. A turn that
    /// the caller cancels costs nothing.
    /// </summary>
    public TaskCompletionSource<long>? Enter(Lane lane, int heldBytes)
    {
        var turn = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_isDisposed)
                turn.SetResult(0);
            else if (_lanes[(int)lane].TryEnqueue(turn, heldBytes))
                ReleaseDue(_lanes[(int)lane]);
            else
                return null;
            return turn;
        }
    }

    public void Settle(Lane lane, long paidUs, long costUs)
    {
        lock (_gate)
            _lanes[(int)lane].Settle(NowUs, paidUs, costUs);
    }

    /// <summary>Lets all requests run.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer.Dispose();
            foreach (var queue in _lanes)
                Array.ForEach(queue.Drain(), static turn => turn.TrySetResult(0));
        }
    }

    private void OnTimer()
    {
        lock (_gate)
        {
            _isArmed = false;
            foreach (var queue in _lanes)
                ReleaseDue(queue);
        }
    }

    private void ReleaseDue(PacedQueue<TaskCompletionSource<long>> queue)
    {
        long nowUs = NowUs;
        while (queue.TryDequeue(nowUs, out var turn, out long paidUs))
        {
            if (!turn.TrySetResult(paidUs))
                queue.Refund(nowUs, paidUs);
        }

        if (queue.Count == 0 || _isArmed)
            return;
        _isArmed = true;
        _timer.Change(s_step, Timeout.InfiniteTimeSpan);
    }
}
