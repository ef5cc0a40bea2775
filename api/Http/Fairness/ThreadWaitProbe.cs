using System.Diagnostics;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Sockets;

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
/// Queues empty work to the thread pool and the event loops, where requests wait before any code of the API sees them. It uses a thread
/// of its own while it is on: a timer needs the pool, and would only look when a thread is free.
/// </summary>
internal sealed class ThreadWaitProbe : IThreadWaitProbe
{
    private const int PauseMs = 10;
    private const int MaxQueued = 1000;

    private readonly Waits _pool = new();
    private readonly Waits _loops = new();
    private volatile Thread? _thread;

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

    public TimeSpan TakeMean() => TimeSpan.FromTicks(Math.Max(_pool.TakeMean().Ticks, _loops.TakeMean().Ticks));

    private void Run()
    {
        while (_thread == Thread.CurrentThread)
        {
            try
            {
                _pool.Ask(null);
                foreach (EventLoop loop in EpollLoop.Running)
                    _loops.Ask(loop);
            }
            catch (Exception cause)
            {
                Duties.OfProcess.Report("fairness", cause, DutyOutcome.Dropped);
            }

            // This thread is the probe's own. A timer would wait in the pool that it measures.
            Thread.Sleep(PauseMs);
        }
    }

    private sealed class Waits
    {
        private readonly Lock _gate = new();
        private TimeSpan _sum;
        private int _answered;
        private int _queued;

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

        /// <summary>Queues work to a loop; without one, to the pool.</summary>
        public void Ask(EventLoop? loop)
        {
            if (Volatile.Read(ref _queued) >= MaxQueued)
                return;
            Interlocked.Increment(ref _queued);
            if (loop is null)
                ThreadPool.UnsafeQueueUserWorkItem(Answer, Stopwatch.GetTimestamp(), preferLocal: false);
            else
                loop.Post(queuedAt => Answer((long)queuedAt!), Stopwatch.GetTimestamp());
        }

        private void Answer(long queuedAt)
        {
            TimeSpan wait = Stopwatch.GetElapsedTime(queuedAt);
            lock (_gate)
                (_sum, _answered) = (_sum + wait, _answered + 1);
            Interlocked.Decrement(ref _queued);
        }
    }
}
