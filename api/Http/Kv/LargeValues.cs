using System.Buffers;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;

namespace Praetor.Api.Http.Kv;

/// <summary>Values above 512 KiB (http-core 5.4). They pass between the client and the heap in pieces, so a request needs little memory. No state.</summary>
internal static class LargeValues
{
    /// <summary>A multiple of three, which base64 encodes without padding.</summary>
    private const int JsonPartBytes = 24 * 1024;

    /// <summary>Proposes a write whose value is the body of the request.</summary>
    public static async ValueTask<CommandResult> ProposeAsync(ApiRequest request, CommandBuffer write)
    {
        // A chunked body may exceed a small limit, as in Consul.
        long maxBytes = request.ContentLength ?? Math.Max(request.Options.KvMaxValueSizeBytes, CommandEncoding.MaxBytes);
        using ITimer limit = request.LimitTransfer();
        return await request.Services.Runtime.ProposeWithValueAsync(write, new StreamedBody(request).AsStream(leaveOpen: true), (int)maxBytes, default).ConfigureAwait(false);
    }

    /// <summary>Answers with one entry, as JSON or raw. A raw value is not compressed.</summary>
    public static async ValueTask AnswerAsync(ApiRequest request, KvEntry entry)
    {
        if (!request.Query.Has("raw"))
        {
            using StreamedJson body = request.StreamJson();
            body.Json.BeginArray();
            if (!await TryWriteAsync(request, body, request.TailBytes.ToArray(), entry).ConfigureAwait(false))
                throw new ValueGoneException();
            body.Json.EndArray();
            await body.EndAsync().ConfigureAwait(false);
            return;
        }

        using IDisposable held = request.Services.Runtime.Hold(entry);
        RecordParts value = await OpenAsync(request, entry).ConfigureAwait(false) ?? throw new ValueGoneException();
        request.SetHeader(HeaderNames.SecurityPolicy, "sandbox");
        request.SetHeader(HeaderNames.ContentType, "text/plain");
        request.Answer.ContentLength = entry.ValueLength;
        request.StartStream(200);
        while (value.Left > 0)
        {
            await request.BodyWriter.WriteAsync(await value.NextAsync(UploadLimits.PieceBytes, default).ConfigureAwait(false), request.Aborted).ConfigureAwait(false);
            await YieldAsync(request).ConfigureAwait(false);
        }
    }

    /// <summary>Writes an entry of a list; false if its value is no longer in the heap.</summary>
    public static async ValueTask<bool> TryWriteAsync(ApiRequest request, StreamedJson body, ReadOnlyMemory<byte> key, KvEntry entry, Writer writer = default)
    {
        using IDisposable held = request.Services.Runtime.Hold(entry);
        if (await OpenAsync(request, entry).ConfigureAwait(false) is not { } value)
            return false;
        KvJson.WriteHead(body.Json, key.Span, entry);
        using var part = new PooledBuffer();
        for (bool isFirst = true; value.Left > 0; isFirst = false)
        {
            for (part.Clear(); part.Length < JsonPartBytes && value.Left > 0;)
                part.Write((await value.NextAsync(JsonPartBytes - part.Length, default).ConfigureAwait(false)).Span);
            body.Json.Base64Part(part.Span, isFirst, isLast: value.Left == 0);
            await body.FlushIfFullAsync().ConfigureAwait(false);
            await YieldAsync(request).ConfigureAwait(false);
        }

        KvJson.WriteTail(body.Json, entry, writer);
        return true;
    }

    private static async ValueTask<RecordParts?> OpenAsync(ApiRequest request, KvEntry entry)
    {
        request.ExpectLargeAnswer();
        IRecordHeap heap = request.Services.Runtime.Heap;
        return (await heap.ReadPartAsync(entry.Version, 0, default).ConfigureAwait(false)).IsEmpty ? null : new RecordParts(heap, entry.Version, entry.ValueLength);
    }

    /// <summary>With a fast client no write ever waits, and the answer would keep its thread from other requests.</summary>
    private static async ValueTask YieldAsync(ApiRequest request)
    {
        request.Aborted.ThrowIfCancellationRequested();
        await Task.Yield();
    }
}
