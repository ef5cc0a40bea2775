using Microsoft.Extensions.Logging;

namespace Praetor.Storage;

/// <summary>Log events of storage.</summary>
internal static partial class StorageLog
{
    [LoggerMessage(200, LogLevel.Warning, "log tail cut at the last good batch: segment={Path} byte={Offset} last_index={LastIndex}")]
    public static partial void TailCut(ILogger logger, string path, long offset, long lastIndex);

    [LoggerMessage(201, LogLevel.Debug, "old snapshot removed: path={Path}")]
    public static partial void SnapshotRemoved(ILogger logger, string path);

    [LoggerMessage(202, LogLevel.Error, "the heap's scratch file cannot be written, trying again every second; is the disk full? path={Path}")]
    public static partial void HeapNotWritten(ILogger logger, string path);

    [LoggerMessage(203, LogLevel.Information, "the heap's scratch file is written again: path={Path}")]
    public static partial void HeapWrittenAgain(ILogger logger, string path);

    [LoggerMessage(204, LogLevel.Error, "the heap's scratch file cannot be read, trying again: path={Path}")]
    public static partial void HeapNotRead(ILogger logger, string path);

    [LoggerMessage(205, LogLevel.Warning, "a part of the heap's scratch file cannot be deleted and stays until the restart: path={Path}")]
    public static partial void HeapNotRemoved(ILogger logger, string path);

    [LoggerMessage(206, LogLevel.Warning, "old snapshot cannot be removed: path={Path} error={Error}")]
    public static partial void SnapshotNotRemoved(ILogger logger, string path, string error);
}
