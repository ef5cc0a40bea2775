using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Kv;

/// <summary>GET of one key (http-core 5.1): the hottest read. Without waiting it runs through in one go and allocates nothing.</summary>
internal static class KvEntryGet
{
    /// <summary>Longest value that an event loop encodes.</summary>
    private const int MaxLoopValueBytes = 32 * 1024;

    public static ValueTask AnswerAsync(ApiRequest request)
    {
        if (request.TailBytes.IsEmpty)
            return request.RespondErrorAsync(400, "Missing key name");
        VisibleKeys.RequireOne(request);
        if (request.ReadOptions.Index > 0)
            return AnswerWhenChangedAsync(request);
        ValueTask<StateRoot> reading = request.State.ReadAsync(request.ReadOptions.Consistency, default);
        return reading.IsCompletedSuccessfully ? AnswerAsync(request, reading.Result) : AnswerLaterAsync(request, reading);
    }

    private static async ValueTask AnswerLaterAsync(ApiRequest request, ValueTask<StateRoot> reading)
    {
        StateRoot root = await reading.ConfigureAwait(false);
        await request.ConfirmCallerAsync().ConfigureAwait(false);
        await AnswerAsync(request, root).ConfigureAwait(false);
    }

    private static async ValueTask AnswerWhenChangedAsync(ApiRequest request)
    {
        var read = new KvEntryRead(request.TailBytes.ToArray());
        StateRoot root = await BlockingQueryRunner.ReadAsync(request, read, request.ReadOptions).ConfigureAwait(false);
        await AnswerAsync(request, root).ConfigureAwait(false);
    }

    private static ValueTask AnswerAsync(ApiRequest request, StateRoot root)
    {
        while (true)
        {
            if (!root.Kv.TryGet(request.TailBytes, out KvEntry? entry))
            {
                request.SetMetadata(root.Kv.TableIndex, request.ReadOptions, effectiveConsistency: false);
                return request.RespondStatusAsync(404);
            }
            if (entry.ValueLength > MaxLoopValueBytes && EventLoop.Current is not null)
                return request.OnPoolAsync(static (request, root) => AnswerAsync(request, root), root);
            request.SetMetadata(entry.ModifyIndex, request.ReadOptions, effectiveConsistency: false);
            if (entry.IsLarge)
                return LargeValues.AnswerAsync(request, entry);
            var body = new KvEntryBody(request, entry);
            if (entry.HeldValue is { } value)
                return body.SendAsync(value);
            switch (request.Services.Runtime.Heap.TryRead(entry.Version, ref body))
            {
                case RecordRead.Found:
                    return body.SendAsync();
                case RecordRead.OnDisk:
                    return ReadAndSendAsync(request, entry);
            }
            root = request.Services.Runtime.RootAfterMiss(request.TailBytes, entry);
        }
    }

    /// <summary>For records on disk.</summary>
    private static async ValueTask ReadAndSendAsync(ApiRequest request, KvEntry entry)
    {
        byte[]? value = await request.Services.Runtime.Heap.ReadAsync(entry.Version, default).ConfigureAwait(false);
        if (value is not null)
        {
            await new KvEntryBody(request, entry).SendAsync(value).ConfigureAwait(false);
            return;
        }
        StateRoot newer = request.Services.Runtime.RootAfterMiss(request.TailBytes, entry);
        await AnswerAsync(request, newer).ConfigureAwait(false);
    }
}

/// <summary>The answer with one entry, as JSON or raw.</summary>
internal readonly struct KvEntryBody(ApiRequest request, KvEntry entry) : IRecordReader
{
    /// <summary>A longer value gets its room at once.</summary>
    private const int ShortBytes = 1024;

    private bool IsRaw => request.Query.Has("raw");

    /// <summary>Renders the body. Runs inside the heap's read: nothing here waits or calls the heap.</summary>
    public void OnRecord(ReadOnlySpan<byte> record)
    {
        GoJsonWriter json = request.BeginJson();
        if (IsRaw)
        {
            request.Rendering.Append(record);
            return;
        }

        if (record.Length > ShortBytes)
            request.Rendering.GetSpan((record.Length / 3 * 4) + ShortBytes);
        json.BeginArray();
        KvJson.Write(json, request.TailBytes, entry, record);
        json.EndArray();
    }

    /// <summary>Follows <see cref="OnRecord"/>.</summary>
    public ValueTask SendAsync() => IsRaw ? SendRawAsync(request.Rendering.Memory) : request.RespondJsonAsync();

    /// <summary>Answers from a copy of the value.</summary>
    public ValueTask SendAsync(ReadOnlyMemory<byte> value)
    {
        if (IsRaw)
            return SendRawAsync(value);
        OnRecord(value.Span);
        return request.RespondJsonAsync();
    }

    private ValueTask SendRawAsync(ReadOnlyMemory<byte> value)
    {
        request.SetHeader(HeaderNames.SecurityPolicy, "sandbox");
        return request.SendAsync(200, "text/plain", value);
    }
}
