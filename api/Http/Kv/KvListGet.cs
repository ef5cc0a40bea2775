using Praetor.Api.Shapes;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Kv;

/// <summary>
/// GET with <c>?recurse</c> (http-core 5.1): all entries under a prefix, written as the client takes them. A value that a writer
/// has replaced meanwhile: before the first piece has left, the list is begun anew from the newest root; afterwards the entry is shown as
/// it is now. The index in the header stays the older one, so a waiter is answered at once and misses nothing.
/// </summary>
internal static class KvListGet
{
    /// <summary>Fresh starts before a list under heavy writing is taken as it comes.</summary>
    private const int MaxRestarts = 4;

    public static async ValueTask AnswerAsync(ApiRequest request, KvListWaits waits)
    {
        if (!KvPage.TryRead(request, out KvPage page, out Refusal refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        VisibleKeys visible = VisibleKeys.Below(request, page.Prefix);
        var read = new KvPrefixRead(page.Prefix);
        StateRoot root = await waits.ReadAsync(request, read).ConfigureAwait(false);
        using StreamedJson body = request.StreamJson();
        for (int restarts = 0; ; restarts++)
        {
            bool mayRestart = restarts < MaxRestarts;
            if (await TryWriteAsync(request, read, page, visible, root, body, mayRestart).ConfigureAwait(false))
                return;
            body.Restart();
            root = request.Services.Runtime.RootAtOnce;
        }
    }

    /// <summary>False if a value is gone and the list can still be begun anew.</summary>
    private static async ValueTask<bool> TryWriteAsync(ApiRequest request, KvPrefixRead read, KvPage page, VisibleKeys visible, StateRoot root, StreamedJson body, bool mayRestart)
    {
        request.SetMetadata(read.IndexOf(root), request.ReadOptions, effectiveConsistency: false);
        visible.SetHeader(request, root, page.Prefix);
        body.Json.BeginArray();
        int count = 0;
        for (var keys = root.Kv.ScanFrom(page.Prefix, page.From).GetEnumerator(); visible.MoveNext(ref keys);)
        {
            (ReadOnlyMemory<byte> key, KvEntry entry) = keys.Current;
            if (count++ == page.Limit)
                break;
            if (!await WriteAsync(request, body, key, entry).ConfigureAwait(false))
            {
                if (mayRestart && !body.HasStarted)
                    return false;
                await WriteNewestAsync(request, body, key, entry).ConfigureAwait(false);
            }
            await body.FlushIfFullAsync().ConfigureAwait(false);
        }
        body.Json.EndArray();
        if (count > 0)
            await body.EndAsync().ConfigureAwait(false);
        else
            await request.RespondStatusAsync(404).ConfigureAwait(false);
        return true;
    }

    /// <summary>Writes an entry; false if its value is gone.</summary>
    private static ValueTask<bool> WriteAsync(ApiRequest request, StreamedJson body, ReadOnlyMemory<byte> key, KvEntry entry)
    {
        if (entry.HeldValue is { } value)
        {
            KvJson.Write(body.Json, key.Span, entry, value);
            return ValueTask.FromResult(true);
        }
        if (entry.IsLarge)
            return LargeValues.TryWriteAsync(request, body, key, entry);
        ServerRuntime runtime = request.Services.Runtime;
        var writer = new KvEntryWriter(body.Json, key, entry);
        return runtime.Heap.TryRead(entry.Version, ref writer) switch
        {
            RecordRead.Found => ValueTask.FromResult(true),
            RecordRead.OnDisk => WriteFromDiskAsync(runtime, body, key, entry),
            _ => ValueTask.FromResult(false),
        };
    }

    private static async ValueTask<bool> WriteFromDiskAsync(
        ServerRuntime runtime, StreamedJson body, ReadOnlyMemory<byte> key, KvEntry entry)
    {
        byte[]? value = await runtime.Heap.ReadAsync(entry.Version, default).ConfigureAwait(false);
        if (value is null)
            return false;
        KvJson.Write(body.Json, key.Span, entry, value);
        return true;
    }

    /// <summary>The entry as it is now; nothing if it was deleted.</summary>
    private static async ValueTask WriteNewestAsync(ApiRequest request, StreamedJson body, ReadOnlyMemory<byte> key, KvEntry missed)
    {
        // A slow client may have begun before its token was deleted.
        await request.ConfirmCallerAsync().ConfigureAwait(false);
        while (request.Services.Runtime.RootAfterMiss(key.Span, missed).Kv.TryGet(key.Span, out KvEntry? entry)
            && !await WriteAsync(request, body, key, entry).ConfigureAwait(false))
        {
            missed = entry;
        }
    }
}
