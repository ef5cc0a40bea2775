using Praetor.Core.Background;

namespace Praetor.Runtime.Outbound;

/// <summary>Runs blocking lookups in their order, on a bounded number of threads. A thread ends when it has no work. Thread-safe.</summary>
internal sealed class LookupLane(int maxThreads)
{
    /// <summary>No lookup is added to so many.</summary>
    public const int MaxWaiting = 16 * 1024;

    /// <summary>So many threads wait for more work, for <see cref="LingerMs"/>, so that frequent lookups start none.</summary>
    private const int MaxIdle = 2;
    private const int LingerMs = 2000;
    private const int StackBytes = 512 * 1024;

    /// <summary>Also the lock for itself and for the counts.</summary>
    private readonly Queue<Action> _waiting = new();
    private int _threads;
    private int _idle;

    /// <summary>The threads that exist now.</summary>
    public int Threads => Volatile.Read(ref _threads);

    /// <summary>True if a further lookup would wait for an earlier one.</summary>
    public bool IsFull
    {
        get
        {
            lock (_waiting)
                return _waiting.Count >= _idle && _threads >= maxThreads;
        }
    }

    /// <summary>Takes a lookup, which must not throw. Returns false if too many wait, or if the system gives no thread.</summary>
    public bool TryAdd(Action lookup)
    {
        lock (_waiting)
        {
            if (_waiting.Count >= _idle && _threads < maxThreads && TryStartThread())
                _threads++;
            if (_threads == 0 || _waiting.Count >= MaxWaiting)
                return false;
            _waiting.Enqueue(lookup);
            Monitor.Pulse(_waiting);
            return true;
        }
    }

    private bool TryStartThread()
    {
        try
        {
            using var spare = SpareThread.Starting();
            new Thread(Work, StackBytes) { IsBackground = true, Name = "name lookup" }.UnsafeStart();
            return true;
        }
        catch (Exception refused) when (refused is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }

    private void Work()
    {
        while (Take() is { } lookup)
        {
            try
            {
                lookup();
            }
            catch (OutOfMemoryException)
            {
                // It must not end the process. Callers that get no result run into their own deadlines.
            }
        }
    }

    /// <summary>Returns the next lookup, or null if this thread must end.</summary>
    private Action? Take()
    {
        lock (_waiting)
        {
            if (_waiting.Count == 0 && _idle < MaxIdle)
                Linger();
            if (_waiting.TryDequeue(out Action? lookup))
                return lookup;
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
