namespace Praetor.Storage.Heap;

/// <summary>
/// The length of each record, in many small tables. A single one would double in one allocation of a fifth of the state's memory, which
/// ends a server that is still below its memory limit. Not thread-safe.
/// </summary>
internal sealed class RecordSizes
{
    /// <summary>A prime, so that versions with a fixed distance use all tables.</summary>
    private const int Tables = 61;

    private readonly Dictionary<long, int>?[] _tables = new Dictionary<long, int>[Tables];

    public int Count { get; private set; }

    /// <exception cref="ArgumentException">The version has a record already.</exception>
    public void Add(long version, int length)
    {
        TableOf(version).Add(version, length);
        Count++;
    }

    public void Set(long version, int length)
    {
        Remove(version, out _);
        Add(version, length);
    }

    public bool TryGet(long version, out int length) => TableOf(version).TryGetValue(version, out length);

    public bool Remove(long version, out int length)
    {
        bool isRemoved = TableOf(version).Remove(version, out length);
        Count -= isRemoved ? 1 : 0;
        return isRemoved;
    }

    private Dictionary<long, int> TableOf(long version) => _tables[(ulong)version % Tables] ??= [];
}
