using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Api.Http.Pipeline;

namespace Praetor.Api.Http;

/// <summary>
/// The query string of one request. It allocates only for encoded names and values, and for values that are read as text.
/// The first value of a repeated name counts, except for <see cref="All"/> (http-core 1.4). Not thread-safe.
/// </summary>
public sealed class QueryParameters
{
    private const int KeptPairs = 64;

    private ReadOnlyMemory<char> _query;
    private Pair[] _pairs = [];

    /// <summary>Has the bit of each name. A request is asked for dozens that it does not have.</summary>
    private ulong _names;

    /// <summary>One name and value: positions in the query, or the decoded text where it was encoded.</summary>
    private struct Pair
    {
        public Range Name;
        public Range Value;
        public string? DecodedName;
        public string? DecodedValue;
    }

    /// <summary>Number of parameters.</summary>
    public int Count { get; private set; }

    /// <summary>True if the name is present. The value does not matter: <c>?stale=false</c> sets the flag, too.</summary>
    public bool Has(string name) => Find(name) >= 0;

    /// <summary>First value of the name.</summary>
    public bool TryGet(string name, [NotNullWhen(true)] out string? value)
    {
        int at = Find(name);
        value = at < 0 ? null : Text(ref _pairs[at]);
        return at >= 0;
    }

    /// <summary>First value of the name; empty if it is not given.</summary>
    public string Get(string name) => Find(name) is >= 0 and int at ? Text(ref _pairs[at]) : "";

    /// <summary>True if the name is given with a value that is not empty.</summary>
    public bool HasValue(string name) => Find(name) is >= 0 and int at && !ValueSpan(ref _pairs[at]).IsEmpty;

    /// <summary>All values of the name, in the order given.</summary>
    public IReadOnlyList<string> All(string name)
    {
        List<string>? all = null;
        for (int i = 0; i < Count; i++)
        {
            if (NameSpan(ref _pairs[i]).SequenceEqual(name))
                (all ??= []).Add(Text(ref _pairs[i]));
        }
        return all ?? (IReadOnlyList<string>)[];
    }

    /// <summary>The name and value at a position, in the order given.</summary>
    public KeyValuePair<string, string> At(int position) =>
        new(NameSpan(ref _pairs[position]).ToString(), Text(ref _pairs[position]));

    /// <summary>The name at a position, without an allocation.</summary>
    internal ReadOnlySpan<char> NameAt(int position) => NameSpan(ref _pairs[position]);

    /// <summary>The query without a name, still encoded.</summary>
    internal string Without(string name)
    {
        var kept = new List<string>(Count);
        for (int i = 0; i < Count; i++)
        {
            if (!NameSpan(ref _pairs[i]).SequenceEqual(name))
                kept.Add(_query[_pairs[i].Name.Start.._pairs[i].Value.End].ToString());
        }

        return string.Join('&', kept);
    }

    /// <summary>Forgets the query, which may hold a token.</summary>
    internal void Clear()
    {
        if (_pairs.Length > KeptPairs)
            _pairs = [];
        else if (Count > 0)
            _pairs.AsSpan(0, Count).Clear();
        (_query, Count, _names) = (default, 0, 0);
    }

    /// <summary>Forgets the query, and lets go of all memory.</summary>
    internal void Release() => (_query, _pairs, Count, _names) = (default, [], 0, 0);

    /// <summary>Parses a query, which must stay unchanged. Returns false for a broken escape or a ';'.</summary>
    internal bool TryParse(ReadOnlyMemory<char> query)
    {
        Clear();
        if (query.IsEmpty)
            return true;
        _query = query;
        if (query.Span.Contains(';'))
            return false;
        for (int start = 0; start < query.Length;)
        {
            int length = query.Span[start..].IndexOf('&');
            int end = length < 0 ? query.Length : start + length;
            if (end > start && !TryAdd(start, end))
                return false;
            start = end + 1;
        }
        return true;
    }

    private bool TryAdd(int start, int end)
    {
        int length = _query.Span[start..end].IndexOf('=');
        int nameEnd = length < 0 ? end : start + length;
        Pair pair = new() { Name = start..nameEnd, Value = Math.Min(nameEnd + 1, end)..end };
        if (!TryDecode(pair.Name, out pair.DecodedName) || !TryDecode(pair.Value, out pair.DecodedValue))
            return false;
        if (Count == _pairs.Length)
            Array.Resize(ref _pairs, Math.Max(3, Count * 2));
        _pairs[Count++] = pair;
        _names |= BitOf(NameSpan(ref pair));
        return true;
    }

    /// <summary>Decodes a text; null if it contains no escapes.</summary>
    private bool TryDecode(Range range, out string? decoded)
    {
        decoded = null;
        ReadOnlySpan<char> encoded = _query.Span[range];
        if (!encoded.ContainsAny('%', '+'))
            return true;
        byte[] bytes = new byte[encoded.Length];
        if (!PercentCoding.TryDecode(encoded, bytes, plusIsSpace: true, out int length))
            return false;
        decoded = Encoding.UTF8.GetString(bytes, 0, length);
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong BitOf(ReadOnlySpan<char> name) => 1UL << (name.IsEmpty ? 0 : (5 * name.Length) + name[0]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Find(string name) => (_names & BitOf(name)) == 0 ? -1 : Search(name);

    private int Search(string name)
    {
        for (int i = 0; i < Count; i++)
        {
            if (NameSpan(ref _pairs[i]).SequenceEqual(name))
                return i;
        }
        return -1;
    }

    private ReadOnlySpan<char> NameSpan(ref Pair pair) => pair.DecodedName ?? _query.Span[pair.Name];

    private ReadOnlySpan<char> ValueSpan(ref Pair pair) => pair.DecodedValue ?? _query.Span[pair.Value];

    private string Text(ref Pair pair) => pair.DecodedValue ??= _query[pair.Value].ToString();
}
