using System.Runtime.CompilerServices;

namespace Praetor.Core.Ports;

/// <summary>
/// A thread that serves connections. A request that begins to wait on it can continue on it, without the thread pool between. Code that
/// runs there must be short, and must not block. Thread-safe.
/// </summary>
public abstract class EventLoop
{
    [ThreadStatic]
    private static EventLoop? s_current;

    [ThreadStatic]
    private static List<EventLoop>? s_unwoken;

    [ThreadStatic]
    private static bool s_isBatching;

    /// <summary>The last task that was awaited here, with its waiters. Only the loop's thread uses it.</summary>
    private (Task Task, List<Action> Waiting)? _gathering;

    /// <summary>The loop whose thread this is; null on other threads.</summary>
    public static EventLoop? Current
    {
        get => s_current;
        protected set => s_current = value;
    }

    /// <summary>Until the result is disposed, the posts of this thread wake no loop. Then each loop is woken once.</summary>
    public static Batch BeginBatch()
    {
        s_isBatching = true;
        return default;
    }

    /// <summary>
    /// Awaits a task that many requests share, without its result or exception. On a loop they continue there, and the task's end costs
    /// one post for all of them. Elsewhere they continue on the thread pool.
    /// </summary>
    public static Resumption After(Task shared) => new(s_current, shared);

    /// <summary>On a loop, lets its other connections go first. Elsewhere it does nothing.</summary>
    public static Resumption AfterOthers() => new(s_current, null);

    /// <summary>Continues on this loop, after its present turn.</summary>
    public Resumption NextTurn() => new(this, null);

    /// <summary>Runs work before the loop takes further events or posts. Only its own thread may call it.</summary>
    public abstract void AtEndOfTurn(Action<object?> work, object? state);

    /// <summary>Runs work on the loop, after what was posted before.</summary>
    public void Post(Action<object?> work, object? state)
    {
        if (!Enqueue(work, state))
            return;
        if (s_isBatching)
            (s_unwoken ??= []).Add(this);
        else
            Wake();
    }

    /// <summary>Adds work. Returns true for the first work after the loop has gone to sleep.</summary>
    protected abstract bool Enqueue(Action<object?> work, object? state);

    /// <summary>Ends the sleep.</summary>
    protected abstract void Wake();

    private void Resume(Action continuation) => Post(static next => ((Action)next!)(), continuation);

    private void ResumeAfter(Task shared, Action continuation)
    {
        if (_gathering?.Task == shared)
        {
            _gathering.Value.Waiting.Add(continuation);
            return;
        }

        List<Action> waiting = [continuation];
        _gathering = (shared, waiting);
        shared.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Resume(() =>
        {
            if (_gathering?.Waiting == waiting)
                _gathering = null;
            waiting.ForEach(Resume);
        }));
    }

    /// <summary>The awaitable of <see cref="After"/> and <see cref="AfterOthers"/>.</summary>
    public readonly struct Resumption : ICriticalNotifyCompletion
    {
        private readonly EventLoop? _loop;
        private readonly Task? _shared;

        internal Resumption(EventLoop? loop, Task? shared) => (_loop, _shared) = (loop, shared);

        public bool IsCompleted => _shared?.IsCompleted ?? _loop is null;

        public Resumption GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation)
        {
            if (_loop is null)
                _shared!.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);
            else if (_shared is null)
                _loop.Resume(continuation);
            else
                _loop.ResumeAfter(_shared, continuation);
        }
    }

    /// <summary>See <see cref="BeginBatch"/>.</summary>
    public readonly struct Batch : IDisposable
    {
        /// <inheritdoc/>
        public void Dispose()
        {
            s_isBatching = false;
            if (s_unwoken is not { Count: > 0 } loops)
                return;
            foreach (EventLoop loop in loops)
                loop.Wake();
            loops.Clear();
        }
    }
}
