using System.Globalization;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Ports;

namespace Praetor.Storage.Snapshots;

/// <summary>
/// Snapshots as files <c>&lt;term&gt;-&lt;index&gt;.snapshot</c>; keeps the newest, and the one before while it helps. Each is written
/// under a temporary name and renamed when it is durable, so that an incomplete one is never used.
/// </summary>
public sealed class FileSnapshotStore : ISnapshotStore
{
    /// <summary>An older snapshot above this size goes when the log no longer reaches it, or when a third one is begun.</summary>
    private const long MaxOlderBytes = 4 << 20;

    private const string Extension = ".snapshot";

    private readonly DutyState _removing = new("old snapshots");
    private readonly string _directory;
    private readonly IStreamCompression _compression;
    private readonly ILogger _logger;

    /// <summary>Opens a store and creates its directory if necessary. Deletes incomplete files of a crash.</summary>
    public FileSnapshotStore(string directory, IStreamCompression compression, ILogger logger)
    {
        _directory = directory;
        _compression = compression;
        _logger = logger;
        DurableFile.RecoverDirectory(directory);
    }

    /// <inheritdoc/>
    public ISnapshotSink Create(SnapshotMeta meta)
    {
        RemoveUnreached(long.MaxValue);
        return new SnapshotFileWriter(this, PathOf(meta), meta, _compression);
    }

    /// <inheritdoc/>
    public ISnapshotSource? OpenLatest() => Newest() is { } path ? SnapshotFileReader.Open(path, _compression) : null;

    /// <inheritdoc/>
    public ISnapshotSource? OpenForLoading(Action<long, long> progress) =>
        Newest() is { } path ? SnapshotFileReader.Open(path, _compression, progress) : null;

    /// <inheritdoc/>
    public bool TrySetAsideLatest(long firstLogIndex)
    {
        string[] paths = [.. Paths()];
        if (paths.Length == 0 || (paths.Length > 1 ? IndexOf(paths[1]) : 0) + 1 < firstLogIndex)
            return false;
        DurableFile.Rename(paths[0], Path.Combine(_directory, "damaged"));
        return true;
    }

    /// <inheritdoc/>
    public void RemoveUnreached(long firstLogIndex)
    {
        try
        {
            foreach (string old in Paths().Skip(1))
            {
                if (IndexOf(old) + 1 < firstLogIndex && new FileInfo(old) is { Exists: true, Length: > MaxOlderBytes })
                    Remove(old);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            StorageLog.SnapshotNotRemoved(_logger, _directory, failure.Message);
        }
    }

    /// <summary>Renames a finished file and makes it the newest snapshot.</summary>
    internal void Adopt(string temporary, string path)
    {
        DurableFile.Rename(temporary, path);
        foreach (string old in Paths().Skip(2))
            Remove(old);
    }

    /// <summary>An old snapshot that stays, or that a power loss brings back, is never used. The next snapshot removes it.</summary>
    private void Remove(string old)
    {
        try
        {
            File.Delete(old);
            StorageLog.SnapshotRemoved(_logger, old);
            _removing.Set(null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            StorageLog.SnapshotNotRemoved(_logger, old, failure.Message);
            _removing.Set(failure.Message);
        }
    }

    private static long IndexOf(string path) =>
        long.TryParse(Path.GetFileNameWithoutExtension(path).Split('-')[^1], CultureInfo.InvariantCulture, out long index) ? index : 0;

    private string? Newest() => Paths().FirstOrDefault();

    private IEnumerable<string> Paths() => Directory.EnumerateFiles(_directory, "*" + Extension).OrderDescending(StringComparer.Ordinal);

    // Twenty digits each, so that names sort by term and index.
    private string PathOf(SnapshotMeta meta) =>
        Path.Combine(_directory, string.Create(CultureInfo.InvariantCulture, $"{meta.Term:d20}-{meta.Index:d20}{Extension}"));
}
