using Praetor.Core.Ports;
using Praetor.Storage.Heap;

namespace Praetor.Tests.Runtime;

/// <summary>A heap in memory that can hold its writer back: the server then applies nothing, and does everything else.</summary>
internal sealed class HeldHeap : IRecordHeap
{
    private readonly MemoryRecordHeap _heap = new();
    private readonly ManualResetEventSlim _mayWrite = new(initialState: true);
    private readonly TaskCompletionSource _writerWaits = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a write is first held back.</summary>
    public Task WriterWaits => _writerWaits.Task;

    public long Count => _heap.Count;

    public long LiveBytes => _heap.LiveBytes;

    /// <summary>Holds writes back until disposed.</summary>
    public IDisposable Hold()
    {
        _mayWrite.Reset();
        return new Release(_mayWrite);
    }

    public void Put(long version, ReadOnlySpan<byte> record)
    {
        if (!_mayWrite.IsSet)
            _writerWaits.TrySetResult();
        _mayWrite.Wait();
        _heap.Put(version, record);
    }

    public void Append(long version, ReadOnlySpan<byte> bytes) => _heap.Append(version, bytes);

    public ValueTask<ReadOnlyMemory<byte>> ReadPartAsync(long version, int number, CancellationToken cancellation) => _heap.ReadPartAsync(version, number, cancellation);

    public int LengthOf(long version) => _heap.LengthOf(version);

    public void Free(long version) => _heap.Free(version);

    public RecordRead TryRead<TReader>(long version, ref TReader reader)
        where TReader : struct, IRecordReader => _heap.TryRead(version, ref reader);

    public ValueTask<byte[]?> ReadAsync(long version, CancellationToken cancellation) => _heap.ReadAsync(version, cancellation);

    public void Dispose()
    {
        _mayWrite.Set();
        _heap.Dispose();
    }

    private sealed class Release(ManualResetEventSlim mayWrite) : IDisposable
    {
        public void Dispose() => mayWrite.Set();
    }
}
