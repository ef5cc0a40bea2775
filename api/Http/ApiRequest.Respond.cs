using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http;

public sealed partial class ApiRequest
{
    /// <summary>Size of the pieces of long answers. A connection buffers about this much.</summary>
    internal const int PieceBytes = 8 * 1024;

    /// <summary>Longest piece. The end of each piece shows that the client still reads.</summary>
    private const int MaxPieceBytes = 256 * 1024;

    /// <summary>Longest body that an event loop sends. It takes about as long as ten short answers.</summary>
    internal const int MaxLoopBytes = 128 * 1024;

    private PipeWriter? _output;
    private PooledBuffer? _rendering;
    private PooledBuffer? _compressed;
    private GoJsonWriter? _json;
    private IDisposable? _room;

    /// <summary>True if JSON is indented: with <c>?pretty</c>, or always with <c>-dev</c>.</summary>
    public bool IsPretty => Options.AlwaysIndentJson || Query.Has("pretty");

    /// <summary>True if the client accepts compressed answers.</summary>
    internal bool AcceptsGzip => GzipEncoding.IsAccepted(RequestHeaders.Find("Accept-Encoding"));

    /// <summary>True after the status line was sent. The status can no longer change.</summary>
    internal bool HasResponseStarted => _exchange.HasStarted;

    /// <summary>Output of the response body. Its first use starts the answer, so set status and headers before.</summary>
    internal PipeWriter BodyWriter => _output ??= _exchange.Start(Answer);

    /// <summary>Status of the answer.</summary>
    internal int AnsweredStatus => Answer.Status;

    /// <summary>Status and headers of the answer. Change them only before answering.</summary>
    internal AnswerHead Answer { get; } = new();

    /// <summary>True if another agent has forwarded the request, and the answer returns as one frame.</summary>
    internal bool IsCall => _exchange is ForwardedCall;

    /// <summary>The socket, if it carries nothing but this answer; otherwise null.</summary>
    internal Socket? OwnSocket => _exchange.OwnSocket;

    /// <summary>Whether a long answer that finds no room is streamed.</summary>
    internal Streaming Streaming { get; set; }

    /// <summary>The buffer for a body, also that of <see cref="BeginJson"/>.</summary>
    internal PooledBuffer Rendering => _rendering ??= new PooledBuffer(firstBytes: 2048);

    /// <summary>Sets a response header to any text. Only before answering.</summary>
    public void SetHeader(string name, string value) => Answer.Set(name, HeaderText.Of(value));

    /// <summary>Index, leader and back-end headers of a read (http-core 1.5). Only before answering.</summary>
    public void SetMetadata(long index, QueryOptions options, bool effectiveConsistency) =>
        SetReadHeaders(Math.Max(index, LeastIndex), options, effectiveConsistency ? AnswerMetadata.NameOf(options.Consistency) : null);

    /// <summary>Headers with the existence of a leader and the time since its last message. Only before answering.</summary>
    public void SetLeaderMetadata(QueryOptions options) => SetReadHeaders(0, options, null);

    private void SetReadHeaders(long index, QueryOptions options, string? consistency) =>
        Answer.Set(options.Consistency == ReadConsistency.Stale || (options.Cached && _state is { KnowsLeader: false })
            ? new ReadHeaders(index, State.KnowsLeader, (long)State.SinceLeaderContact.TotalMilliseconds, consistency)
            : new ReadHeaders(index, KnowsLeader: true, ContactMs: 0, consistency));

