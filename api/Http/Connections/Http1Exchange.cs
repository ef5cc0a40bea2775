using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.ObjectPool;
using Praetor.Core;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Connections;

/// <summary>One request of HTTP/1.1 and its answer. It comes from a pool, and belongs to a connection only for that time.</summary>
internal sealed class Http1Exchange(ApiServices services, Http1Policy policy, ObjectPool<Http1Exchange> pool) : IExchange, IDisposable
{
    /// <summary>A parser remembers the last headers. With one for each thread, waiting requests share those strings.</summary>
    [ThreadStatic]
    private static HeadParser? s_parser;

    private readonly RequestHead _head = new();
    private Http1Output? _output;
    private Http1Input _input = null!;
    private PipeReader? _body;
    private bool _isBroken;

    public ApiRequest Request { get; } = new(services);

    /// <summary>The body, unless all of it has arrived with the head.</summary>
    public Http1Body? Arriving { get; private set; }

    /// <summary>True if the connection ends after the answer.</summary>
    public bool Closes { get => _head.Closes; set => _head.Closes = value; }

    public string Method => _head.Method;

    public ReadOnlyMemory<char> Target => _head.TargetChars;

    public string? Host => _head.Host;

    public HeaderList Headers => _head.Headers;

    public long? ContentLength => _head.ContentLength;

    public int HeadBytes { get; private set; }

    public bool MayWaitUnread => true;

    public PipeReader Body => _body ??= OpenBody();

    public IPEndPoint? Client => _input.Socket.Client;

    public Socket? OwnSocket => _input.Socket.Socket;

    public CancellationToken ClientGone => _input.Socket.Gone;

    public bool HasStarted { get; private set; }

    /// <summary>True if the answer has the length that it has announced.</summary>
    public bool IsAnswered => HasStarted && Output.IsWhole;

    private Http1Output Output => _output ??= new(_head);

    private int WholeBodyBytes => (int)(ContentLength ?? 0);

    /// <summary>Takes the next head from the input. Returns false if it is not complete.</summary>
    /// <exception cref="BadMessageException">It is refused.</exception>
    public bool TryBegin(Http1Input input, ref int searched)
    {
        HeadParser parser = s_parser?.Policy == policy ? s_parser : s_parser = new HeadParser(policy);
        // The parser passes over some empty lines. Dropped here, any number of them takes no memory.
        if (input.Span is [(byte)'\r' or (byte)'\n', ..] bytes)
            input.Consume(bytes.Length - bytes.TrimStart("\r\n"u8).Length);
        int length = parser.Parse(input.Span, ref searched, _head);
        if (length == 0)
            return false;
        if (Target.Span is not ['/', ..] && !IsOtherForm(Target.Span))
            throw new BadMessageException("malformed request target");
        input.Consume(HeadBytes = length);
        _input = input;
        if (_head.IsChunked || ContentLength > input.Span.Length)
            Arriving = new Http1Body(input, BodyDecoder.For(_head, policy));
        return true;
    }

    /// <summary>The forms of a target beside a path (RFC 9112 3.2).</summary>
    private bool IsOtherForm(ReadOnlySpan<char> target) =>
        target is "*" ? Method == "OPTIONS" : IsAbsolute(target) || (Method == "CONNECT" && target.Contains(':') && !target.Contains('/'));

    public PipeWriter Start(AnswerHead head)
    {
        // A client that waits for status 100 may or may not send its body now.
        Closes |= Arriving is { HasFailed: true } || (Arriving is not null && _body is null && _head.ExpectsContinue);
        Closes |= _input.IsDraining;
        HasStarted = true;
        Output.Start(_input.Socket, head, services.Time);
        return Output;
    }

    public void Trim() => _output = HasStarted || Arriving is not null ? _output : null;

    public void Abort() => _input.Socket.Abort();

    /// <summary>The timer holds the socket, because this object may serve another client when it fires.</summary>
    public ITimer AbortAfter(TimeSpan limit, TimeProvider time) => _input.Socket.AbortAfter(limit, time);

    /// <summary>Follows the end of the handler, and sends the rest of the answer.</summary>
    public ValueTask<bool> EndAsync(bool isBroken)
    {
        _isBroken = isBroken;
        Arriving?.EndReading();
        _body?.Complete();
        if (Arriving is null)
            _input.Consume(WholeBodyBytes);
        return Output.EndAsync(isBroken);
    }

    /// <summary>Returns it to the pool. After a stream or a failure it is dropped, because a straggling task could still use it.</summary>
    public void Dispose()
    {
        bool isClean = _input is null || (Output.IsWhole && Arriving is null && !_isBroken);
        _output?.Dispose();
        // The buffers of a long head would stay in the pool.
        if (!isClean || HeadBytes > RequestClaims.SmallHeadBytes)
            return;
        (_input, _body, HasStarted) = (null!, null, false);
        pool.Return(this);
    }

    private static bool IsAbsolute(ReadOnlySpan<char> target) =>
        target.StartsWith("http://", StringComparison.OrdinalIgnoreCase)
        || target.StartsWith("https://", StringComparison.OrdinalIgnoreCase);

    private PipeReader OpenBody()
    {
        if (Arriving is null)
            return new WholeBody(_input.Unread[..WholeBodyBytes]);
        if (_head.ExpectsContinue && !HasStarted)
            Output.SendContinue(_input.Socket);
        return PipeReader.Create(Arriving, new StreamPipeReaderOptions(bufferSize: Http1Body.PieceBytes, leaveOpen: true));
    }
}

/// <summary>The pools of <see cref="Http1Exchange"/>: one for each processor, so that event loops share no memory. Thread-safe.</summary>
internal sealed class ExchangePools
{
    /// <summary>More requests at a time allocate their objects.</summary>
    private const int KeptPerPool = 128;

    private readonly ObjectPool<Http1Exchange>[] _pools = new ObjectPool<Http1Exchange>[HostShape.Current.ExchangePools];

    public ExchangePools(ApiServices services)
    {
        var policy = Http1Policy.Lenient(services.Options.MaxHeaderBytes);
        for (int i = 0; i < _pools.Length; i++)
        {
            int own = i;
            _pools[i] = new DefaultObjectPool<Http1Exchange>(new Maker(() => new(services, policy, _pools[own])), KeptPerPool);
        }
    }

    public Http1Exchange Rent() => _pools[(uint)Thread.GetCurrentProcessorId() % (uint)_pools.Length].Get();

    private sealed class Maker(Func<Http1Exchange> make) : PooledObjectPolicy<Http1Exchange>
    {
        public override Http1Exchange Create() => make();

        public override bool Return(Http1Exchange obj) => true;
    }
}
