using System.Runtime.InteropServices;
using FASTER.core;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;

namespace Praetor.Storage.Heap;

/// <summary>
/// The heap's scratch file on a disk that may be full or fail. FASTER never repeats a failed page write and would wait for it forever. This
/// device therefore repeats it until it succeeds. The page stays in memory, and the heap's writer only blocks when memory is used up.
/// FASTER takes a failed read for a missing record, so the device repeats that, too. If the writer blocks too long, or a read keeps
/// failing, <paramref name="onStuck"/> receives the cause.
/// </summary>
internal sealed class RetryingDevice(IDevice file, TimeProvider time, ILogger logger, Action<IOException> onStuck) : StorageDeviceBase(file.FileName, file.SectorSize, file.Capacity)
{
    /// <summary>Pause before a failed write or read is repeated.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>Maximum number of such pauses for which the heap's writer may wait with the same record.</summary>
    public const int MaxPauses = 10;

    /// <summary>Maximum number of such pauses for a read. The apply loop may be waiting for it.</summary>
    public const int MaxReadPauses = 3;

    private readonly DutyState _writing = new("heap file");
    private readonly Duties _duties = new(time);
    private readonly object _writesGate = new();
    private int _writes;
    private long _writerSteps;
    private int _isFailing;
    private int _isReadFailing;
    private IOException? _failure;

    /// <summary>Why the heap is broken; null while it works. From then on, a record that is not found may exist.</summary>
    public IOException? Failure => Volatile.Read(ref _failure);

    /// <summary>Marks the heap as broken for good, and reports the first cause.</summary>
    public void Fail(IOException cause)
    {
        if (Interlocked.CompareExchange(ref _failure, cause, null) is null && !_duties.Stopping.IsCancellationRequested)
            onStuck(cause);
    }

    /// <summary>
    /// Called by the heap's writer before and after each change. While the count is odd, the writer is working or waiting for memory.
    /// </summary>
    public void CountWriterStep() => Volatile.Write(ref _writerSteps, _writerSteps + 1);

    public override void Initialize(long segmentSize, LightEpoch? epoch = null, bool omitSegmentIdFromFilename = false)
    {
        base.Initialize(segmentSize, epoch, omitSegmentIdFromFilename);
        file.Initialize(segmentSize, epoch, omitSegmentIdFromFilename);
    }

    public override void WriteAsync(
        IntPtr sourceAddress, int segmentId, ulong destinationAddress, uint numBytesToWrite, DeviceIOCompletionCallback callback,
        object context)
    {
        lock (_writesGate)
            _writes++;
        _duties.Track("heap write", WriteAndCountAsync(), isVital: true);

        async Task WriteAndCountAsync()
        {
            try
            {
                await WriteUntilDoneAsync(sourceAddress, segmentId, destinationAddress, numBytesToWrite, callback, context)
                    .ConfigureAwait(false);
            }
            finally
            {
                lock (_writesGate)
                {
                    _writes--;
                    Monitor.PulseAll(_writesGate);
                }
            }
        }
    }

    /// <summary>Blocks until the file has all pages that were given to it. Only for the heap's writer and its compaction.</summary>
    public void AwaitWrites()
    {
        lock (_writesGate)
        {
            while (_writes > 0)
                Monitor.Wait(_writesGate);
        }
    }

