namespace Praetor.Runtime.Consensus;

/// <summary>
/// A background loop on its own thread with an inbox guarded by <see cref="Gate"/>. Items that arrive while the loop works form its next
/// batch. If the loop throws, <paramref name="onDeath"/> receives the exception.
/// </summary>
internal abstract class LoopThread(string name, Action<Exception> onDeath) : IDisposable
{
    private readonly ThreadParker _parker = new();
    private Thread? _thread;

    /// <summary>Guards the inbox. After adding an item, release the gate and call <see cref="Wake"/>.</summary>
    protected Lock Gate { get; } = new();

    /// <summary>Set under <see cref="Gate"/> when the loop must end.</summary>
    protected bool Stopping { get; private set; }

    /// <inheritdoc cref="ThreadParker.IsAsleep"/>
    protected bool IsAsleep => _parker.IsAsleep;

    /// <summary>Starts the thread.</summary>
    public void Start()
    {
        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>Stops the loop and waits for its end.</summary>
    public void Dispose()
    {
        lock (Gate)
            Stopping = true;
        Wake();
        if (_thread is { } thread && thread != Thread.CurrentThread)
            thread.Join();
    }

    /// <summary>Wakes the loop after an item was added. Any thread.</summary>
    protected void Wake() => _parker.Unpark();

    /// <summary>Releases <see cref="Gate"/>, sleeps until woken or timed out, and takes the gate again. May return early.</summary>
    /// <returns>False if the timeout has passed.</returns>
    protected bool Sleep(int milliseconds = Timeout.Infinite)
    {
        Gate.Exit();
        try
        {
            return _parker.Park(milliseconds);
        }
        finally
        {
            Gate.Enter();
        }
    }

    /// <summary>The body of the loop; returns when <see cref="Stopping"/> is set.</summary>
    protected abstract void Loop();

    private void Run()
    {
        try
        {
            Loop();
        }
#pragma warning disable CA1031 // Every exception must reach the owner. A server without this loop would look alive but do no work.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            onDeath(cause);
        }
    }
}
