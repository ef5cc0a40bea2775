using System.Globalization;
using System.Text;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Ui;

/// <summary>One level of the tree of keys, page by page (ui 2.2): folders are what lies before the next slash.</summary>
internal static class KvLevelEndpoint
{
    private const int MaxRows = 1000;

    /// <summary>GET /v1/internal/ui/kv/: Lists one level of the tree of keys, page by page.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", "/v1/internal/ui/kv/", AnswerAsync, RouteRules.Read);

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        byte[] prefix = request.TailBytes.ToArray();
        int limit = int.TryParse(request.Query.Get("limit"), NumberStyles.None, CultureInfo.InvariantCulture, out int given) ? Math.Clamp(given, 1, MaxRows) : MaxRows;
        byte[] after = Encoding.UTF8.GetBytes(request.Query.Get("after"));
        VisibleKeys visible = VisibleKeys.Below(request, prefix);
        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        List<Row> rows = RowsOf(root.Kv, prefix, after, limit + 1, visible);
        request.SetMetadata(root.Kv.PrefixIndex(prefix), request.ReadOptions, effectiveConsistency: true);
        // This concerns the whole prefix, so the first page tells it for all.
        if (after.Length == 0)
            visible.SetHeader(request, root, prefix);
        await request.RespondObjectAsync(json =>
        {
            json.Name("rows"u8);
            json.List(rows.Take(limit), static (json, row) => row.Write(json));
            json.Member("more"u8, rows.Count > limit);
        }).ConfigureAwait(false);
    }

    private static List<Row> RowsOf(KvTable table, byte[] prefix, byte[] after, int limit, VisibleKeys visible)
    {
        var rows = new List<Row>();
        for (var keys = table.ScanFrom(prefix, [.. prefix, .. after]).GetEnumerator(); visible.MoveNext(ref keys);)
        {
            (ReadOnlyMemory<byte> key, KvEntry entry) = keys.Current;
            ReadOnlySpan<byte> rest = key.Span[prefix.Length..];
            int slash = rest.IndexOf((byte)'/');
            ReadOnlySpan<byte> name = slash < 0 ? rest : rest[..slash];
            var total = new RangeTotal(1, entry.ValueLength, entry.ModifyIndex);
            if (slash >= 0)
            {
                byte[]? end = OrderedIndexTotals.EndOf(key.Span[..(prefix.Length + slash + 1)]);
                end = OrderedIndexTotals.FirstOf(end, visible.EndOfAlike(key.Span));
                total = table.TotalOf(key.Span, end);
                keys.SkipTo(end);
            }

            // The page begins behind the last row of the one before, and a folder is named with its slash: a key can have the same name.
            if (after.Length > 0 && (slash < 0 ? rest : rest[..(slash + 1)]).SequenceEqual(after))
                continue;
            if (slash >= 0 && rows is [.., { Entry: null } folder] && name.SequenceEqual(folder.Name))
                rows[^1] = folder with { Total = folder.Total.Plus(total) };
            else if (rows.Count < limit)
                rows.Add(new Row(name.ToArray(), slash < 0 ? entry : null, total));
            else
                break;
        }

        return rows;
    }

    /// <summary>A key with its entry, or a folder without one.</summary>
    private sealed record Row(byte[] Name, KvEntry? Entry, RangeTotal Total)
    {
        public void Write(GoJsonWriter json)
        {
            json.BeginArray();
            json.Utf8String(Name);
            json.Bool(Entry is null);
            json.Number(Total.Count);
            json.Number(Total.Bytes);
            json.Number(Entry?.Flags ?? 0);
            json.String(Entry?.Session ?? "");
            json.Number(Total.Index);
            json.EndArray();
        }
    }
}
