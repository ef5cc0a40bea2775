using System.Collections;
using System.Text;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>The endpoints of a cluster. Proxies with the same target share one set, its hash and its edits. Thread-safe.</summary>
public sealed class EndpointSet : IReadOnlyList<PlanEndpoint>, IComputed
{
    /// <summary>No endpoints.</summary>
    public static readonly EndpointSet Empty = new([]);

    private readonly PlanEndpoint[] _endpoints;
    private volatile Tuple<string, byte[]>? _edits;
    private volatile Func<PlanEndpoint, bool>? _failedByAll;

    private EndpointSet(PlanEndpoint[] endpoints) => _endpoints = endpoints;

    /// <summary>Equal for equal endpoints in the same order.</summary>
    public string Hash
    {
        get => field ??= PlanJson.HashOf(json => PlanJson.Write(json, _endpoints));
        private init;
    }

    /// <inheritdoc/>
    public int Count => _endpoints.Length;

    /// <summary>A cache for a data plane: what it has last made of this set.</summary>
    public object? Translated { get; set; }

    /// <summary>For a set from the catalog: a lasting name of each endpoint. They sort as the endpoints do.</summary>
    internal IEnumerable<string> Keys { get; private init; } = [];

    /// <summary>Each address once.</summary>
    internal Sequence<string> Addresses => field ??= new([.. this.Select(static each => each.Address).Distinct(StringComparer.Ordinal)]);

    /// <summary>The part that last found this set, for other plans to share. Optional.</summary>
    internal PlanPart? Part { get; set; }

    /// <summary>True if the addresses are distinct, and in ordinal order.</summary>
    private bool IsSorted { get; init; }

    /// <inheritdoc/>
    public PlanEndpoint this[int index] => _endpoints[index];

    /// <summary>Returns the set of some endpoints.</summary>
    public static EndpointSet Of(IEnumerable<PlanEndpoint> endpoints) =>
        endpoints as EndpointSet ?? (endpoints.ToArray() is { Length: > 0 } all ? new(all) : Empty);

    /// <summary>True if an endpoint passes a pure test. All callers of a service use the same test, so a miss is cached.</summary>
    public bool Has(Func<PlanEndpoint, bool> test)
    {
        if (ReferenceEquals(_failedByAll, test))
            return false;
        if (_endpoints.Any(test))
            return true;
        _failedByAll = test;
        return false;
    }

    /// <summary>Returns the set of some instances, which are in the order of the catalog.</summary>
    internal static EndpointSet Of(IEnumerable<ServiceInstance> instances, Converter<ServiceInstance, PlanEndpoint> make)
    {
        List<PlanEndpoint> endpoints = [];
        List<string> nodes = [], ids = [];
        foreach (ServiceInstance instance in instances)
        {
            endpoints.Add(make(instance));
            nodes.Add(instance.Service.Node);
            ids.Add(instance.Service.Id);
        }

        return endpoints.Count == 0 ? Empty
            : new([.. endpoints]) { Keys = nodes.Zip(ids, static (node, id) => Encoding.Latin1.GetString(CatalogKey.Of(node, id))) };
    }

    /// <summary>Returns a set whose maker knows its order and its hash, so that a change need not read all of it.</summary>
    internal static EndpointSet OfSorted(PlanEndpoint[] endpoints, string hash) =>
        endpoints.Length == 0 ? Empty : new(endpoints) { IsSorted = true, Hash = hash };

    /// <summary>Returns the endpoints of several sets. If only one has any, it stays shared.</summary>
    internal static EndpointSet Join(IEnumerable<EndpointSet> sets)
    {
        EndpointSet[] filled = [.. sets.Where(static set => set.Count > 0)];
        return filled.Length < 2 ? filled.FirstOrDefault(Empty) : new([.. filled.SelectMany(static set => set)])
        {
            Keys = filled.SelectMany(static (set, i) => set.Keys.Select(key => $"{i:x4}{key}")),
        };
    }

    /// <summary>Returns the set after some edits, which are in order and within it.</summary>
    internal EndpointSet With(List<SetEdit> edits)
    {
        var after = new PlanEndpoint[Count + edits.Sum(static edit => edit.Added.Count - edit.Removed)];
        long read = 0, written = 0;
        foreach (SetEdit edit in edits)
        {
            Array.Copy(_endpoints, read, after, written, edit.At - read);
            written += edit.At - read;
            edit.Added.CopyTo(after, (int)written);
            written += edit.Added.Count;
            read = edit.At + edit.Removed;
        }

        Array.Copy(_endpoints, read, after, written, Count - read);
        return after.Length == 0 ? Empty : new(after);
    }

    /// <summary>Returns the edits that turn another set into this one, as JSON. Most proxies had the same set before.</summary>
    internal byte[] EditsSince(EndpointSet before)
    {
        if (_edits is { } known && known.Item1 == before.Hash)
            return known.Item2;
        byte[] encoded = CompactJson.BytesOf(json => WriteEdits(json, before._endpoints, _endpoints, IsSorted));
        _edits = Tuple.Create(before.Hash, encoded);
        return encoded;
    }

    /// <inheritdoc/>
    public IEnumerator<PlanEndpoint> GetEnumerator() => ((IEnumerable<PlanEndpoint>)_endpoints).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Both are in the order of the catalog, so one pass finds short edits. Any other order only makes them longer.</summary>
    private static void WriteEdits(GoJsonWriter json, PlanEndpoint[] before, PlanEndpoint[] after, bool isSorted)
    {
        HashSet<PlanEndpoint> known = isSorted ? [] : [.. before];
        (int old, int next) = (0, 0);
        bool IsNew() => isSorted ? string.CompareOrdinal(after[next].Address, before[old].Address) < 0 : !known.Contains(after[next]);
        bool IsKept() => old < before.Length && next < after.Length && before[old] == after[next];

        json.BeginArray();
        while (old < before.Length || next < after.Length)
        {
            if (IsKept())
            {
                (old, next) = (old + 1, next + 1);
                continue;
            }

            (int at, int first) = (old, next);
            while ((old < before.Length || next < after.Length) && !IsKept())
            {
                if (old == before.Length || (next < after.Length && IsNew()))
                    next++;
                else
                    old++;
            }

            json.BeginObject();
            json.Member("At"u8, at);
            json.Member("Remove"u8, old - at);
            json.Name("Add"u8);
            PlanJson.Write(json, after.AsSpan(first..next));
            json.EndObject();
        }

        json.EndArray();
    }
}
