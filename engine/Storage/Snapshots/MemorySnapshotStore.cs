using Praetor.Core;
using Praetor.Core.Ports;

namespace Praetor.Storage.Snapshots;

/// <summary>The in-memory snapshot store; keeps only the newest snapshot.</summary>
/// <param name="hasRoom">False while the heap cannot take more. A snapshot then fails, as on a full disk. Optional.</param>
public sealed class MemorySnapshotStore(Func<bool>? hasRoom = null) : ISnapshotStore
{
    private const int ChunkBytes = 64 * 1024;

    private readonly Func<bool>? _hasRoom = hasRoom;
    private Snapshot? _latest;

    /// <inheritdoc/>
    public ISnapshotSink Create(SnapshotMeta meta) => new Sink(this, meta);

    /// <inheritdoc/>
    public ISnapshotSource? OpenLatest() => _latest is { } latest ? new Source(latest) : null;

    private sealed record Snapshot(SnapshotMeta Meta, List<byte[]> Chunks, long Bytes);

    private sealed class Sink(MemorySnapshotStore store, SnapshotMeta meta) : SequentialStream, ISnapshotSink
    {
        private readonly List<byte[]> _chunks = [];
        private long _bytes;

        public Stream Body => this;

        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (store._hasRoom?.Invoke() == false)
                throw new IOException("the agent is low on memory for a snapshot");
            for (int at = 0; at < buffer.Length; at += ChunkBytes)
                _chunks.Add(buffer.Slice(at, Math.Min(ChunkBytes, buffer.Length - at)).ToArray());
            _bytes += buffer.Length;
        }

        public void Commit()
        {
            // A local snapshot may complete after a newer one has arrived from a leader.
            if (store._latest is not { } latest || (meta.Term, meta.Index).CompareTo((latest.Meta.Term, latest.Meta.Index)) >= 0)
                store._latest = new Snapshot(meta, _chunks, _bytes);
        }
    }

    private sealed class Source(Snapshot snapshot) : SequentialStream, ISnapshotSource
    {
        private ReadOnlyMemory<byte> _unread;
        private int _next;

        public SnapshotMeta Meta => snapshot.Meta;

        public Stream Body => this;

        public long Bytes => snapshot.Bytes;

        public override bool CanRead => true;

        public override int Read(Span<byte> buffer)
        {
            if (_unread.IsEmpty && _next < snapshot.Chunks.Count)
                _unread = snapshot.Chunks[_next++];
            int count = Math.Min(buffer.Length, _unread.Length);
            _unread.Span[..count].CopyTo(buffer);
            _unread = _unread[count..];
            return count;
        }
    }
}
