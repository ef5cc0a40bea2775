using System.Collections.Concurrent;
using System.Diagnostics;
using Praetor.Load.Wire;

namespace Praetor.Load.Relaying;

/// <summary>Waits of one length. They have a thread of their own, because timers of the runtime are late by milliseconds. Thread-safe.</summary>
internal sealed class DelayLine : IDisposable
{
    private readonly BlockingCollection<(long BegunAt, TaskCompletionSource Over)> _waits = [];
    private readonly TimeSpan _delay;
    private readonly Thread _thread;

    public DelayLine(TimeSpan delay)
    {
        _delay = delay;
        _thread = new Thread(Run) { Name = "delay line", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Completes after the delay, in the order of the calls. What follows runs on the thread of the line, and must not block.</summary>
    public Task WaitAsync()
    {
        var over = new TaskCompletionSource();
        _waits.Add((Stopwatch.GetTimestamp(), over));
        return over.Task;
    }

    /// <summary>Lets the waits end that have begun.</summary>
    public void Dispose()
    {
        _waits.CompleteAdding();
        _thread.Join();
        _waits.Dispose();
    }

    private void Run()
    {
        using var timer = new Epoll();
        Span<int> none = stackalloc int[1];
        foreach (var (begunAt, over) in _waits.GetConsumingEnumerable())
        {
            while (_delay - Stopwatch.GetElapsedTime(begunAt) is { Ticks: > 0 } left)
                timer.Wait(none, left);
            over.SetResult();
        }
    }
}
