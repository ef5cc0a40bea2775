using Praetor.Api.Shapes;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Consensus;

namespace Praetor.Api.Http.Kv;

/// <summary>GET with <c>?deleted</c> (http-core 5.6): the last deletion of each key under a prefix, as far as the history has it.</summary>
internal static class KvDeletedGet
{
    public static async ValueTask AnswerAsync(ApiRequest request)
    {
        if (!KvPage.TryRead(request, out KvPage page, out Refusal refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        VisibleKeys visible = VisibleKeys.Below(request, page.Prefix);
        using HeldState held = request.State.Hold(await request.ReadStateAsync().ConfigureAwait(false));
        StateRoot root = held.Root;
        await request.Services.Budgets.Scans.RunAsync(request, () => WriteAsync(request, page, visible, root)).ConfigureAwait(false);
    }

    private static async ValueTask WriteAsync(ApiRequest request, KvPage page, VisibleKeys visible, StateRoot root)
    {
        bool hasValues = request.Query.Has("values");
        request.SetMetadata(root.Kv.PrefixIndex(page.Prefix), request.ReadOptions, effectiveConsistency: false);
        visible.SetHeader(request, PastKeys.Deleted(root, page.Prefix, page.Prefix));
        using StreamedJson body = request.StreamJson();
        body.Json.BeginArray();
        PastScan<KeyDeletion> keys = PastKeys.Deleted(root, page.Prefix, page.From);
        long wholeSince = root.History.WholeSince;
        for (int count = 0; count < page.Limit && visible.MoveNext(keys); count++)
        {
            PastValue deleted = keys.Row.Value;
            KvJson.BeginDeletion(body.Json, keys.Key.Span, deleted.Index, deleted.Writer);
            if (keys.Row.ExistsAgain)
                body.Json.Member("Exists"u8, true);
            // The history drops the oldest versions first, so only its oldest deletion can have lost keys.
            if (deleted.Index <= wholeSince)
                body.Json.Member("Incomplete"u8, true);
            if (hasValues)
            {
                body.Json.Name("Former"u8);
                await KvPastGet.WriteHeldVersionAsync(request, body, keys.Key, deleted.Entry).ConfigureAwait(false);
            }

            body.Json.EndObject();
            await body.FlushIfFullAsync().ConfigureAwait(false);
        }

        body.Json.EndArray();
        await body.EndAsync().ConfigureAwait(false);
    }
}
