namespace Praetor.Core.Background;

#pragma warning disable RS0030 // The one place in this project that starts threads.

/// <summary>
/// Runs blocking calls in their order, on a bounded number of threads, so that they hold no thread of the shared pool. A thread ends when
/// it has no work. Thread-safe.
/// </summary>
/// <param name="name">The name of the threads.</param>
/// <param name="maxThreads">The most that exist at once.</param>
public sealed class BlockingThreads(string name, int maxThreads)
{
    /// <summary>No call is added to so many.</summary>
    public const int MaxWaiting = 16 * 1024;

    /// <summary>So many threads wait for more work, for <see cref="LingerMs"/>, so that frequent calls start none.</summary>
    private const int MaxIdle = 2;
    private const int LingerMs = 2000;
    private const int StackBytes = 512 * 1024;

    /// <summary>Also the lock for itself and for the counts.</summary>
    private readonly Queue<Action> _waiting = new();
    private int _threads;
    private int _idle;

    /// <summary>The threads that exist now.</summary>
    public int Threads => Volatile.Read(ref _threads);

    /// <summary>True if a further call would wait for an earlier one.</summary>
    public bool IsFull
    {
        get
        {
            lock (_waiting)
                return _waiting.Count >= _idle && _threads >= maxThreads;
        }
    }

    /// <summary>Takes a call, which must not throw. Returns false if too many wait, or if the system gives no thread.</summary>
    public bool TryAdd(Action call)
    {
        lock (_waiting)
        {
            if (_waiting.Count >= _idle && _threads < maxThreads && TryStartThread())
                _threads++;
            if (_threads == 0 || _waiting.Count >= MaxWaiting)
                return false;
            _waiting.Enqueue(call);
            Monitor.Pulse(_waiting);
            return true;
        }
    }

    private bool TryStartThread()
    {
        try
        {
            using var spare = SpareThread.Starting();
            new Thread(Work, StackBytes) { IsBackground = true, Name = name }.UnsafeStart();
            return true;
        }
        catch (Exception refused) when (refused is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }

    private void Work()
    {
        while (Take() is { } call)
        {
            try
            {
                call();
            }
            catch (OutOfMemoryException)
            {
                // It must not end the process. Callers that get no result run into their own deadlines.
            }
        }
    }

    /// <summary>Returns the next call, or null if this thread must end.</summary>
    private Action? Take()
    {
        lock (_waiting)
        {
            if (_waiting.Count == 0 && _idle < MaxIdle)
                Linger();
            if (_waiting.TryDequeue(out Action? call))
                return call;
            _threads--;
            return null;
        }
    }

    private void Linger()
    {
        _idle++;
        try
        {
            Monitor.Wait(_waiting, LingerMs);
        }
        catch (OutOfMemoryException)
        {
            // The thread ends without its wait.
        }

        _idle--;
    }
}
