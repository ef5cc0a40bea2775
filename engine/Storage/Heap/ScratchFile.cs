using FASTER.core;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Praetor.Core.Background;

namespace Praetor.Storage.Heap;

/// <summary>
/// The file under the heap of values: one handle for each segment, no sync, and threads of its own. FASTER's own device keeps up to 240
/// handles for a segment, syncs each page, and blocks the shared pool. No caller waits for the disk, except to close it. Thread-safe.
/// </summary>
internal sealed class ScratchFile(string path, ILogger logger) : StorageDeviceBase(path, SectorBytes, Devices.CAPACITY_UNSPECIFIED)
{
    private const uint SectorBytes = 512;
    private const uint Failed = 1;
    private const int ReadThreads = 8;

    /// <summary>The threads whose transfer this thread completes; null on all others.</summary>
    [ThreadStatic]
    private static BlockingThreads? t_completing;

    // One thread, so that a segment is deleted after its last write.
    private readonly BlockingThreads _writer = new("praetor-heap-out", maxThreads: 1);
    private readonly BlockingThreads _readers = new("praetor-heap-in", ReadThreads);
    private readonly Lock _gate = new();
    private readonly Dictionary<int, SafeFileHandle> _segments = [];
    private bool _isClosed;

    public override unsafe void WriteAsync(
        IntPtr sourceAddress, int segmentId, ulong destinationAddress, uint numBytesToWrite, DeviceIOCompletionCallback callback,
        object context) => Transfer(_writer, callback, context, () =>
        {
            var page = new ReadOnlySpan<byte>((void*)sourceAddress, (int)numBytesToWrite);
            RandomAccess.Write(Find(segmentId) ?? Create(segmentId), page, (long)destinationAddress);
            return page.Length;
        });

    public override unsafe void ReadAsync(
        int segmentId, ulong sourceAddress, IntPtr destinationAddress, uint readLength, DeviceIOCompletionCallback callback,
        object context) => Transfer(_readers, callback, context, () =>
        {
            SafeFileHandle segment = Find(segmentId) ?? throw new FileNotFoundException();
            return RandomAccess.Read(segment, new Span<byte>((void*)destinationAddress, (int)readLength), (long)sourceAddress);
        });

    /// <summary>Completes at once, because any reader of the heap may be the caller.</summary>
    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result)
    {
        Run(_writer, () => Delete(segment));
        callback(result);
    }

    /// <summary>Deletes all segments. A transfer that hangs keeps its own handle, and is not awaited.</summary>
    public override void Dispose()
    {
        int[] segments;
        lock (_gate)
        {
            _isClosed = true;
            segments = [.. _segments.Keys];
        }

        Array.ForEach(segments, Delete);
    }

    /// <summary>
    /// If the system gives no thread, the caller does the work. So does a completion that reads the rest of its record: FASTER has given
    /// that read a buffer, and keeps as many as have ever been in use at once.
    /// </summary>
    private void Run(BlockingThreads threads, Action work)
    {
        if ((threads == _readers && t_completing == threads) || !threads.TryAdd(work))
            work();
    }

    private void Transfer(BlockingThreads threads, DeviceIOCompletionCallback callback, object context, Func<int> transfer) =>
        Run(threads, () =>
        {
            uint error = 0;
            int bytes = 0;
            try
            {
                bytes = transfer();
            }
#pragma warning disable CA1031 // FASTER waits for the callback, whatever has failed.
            catch (Exception)
#pragma warning restore CA1031
            {
                error = Failed;
            }

            t_completing = threads;
            try
            {
                callback(error, (uint)bytes, context);
            }
            finally
            {
                t_completing = null;
            }
        });

    private SafeFileHandle? Find(int segment)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            return _segments.GetValueOrDefault(segment);
        }
    }

    private SafeFileHandle Create(int segment)
    {
        string file = GetSegmentFilename(FileName, segment);
        SafeFileHandle handle = File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        DurableFile.MakePrivate(handle);
        bool isClosed;
        lock (_gate)
        {
            _segments[segment] = handle;
            isClosed = _isClosed;
        }

        if (isClosed)
            Delete(segment);
        return handle;
    }

    private void Delete(int segment)
    {
        SafeFileHandle? handle;
        lock (_gate)
        {
            if (!_segments.Remove(segment, out handle))
                return;
        }

        handle.Dispose();
        string file = GetSegmentFilename(FileName, segment);
        try
        {
            File.Delete(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            StorageLog.HeapNotRemoved(logger, file);
        }
    }
}