    /// <summary>Sets the headers of an answer from a cache (http-core 3). The age is null for a miss.</summary>
    internal void SetCacheHeaders(TimeSpan? age)
    {
        SetHeader(HeaderNames.Cache, age is null ? "MISS" : "HIT");
        if (age is { } hit)
            SetHeader(HeaderNames.Age, ((long)hit.TotalSeconds).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Reports that rows without the right to read them were left out. Only callers with a token get this header (acl 2).</summary>
    public void SetFilteredHeader()
    {
        if (Caller.AccessorId != AclBuiltIn.AnonymousAccessor)
            SetHeader(HeaderNames.FilteredByAcls, "true");
    }

    /// <summary>
    /// Starts a JSON body, indented if the request wants that. Write one value, then answer with
    /// <see cref="RespondJsonAsync(int)"/>. Another call starts again.
    /// </summary>
    public GoJsonWriter BeginJson()
    {
        Rendering.Clear();
        _json ??= new GoJsonWriter();
        _json.Reset(Rendering, IsPretty);
        return _json;
    }

    /// <summary>Answers with the JSON written since <see cref="BeginJson"/>.</summary>
    public ValueTask RespondJsonAsync(int status = 200)
    {
        FinishJson();
        return SendAsync(status, ContentTypes.Json, Rendering.Memory);
    }

    /// <summary>Answers with a JSON value.</summary>
    public ValueTask RespondJsonAsync(Action<GoJsonWriter> write, int status = 200)
    {
        write(BeginJson());
        return RespondJsonAsync(status);
    }

    /// <summary>Answers with a JSON object.</summary>
    public ValueTask RespondObjectAsync(Action<GoJsonWriter> writeMembers)
    {
        GoJsonWriter json = BeginJson();
        json.BeginObject();
        writeMembers(json);
        json.EndObject();
        return RespondJsonAsync();
    }

    /// <summary>Answers with a JSON value that depends on a filter. A slow filter is executed with <see cref="FilterTime"/>.</summary>
    public async ValueTask RespondFilteredAsync(Action<GoJsonWriter> write)
    {
        await FilterAsync(() => write(BeginJson())).ConfigureAwait(false);
        await RespondJsonAsync().ConfigureAwait(false);
    }

    /// <summary>Runs work that applies a filter. If that is slow, the work starts again when it is its turn.</summary>
    internal async ValueTask FilterAsync(Action work)
    {
        FilterTime.Begin();
        try
        {
            Run();
        }
        catch (RegexMatchTimeoutException)
        {
            await Services.Budgets.Filters.TakeTurnAsync(Run, Aborted).ConfigureAwait(false);
        }

        bool Run()
        {
            using (Bill.Measure())
            using (Services.Budgets.FilterPace.Measure(this))
                work();
            return true;
        }
    }

    /// <summary>Returns how much has been written since <see cref="BeginJson"/>.</summary>
    internal int JsonBytes()
    {
        _json!.Flush();
        return Rendering.Length;
    }

    /// <summary>Answers <c>true</c>.</summary>
    public ValueTask RespondTrueAsync() => RespondBoolAsync(true);

    /// <summary>Answers <c>true</c> or <c>false</c>.</summary>
    public ValueTask RespondBoolAsync(bool value)
    {
        BeginJson().Bool(value);
        return RespondJsonAsync();
    }

    /// <summary>Answers 200 without a body. The Content-Type depends on the path (http-core 1.5).</summary>
    public ValueTask RespondEmptyAsync() => SendAsync(200, EmptyContentType(), default);

    /// <summary>Answers with a status only, without body and Content-Type, as for a missing key.</summary>
    public ValueTask RespondStatusAsync(int status) => SendAsync(status, null, default);

    /// <summary>Answers with an error text, and logs it. Only an exception as the cause can make that an ERROR.</summary>
    public ValueTask RespondErrorAsync(int status, string text, Exception? cause = null)
    {
        LogError(status, text, cause);
        if (cause is NoLeaderException && _exchange is ForwardedCall call)
        {
            call.HasFoundNoLeader = true;
            call.MayRepeat = MayRepeat;
        }

        Own?.Failure ??= cause?.ToFailure().Kind;
        if (Rules.HasErrorMetadata && status == 500 && Method == "GET" && Answer.First(HeaderNames.Index) is null)
            Answer.Set(new ReadHeaders(Index: 1, KnowsLeader: false, ContactMs: 0, Consistency: null));
        return RespondTextAsync(status, text);
    }

    /// <summary>Answers with plain text. Nothing is logged.</summary>
    internal ValueTask RespondTextAsync(int status, string text)
    {
        Own?.Failure ??= status == 403 ? FailureKind.Denied : FailureKind.Unspecified;
        Rendering.Clear();
        EncodingExtensions.GetBytes(Encoding.UTF8, text, Rendering);
        return SendAsync(status, ContentTypes.Text, Rendering.Memory);
    }

    /// <summary>Answers with a refusal.</summary>
    public ValueTask RefuseAsync(Refusal refusal) =>
        refusal.Missing is not null ? Services.Budgets.Denials.AnswerAsync(this, refusal) : RespondErrorAsync(refusal.Status, refusal.Text);

    /// <summary>Answers with a whole body, compressed if the client accepts that. The body must not change until the result completes.</summary>
    public ValueTask SendAsync(int status, string? contentType, ReadOnlyMemory<byte> body)
    {
        if (body.Length < GzipEncoding.MinBodyBytes || !AcceptsGzip)
            return SendAsItIsAsync(status, contentType, body);
        if (EventLoop.Current is not null)
            return OnPoolAsync(static (request, it) => request.SendAsync(it.status, it.contentType, it.body), (status, contentType, body));
        _compressed ??= new PooledBuffer();
        _compressed.Clear();
        GzipEncoding.Compress(body.Span, _compressed);
        // A slow client must only hold what is sent.
        _rendering?.Release();
        return SendCompressedAsync(status, contentType, _compressed.Memory);
    }

    /// <summary>Answers with a body that is already compressed.</summary>
    internal ValueTask SendCompressedAsync(int status, string? contentType, ReadOnlyMemory<byte> compressed)
    {
        Answer.Set(HeaderNames.ContentEncoding, "gzip");
        return SendAsItIsAsync(status, contentType, compressed);
    }

    /// <summary>Call it before a whole body is sent that the handler can also stream, if <see cref="Streaming.Wanted"/> says so.</summary>
    internal void OfferStream()
    {
        if (Streaming == Streaming.None)
            Streaming = Streaming.Possible;
    }

    /// <summary>Starts a JSON answer that may be too long for the memory.</summary>
    public StreamedJson StreamJson() => new(this);

    /// <summary>Answers with a body that is never compressed here.</summary>
    /// <exception cref="NoRoomException">The body is long, and the read must be repeated with <see cref="RepeatAsync"/>.</exception>
    internal ValueTask SendAsItIsAsync(int status, string? contentType, ReadOnlyMemory<byte> body)
    {
        SetHead(status, contentType, body.Length);
        if (Method == "HEAD" || status == 304)
            return ValueTask.CompletedTask;
        if (_exchange is ForwardedCall call)
        {
            call.Take(Answer, body);
            return ValueTask.CompletedTask;
        }

        UnreadAnswers.Hold? hold = Hold(body, mayWait: _room is null && status == 200 && Method == "GET");
        if (hold is null && body.Length >= UnreadAnswers.MinBytes)
            throw new NoRoomException(body.Length);
        _room?.Dispose();
        if (hold is not null)
            return SendHeldAsync(body, hold);
        StartResponse();
        return WriteAsync(body);
    }

    /// <summary>The same for JSON in several parts, with status 200. Not for a call.</summary>
    internal async ValueTask SendPartsAsync(ReadOnlySequence<byte> body)
    {
        SetHead(200, ContentTypes.Json, (int)body.Length);
        if (Method == "HEAD")
            return;
        using UnreadAnswers.Hold? hold = Hold(body, mayWait: _room is null && Method == "GET");
        if (hold is null && body.Length >= UnreadAnswers.MinBytes)
            throw new NoRoomException((int)body.Length);
        _room?.Dispose();
        if (body.Length > MaxLoopBytes && EventLoop.Current is not null)
            await Task.Yield();
        foreach (ReadOnlyMemory<byte> part in body)
            await WriteLongAsync(part, hold).ConfigureAwait(false);
    }

    /// <summary>Counts a body as unread. Returns null if it is too short to count, or if it may wait and there is no room.</summary>
    internal UnreadAnswers.Hold? Hold(ReadOnlyMemory<byte> body, bool mayWait) =>
        body.Length < UnreadAnswers.MinBytes ? null : Services.Budgets.Unread.TryHold(this, body, mayWait);

    /// <summary>The same for a body that may have several parts.</summary>
    internal UnreadAnswers.Hold? Hold(ReadOnlySequence<byte> body, bool mayWait) => body.IsSingleSegment ? Hold(body.First, mayWait)
        : body.Length < UnreadAnswers.MinBytes ? null
        : Services.Budgets.Unread.TryHold(this, body.Start.GetObject()!, body.Length, mayWait);

    /// <summary>Counts the memory of an answer that leaves in pieces, until the result is disposed.</summary>
    /// <exception cref="NoRoomException">The read must be repeated with <see cref="RepeatAsync"/>.</exception>
    internal UnreadAnswers.Hold HoldStream(long bytes)
    {
        UnreadAnswers.Hold? hold = Services.Budgets.Unread.TryHoldStream(this, bytes, mayWait: _room is null && Method == "GET");
        _room?.Dispose();
        if (hold is not null)
            return hold;
        // A call has a time limit, and a stream has none.
        ExpectLargeAnswer();
        throw new NoRoomException(int.CreateSaturating(bytes));
    }

    /// <summary>Drops what was prepared of the answer, and answers the read again.</summary>
    /// <param name="roomBytes">The room to wait for first, if the answer has found none.</param>
    /// <param name="answer">Answers the read.</param>
    internal async ValueTask RepeatAsync(int? roomBytes, Func<ApiRequest, ValueTask> answer)
    {
        if (Services.Fairness is { } gate)
            Bill.Close(this, gate.Clients);
        ReleaseBuffers();
        Answer.Clear();
        ReadOnlyMemory<char> target = _target;
        using IDisposable? room =
            roomBytes is { } bytes ? await Services.Budgets.Unread.WaitForRoomAsync(this, bytes).ConfigureAwait(false) : null;
        try
        {
            _room = room;
            // A blocking query has done its waiting.
            if (Query.HasValue("index") || Query.HasValue("hash"))
                SetTarget(TargetWaiting(TimeSpan.Zero).AsMemory());
            await answer(this).ConfigureAwait(false);
        }
        finally
        {
            _room = null;
            SetTarget(target);
        }
    }

    /// <summary>Returns the target with another wait. A wait of 0 would mean the default, so 1 us is the least.</summary>
    internal string TargetWaiting(TimeSpan wait) => TargetWaiting(EncodedPath, Query, wait);

    /// <summary>Returns a target whose parameter <c>wait</c> is replaced. A wait that is over becomes the shortest one.</summary>
    internal static string TargetWaiting(ReadOnlySpan<char> path, QueryParameters query, TimeSpan wait) => string.Create(
        CultureInfo.InvariantCulture, $"{path}?{query.Without("wait")}&wait={Math.Max(1, (long)wait.TotalMicroseconds)}us");

    /// <summary>Returns the buffers of rendered and compressed bodies to the pool.</summary>
    internal void ReleaseBuffers()
    {
        _rendering?.Release();
        _compressed?.Release();
    }

    /// <summary>Ends the connection, or the stream of an HTTP/2 connection. Any thread may call it while the request runs.</summary>
    internal void Abort() => _exchange.Abort();

    private async ValueTask SendHeldAsync(ReadOnlyMemory<byte> body, UnreadAnswers.Hold hold)
    {
        using (hold)
        {
            if (body.Length > MaxLoopBytes && EventLoop.Current is not null)
                await Task.Yield();
            StartResponse();
            using (Claims.WatchResponse(hold))
                await WriteLongAsync(body, hold).ConfigureAwait(false);
        }
    }

    /// <summary>Writes status line and headers to the output. They are sent together with the first part of the body.</summary>
    internal void StartResponse() => _ = BodyWriter;

    /// <summary>Follows the handler. One that has written no body has not started its answer.</summary>
    internal void StartUnlessStarted()
    {
        if (_output is not null)
            return;
        Answer.ContentLength ??= 0;
        StartResponse();
    }

    /// <summary>Leaves an event loop: continues on the thread pool with work that may take long.</summary>
    internal async ValueTask OnPoolAsync<T>(Func<ApiRequest, T, ValueTask> work, T state)
    {
        await Task.Yield();
        ValueTask rest;
        using (Bill.Measure())
            rest = work(this, state);
        await rest.ConfigureAwait(false);
    }

    /// <summary>Starts an answer of unknown length. Write the body to <see cref="BodyWriter"/>.</summary>
    internal void StartStream(int status)
    {
        Answer.Status = status;
        StartResponse();
    }

    /// <summary>
    /// Answers with the data of a pipe, as fast as the client reads. If the pipe fails before the first byte, another answer is possible. Later, the connection breaks.
    /// </summary>
    internal async ValueTask StreamAsync(PipeReader source, int status = 200)
    {
        while (true)
        {
            ReadResult read = await source.ReadAsync(Aborted).ConfigureAwait(false);
            if (!HasResponseStarted)
                StartStream(status);
            foreach (ReadOnlyMemory<byte> piece in read.Buffer)
                Write(piece.Span);
            source.AdvanceTo(read.Buffer.End);
            FlushResult flushed = await BodyWriter.FlushAsync(Aborted).ConfigureAwait(false);
            if (read.IsCompleted || flushed.IsCompleted)
                return;
        }
    }

    /// <summary>Writes a part of the body. Short parts are sent with the end of the answer.</summary>
    internal ValueTask WriteAsync(ReadOnlyMemory<byte> body)
    {
        if (body.Length > PieceBytes)
            return WriteLongAsync(body);
        Write(body.Span);
        return ValueTask.CompletedTask;
    }

    /// <summary>Copies bytes to the output. Without a size, HTTP/2 returns no memory if the client has disconnected.</summary>
    private void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            Span<byte> room = BodyWriter.GetSpan(1);
            int count = Math.Min(room.Length, bytes.Length);
            bytes[..count].CopyTo(room);
            BodyWriter.Advance(count);
            bytes = bytes[count..];
        }
    }

