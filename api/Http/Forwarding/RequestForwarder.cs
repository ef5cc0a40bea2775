using System.Buffers;
using System.Globalization;
using System.Text;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Runtime.Tracing;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>
/// Sends an encoded request and returns the encoded answer: request, whether it may be repeated, how long the server may wait for a change.
/// The request is valid until the result completes.
/// </summary>
internal delegate ValueTask<ReadOnlyMemory<byte>> ForwardedAsk(ReadOnlyMemory<byte> request, bool isRead, TimeSpan wait, CancellationToken cancellation);

/// <summary>
/// The state's part of the HTTP API on an agent that has none: each request goes to a server as it is, and the answer comes back as it is. Blocking queries wait
/// there. Thread-safe.
/// </summary>
/// <param name="ask">Sends a request.</param>
/// <param name="sign">Adds the agent's default token to a request without one.</param>
/// <param name="isForeign">True if another datacenter answers.</param>
internal sealed class RequestForwarder(ForwardedAsk ask, Action<ApiRequest> sign, bool isForeign = false)
{
    /// <summary>Room for a usual request without its body.</summary>
    private const int HeadBytes = 512;

    /// <summary>Longest body that is passed on as a call; a key's value and a transaction have smaller bounds of their own on the server.</summary>
    private const int MaxBodyBytes = 24 * 1024 * 1024;

    /// <summary>Any agent takes an answer of this length in one message.</summary>
    private const int LeastWholeBytes = 1024 * 1024;

    private const double WaitMargin = 1.2;

    private readonly SharedWaits _waits = new(ask);
    private string? _wholeBytes;

    /// <summary>The way for large bodies and values, which must not delay other requests (http-core 5.4). Optional.</summary>
    public ForwardedStream? Large { get; init; }

    /// <summary>Answers in place of a server whose answer is empty. Optional.</summary>
    private Func<ApiRequest, ValueTask>? Here { get; init; }

    /// <summary>Answers what only the leader can: here if this server leads, or is elected while the request waits; otherwise by asking the leader.</summary>
    public static ValueTask AtLeaderAsync(ApiRequest request, Func<ApiRequest, ValueTask> answer)
    {
        ServerRuntime server = request.Services.Runtime;
        return server.IsReadyLeader ? answer(request) : new RequestForwarder(AskAsync, RequestToken.AddDefault) { Here = answer }.ForwardAsync(request);

        ValueTask<ReadOnlyMemory<byte>> AskAsync(ReadOnlyMemory<byte> question, bool isRead, TimeSpan wait, CancellationToken cancellation) =>
            new(server.AskLeaderAsync(ServerMethod.Http, question, here: static () => default, cancellation));
    }

    /// <summary>Passes one request on and answers it with the answer of the server.</summary>
    public async ValueTask ForwardAsync(ApiRequest request)
    {
        if (Large is not null && request.Method is not ("GET" or "HEAD") && await request.Body.IsLargeAsync().ConfigureAwait(false))
        {
            sign(request);
            await StreamAsync(request, Large).ConfigureAwait(false);
            return;
        }

        // No read has a use for a body, and the server would hold it for as long as the read waits.
        if (request.Method is not ("GET" or "HEAD") && !await request.Body.HoldAsync(MaxBodyBytes).ConfigureAwait(false))
        {
            await request.RespondErrorAsync(413, $"Request body too large, max size: {MaxBodyBytes} bytes.").ConfigureAwait(false);
            return;
        }

        await ForwardReadAsync(request).ConfigureAwait(false);
    }

