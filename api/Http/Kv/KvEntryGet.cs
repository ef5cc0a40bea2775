using System.Buffers.Text;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Kv;

/// <summary>
/// GET of one key (http-core 5.1): the hottest read. Without waiting it runs through in one go and allocates nothing: the value
/// goes from the heap's memory into the output's.
/// </summary>
internal static class KvEntryGet
{
    /// <summary>A root's record can be gone only if the key was written since; so each further look has a newer root.</summary>
    private const int MaxLooks = 64;

    /// <summary>Longest value that an event loop encodes.</summary>
    private const int MaxLoopValueBytes = 32 * 1024;

    public static ValueTask AnswerAsync(ApiRequest request)
    {
        if (request.TailBytes.IsEmpty)
            return request.RespondErrorAsync(400, "Missing key name");
        VisibleKeys.RequireOne(request);
        QueryOptions options = request.ReadOptions;
        if (options.Index > 0)
            return AnswerWhenChangedAsync(request);
        ValueTask<StateRoot> reading = request.State.ReadAsync(options.Consistency, default);
        return reading.IsCompletedSuccessfully ? AnswerAsync(request, options, reading.Result) : AnswerLaterAsync(request, options, reading);
    }

    private static async ValueTask AnswerLaterAsync(ApiRequest request, QueryOptions options, ValueTask<StateRoot> reading) =>
        await AnswerAsync(request, options, await reading.ConfigureAwait(false)).ConfigureAwait(false);

    private static async ValueTask AnswerWhenChangedAsync(ApiRequest request)
    {
        var read = new KvEntryRead(request.TailBytes.ToArray());
        StateRoot root = await BlockingQueryRunner.ReadAsync(request, read, request.ReadOptions).ConfigureAwait(false);
        await AnswerAsync(request, request.ReadOptions, root).ConfigureAwait(false);
    }

    private static ValueTask AnswerAsync(ApiRequest request, QueryOptions options, StateRoot root)
    {
        for (int look = 0; look < MaxLooks; look++)
        {
            if (!root.Kv.TryGet(request.TailBytes, out KvEntry? entry))
            {
                request.SetMetadata(root.Kv.TableIndex, options, effectiveConsistency: false);
                return request.RespondStatusAsync(404);
            }
            if (entry.ValueLength > MaxLoopValueBytes && EventLoop.Current is not null)
                return request.OnPoolAsync(static (request, read) => AnswerAsync(request, read.options, read.root), (options, root));
            request.SetMetadata(entry.ModifyIndex, options, effectiveConsistency: false);
            if (entry.IsLarge)
                return LargeValues.AnswerAsync(request, entry);
            var body = new KvEntryBody(request, entry);
            if (entry.HeldValue is { } value)
                return body.SendAsync(value);
            if (body.MayBeCompressed)
                return ReadAndSendAsync(body, root, options);
            switch (request.Services.Runtime.Heap.TryRead(entry.Version, ref body))
            {
                case RecordRead.Found:
                    return ValueTask.CompletedTask;
                case RecordRead.OnDisk:
                    return ReadAndSendAsync(body, root, options);
            }
            root = request.Services.Runtime.RootAtOnce;
        }
        throw new InvalidDataException("A record that the newest state refers to is missing.");
    }

    /// <summary>The way through a copy: for records on disk and for compressed answers.</summary>
    private static async ValueTask ReadAndSendAsync(KvEntryBody body, StateRoot root, QueryOptions options)
    {
        ApiRequest request = body.Request;
        byte[]? value = await request.Services.Runtime.Heap.ReadAsync(body.Entry.Version, default).ConfigureAwait(false);
        if (value is not null)
        {
            await body.SendAsync(value).ConfigureAwait(false);
            return;
        }
        StateRoot newer = request.Services.Runtime.RootAtOnce;
        if (ReferenceEquals(newer, root))
            throw new InvalidDataException("A record that the newest state refers to is missing.");
        await AnswerAsync(request, options, newer).ConfigureAwait(false);
    }
}

/// <summary>The answer with one entry, as JSON or raw. As a record reader it writes the body in place behind the headers.</summary>
internal readonly struct KvEntryBody : IRecordReader
{
    /// <summary>Names, numbers and indentation around key and value, at most.</summary>
    private const int FrameBytes = 400;

    /// <summary>A byte of a key as <c>\u0000</c>.</summary>
    private const int MaxEscapedBytes = 6;

    private readonly bool _raw;

    public KvEntryBody(ApiRequest request, KvEntry entry)
    {
        Request = request;
        Entry = entry;
        _raw = request.Query.Has("raw");
    }

    public ApiRequest Request { get; }

    public KvEntry Entry { get; }

    /// <summary>True if the answer may be long enough for compression and the client takes it.</summary>
    public bool MayBeCompressed => MaxBodyBytes >= GzipEncoding.MinBodyBytes && Request.AcceptsGzip;

    private long MaxBodyBytes =>
        _raw ? Entry.ValueLength : FrameBytes + (long)MaxEscapedBytes * Request.TailBytes.Length + Base64.GetMaxEncodedToUtf8Length(Entry.ValueLength);

    /// <summary>Answers in place. Runs inside the heap's read: nothing here waits or calls the heap.</summary>
    public void OnRecord(ReadOnlySpan<byte> record)
    {
        if (_raw)
        {
            SetRawHeaders();
            record.CopyTo(Request.BeginInPlace("text/plain", record.Length));
            Request.EndInPlace(record.Length);
            return;
        }
        ReadOnlySpan<byte> frame = WriteFrame(out int valueAt);
        int length = frame.Length + Base64.GetMaxEncodedToUtf8Length(record.Length);
        Span<byte> target = Request.BeginInPlace(ContentTypes.Json, length);
        frame[..valueAt].CopyTo(target);
        Base64.EncodeToUtf8(record, target[valueAt..], out _, out int encoded);
        frame[valueAt..].CopyTo(target[(valueAt + encoded)..]);
        Request.EndInPlace(length);
    }

    /// <summary>Answers from a copy of the value.</summary>
    public ValueTask SendAsync(ReadOnlyMemory<byte> value)
    {
        if (_raw)
        {
            SetRawHeaders();
            return Request.SendAsync(200, "text/plain", value);
        }
        GoJsonWriter json = Request.BeginJson();
        json.BeginArray();
        KvJson.Write(json, Request.TailBytes, Entry, value.Span);
        json.EndArray();
        return Request.RespondJsonAsync();
    }

    /// <summary>The JSON around an empty value.</summary>
    private ReadOnlySpan<byte> WriteFrame(out int valueAt)
    {
        GoJsonWriter json = Request.BeginJson();
        json.BeginArray();
        KvJson.WriteHead(json, Request.TailBytes, Entry);
        json.Base64([]);
        json.Flush();
        valueAt = Request.RenderedBytes - 1;
        KvJson.WriteTail(json, Entry);
        json.EndArray();
        return Request.TakeJson(ReadOutcome.Found).Span;
    }

    private void SetRawHeaders() => Request.SetHeader(HeaderNames.SecurityPolicy, "sandbox");
}
