using System.Buffers;
using System.IO.Pipelines;
using Praetor.Core.State.Uploads;

namespace Praetor.Api.Http.Pipeline;

/// <summary>A request's body that is passed on in pieces. What is read counts as a cost of the client (http-core 1.8). Not thread-safe.</summary>
internal sealed class StreamedBody(ApiRequest request) : PipeReader
{
    private readonly PipeReader _body = request.BodyReader;
    private ReadOnlySequence<byte> _offered;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        // On HTTP/2, a cancelled token would make Kestrel reset the stream, which can destroy the answer.
        ReadResult read;
        using (cancellationToken.Register(_body.CancelPendingRead))
            read = await _body.ReadAsync(CancellationToken.None).ConfigureAwait(false);
        _offered = read.Buffer;
        if (!read.IsCanceled)
            return read;
        _body.AdvanceTo(read.Buffer.Start);
        throw new OperationCanceledException(cancellationToken);
    }

    public override bool TryRead(out ReadResult result) => throw new NotSupportedException("asynchronous only");

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_offered.IsEmpty)
            request.Bill.ReceivedBytes += _offered.Slice(0, consumed).Length;
        _body.AdvanceTo(consumed, examined);
        // What was read ahead of a chunked body has left now, and large writes have limits of their own.
        if (request.Bill.ReceivedBytes > UploadLimits.SmallValueBytes)
            request.Claims.ReleaseBody();
    }

    public override void CancelPendingRead() => _body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _body.Complete(exception);
}
