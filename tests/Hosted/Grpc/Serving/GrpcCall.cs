using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Praetor.Tests.Host;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>The end of a call, with its last message.</summary>
internal sealed record GrpcReply(StatusCode Code, string Text, byte[] Message)
{
    /// <summary>The message of a call that has succeeded.</summary>
    public T As<T>(MessageParser<T> parser)
        where T : IMessage<T>
    {
        Assert.True(Code == StatusCode.OK, $"{Code}: {Text}");
        return parser.ParseFrom(Message);
    }
}

/// <summary>One call of gRPC on a connection of its own. A lost connection ends it with Unavailable, as in real clients.</summary>
internal sealed class GrpcCall : IAsyncDisposable
{
    /// <summary>Settings that give an agent a plain gRPC port.</summary>
    public const string Ports = """{"ports": {"grpc": 8502}}""";

    private const int HeadBytes = 5;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly Channel<byte[]> _sent = Channel.CreateUnbounded<byte[]>();
    private readonly CancellationTokenSource _ending =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
    private readonly HttpMessageInvoker _client;
    private readonly Task<HttpResponseMessage> _response;
    private Stream? _body;
    private byte[] _last = [];
    private GrpcReply? _end;

    private GrpcCall(string address, string method, string token, SocketsHttpHandler? handler)
    {
        _client = new HttpMessageInvoker(handler ?? new SocketsHttpHandler { UseProxy = false });
        var request = new HttpRequestMessage(HttpMethod.Post, address + method)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new Frames(_sent.Reader) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } },
        };
        request.Headers.Add("te", "trailers");
        if (token.Length > 0)
            request.Headers.Add("x-consul-token", token);
        _response = _client.SendAsync(request, _ending.Token);
    }

    /// <summary>The address of an agent with <see cref="Ports"/>.</summary>
    public static string At(HostedAgent agent) => $"http://{agent.Address}:8502";

    /// <summary>Begins a call. A handler can bring TLS or another kind of socket.</summary>
    public static GrpcCall Open(string address, string method, string token = "", SocketsHttpHandler? handler = null) =>
        new(address, method, token, handler);

    public static Task<GrpcReply> UnaryAsync(string address, string method, IMessage request, string token = "") =>
        UnaryAsync(address, method, request.ToByteArray(), token);

    public static async Task<GrpcReply> UnaryAsync(
        string address, string method, byte[] request, string token = "", SocketsHttpHandler? handler = null)
    {
        await using GrpcCall call = Open(address, method, token, handler);
        await call.SendAsync(request);
        await call.CompleteAsync();
        return await call.EndAsync();
    }

    /// <summary>The bytes before a message.</summary>
    public static byte[] HeadOf(int length)
    {
        byte[] head = new byte[HeadBytes];
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), length);
        return head;
    }

    public Task SendAsync(IMessage message) => SendAsync(message.ToByteArray());

    public Task SendAsync(byte[] message) => SendRawAsync([.. HeadOf(message.Length), .. message]);

    /// <summary>Sends bytes that need not be a whole message.</summary>
    public Task SendRawAsync(byte[] bytes) => _sent.Writer.WriteAsync(bytes).AsTask();

    /// <summary>Tells the server that no further message comes.</summary>
    public Task CompleteAsync() => Task.FromResult(_sent.Writer.TryComplete());

    /// <summary>The next message; null at the end of the call.</summary>
    public Task<byte[]?> ReceiveAsync() => NextWithinAsync(s_patience, CancellationToken.None);

    /// <summary>The same for a stream that may be silent for any time.</summary>
    public Task<byte[]?> AwaitAsync(CancellationToken stopping) => NextWithinAsync(Timeout.InfiniteTimeSpan, stopping);

    /// <summary>The next message, which must come.</summary>
    public async Task<T> NextAsync<T>(MessageParser<T> parser)
        where T : IMessage<T> =>
        parser.ParseFrom(await ReceiveAsync() ?? throw new InvalidOperationException($"the call has ended: {_end!.Code} {_end.Text}"));

    /// <summary>Reads until the call ends.</summary>
    public async Task<GrpcReply> EndAsync()
    {
        while (_end is null)
            await ReceiveAsync();
        return _end;
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await ((Task)_response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_response.IsCompletedSuccessfully)
            (await _response).Dispose();
        _client.Dispose();
    }

    private async Task<byte[]?> NextWithinAsync(TimeSpan patience, CancellationToken stopping)
    {
        try
        {
            return _end is null ? await ReadAsync().WaitAsync(patience, stopping) : null;
        }
        catch (Exception lost) when (lost is IOException or HttpRequestException
            || (lost is OperationCanceledException && !_ending.IsCancellationRequested && !stopping.IsCancellationRequested))
        {
            // If the connection ends while the body is being sent, the handler may report only that it has cancelled the body.
            _end = new GrpcReply(StatusCode.Unavailable, lost.Message, _last);
            return null;
        }
    }

    private async Task<byte[]?> ReadAsync()
    {
        HttpResponseMessage response = await _response;
        _body ??= await response.Content.ReadAsStreamAsync(_ending.Token);
        byte[] head = new byte[HeadBytes];
        if (response.IsSuccessStatusCode && await _body.ReadAtLeastAsync(head, HeadBytes, throwOnEndOfStream: false, _ending.Token) > 0)
        {
            _last = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1))];
            await _body.ReadExactlyAsync(_last, _ending.Token);
            return _last;
        }

        string? Field(string name) =>
            response.TrailingHeaders.Concat(response.Headers).FirstOrDefault(each => each.Key == name).Value?.First();
        _end = Field("grpc-status") is { } code
            ? new GrpcReply((StatusCode)int.Parse(code, CultureInfo.InvariantCulture),
                Uri.UnescapeDataString(Field("grpc-message") ?? ""), _last)
            : new GrpcReply(StatusCode.Unknown, $"HTTP {(int)response.StatusCode} {await new StreamReader(_body).ReadToEndAsync()}", _last);
        return null;
    }

    private sealed class Frames(ChannelReader<byte[]> frames) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            await stream.FlushAsync(cancellationToken);
            await foreach (byte[] frame in frames.ReadAllAsync(cancellationToken))
            {
                await stream.WriteAsync(frame, cancellationToken);
                await stream.FlushAsync(cancellationToken);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