    /// <summary>Writes as fast as the client reads, in long pieces if <see cref="OutputBudget"/> allows it.</summary>
    private async ValueTask WriteLongAsync(ReadOnlyMemory<byte> body, UnreadAnswers.Hold? hold = null)
    {
        // A socket of its own takes the pieces without a copy, and a write to it ends when the client goes.
        bool isCopied = OwnSocket is null;
        int reserved = isCopied ? Services.Budgets.Output.Reserve(Math.Min(body.Length, MaxPieceBytes)) : 0;
        (int pieceBytes, CancellationToken aborted) = isCopied ? (Math.Max(reserved, PieceBytes), Aborted) : (MaxPieceBytes, default);
        try
        {
            while (!body.IsEmpty)
            {
                ReadOnlyMemory<byte> piece = body[..Math.Min(pieceBytes, body.Length)];
                FlushResult flushed = await BodyWriter.WriteAsync(piece, aborted).ConfigureAwait(false);
                if (flushed.IsCompleted)
                    return;
                body = body[piece.Length..];
                hold?.Wrote();
            }
        }
        finally
        {
            Services.Budgets.Output.Return(reserved);
        }
    }

    /// <summary>Returns the JSON since <see cref="BeginJson"/>; empty for other results than <see cref="ReadOutcome.Found"/>. Valid until the request ends.</summary>
    internal ReadOnlyMemory<byte> TakeJson(ReadOutcome outcome)
    {
        if (outcome != ReadOutcome.Found)
            return default;
        FinishJson();
        return Rendering.Memory;
    }

    private void FinishJson()
    {
        _json!.Flush();
        if (Query.Has("pretty"))
            Rendering.Write("\n"u8);
    }

    private void SetHead(int status, string? contentType, int lengthBytes)
    {
        (Answer.Status, Answer.ContentLength) = (status, lengthBytes);
        if (contentType is not null)
            Answer.Set(HeaderNames.ContentType, contentType);
    }

    private string EmptyContentType() => Method switch
    {
        "PUT" when IsOctetPath => ContentTypes.Octets,
        "GET" or "DELETE" when Header("Content-Type") is { Length: > 0 } own => HeaderText.Passed(own),
        _ => ContentTypes.Json,
    };

    private bool IsOctetPath =>
        Path.StartsWith("/v1/kv", StringComparison.Ordinal)
        || Path.StartsWith("/v1/snapshot", StringComparison.Ordinal)
        || Path.StartsWith("/v1/event/fire", StringComparison.Ordinal);
}