    /// <summary>The same for a request whose body has been read.</summary>
    public async ValueTask ForwardReadAsync(ApiRequest request)
    {
        using TraceSpan? span = RequestTraces.BeginForward(request, isForeign);
        sign(request);
        WanAddresses.Ask(request);
        request.RequestHeaders.Set(HeaderNames.MayStream, MayStream(request) ? WholeBytesOf(request) : null);
        if (request.Streaming == Streaming.Wanted && MayStream(request))
        {
            await StreamAsync(request, Large!).ConfigureAwait(false);
            return;
        }

        ReadOnlyMemory<byte> answer;
        try
        {
            answer = await CallAsync(request).ConfigureAwait(false);
        }
        catch (ClusterReplacedException) when (request.Method == "GET")
        {
            // The wait ends as at a restore. The client then goes on with an index of the new cluster.
            request.RemoveParameter("index");
            answer = await CallAsync(request).ConfigureAwait(false);
        }

        if (answer.IsEmpty && Here is not null)
            await Here(request).ConfigureAwait(false);
        else
            await RespondAsync(request, answer).ConfigureAwait(false);
    }

    /// <summary>Returns the time that a server may take for a blocking query: its wait, its jitter, and a margin.</summary>
    public static TimeSpan LongestWait(TimeSpan wait) => wait * WaitMargin;

    /// <inheritdoc cref="Runtime.Routing.WaitShortener"/>
    public static ReadOnlyMemory<byte> ShortenWait(ReadOnlyMemory<byte> request, TimeSpan wait, TimeSpan waited)
    {
        ForwardedRequest first = ForwardedCodec.ReadRequest(request);
        var query = new QueryParameters();
        if (first.Target.Split('?', 2) is not [string path, string parameters] || !query.TryParse(parameters.AsMemory()))
            return request;
        string target = ApiRequest.TargetWaiting(path, query, (wait / WaitMargin) - waited);
        var encoded = new ArrayBufferWriter<byte>(request.Length + HeadBytes);
        ForwardedCodec.Write(encoded, first.Agent, first.Client, first.Method, target, first.Headers, first.Body.Span);
        return encoded.WrittenMemory;
    }

    private ValueTask<ReadOnlyMemory<byte>> CallAsync(ApiRequest request)
    {
        TimeSpan wait = WaitOf(request);
        if (wait > TimeSpan.Zero && !isForeign && Here is null && IsValidWait(request))
            return _waits.AskAsync(request, wait);
        if (!request.Body.AlreadyRead.IsEmpty)
            return CallWithBodyAsync(request, wait);
        // Without a body, the pool and the further await would cost more than this array.
        var encoded = new ArrayBufferWriter<byte>(HeadBytes);
        Encode(request, encoded);
        return ask(encoded.WrittenMemory, request.MayRepeat, LongestWait(wait), request.Aborted);
    }

    private async ValueTask<ReadOnlyMemory<byte>> CallWithBodyAsync(ApiRequest request, TimeSpan wait)
    {
        using var encoded = new PooledBuffer(HeadBytes + request.Body.AlreadyRead.Length);
        Encode(request, encoded);
        return await ask(encoded.Memory, request.MayRepeat, LongestWait(wait), request.Aborted).ConfigureAwait(false);
    }

    private static void Encode(ApiRequest request, IBufferWriter<byte> to) => ForwardedCodec.Write(
        to, request.AgentNode, request.RemoteAddress, request.Method, request.RawTarget, request.RequestHeaders,
        request.Body.AlreadyRead.Span);

    /// <summary>False for a request that the server answers or refuses at once.</summary>
    private static bool IsValidWait(ApiRequest request) =>
        request.Method == "GET" && GoStrconv.TryParseUint(request.Query.Get("index"), out ulong index, out _) && index > 0
        && (!request.Query.HasValue("wait") || GoDuration.TryParse(request.Query.Get("wait"), out _, out _));

    /// <summary>An answer that is longer than the limit of all unread ones is asked for as a stream.</summary>
    private string WholeBytesOf(ApiRequest request) =>
        _wholeBytes ??= Math.Max(request.Options.UnreadAnswerBytes, LeastWholeBytes).ToString(CultureInfo.InvariantCulture);

    private bool MayStream(ApiRequest request) => Large is not null && request.Method == "GET";

