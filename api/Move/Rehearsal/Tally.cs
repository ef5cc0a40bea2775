using Praetor.Core.Codec;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>What became of a sample or a request. The numbers travel between agents.</summary>
internal enum Outcome : byte
{
    /// <summary>The copy answers as Consul does.</summary>
    Equal = 0,

    /// <summary>Consul's answer, or the token, is newer than the copy.</summary>
    Newer = 1,

    /// <summary>The answers differ, but Consul's has no index that tells its age.</summary>
    Undated = 2,

    /// <summary>The answers differ.</summary>
    Different = 3,

    /// <summary>The copy, or the child, gave no answer.</summary>
    Failed = 4,

    /// <summary>Consul accepted a request that Praetor would refuse.</summary>
    Lacking = 5,

    /// <summary>Consul accepted a request with a parameter that Praetor would ignore.</summary>
    Ignored = 6,
}

/// <summary>The subject of a count.</summary>
/// <param name="Route">Route, type of DNS question, or kind of registration.</param>
/// <param name="Outcome">What happened.</param>
/// <param name="Detail">A field or a parameter; empty for the count of the route itself. Only that of a proxy has names.</param>
internal sealed record Finding(string Route, Outcome Outcome, string Detail = "");

/// <summary>The counts of one agent. Their encoding stays below 64 KB. Thread-safe.</summary>
internal sealed class Tally
{
    private const int MaxFindings = 400, MaxDetails = 150, MaxLength = 80, MaxDetailLength = 170;

    private readonly Lock _gate = new();
    private readonly Dictionary<Finding, long> _counts = [];
    private int _details;

    /// <summary>Counts an outcome once, and each of its details.</summary>
    public void Add(string route, Outcome outcome, params IEnumerable<string> details)
    {
        route = Cut(route, MaxLength);
        lock (_gate)
        {
            var whole = new Finding(route, outcome);
            if (_counts.Count >= MaxFindings && !_counts.ContainsKey(whole))
                whole = whole with { Route = "others" };
            _counts[whole] = _counts.GetValueOrDefault(whole) + 1;
            foreach (string detail in details)
            {
                Finding part = whole with { Detail = Cut(detail, MaxDetailLength) };
                if (_counts.TryGetValue(part, out long count) || (_counts.Count < MaxFindings && _details++ < MaxDetails))
                    _counts[part] = count + 1;
            }
        }
    }

    public byte[] Encode() => FieldWriter.ToBytes(to =>
    {
        lock (_gate)
        {
            foreach ((Finding finding, long count) in _counts)
            {
                to.Text(finding.Route);
                to.Byte((byte)finding.Outcome);
                to.Text(finding.Detail);
                to.Int(count);
            }
        }
    });

    /// <exception cref="InvalidDataException">The bytes are not those of <see cref="Encode"/>.</exception>
    public static Dictionary<Finding, long> Decode(ReadOnlySpan<byte> encoded)
    {
        Dictionary<Finding, long> counts = [];
        for (var from = new FieldReader(encoded); !from.AtEnd;)
            counts[new Finding(from.Text(), (Outcome)from.Byte(), from.Text())] = from.Int();
        return counts;
    }

    private static string Cut(string text, int length) => text.Length > length ? text[..length] : text;
}
