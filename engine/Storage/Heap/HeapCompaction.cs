using FASTER.core;
using Session = FASTER.core.ClientSession<long, FASTER.core.SpanByte, int, Praetor.Storage.Heap.HeapOutput, FASTER.core.Empty, Praetor.Storage.Heap.HeapFunctions>;

namespace Praetor.Storage.Heap;

/// <summary>
/// Reclaims the memory and disk space of freed records. When the log is much larger than its live records, the oldest part is scanned, live
/// records move to the tail, and the part is dropped. Runs on its own thread, which starts when it is first needed.
/// </summary>
internal sealed class HeapCompaction(
    FasterKV<long, SpanByte> store, RetryingDevice device, HeapMemory memory, RecordHeapOptions options, Func<Session> newSession)
    : IDisposable
{
    /// <summary>
    /// Number of pages per step. Live records move to the tail at once, and writers wait if the tail runs ahead of the disk. Steps are
    /// therefore short, with pauses between them. FASTER keeps this many pages for reuse; more would become garbage and be allocated again.
    /// </summary>
    public const int StepPages = 4;

    private static readonly TimeSpan s_breath = TimeSpan.FromMilliseconds(5);

    private readonly ManualResetEventSlim _due = new();
    private readonly CancellationTokenSource _stopping = new();
    private Thread? _thread;
    private long _liveBytes;

    /// <summary>Starts compaction if the log is too large for this many live bytes. Writing thread only.</summary>
    public void Consider(long liveBytes)
    {
        Volatile.Write(ref _liveBytes, liveBytes);
        if (_due.IsSet || !IsDue(liveBytes))
            return;
        _due.Set();
        if (_thread is null)
        {
            _thread = new Thread(Run) { Name = "praetor-heap", IsBackground = true };
            _thread.Start();
        }
    }

    /// <summary>Ends the thread after the current step.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _thread?.Join();
        _stopping.Dispose();
        _due.Dispose();
    }

    private bool IsDue(long liveBytes) => store.Log.TailAddress - store.Log.BeginAddress > options.LogBytesFor(liveBytes);

    /// <summary>
    /// Returns the start of a page, which no record crosses. FASTER reads the file only up to this address, and would move a record that
    /// crosses it without its end.
    /// </summary>
    private long EndOfStep()
    {
        // A step mostly begins in the unused end of a page, which does not count.
        long firstPage = (store.Log.BeginAddress + (options.PageBytes / 2)) / options.PageBytes;
        return Math.Min((firstPage + StepPages) * options.PageBytes, store.Log.SafeReadOnlyAddress);
    }

    private void Run()
    {
        using Session session = newSession();
        try
        {
            while (true)
            {
                _due.Wait(_stopping.Token);
                // Reset before checking, so that work that becomes due during the check is not missed.
                _due.Reset();
                while (device.Failure is null && IsDue(Volatile.Read(ref _liveBytes)))
                {
                    PageRetry.Run(options.Memory, EndOfStep(), end => session.Compact(end, CompactionType.Lookup, default(Verified)));
                    store.Log.Truncate();
                    memory.AwaitFile();
                    if (_stopping.Token.WaitHandle.WaitOne(s_breath))
                        return;
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The heap is closed.
        }
        catch (Exception cause)
        {
            // Without compaction the file would grow until the disk is full.
            device.Fail(new IOException($"the heap's scratch file {device.FileName} cannot be compacted: {cause.Message}", cause));
        }
    }

    /// <summary>Checks each record before it moves, because reads from memory do not.</summary>
    private readonly struct Verified : ICompactionFunctions<long, SpanByte>
    {
        public bool IsDeleted(ref long key, ref SpanByte value) =>
            HeapValue.IsIntact(ref value) ? false : throw new InvalidDataException($"record {key} has a wrong checksum");
    }
}
