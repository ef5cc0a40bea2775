using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>The entries of one received message, in arrays that are reused for the next one. Not thread-safe.</summary>
public sealed class ReceivedEntries
{
    private LogEntry[] _entries = new LogEntry[16];
    private EntryShape[] _shapes = new EntryShape[16];

    /// <summary>Size of the whole message, which the entries keep in memory.</summary>
    public int MessageBytes { get; private set; }

    /// <summary>Number of entries in the message.</summary>
    public int Count { get; private set; }

    /// <summary>The entries. Payloads are slices of the message. Valid until <see cref="Clear"/>.</summary>
    public ReadOnlySpan<LogEntry> Entries => _entries.AsSpan(0, Count);

    /// <summary>The entries without payloads, for Raft. Valid until <see cref="Clear"/>.</summary>
    public ReadOnlyMemory<EntryShape> Shapes => _shapes.AsMemory(0, Count);

    /// <summary>Releases everything, so that the arrays can be reused.</summary>
    public void Clear()
    {
        _entries.AsSpan(0, Count).Clear();
        _shapes.AsSpan(0, Count).Clear();
        Count = 0;
        MessageBytes = 0;
    }

    internal void Begin(int count, int messageBytes)
    {
        Clear();
        if (_entries.Length < count)
        {
            Array.Resize(ref _entries, count);
            Array.Resize(ref _shapes, count);
        }

        Count = count;
        MessageBytes = messageBytes;
    }

    internal void SetShape(int place, in EntryShape shape) => _shapes[place] = shape;

    internal void SetEntry(int place, in LogEntry entry) => _entries[place] = entry;
}
