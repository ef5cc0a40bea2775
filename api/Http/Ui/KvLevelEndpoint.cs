using System.Globalization;
using System.Text;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Ui;

/// <summary>One level of the tree of keys, page by page (ui 2.2): folders are what lies before the next slash.</summary>
internal static class KvLevelEndpoint
{
    private const int MaxRows = 1000;

    /// <summary>Adds the route.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", "/v1/internal/ui/kv/", AnswerAsync, RouteRules.Read);

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        byte[] prefix = request.TailBytes.ToArray();
        int limit = int.TryParse(request.Query.Get("limit"), NumberStyles.None, CultureInfo.InvariantCulture, out int given) ? Math.Clamp(given, 1, MaxRows) : MaxRows;
        byte[] after = Encoding.UTF8.GetBytes(request.Query.Get("after"));
        VisibleKeys visible = VisibleKeys.Below(request, prefix);
        StateRoot root = await request.Services.Runtime.ReadAsync(request.ReadOptions.Consistency, request.Aborted).ConfigureAwait(false);
        List<Row> rows = RowsOf(root.Kv, prefix, after, limit + 1, visible);
        request.SetMetadata(root.Kv.PrefixIndex(prefix), request.ReadOptions, effectiveConsistency: true);
        // This scans the whole prefix, so the first page tells it for all.
        if (after.Length == 0)
            visible.SetHeader(request, root, prefix);
        await request.RespondJsonAsync(json =>
        {
            json.BeginObject();
            json.Name("rows"u8);
            json.BeginArray();
            foreach (Row row in rows.Take(limit))
                row.Write(json);
            json.EndArray();
            json.Member("more"u8, rows.Count > limit);
            json.EndObject();
        }).ConfigureAwait(false);
    }

    private static List<Row> RowsOf(KvTable table, byte[] prefix, byte[] after, int limit, VisibleKeys visible)
    {
        var rows = new List<Row>();
        Row? folder = null;
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in table.ScanFrom(prefix, [.. prefix, .. after]))
        {
            if (!visible.Has(key.Span))
                continue;
            ReadOnlySpan<byte> rest = key.Span[prefix.Length..];
            int slash = rest.IndexOf((byte)'/');
            ReadOnlySpan<byte> name = slash < 0 ? rest : rest[..slash];
            // The page begins behind the last row of the one before, and a folder is named with its slash: a key can have the same name.
            if (after.Length > 0 && (slash < 0 ? rest : rest[..(slash + 1)]).SequenceEqual(after))
                continue;
            if (slash >= 0 && folder is not null && name.SequenceEqual(folder.Name))
            {
                folder.Add(entry);
                continue;
            }

            if (rows.Count == limit)
                break;
            var row = new Row(name.ToArray(), isFolder: slash >= 0);
            row.Add(entry);
            rows.Add(row);
            folder = slash >= 0 ? row : folder;
        }

        return rows;
    }

    private sealed class Row(byte[] name, bool isFolder)
    {
        private int _keys;
        private long _bytes;
        private long _index;
        private KvEntry? _entry;

        public byte[] Name { get; } = name;

        public void Add(KvEntry entry)
        {
            _keys++;
            _bytes += entry.ValueLength;
            _index = Math.Max(_index, entry.ModifyIndex);
            _entry = entry;
        }

        public void Write(GoJsonWriter json)
        {
            json.BeginArray();
            json.Utf8String(Name);
            json.Bool(isFolder);
            json.Number(_keys);
            json.Number(_bytes);
            json.Number(isFolder ? 0 : _entry!.Flags);
            json.String(isFolder ? "" : _entry!.Session ?? "");
            json.Number(_index);
            json.EndArray();
        }
    }
}
