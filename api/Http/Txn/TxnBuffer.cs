using System.Buffers;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.State.Uploads;
using Praetor.Runtime;

namespace Praetor.Api.Http.Txn;

/// <summary>
/// The body of a transaction. Rights can only be checked when all of it is in memory, so bytes beyond the default limit come from a common
/// budget, as they arrive. Keep it until the transaction is answered. Not thread-safe.
/// </summary>
internal sealed class TxnBuffer(OutputBudget budget) : IBufferWriter<byte>, IDisposable
{
    private readonly PooledBuffer _bytes = new();
    private int _reserved;

    public ReadOnlySpan<byte> Span => _bytes.Span;

    /// <exception cref="OverloadedException">The budget is used up.</exception>
    public void Advance(int count)
    {
        _bytes.Advance(count);
        if (_bytes.Length > UploadLimits.SmallValueBytes)
            _reserved += budget.Reserve(count) == count ? count : throw new OverloadedException();
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => _bytes.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _bytes.GetSpan(sizeHint);

    public void Dispose()
    {
        _bytes.Dispose();
        budget.Return(_reserved);
        _reserved = 0;
    }
}
