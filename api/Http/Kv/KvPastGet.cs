using System.Globalization;
using Praetor.Api.Shapes;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Kv;

/// <summary>
/// What Consul does not have: keys as they were (http-core 5.6). <c>?history</c> lists the versions of a key that the state keeps.
/// <c>?at=INDEX</c> reads one key or a prefix as of an index. What neither the state nor this server's memory has any more is 410.
/// </summary>
internal static class KvPastGet
{
    private const string OldestHeader = "X-Praetor-Oldest-Index";

    /// <summary>True if a request asks for the past.</summary>
    public static bool IsAsked(ApiRequest request) => request.Query.Has("at") || request.Query.Has("history");

    public static async ValueTask AnswerAsync(ApiRequest request)
    {
        bool isList = (request.Query.Has("recurse") || request.Query.Has("keys")) && !request.Query.Has("history");
        if (!isList && request.Query.Has("keys"))
        {
            await request.RespondErrorAsync(400, "history is for one key: use at or deleted for a prefix").ConfigureAwait(false);
            return;
        }

        if (!isList && request.TailBytes.IsEmpty)
        {
            await request.RespondErrorAsync(400, "Missing key name").ConfigureAwait(false);
            return;
        }

        VisibleKeys visible = default;
        if (isList)
            visible = VisibleKeys.Below(request, request.TailBytes);
        else
            VisibleKeys.RequireOne(request);
        QueryOptions options = request.ReadOptions;
        // What has been acknowledged anywhere is in the history of the server that answers.
        using HeldState held = request.State.Hold(await request.ReadStateAsync().ConfigureAwait(false));
        StateRoot root = held.Root;
        if (request.Query.Has("history"))
        {
            request.SetMetadata(root.ClientIndex, options, effectiveConsistency: false);
            await AnswerHistoryAsync(request, root).ConfigureAwait(false);
            return;
        }

        KvHistory history = request.Services.Runtime.History;
        request.SetMetadata(history.Newest, options, effectiveConsistency: false);
        request.SetHeader(OldestHeader, history.Oldest.ToString(CultureInfo.InvariantCulture));
        if (!long.TryParse(request.Query.Get("at"), NumberStyles.None, CultureInfo.InvariantCulture, out long at))
            await request.RespondErrorAsync(400, "Invalid at: an index is a number").ConfigureAwait(false);
        else if (isList)
            await AnswerListAsync(request, visible, root, history, at).ConfigureAwait(false);
        else if (TryFind(root, history, request.TailBytes, at, out KvEntry? entry))
            await AnswerEntryAsync(request, entry, at).ConfigureAwait(false);
        else
            await request.RespondErrorAsync(410, OutsideText(history, at)).ConfigureAwait(false);
    }

    /// <summary>The memory of this server is exact, and the state goes back further. False if neither knows the key at that time.</summary>
    private static bool TryFind(StateRoot root, KvHistory history, ReadOnlySpan<byte> key, long at, out KvEntry? entry)
    {
        if (!history.Holds(at))
            return root.History.TryFind(root.Kv, key, at, out entry) && at <= root.ClientIndex;
        history.TryGet(key, at, out entry);
        return true;
    }

    private static string OutsideText(KvHistory history, long at) =>
        string.Create(CultureInfo.InvariantCulture, $"Index {at} is outside of what this server keeps: {history.Oldest} to {history.Newest}");

    private static async ValueTask AnswerEntryAsync(ApiRequest request, KvEntry? entry, long at)
    {
        if (entry is null)
            await request.RespondStatusAsync(404).ConfigureAwait(false);
        else if (entry.IsLarge)
            await LargeValues.AnswerAsync(request, entry).ConfigureAwait(false);
        else if (await ValueOfAsync(request.Services.Runtime, entry).ConfigureAwait(false) is not { } value)
            await request.RespondErrorAsync(410, OutsideText(request.Services.Runtime.History, at)).ConfigureAwait(false);
        else
            await new KvEntryBody(request, entry).SendAsync(value).ConfigureAwait(false);
    }

    private static async ValueTask AnswerListAsync(ApiRequest request, VisibleKeys visible, StateRoot root, KvHistory history, long at)
    {
        // As in the present, names come without pages.
        KvPage page = KvPage.Whole(request.TailBytes.ToArray());
        if (!request.Query.Has("keys") && !KvPage.TryRead(request, out page, out Refusal refusal))
            await request.RefuseAsync(refusal).ConfigureAwait(false);
        else if (!await new KvPastList(request, visible, root, history, at).TryAnswerAsync(page).ConfigureAwait(false))
            await request.RespondErrorAsync(410, OutsideText(request.Services.Runtime.History, at)).ConfigureAwait(false);
    }

    private static async ValueTask AnswerHistoryAsync(ApiRequest request, StateRoot root)
    {
        byte[] key = request.TailBytes.ToArray();
        root.Kv.TryGet(key, out KvEntry? now);
        PastValue[] past = [.. root.History.OfKey(key)];
        if (now is null && past.Length == 0)
        {
            await request.RespondStatusAsync(404).ConfigureAwait(false);
            return;
        }

        using StreamedJson body = request.StreamJson();
        body.Json.BeginArray();
        for (int i = 0; i < past.Length; i++)
        {
            await WriteHeldVersionAsync(request, body, key, past[i].Entry).ConfigureAwait(false);
            if (past[i].IsDeletion(i + 1 < past.Length ? past[i + 1].Entry : now))
                KvJson.WriteDeletion(body.Json, key, past[i].Index, past[i].Writer);
        }

        if (now is not null)
            await WriteHeldVersionAsync(request, body, key, now).ConfigureAwait(false);
        body.Json.EndArray();
        await body.EndAsync().ConfigureAwait(false);
    }

    /// <summary>Writes a version of a state that the request holds, with its writer.</summary>
    public static async ValueTask WriteHeldVersionAsync(ApiRequest request, StreamedJson body, ReadOnlyMemory<byte> key, KvEntry entry)
    {
        if (await WriteVersionAsync(request, body, key, entry, entry.Writer).ConfigureAwait(false))
            return;
        request.Services.Runtime.ThrowIfLoading();
        throw new ValueGoneException();
    }

    /// <summary>Returns false, and writes nothing, if the value is gone.</summary>
    public static async ValueTask<bool> WriteVersionAsync(
        ApiRequest request, StreamedJson body, ReadOnlyMemory<byte> key, KvEntry entry, Writer writer)
    {
        if (entry.IsLarge)
            return await LargeValues.TryWriteAsync(request, body, key, entry, writer).ConfigureAwait(false);
        if (await ValueOfAsync(request.Services.Runtime, entry).ConfigureAwait(false) is not { } value)
            return false;
        KvJson.Write(body.Json, key.Span, entry, value, writer);
        await body.FlushIfFullAsync().ConfigureAwait(false);
        return true;
    }

    private static async ValueTask<byte[]?> ValueOfAsync(ServerRuntime runtime, KvEntry entry) =>
        entry.ValueLength == 0 ? [] : await runtime.Heap.ReadAsync(entry.Version, default).ConfigureAwait(false);
}
