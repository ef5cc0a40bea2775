using System.Buffers;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// Bounds the memory of messages that have arrived in part. Flow control does not: the library buffers a whole message before
/// the token is checked. Thread-safe.
/// </summary>
internal sealed class ArrivingMessages(int maxBytes)
{
    /// <summary>These bytes of each message do not count, so that long messages cannot block short ones.</summary>
    private const int FreeBytes = 16 * 1024;

    private long _heldBytes;

    /// <summary>Returns a body whose bytes count. Call <see cref="Body.End"/> after the call.</summary>
    public Body Count(PipeReader body) => new(body, this);

    private bool TryAdd(long bytes) => Interlocked.Add(ref _heldBytes, bytes) <= maxBytes || bytes <= 0;

    /// <summary>The body of one call.</summary>
    internal sealed class Body(PipeReader inner, ArrivingMessages all) : PipeReader, IRequestBodyPipeFeature
    {
        private readonly Lock _gate = new();
        private ReadOnlySequence<byte> _last;
        private long _countedBytes;
        private bool _isRefused;
        private bool _hasEnded;

        public PipeReader Reader => this;

        /// <summary>Stops counting. A read may still be pending after the handler has ended.</summary>
        public void End()
        {
            lock (_gate)
            {
                Hold(0);
                _hasEnded = true;
            }
        }

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            if (_isRefused)
                throw GrpcStatus.Of(StatusCode.ResourceExhausted, "too many long messages are arriving at once, try again later");
            ReadResult result = await inner.ReadAsync(cancellationToken).ConfigureAwait(false);
            _last = result.Buffer;
            return result;
        }

        public override bool TryRead(out ReadResult result)
        {
            bool isRead = inner.TryRead(out result);
            _last = result.Buffer;
            return isRead;
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            lock (_gate)
            {
                if (!_hasEnded)
                    Hold(Math.Max(0, _last.Slice(consumed, examined).Length - FreeBytes));
            }

            _last = default;
            inner.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        private void Hold(long bytes)
        {
            _isRefused |= !all.TryAdd(bytes - _countedBytes);
            _countedBytes = bytes;
        }
    }
}
