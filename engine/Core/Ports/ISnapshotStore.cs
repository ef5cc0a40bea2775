namespace Praetor.Core.Ports;

/// <summary>Metadata of a snapshot.</summary>
/// <param name="Index">Last log index that the snapshot includes.</param>
/// <param name="Term">Term of that entry.</param>
/// <param name="Configuration">The encoded configuration at that index.</param>
public sealed record SnapshotMeta(long Index, long Term, byte[] Configuration);

/// <summary>A snapshot that is being written. Disposing it without <see cref="Commit"/> removes it.</summary>
public interface ISnapshotSink : IDisposable
{
    /// <summary>Receives the bytes of the state; they are compressed and get checksums.</summary>
    Stream Body { get; }

    /// <summary>Makes the snapshot durable and the newest one. Removes old ones.</summary>
    void Commit();
}

/// <summary>A complete snapshot, opened for reading. Damage causes an <see cref="InvalidDataException"/> that names the file.</summary>
public interface ISnapshotSource : IDisposable
{
    /// <summary>Metadata of the snapshot.</summary>
    SnapshotMeta Meta { get; }

    /// <summary>The state's bytes as they were written.</summary>
    Stream Body { get; }

    /// <summary>Length of <see cref="Body"/>.</summary>
    long Bytes { get; }
}

/// <summary>Durable snapshots of the state machine. One writer at a time.</summary>
public interface ISnapshotStore
{
    /// <summary>Starts a new snapshot.</summary>
    ISnapshotSink Create(SnapshotMeta meta);

    /// <summary>
    /// Opens the newest complete snapshot after verifying it; null if there is none. Throws <see cref="InvalidDataException"/> if it is
    /// damaged.
    /// </summary>
    ISnapshotSource? OpenLatest();

    /// <summary>
    /// The same for a start, which reads the snapshot only once: it is verified while its body is read. Damage then makes a read throw
    /// before the last byte, and each later read. <see cref="ISnapshotSource.Bytes"/> is valid once all is read.
    /// </summary>
    /// <param name="progress">Learns on the reader's thread how many of all stored bytes are read.</param>
    ISnapshotSource? OpenForLoading(Action<long, long> progress) => OpenLatest();

    /// <summary>
    /// Stops using the newest snapshot, which is damaged. False, and nothing changes, if the older one and a log that begins at this index
    /// cannot replace it.
    /// </summary>
    bool TrySetAsideLatest(long firstLogIndex) => false;

    /// <summary>May remove an older snapshot, if a log that begins at this index does not reach back to it. Any thread.</summary>
    void RemoveUnreached(long firstLogIndex)
    {
    }
}

/// <summary>Compression of a stream, as used in snapshot files. Closing the results does not close the given streams.</summary>
public interface IStreamCompression
{
    /// <summary>Returns a stream that compresses to <paramref name="destination"/>. Disposing it writes the end mark.</summary>
    Stream Compress(Stream destination);

    /// <summary>
    /// Returns a stream that decompresses <paramref name="source"/>. Malformed input causes an <see cref="InvalidDataException"/>, and
    /// never allocates more than one block.
    /// </summary>
    Stream Decompress(Stream source);
}
