using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Praetor.Core.Background;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Reads a body that has a claim. Until this is disposed, the budget may end a read that stalls. Not thread-safe.</summary>
internal sealed class ArrivingBody : IDisposable
{
    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and the budget may still cancel it after the disposal.")]
    private readonly CancellationTokenSource _stalled = new();
    private readonly PipeReader _reader;
    private readonly IDisposable _watch;
    private long _arrivedBytes;

    public ArrivingBody(PipeReader reader, RequestBudget.Claim claim)
    {
        _reader = reader;
        _watch = claim.Watch(
            () => Volatile.Read(ref _arrivedBytes), () => Duties.OfProcess.Track("end of a stalled body", _stalled.CancelAsync()));
    }

    /// <summary>Waits for more bytes than have arrived so far.</summary>
    /// <exception cref="RequestsFullException">The budget has ended the body.</exception>
    public async ValueTask<ReadResult> ReadAsync(long arrivedBytes)
    {
        Volatile.Write(ref _arrivedBytes, arrivedBytes);
        try
        {
            return await _reader.ReadAsync(_stalled.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stalled.IsCancellationRequested)
        {
            throw new RequestsFullException("the body of this request has stalled while others needed its memory");
        }
    }

    public void Dispose() => _watch.Dispose();
}
