using Praetor.Api.Shapes;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Kv;

/// <summary>GET with <c>?recurse</c> (http-core 5.1): all entries of one state under a prefix, written as the client takes them.</summary>
internal static class KvListGet
{
    public static async ValueTask AnswerAsync(ApiRequest request, KvListWaits waits)
    {
        if (!KvPage.TryRead(request, out KvPage page, out Refusal refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        VisibleKeys visible = VisibleKeys.Below(request, page.Prefix);
        var read = new KvPrefixRead(page.Prefix);
        using HeldState held = request.State.Hold(await waits.ReadAsync(request, read).ConfigureAwait(false));
        await WriteListAsync(request, read, page, visible, held.Root).ConfigureAwait(false);
    }

    private static async ValueTask WriteListAsync(ApiRequest request, KvPrefixRead read, KvPage page, VisibleKeys visible, StateRoot root)
    {
        using StreamedJson body = request.StreamJson();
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
                // This throws if the value is lost, or if the whole state is released.
                request.Services.Runtime.RootAfterMiss(key.Span, entry);
                throw new ValueGoneException();
            }
            await body.FlushIfFullAsync().ConfigureAwait(false);
        }
        body.Json.EndArray();
        if (count > 0)
            await body.EndAsync().ConfigureAwait(false);
        else
            await request.RespondStatusAsync(404).ConfigureAwait(false);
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
}
