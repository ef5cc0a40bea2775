namespace Praetor.Api.Logging;

/// <summary>
/// Takes finished lines from any thread and writes them on a thread of its own, so that a slow reader of standard output never stalls the agent.
/// Bounded: when it is full, new lines are dropped and counted. Lines queued before <see cref="Start"/> wait for it. Thread-safe.
/// </summary>
/// <param name="sinkNow">Returns the sink, or null. The writer calls it for each batch, so the sink may be opened late.</param>
/// <param name="describeLoss">Renders the line that tells how many were dropped.</param>
/// <param name="onFailure">Called when the sink cannot be written; null for the agent's own log, which has nowhere to tell it.</param>
internal sealed class LogQueue(Func<Stream?> sinkNow, Func<int, byte[]> describeLoss, Action<IOException>? onFailure = null)
    : IDisposable
{
    /// <summary>Lines held at most: about a second of a very talkative agent.</summary>
    private const int Capacity = 8192;

    /// <summary>No line is added to so many bytes. The writer may hold as much again.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    private const long NotWriting = long.MinValue;

    /// <summary>How long the process waits at exit for a reader that does not read.</summary>
    private static readonly TimeSpan s_drainLimit = TimeSpan.FromSeconds(2);

    /// <summary>A sink is blocked if one write takes so long.</summary>
    private static readonly TimeSpan s_blockedAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _signal = new(0);
    private Queue<byte[]> _waiting = new();
    private Queue<byte[]> _spare = new();
    private int _waitingBytes;
    private int _lost;
    private bool _closed;
    private Thread? _writer;

    /// <summary>When the write under way began.</summary>
    private long _writingSince = NotWriting;

    /// <summary>The clock of <see cref="IsBlocked"/>.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>True while a write has waited for some seconds.</summary>
    public bool IsBlocked =>
        Volatile.Read(ref _writingSince) is not NotWriting and var since && Time.GetElapsedTime(since) >= s_blockedAfter;

    /// <summary>True once the sink is no longer written.</summary>
    public bool HasEnded => _closed && _writer?.IsAlive != true;

    /// <summary>Queues one line with its newline; never waits for the writer.</summary>
    public void Add(byte[] line)
    {
        lock (_gate)
        {
            if (_closed)
                return;
            if (_waiting.Count >= Capacity || _waitingBytes >= MaxBytes)
            {
                _lost++;
                return;
            }

            _waiting.Enqueue(line);
            _waitingBytes += line.Length;
            if (_waiting.Count > 1)
                return;
        }

        _signal.Release();
    }

    /// <summary>Starts writing.</summary>
    public void Start()
    {
        var writer = new Thread(Write) { IsBackground = true, Name = "log" };
        writer.Start();
        // Only now: a thread that the system has refused cannot be joined.
        _writer = writer;
    }

    /// <summary>Writes what is queued and stops; what a stuck reader does not take in time is given up.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_closed)
                return;
            _closed = true;
        }

        _signal.Release();
        // Without a writer nothing was ever shown: whoever closes early still gets the lines.
        if (_writer is null)
            Write();
        else
            _writer.Join(s_drainLimit);
    }

    private void Write()
    {
        using var batch = new MemoryStream();
        while (true)
        {
            _signal.Wait();
            var (lines, lost, closed) = Take();
            Volatile.Write(ref _writingSince, Time.GetTimestamp());
            if (TryJoin(lines, lost, batch))
                WriteToSink(batch.GetBuffer().AsSpan(0, (int)batch.Length));
            Volatile.Write(ref _writingSince, NotWriting);
            if (closed)
                return;
        }
    }

    /// <summary>Moves the lines into the batch. Without memory for that, they count as lost.</summary>
    private bool TryJoin(Queue<byte[]> lines, int lost, MemoryStream batch)
    {
        try
        {
            batch.SetLength(0);
            foreach (byte[] line in lines)
                batch.Write(line);
            if (lost > 0)
                batch.Write(describeLoss(lost));
            return true;
        }
        catch (OutOfMemoryException)
        {
            lock (_gate)
                _lost += lost + lines.Count;
            return false;
        }
        finally
        {
            lines.Clear();
        }
    }

    private (Queue<byte[]> Lines, int Lost, bool Closed) Take()
    {
        lock (_gate)
        {
            (_waiting, _spare) = (_spare, _waiting);
            var lost = _lost;
            (_lost, _waitingBytes) = (0, 0);
            return (_spare, lost, _closed);
        }
    }

    private void WriteToSink(ReadOnlySpan<byte> bytes)
    {
        if (sinkNow() is not { } sink)
            return;
        try
        {
            sink.Write(bytes);
            sink.Flush();
        }
        catch (Exception failure)
        {
            // A closed pipe or a full disk must not take the agent down.
            onFailure?.Invoke(failure as IOException ?? new IOException(failure.Message, failure));
        }
    }
}
