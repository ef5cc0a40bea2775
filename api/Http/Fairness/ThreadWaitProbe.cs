using System.Diagnostics;

namespace Praetor.Api.Http.Fairness;

/// <summary>Measures how long new work waits for a thread.</summary>
internal interface IThreadWaitProbe
{
    /// <summary>Starts or stops the measuring. The caller must not change it concurrently.</summary>
    bool IsOn { get; set; }

    /// <summary>Returns the mean wait since the last call.</summary>
    TimeSpan TakeMean();
}

/// <summary>
/// Queues empty work to the thread pool, where requests wait before any code of the API sees them. It uses a thread of its own while it
/// is on: a timer needs the pool, and would only look when a thread is free.
/// </summary>
internal sealed class ThreadWaitProbe : IThreadWaitProbe
{
    private const int PauseMs = 10;
    private const int MaxQueued = 1000;

    private readonly Lock _gate = new();
    private volatile Thread? _thread;
    private TimeSpan _sum;
    private int _answered;
    private int _queued;

    public bool IsOn
    {
        get => _thread is not null;
        set
        {
            if (value == IsOn)
                return;
            _thread = value ? new Thread(Run) { IsBackground = true, Name = "fairness probe" } : null;
            _thread?.Start();
        }
    }

    public TimeSpan TakeMean()
    {
        lock (_gate)
        {
            // If no work came back, the first has waited for as long as it took to queue the others.
            TimeSpan mean = _answered > 0 ? _sum / _answered : TimeSpan.FromMilliseconds(_queued * PauseMs);
            (_sum, _answered) = (TimeSpan.Zero, 0);
            return mean;
        }
    }

    private void Run()
    {
        while (_thread == Thread.CurrentThread)
        {
            if (Volatile.Read(ref _queued) < MaxQueued)
            {
                Interlocked.Increment(ref _queued);
                ThreadPool.UnsafeQueueUserWorkItem(Answer, Stopwatch.GetTimestamp(), preferLocal: false);
            }

            Thread.Sleep(PauseMs);
        }
    }

    private void Answer(long queuedAt)
    {
        TimeSpan wait = Stopwatch.GetElapsedTime(queuedAt);
        lock (_gate)
            (_sum, _answered) = (_sum + wait, _answered + 1);
        Interlocked.Decrement(ref _queued);
    }
}
