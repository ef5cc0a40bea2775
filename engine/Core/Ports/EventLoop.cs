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

    /// <summary>Runs work on the loop, after the connections that are ready now.</summary>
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
