using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State;

namespace Praetor.Api.Http.Kv;

/// <summary>GET with <c>?keys</c> (http-core 5.1): the keys under a prefix, cut at a separator if one is given.</summary>
internal static class KvKeysGet
{
    public static async ValueTask AnswerAsync(ApiRequest request, KvListWaits waits)
    {
        QueryOptions options = request.ReadOptions;
        VisibleKeys visible = VisibleKeys.Below(request, request.TailBytes);
        var read = new KvPrefixRead(request.TailBytes.ToArray());
        StateRoot root = await waits.ReadAsync(request, read).ConfigureAwait(false);
        request.SetMetadata(read.IndexOf(root), options, effectiveConsistency: false);
        visible.SetHeader(request, root, read.Prefix);
        byte[] separator = SeparatorOf(request);
        using StreamedJson body = request.StreamJson();
        bool any = false;
        body.Json.BeginArray();
        for (var keys = root.Kv.Scan(read.Prefix).GetEnumerator(); visible.MoveNext(ref keys); any = true)
        {
            ReadOnlySpan<byte> name = keys.Current.Key.Span;
            if (FolderLength(name, read.Prefix.Length, separator) is { } length)
            {
                name = name[..length];
                keys.SkipTo(OrderedIndexTotals.EndOf(name));
            }

            body.Json.Utf8String(name);
            await body.FlushIfFullAsync().ConfigureAwait(false);
        }
        body.Json.EndArray();
        if (any || read.Prefix.Length == 0)
            await body.EndAsync().ConfigureAwait(false);
        else
            await request.RespondStatusAsync(404).ConfigureAwait(false);
    }

    /// <summary>The separator of a request; empty if it has none.</summary>
    public static byte[] SeparatorOf(ApiRequest request) =>
        Encoding.UTF8.GetBytes(request.Query.Get(request.Query.Has("separator") ? "separator" : "seperator"));

    /// <summary>The length of a key up to the end of the first separator behind the prefix; null if there is none.</summary>
    public static int? FolderLength(ReadOnlySpan<byte> key, int prefixLength, byte[] separator) =>
        separator.Length > 0 && key[prefixLength..].IndexOf(separator) is >= 0 and int at ? prefixLength + at + separator.Length : null;
}
