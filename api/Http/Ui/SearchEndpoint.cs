using System.Globalization;
using System.Text;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;

namespace Praetor.Api.Http.Ui;

/// <summary>
/// Finds names, and values if asked for, by words in any order (ui 2.2). It looks at one immutable state in slices, so that a search among millions of keys hinders no other request, and
/// ends when the client goes.
/// </summary>
internal static class SearchEndpoint
{
    private const int MaxMatches = 200;
    private const int MaxValueBytes = 64 * 1024;
    private const int MaxLine = 200;
    private const int KeysPerSlice = 20_000;

    /// <summary>GET /v1/internal/ui/search: Finds names, and values of keys, that contain some words.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", "/v1/internal/ui/search", AnswerAsync, RouteRules.Read);

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        string[] words = request.Query.Get("q").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        int limit = int.TryParse(request.Query.Get("limit"), NumberStyles.None, CultureInfo.InvariantCulture, out int given) ? Math.Clamp(given, 1, MaxMatches) : 50;
        string kinds = request.Query.Get("in") is { Length: > 0 } chosen ? chosen : "services,nodes,keys";
        var found = new List<Match>();
        if (words.Length > 0)
        {
            using HeldState held = request.State.Hold(await request.ReadStateAsync().ConfigureAwait(false));
            StateRoot root = held.Root;
            StateRoot visible = root.VisibleTo(request.Caller.Authorizer);
            foreach (string kind in kinds.Split(','))
            {
                if (kind is "keys" or "values")
                    await SearchKeysAsync(request, root, words, kind, found, limit + 1).ConfigureAwait(false);
                else
                    found.AddRange(NamesOf(kind, visible, request).Where(name => Rank(name, words) > 0).Take(limit + 1).Select(name => new Match(kind, name, "", Rank(name, words))));
            }
        }

        // Within a kind, short names with the words at the beginning come first.
        Match[] best = [.. found.OrderByDescending(static match => match.Rank).ThenBy(static match => match.Name.Length).ThenBy(static match => match.Name, StringComparer.Ordinal)];
        await request.RespondObjectAsync(json =>
        {
            json.Name("matches"u8);
            json.BeginArray();
            foreach (Match match in best.Take(limit))
            {
                json.BeginObject();
                json.Member("kind"u8, match.Kind);
                json.Member("name"u8, match.Name);
                json.MemberIfNotEmpty("line"u8, match.Line);
                json.EndObject();
            }

            json.EndArray();
            json.Member("more"u8, best.Length > limit);
        }).ConfigureAwait(false);
    }

    private static IEnumerable<string> NamesOf(string kind, StateRoot root, ApiRequest request) => kind switch
    {
        "services" => root.Catalog.ServiceNames(),
        "nodes" => root.Catalog.Nodes().Select(static node => node.Name),
        "intentions" => NamesOf(root.ConfigEntries.All(ServiceIntentions.Description.Name), request).Select(static entry => entry.Name),
        "config" => NamesOf(root.ConfigEntries.All(), request).Select(static entry => $"{entry.Kind}/{entry.Name}"),
        "tokens" when request.Caller.Authorizer.AclRead => root.Acl.Tokens.All().Select(static token => token.AccessorId),
        _ => [],
    };

    private static IEnumerable<EntryRecord> NamesOf(IEnumerable<EntryRecord> entries, ApiRequest request) =>
        entries.Where(entry => EntryAccess.MissingRead(request.Caller.Authorizer, entry.Kind, entry.Name) is null);

    private static async ValueTask SearchKeysAsync(ApiRequest request, StateRoot root, string[] words, string kind, List<Match> found, int limit)
    {
        byte[] prefix = Encoding.UTF8.GetBytes(request.Query.Get("prefix"));
        VisibleKeys visible = VisibleKeys.Below(request, prefix);
        int seen = 0, before = found.Count;
        // The scan cannot wait in its middle: it goes on behind the last key.
        for (byte[]? from = prefix; from is not null && found.Count - before < limit;)
        {
            byte[]? next = null;
            var candidates = new List<(byte[] Key, KvEntry Entry)>();
            foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.ScanFrom(prefix, from))
            {
                if (++seen % KeysPerSlice == 0)
                {
                    next = key.ToArray();
                    break;
                }

                if (!visible.Has(key.Span))
                    continue;
                if (kind == "values")
                {
                    if (entry.ValueLength is > 0 and <= MaxValueBytes)
                        candidates.Add((key.ToArray(), entry));
                }
                else if (Encoding.UTF8.GetString(key.Span) is var name && Rank(name, words) is > 0 and int rank)
                {
                    found.Add(new Match(kind, name, "", rank));
                    if (found.Count - before == limit)
                        return;
                }
            }

            foreach ((byte[] key, KvEntry entry) in candidates)
            {
                byte[]? value = await request.Services.Runtime.Heap.ReadAsync(entry.Version, default).ConfigureAwait(false);
                if (LineOf(value ?? throw new ValueGoneException(), words) is { } line)
                    found.Add(new Match(kind, Encoding.UTF8.GetString(key), line, 1));
                if (found.Count - before == limit)
                    return;
            }

            from = next;
            await Task.Yield();
            request.Aborted.ThrowIfCancellationRequested();
        }
    }

    /// <summary>0 if a word is missing; the higher, the better.</summary>
    private static int Rank(string text, string[] words)
    {
        int rank = 1;
        foreach (string word in words)
        {
            int at = text.IndexOf(word, StringComparison.OrdinalIgnoreCase);
            if (at < 0)
                return 0;
            rank += at == 0 ? 3 : text[at - 1] is '/' or '-' or '_' or '.' ? 2 : 0;
        }

        return rank;
    }

    /// <summary>The first line with one of the words, if all words occur.</summary>
    private static string? LineOf(byte[] value, string[] words)
    {
        string text = Encoding.UTF8.GetString(value);
        if (Rank(text, words) == 0)
            return null;
        string line = text.Split('\n').First(each => words.Any(word => each.Contains(word, StringComparison.OrdinalIgnoreCase))).Trim();
        return line.Length <= MaxLine ? line : line[..MaxLine];
    }

    private readonly record struct Match(string Kind, string Name, string Line, int Rank);
}
