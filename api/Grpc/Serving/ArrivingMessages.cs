using System.Buffers;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// Bounds the memory of messages that have arrived in part, and of calls that wait for their request. Flow control does not: the
/// library buffers a whole message before the token is checked. Thread-safe.
/// </summary>
internal sealed class ArrivingMessages(GrpcOptions options)
{
    /// <summary>These bytes of each message do not count, so that long messages cannot block short ones.</summary>
    private const int FreeBytes = 16 * 1024;

    /// <summary>A flag and the length precede each message.</summary>
    private const int PrefixBytes = 5;

    private readonly LinkedList<Body> _unbegun = new();
    private readonly int _maxBytes = options.Host.GrpcArrivingBytes;
    private readonly int _maxFramedBytes = options.Host.GrpcMessageBytes + PrefixBytes;
    private long _heldBytes;

    /// <summary>Returns a body whose bytes count. Call <see cref="Body.End"/> after the call.</summary>
    /// <param name="body">The body of the request.</param>
    /// <param name="isSingle">True if the method takes one message. Its handler begins only after the end of the body.</param>
    /// <param name="abort">Ends the call. At the limit the oldest one goes, because real clients send their request at once.</param>
    public Body Count(PipeReader body, bool isSingle, Action abort)
    {
        var counted = new Body(body, this, isSingle, abort);
        Body? oldest;
        lock (_unbegun)
        {
            oldest = _unbegun.Count >= options.Host.GrpcUnbegunCalls ? _unbegun.First?.Value : null;
            if (oldest is not null)
                _unbegun.RemoveFirst();
            counted.Place = _unbegun.AddLast(counted);
        }

        oldest?.Abort();
        return counted;
    }

    private bool TryAdd(long bytes) => Interlocked.Add(ref _heldBytes, bytes) <= _maxBytes || bytes <= 0;

    /// <summary>The body of one call.</summary>
    internal sealed class Body(PipeReader inner, ArrivingMessages all, bool isSingle, Action abort) : PipeReader, IRequestBodyPipeFeature
    {
        private readonly Lock _gate = new();
        private ReadOnlySequence<byte> _last;
        private long _countedBytes;
        private bool _isRefused;
        private bool _hasEnded;

        public PipeReader Reader => this;

        /// <summary>Its place among the calls that wait for their request; null after that.</summary>
        public LinkedListNode<Body>? Place { get; set; }

        /// <summary>Ends the call, unless its stream may serve another by now.</summary>
        public void Abort()
        {
            lock (_gate)
            {
                if (!_hasEnded && Place is not null)
                    abort();
            }
        }

        /// <summary>Stops counting. A read may still be pending after the handler has ended.</summary>
        public void End()
        {
            lock (_gate)
            {
                Hold(0);
                LeavePlace();
                _hasEnded = true;
            }
        }

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                if (_isRefused)
                    throw GrpcStatus.Of(StatusCode.ResourceExhausted, "too many long messages are arriving at once, try again later");
                ReadResult result = await inner.ReadAsync(cancellationToken).ConfigureAwait(false);
                _last = result.Buffer;
                // The library would decode a single message at once, and keep it uncounted until the end of the body.
                if (!isSingle || result.IsCompleted || result.IsCanceled || _last.Length > all._maxFramedBytes)
                    return result;
                AdvanceTo(_last.Start, _last.End);
            }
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
                if (Place is not null && !_last.Slice(0, consumed).IsEmpty)
                    LeavePlace();
            }

            _last = default;
            inner.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        private void LeavePlace()
        {
            lock (all._unbegun)
                Place?.List?.Remove(Place);
            Place = null;
        }

        private void Hold(long bytes)
        {
            _isRefused |= !all.TryAdd(bytes - _countedBytes);
            _countedBytes = bytes;
        }
    }
}
