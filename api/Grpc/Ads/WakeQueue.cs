using Praetor.Core.Background;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Wakes streams in the order of their times, a few at once. If thousands were woken together, each write and each heartbeat would wait
/// behind them in the thread pool. A stream that waits here collects further changes, so the load limits itself. Thread-safe.
/// </summary>
internal sealed class WakeQueue : IThreadPoolWorkItem, IDisposable
{
    internal const int BatchSize = 16;

    private const long Running = long.MinValue;

    private readonly Duties _duties;
    private readonly Lock _gate = new();
    private readonly PriorityQueue<Action, long> _waiting = new();
    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    /// <summary>When the queue is next looked at.</summary>
    private long _nextUs = long.MaxValue;

    public WakeQueue(TimeProvider time)
    {
        _duties = new Duties(time);
        _time = time;
        _timer = _duties.Timer("xDS wake-ups", OnDue);
    }

    /// <summary>Calls an action at or after a time of <see cref="AdsClient.NowUs"/>. It must only queue work.</summary>
    public void Add(Action wake, long atUs)
    {
        lock (_gate)
        {
            _waiting.Enqueue(wake, atUs);
            if (atUs < _nextUs)
                ContinueAt(atUs);
        }
    }

    public void Dispose() => _duties.Dispose();

    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            long nowUs = AdsClient.MicrosecondsOf(_time);
            for (int left = BatchSize; left > 0 && _waiting.TryPeek(out _, out long atUs) && atUs <= nowUs; left--)
                _waiting.Dequeue()();
            _nextUs = long.MaxValue;
            if (_waiting.TryPeek(out _, out long nextUs))
                ContinueAt(nextUs);
        }
    }

    private void OnDue()
    {
        lock (_gate)
        {
            if (_nextUs != Running)
                Run();
        }
    }

    private void ContinueAt(long atUs)
    {
        _nextUs = atUs;
        if (atUs - AdsClient.MicrosecondsOf(_time) is > 0 and long leftUs)
            _timer.Change(AdsClient.DelayOf(leftUs), Timeout.InfiniteTimeSpan);
        else
            Run();
    }

    /// <summary>The pool's shared queue is served in order, so the next batch begins after the work of the last.</summary>
    private void Run()
    {
        _nextUs = Running;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
