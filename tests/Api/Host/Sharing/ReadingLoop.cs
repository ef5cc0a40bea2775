using System.Collections.Concurrent;
using Praetor.Core.Ports;

namespace Praetor.Tests.Host.Sharing;

/// <summary>An event loop that repeats one read on request.</summary>
internal sealed class ReadingLoop : EventLoop, IDisposable
{
    private readonly BlockingCollection<Task> _jobs = [];
    private readonly ConcurrentQueue<Action> _posted = new();
    private readonly Thread _thread;
    private readonly Lazy<Action> _read;
    private volatile bool _isReading;

    /// <param name="prepare">Runs on the loop, and returns its read.</param>
    public ReadingLoop(Func<ReadingLoop, Action> prepare)
    {
        _read = new(() => prepare(this));
        _thread = new Thread(() =>
        {
            foreach (Task job in _jobs.GetConsumingEnumerable())
                job.RunSynchronously(TaskScheduler.Default);
        });
        _thread.UnsafeStart();
    }

    /// <summary>True while a read waits for a lock or for another thread.</summary>
    public bool IsBlocked => _isReading && _thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin) && _isReading;

    /// <summary>Lets the agent take this thread for an event loop. Each read must then end with <see cref="RunUntil"/>.</summary>
    public void BecomeCurrent() => Current = this;

    public Task ReadAsync(int times)
    {
        var job = new Task(() =>
        {
            _isReading = true;
            for (int i = 0; i < times; i++)
                _read.Value();
            _isReading = false;
        }, TaskCreationOptions.RunContinuationsAsynchronously);
        _jobs.Add(job);
        return job;
    }

    /// <summary>Runs posted work until a read has its answer.</summary>
    public void RunUntil(Func<bool> isAnswered) => Assert.True(SpinWait.SpinUntil(() =>
    {
        while (_posted.TryDequeue(out Action? work))
            work();
        return isAnswered();
    }, TimeSpan.FromMinutes(1)));

    public override void AtEndOfTurn(Action<object?> work, object? state) => Enqueue(work, state);

    public void Dispose()
    {
        _jobs.CompleteAdding();
        _thread.Join();
        _jobs.Dispose();
    }

    protected override bool Enqueue(Action<object?> work, object? state)
    {
        if (Current == this)
            _posted.Enqueue(() => work(state));
        else
            ThreadPool.QueueUserWorkItem(new WaitCallback(work), state);
        return false;
    }

    protected override void Wake()
    {
    }
}