    /// <summary>Passes on a request that is signed already. Signing again could add the default token where a local one was removed.</summary>
    private async ValueTask StreamAsync(ApiRequest request, ForwardedStream way)
    {
        var forwarder = new StreamForwarder(way, static _ => { }, isForeign);
        if (MayStream(request))
            await StreamAnswerAsync(request, forwarder).ConfigureAwait(false);
        else
            await StreamRequestAsync(request, forwarder).ConfigureAwait(false);
        if (FairGate.IsRefusal(request, request.AnsweredStatus))
            await FairGate.DelayForwardedAsync(request).ConfigureAwait(false);
    }

    private static async ValueTask StreamAnswerAsync(ApiRequest request, StreamForwarder forwarder)
    {
        const int Bytes = HttpBudgets.PassedAnswerBytes;
        UnreadAnswers places = request.Services.Budgets.LargeAnswers;
        UnreadAnswers.Hold? place = places.TryHoldStream(request, Bytes, mayWait: true);
        if (place is null)
        {
            using (await places.WaitForRoomAsync(request, Bytes).ConfigureAwait(false))
                place = places.TryHoldStream(request, Bytes, mayWait: false);
        }

        using (place)
        using (ITimer limit = request.LimitTransfer())
            await forwarder.ForwardAsync(request, new PassedAnswer(request, place, limit)).ConfigureAwait(false);
    }

    private static Task StreamRequestAsync(ApiRequest request, StreamForwarder forwarder)
    {
        return request.Services.Budgets.LargeRequests.RunAsync(CommonParameters.OtherDatacenterOf(request), PassOnAsync, request.Aborted);

        async Task PassOnAsync()
        {
            using ITimer limit = request.LimitTransfer();
            await forwarder.ForwardAsync(request).ConfigureAwait(false);
        }
    }

    private static TimeSpan WaitOf(ApiRequest request)
    {
        if (!request.Query.HasValue("index") && !request.Query.HasValue("hash"))
            return TimeSpan.Zero;
        TimeSpan wait = GoDuration.TryParse(request.Query.Get("wait"), out long nanoseconds, out _) && nanoseconds > 0
            ? TimeSpan.FromTicks(nanoseconds / 100)
            : request.Options.Config.DefaultQueryTime;
        return wait < request.Options.Config.MaxQueryTime ? wait : request.Options.Config.MaxQueryTime;
    }

    private async ValueTask RespondAsync(ApiRequest request, ReadOnlyMemory<byte> answer)
    {
        (int status, var headers, int bodyOffset) = ForwardedCodec.ReadAnswer(answer.Span);
        if (status == StreamNeededException.Status && MayStream(request))
        {
            request.ExpectLargeAnswer();
            // A blocking query has done its waiting.
            request.RemoveParameter("index");
            if (headers.First(HeaderNames.Index) is { } least)
            {
                request.RemoveParameter("wait");
                request.AddParameter("wait", "1us");
                request.AddParameter("index", least);
            }

            await StreamAsync(request, Large!).ConfigureAwait(false);
            return;
        }

        if (isForeign)
            ForeignAnswer.Restrict(headers);
        PassedAnswer.TakeHeaders(request, headers);
        bool isText = headers.First(HeaderNames.ContentType) == ContentTypes.Text && headers.First(HeaderNames.ContentEncoding) is null;
        if (FairGate.IsRefusal(request, status))
            await FairGate.DelayForwardedAsync(request).ConfigureAwait(false);
        else if (status >= 400 && isText)
            request.LogError(status, Encoding.UTF8.GetString(answer.Span[bodyOffset..]));
        if (MayStream(request) && answer.Length > UnreadAnswers.ShortBytes)
            request.OfferStream();
        // The server has compressed it already if that was wanted.
        await request.SendAsItIsAsync(status, contentType: null, answer[bodyOffset..]).ConfigureAwait(false);
    }
}
