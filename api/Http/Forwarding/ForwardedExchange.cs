using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using Praetor.Api.Http.Connections;
using Praetor.Core;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>A request that another agent has passed on.</summary>
/// <param name="given">The request.</param>
/// <param name="streamHeader">The value of <see cref="HeaderNames.MayStream"/>, if it can be repeated as a stream.</param>
internal abstract class ForwardedExchange(ForwardedRequest given, string? streamHeader) : IExchange
{
    public string Method => given.Method;

    public ReadOnlyMemory<char> Target => given.Target.AsMemory();

    public string? Host => null;

    public HeaderList Headers => given.Headers;

    public int HeadBytes => given.HeadBytes;

    public IPEndPoint? Client { get; } = given.Client is { } address ? new(address, 0) : null;

    public ForwardingAgent Agent { get; } = new(given.Agent, streamHeader is not null, WholeBytesOf(streamHeader));

    public abstract long? ContentLength { get; }

    public abstract PipeReader Body { get; }

    public abstract CancellationToken ClientGone { get; }

    public abstract bool HasStarted { get; }

    public abstract PipeWriter Start(AnswerHead head);

    public abstract void Abort();

    /// <summary>An agent that cannot take a stream names no limit.</summary>
    private static long WholeBytesOf(string? header) =>
        long.TryParse(header, CultureInfo.InvariantCulture, out long bytes) ? bytes : long.MaxValue;
}

/// <summary>A forwarded request whose answer leaves as one frame. Until then another answer can replace it. Dispose it.</summary>
internal sealed class ForwardedCall(ForwardedRequest request, CancellationToken cancellation)
    : ForwardedExchange(request, request.Headers.First(HeaderNames.MayStream)), IDisposable
{
    /// <summary>Longest answer that fits a frame between nodes.</summary>
    public const int MaxBytes = 30 * 1024 * 1024;

    private readonly ReadOnlyMemory<byte> _body = request.Body;
    private Pieces? _pieces;
    private ReadOnlyMemory<byte> _encoded;

    /// <summary>Bytes of the answer's body. They are not kept beyond <see cref="MaxBytes"/>.</summary>
    public long Length { get; private set; }

    /// <summary>True if the answer is the error that no leader was found.</summary>
    public bool HasFoundNoLeader { get; set; }

    /// <summary>True if such a request may go on to another server, whatever it has done here.</summary>
    public bool MayRepeat { get; set; }

    /// <summary>Null unless the sender is a part of this process.</summary>
    public OwnCall? Own { get; init; }

    public override long? ContentLength => _body.Length;

    public override PipeReader Body => field ??= new WholeBody(_body);

    public override CancellationToken ClientGone => cancellation;

    public override bool HasStarted => false;

    public override PipeWriter Start(AnswerHead head) => _pieces ??= new Pieces(this);

    /// <summary>A call does not wait for its client.</summary>
    public override void Abort()
    {
    }

    /// <summary>Takes a whole answer.</summary>
    /// <exception cref="StreamNeededException">It is too long for one message.</exception>
    public void Take(AnswerHead head, ReadOnlyMemory<byte> body)
    {
        if (body.Length > Math.Min(HostShape.Current.MessageBytes, Agent.WholeBytes) && Agent.MayRepeatAsStream)
            throw new StreamNeededException();
        Length = body.Length;
        if (Length <= MaxBytes)
            _encoded = ForwardedCodec.JoinAnswer(head.Status, head.ToList(), body);
    }

    /// <summary>Returns the answer as it travels.</summary>
    public ReadOnlyMemory<byte> Encode(AnswerHead head) =>
        _encoded.IsEmpty ? ForwardedCodec.JoinAnswer(head.Status, head.ToList(), _pieces?.Written.Memory ?? default) : _encoded;

    public void Dispose() => _pieces?.Written.Release();

    /// <summary>A flush never waits, and the bytes stay until they are encoded.</summary>
    private sealed class Pieces(ForwardedCall call) : PipeWriter
    {
        public PooledBuffer Written { get; } = new();

        public override Memory<byte> GetMemory(int sizeHint = 0) => Written.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => Written.GetSpan(sizeHint);

        public override void Advance(int bytes)
        {
            Written.Advance(bytes);
            if ((call.Length += bytes) > MaxBytes)
                Written.Clear();
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<FlushResult>(cancellationToken) : default;

        public override void CancelPendingFlush()
        {
        }

        public override void Complete(Exception? exception = null)
        {
        }
    }
}

/// <summary>A request of a <see cref="StreamForwarder"/>. Its answer is the head with its length in front, then the body.</summary>
internal sealed class StreamedCall(ForwardedRequest request, long? length, Stream body, Stream reply, CancellationTokenSource ended)
    : ForwardedExchange(request, streamHeader: null)
{
    private readonly PipeWriter _output = PipeWriter.Create(reply, new StreamPipeWriterOptions(leaveOpen: true));
    private bool _hasStarted;

    public override long? ContentLength => length;

    public override PipeReader Body { get; } = PipeReader.Create(body);

    public override CancellationToken ClientGone { get; } = ended.Token;

    public override bool HasStarted => _hasStarted;

    public override PipeWriter Start(AnswerHead head)
    {
        _hasStarted = true;
        byte[] encoded = ForwardedCodec.EncodeAnswer(head.Status, head.ToList(), []);
        BinaryPrimitives.WriteInt32LittleEndian(_output.GetSpan(StreamForwarder.HeadLengthBytes), encoded.Length);
        _output.Advance(StreamForwarder.HeadLengthBytes);
        _output.Write(encoded);
        return _output;
    }

    public override void Abort()
    {
        try
        {
            _ = ended.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // The stream has just ended.
        }
    }

    /// <summary>Sends the rest of the answer.</summary>
    public async Task EndAsync()
    {
        await _output.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        await _output.CompleteAsync().ConfigureAwait(false);
    }
}
