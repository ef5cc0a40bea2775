using System.Runtime.InteropServices;
using FASTER.core;
using Praetor.Core.Ports;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.Storage;

public sealed class RecordHeapOnFailingDiskTests : IDisposable
{
    private const int RecordBytes = 1000;
    private const int CompactedBytes = 1200 << 10;

    private readonly TemporaryDirectory _directory = new();
    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();
    private readonly TaskCompletionSource<IOException> _stuck = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FailingDevice _disk;
    private readonly FasterRecordHeap _heap;

    public RecordHeapOnFailingDiskTests()
    {
        _disk = new FailingDevice(new ScratchFile(Path.Combine(_directory.Path, "records"), _log));
        var options = new RecordHeapOptions(LeastMemoryBytes: 1 << 20, MostMemoryBytes: 1 << 20, PageBytes: 64 << 10);
        _heap = new FasterRecordHeap(_disk, options, _time, _log, cause => _stuck.TrySetResult(cause));
    }

    public void Dispose()
    {
        _heap.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Writes_blocked_by_a_full_disk_continue_without_loss_when_space_is_free()
    {
        _disk.IsFull = true;
        Task writes = Task.Run(() => Put(3000));
        await _log.UntilAsync("cannot be written");
        _disk.IsFull = false;
        await PassTimeUntilAsync(() => writes.IsCompleted);
        await writes;

        Assert.True(_log.Contains("written again"));
        for (int i = 1; i <= 3000; i++)
            Assert.Equal(RandomBytes.Of(RecordBytes, i), await RecordHeapConformance.ReadAsync(_heap, i));
    }

    [Fact]
    public async Task A_write_blocked_too_long_by_a_full_disk_is_reported()
    {
        _disk.IsFull = true;
        Task writes = Task.Run(() => Put(3000));
        await PassTimeUntilAsync(() => _stuck.Task.IsCompleted);

        Assert.False(writes.IsCompleted);
        Assert.Contains("free space", (await _stuck.Task).Message, StringComparison.Ordinal);
        _disk.IsFull = false;
        await PassTimeUntilAsync(() => writes.IsCompleted);
    }

    [Fact]
    public async Task A_full_disk_does_not_stop_writes_while_memory_is_available()
    {
        _disk.IsFull = true;
        Put(500);
        await PassTimeUntilAsync(() => _disk.Refused > 100 * RetryingDevice.MaxPauses);

        Assert.False(_stuck.Task.IsCompleted);
        Put(600, first: 501);
    }

    [Fact]
    public async Task A_comparison_waits_for_a_read_that_fails_briefly_and_gives_the_true_answer()
    {
        Put(3000);
        _disk.IsUnreadable = true;
        Task<bool> holds = Task.Run(() => ((IRecordHeap)_heap).Holds(1, RandomBytes.Of(RecordBytes, 1)));
        await _log.UntilAsync($"cannot be read, trying again: path={_disk.FileName}.0");
        _disk.IsUnreadable = false;
        await PassTimeUntilAsync(() => holds.IsCompleted);

        Assert.True(await holds);
        Assert.False(_stuck.Task.IsCompleted);
    }

    [Fact]
    public async Task A_read_that_keeps_failing_is_an_error_and_is_reported()
    {
        Put(3000);
        _disk.IsUnreadable = true;
        Task read = _heap.ReadAsync(1, CancellationToken.None).AsTask();
        await PassTimeUntilAsync(() => read.IsCompleted);

        Assert.Contains(_disk.FileName, (await Assert.ThrowsAsync<IOException>(() => read)).Message, StringComparison.Ordinal);
        Assert.Contains(_disk.FileName, (await _stuck.Task).Message, StringComparison.Ordinal);
        Assert.Throws<IOException>(() => ((IRecordHeap)_heap).Holds(2, RandomBytes.Of(RecordBytes, 2)));
        await Assert.ThrowsAsync<IOException>(async () => await _heap.ReadPartAsync(3, 0, CancellationToken.None));
    }

    [Fact]
    public async Task A_file_that_was_cut_short_is_an_error()
    {
        Put(3000);
        _disk.IsCutShort = true;
        Task read = _heap.ReadAsync(1, CancellationToken.None).AsTask();
        await PassTimeUntilAsync(() => read.IsCompleted);

        await Assert.ThrowsAsync<IOException>(() => read);
    }

    [Theory]
    [InlineData(0, RecordBytes, "is missing")]
    [InlineData(0, 100_000, "is missing")]
    [InlineData(400, RecordBytes, "does not match its checksum")]
    public async Task A_record_that_the_disk_has_erased_or_changed_is_an_error_and_is_reported(int intactBytes, int length, string reason)
    {
        _heap.Put(1, RandomBytes.Of(length, 1));
        Put(3000, first: 2);
        _disk.IntactBytes = intactBytes;

        await Assert.ThrowsAsync<IOException>(async () => await _heap.ReadPartAsync(1, 0, CancellationToken.None));

        Assert.Contains(reason, (await _stuck.Task).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0x3a)]
    [InlineData(0x7a)]
    [InlineData(0xff)]
    public async Task A_garbled_head_is_reported_as_damage(byte filler)
    {
        Put(3000);
        // FASTER's first record begins at byte 64, with its header and its key.
        _disk.IntactBytes = 64 + 16;
        _disk.Filler = filler;

        await Assert.ThrowsAsync<IOException>(async () => await _heap.ReadAsync(1, CancellationToken.None));

        Assert.Contains("garbled length", (await _stuck.Task).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Compaction_reports_a_damaged_record_instead_of_moving_it_into_memory()
    {
        Put(3000);
        _disk.IntactBytes = 400;
        Free(11, 3000);

        Assert.Contains("wrong checksum", (await _stuck.Task.WaitAsync(TimeSpan.FromMinutes(1))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Compaction_continues_without_loss_after_a_read_that_fails_briefly()
    {
        Put(3000);
        _disk.IsUnreadable = true;
        Free(11, 3000);
        await _log.UntilAsync("cannot be read");
        _disk.IsUnreadable = false;
        await PassTimeUntilAsync(() => _heap.LogBytes < CompactedBytes);

        for (int i = 1; i <= 10; i++)
            Assert.Equal(RandomBytes.Of(RecordBytes, i), await RecordHeapConformance.ReadAsync(_heap, i));
    }

    [Fact]
    public async Task A_compaction_that_cannot_read_is_reported_and_no_record_counts_as_missing()
    {
        Put(3000);
        _disk.IsUnreadable = true;
        Free(11, 3000);
        await PassTimeUntilAsync(() => _stuck.Task.IsCompleted);

        await Assert.ThrowsAsync<IOException>(async () => await _heap.ReadAsync(1, CancellationToken.None));
    }

    [Fact]
    public async Task A_record_that_compaction_moves_during_its_read_is_found()
    {
        Put(3000);
        _disk.IsUnreadable = true;
        Task<byte[]?> read = _heap.ReadAsync(1, CancellationToken.None).AsTask();
        _disk.IsUnreadable = false;
        // The read waits for its next attempt, because the time stands still.
        Free(11, 3000);
        await PassTimeUntilAsync(() => _heap.LogBytes < CompactedBytes, step: TimeSpan.Zero);
        await PassTimeUntilAsync(() => read.IsCompleted);

        Assert.Equal(RandomBytes.Of(RecordBytes, 1), await read);
    }

    [Fact]
    public void A_read_that_takes_only_memory_leaves_the_disk_alone()
    {
        Put(3000);
        _disk.IsUnreadable = true;

        Assert.Equal(RecordRead.OnDisk, TryRead(1));

        Assert.False(_log.Contains("cannot be read"));
    }

    /// <summary>FASTER lets any thread issue the reads of compaction.</summary>
    [Fact]
    public async Task Compaction_loses_nothing_beside_such_reads()
    {
        Put(20_000);
        using var end = new CancellationTokenSource();
        Task reads = Task.Factory.StartNew(() =>
        {
            while (!end.IsCancellationRequested)
                TryRead(20_000);
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        foreach (int first in Enumerable.Range(0, 400).Select(static group => (50 * group) + 1))
            Free(first, first + 48);
        await PassTimeUntilAsync(() => _heap.LogBytes < 2 * CompactedBytes, step: TimeSpan.Zero);
        await end.CancelAsync();
        await reads;

        for (int i = 50; i <= 20_000; i += 50)
            Assert.Equal(RandomBytes.Of(RecordBytes, i), await RecordHeapConformance.ReadAsync(_heap, i));
    }

    private RecordRead TryRead(long version)
    {
        Ignoring reader = default;
        return _heap.TryRead(version, ref reader);
    }

    private void Free(int first, int last)
    {
        for (int i = first; i <= last; i++)
            _heap.Free(i);
    }

    private void Put(int last, int first = 1)
    {
        for (int i = first; i <= last; i++)
            _heap.Put(i, RandomBytes.Of(RecordBytes, i));
    }

    private async Task PassTimeUntilAsync(Func<bool> isDone, TimeSpan? step = null)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!isDone())
        {
            _time.Advance(step ?? RetryingDevice.RetryPause);
            await Task.Delay(1, limit.Token);
        }
    }

    private readonly struct Ignoring : IRecordReader
    {
        public void OnRecord(ReadOnlySpan<byte> record)
        {
        }
    }

    /// <summary>A file on a disk that takes nothing while it is full, and gives nothing while it is unreadable.</summary>
    private sealed class FailingDevice(IDevice file) : StorageDeviceBase(file.FileName, file.SectorSize, file.Capacity)
    {
        private const uint ReadError = 5;
        private const uint NoSpace = 28;
        private int _refused;

        public volatile bool IsFull;
        public volatile bool IsUnreadable;
        public volatile bool IsCutShort;

        /// <summary>Each read gives <see cref="Filler"/> after so many bytes. Optional.</summary>
        public int? IntactBytes { get; set; }

        public byte Filler { get; set; }

        public int Refused => Volatile.Read(ref _refused);

        public override void Initialize(long segmentSize, LightEpoch? epoch = null, bool omitSegmentIdFromFilename = false)
        {
            base.Initialize(segmentSize, epoch, omitSegmentIdFromFilename);
            file.Initialize(segmentSize, epoch, omitSegmentIdFromFilename);
        }

        public override void WriteAsync(
            IntPtr sourceAddress, int segmentId, ulong destinationAddress, uint numBytesToWrite, DeviceIOCompletionCallback callback,
            object context)
        {
            if (!IsFull)
            {
                file.WriteAsync(sourceAddress, segmentId, destinationAddress, numBytesToWrite, callback, context);
                return;
            }

            Interlocked.Increment(ref _refused);
            callback(NoSpace, 0, context);
        }

        public override void ReadAsync(
            int segmentId, ulong sourceAddress, IntPtr destinationAddress, uint readLength, DeviceIOCompletionCallback callback,
            object context)
        {
            if (IsUnreadable)
                callback(ReadError, 0, context);
            else if (IsCutShort)
                callback(0, 0, context);
            else
                file.ReadAsync(segmentId, sourceAddress, destinationAddress, readLength, Deliver, context);

            void Deliver(uint error, uint bytes, object state)
            {
                if (IntactBytes is { } intact)
                    Marshal.Copy(Enumerable.Repeat(Filler, (int)readLength).ToArray(), 0,
                        destinationAddress + intact, (int)readLength - intact);
                callback(error, bytes, state);
            }
        }

        public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) =>
            file.RemoveSegmentAsync(segment, callback, result);

        public override void Dispose() => file.Dispose();
    }
}