    public override void ReadAsync(
        int segmentId, ulong sourceAddress, IntPtr destinationAddress, uint readLength, DeviceIOCompletionCallback callback, object context)
    {
        var read = new PendingRead(segmentId, sourceAddress, destinationAddress, readLength, callback, context);
        // Only the read of a record has a struct as its context. FASTER may issue a read of compaction on any thread, also on this one.
        if (HeapDelivery.IsRunning && context is ValueType)
            CompleteEmpty(read);
        else
            Read(read, pauses: 0);
    }

    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) =>
        file.RemoveSegmentAsync(segment, callback, result);

    /// <summary>Stops repeating failed writes and reads, because their memory is about to be released.</summary>
    public void Close() => _duties.Dispose();

    public override void Dispose()
    {
        Close();
        file.Dispose();
    }

    private string PathOf(int segment) => GetSegmentFilename(FileName, segment);

    private void Read(PendingRead read, int pauses) =>
        file.ReadAsync(read.Segment, read.Source, read.Target, read.Length, (errorCode, bytes, context) =>
        {
            // A read may end early at the end of the file, but never begins there.
            if (errorCode != 0 || bytes == 0)
            {
                _duties.Track("heap read", RepeatAsync(read, pauses), isVital: true);
                return;
            }

            if (pauses > 0)
                Volatile.Write(ref _isReadFailing, 0);
            try
            {
                read.Callback(0, bytes, context);
            }
            catch (OutOfMemoryException exhausted)
            {
                // The reader, which may be apply, would wait forever.
                Fail(new IOException("there is no memory to read the heap's scratch file", exhausted));
            }
        }, read.Context);

    private async Task RepeatAsync(PendingRead read, int pauses)
    {
        if (IsWanted(read) && pauses < MaxReadPauses)
        {
            if (Interlocked.Exchange(ref _isReadFailing, 1) == 0)
                StorageLog.HeapNotRead(logger, PathOf(read.Segment));
            await time.Delay(RetryPause, _duties.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (IsWanted(read))
            {
                Read(read, pauses + 1);
                return;
            }
        }

        if (read.Segment >= StartSegment)
            Fail(new IOException($"the heap's scratch file {PathOf(read.Segment)} cannot be read: check its disk; a restart rebuilds it"));
        CompleteEmpty(read);
    }

    /// <summary>FASTER ignores an error code and parses the buffer. Zeros are an empty part of the log, so it finds no record.</summary>
    private static unsafe void CompleteEmpty(PendingRead read)
    {
        NativeMemory.Clear((void*)read.Target, read.Length);
        read.Callback(0, read.Length, read.Context);
    }

    /// <summary>False if the heap is broken or closed, or if compaction has removed the segment in the meantime.</summary>
    private bool IsWanted(PendingRead read) => Failure is null && !_duties.Stopping.IsCancellationRequested && read.Segment >= StartSegment;

    private async Task WriteUntilDoneAsync(IntPtr source, int segment, ulong target, uint length, DeviceIOCompletionCallback callback, object context)
    {
        long step = 0;
        for (int pauses = 0; !await TryWriteAsync(source, segment, target, length, context).ConfigureAwait(false); pauses++)
        {
            if (Interlocked.Exchange(ref _isFailing, 1) == 0)
                StorageLog.HeapNotWritten(logger, PathOf(segment));
            _writing.Set($"{FileName} cannot be written");
            long before = step;
            step = Volatile.Read(ref _writerSteps);
            if (step != before || step % 2 == 0)
                pauses = 0;
            else if (pauses == MaxPauses)
                onStuck(new IOException($"the heap's scratch file {FileName} cannot be written and memory for values is used up: free space on its disk"));
            await time.Delay(RetryPause, CancellationToken.None).ConfigureAwait(false);
            if (_duties.Stopping.IsCancellationRequested)
            {
                _writing.Set(null);
                return;
            }
        }

        if (Interlocked.Exchange(ref _isFailing, 0) == 1)
            StorageLog.HeapWrittenAgain(logger, FileName);
        _writing.Set(null);
        callback(0, length, context);
    }

    private Task<bool> TryWriteAsync(IntPtr source, int segment, ulong target, uint length, object context)
    {
        var written = new TaskCompletionSource<bool>();
        file.WriteAsync(source, segment, target, length, (errorCode, _, _) => written.SetResult(errorCode == 0), context);
        return written.Task;
    }

    private readonly record struct PendingRead(
        int Segment, ulong Source, IntPtr Target, uint Length, DeviceIOCompletionCallback Callback, object Context);
}
