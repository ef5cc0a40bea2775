namespace Praetor.Api.Logging;

/// <summary>Gives every line to several sinks. Each has a queue and a thread, so a blocked one stops no other. Thread-safe.</summary>
internal sealed class LogQueues : IDisposable
{
    private readonly Stream[] _sinks;
    private readonly LogQueue[] _queues;

    /// <summary>The parameters are those of <see cref="LogQueue"/>.</summary>
    public LogQueues(IEnumerable<Stream> sinks, Func<int, byte[]> describeLoss, TimeProvider time, Action<IOException>? onFailure = null)
    {
        _sinks = [.. sinks];
        _queues = Array.ConvertAll(_sinks, sink => new LogQueue(() => sink, describeLoss, onFailure) { Time = time });
    }

    /// <summary>The sinks that are <see cref="LogQueue.IsBlocked"/>.</summary>
    public IEnumerable<Stream> Blocked => _sinks.Where((_, i) => _queues[i].IsBlocked);

    /// <summary>Queues one line with its newline; never waits for a writer.</summary>
    public void Add(byte[] line)
    {
        foreach (LogQueue queue in _queues)
            queue.Add(line);
    }

    /// <summary>The same for the first sink alone.</summary>
    public void AddToFirst(byte[] line) => _queues[0].Add(line);

    /// <summary>Starts writing.</summary>
    public void Start()
    {
        foreach (LogQueue queue in _queues)
            queue.Start();
    }

    /// <inheritdoc cref="LogQueue.Dispose"/>
    public void Dispose()
    {
        foreach (LogQueue queue in _queues)
            queue.Dispose();
    }
}
