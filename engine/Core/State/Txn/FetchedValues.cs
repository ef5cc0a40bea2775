using Praetor.Core.Ports;

namespace Praetor.Core.State.Txn;

/// <summary>
/// Values for a transaction that are not in memory. The transaction runs once to find them, and again when they are loaded. Not
/// thread-safe.
/// </summary>
internal sealed class FetchedValues
{
    private readonly Dictionary<long, byte[]> _values = [];
    private readonly HashSet<long> _wanted = [];

    /// <summary>True if a value was missing in the last run.</summary>
    public bool AreMissing => _wanted.Count > 0;

    /// <summary>Returns a value; null if it must be loaded first.</summary>
    public byte[]? Find(long version)
    {
        if (_values.TryGetValue(version, out byte[]? value))
            return value;
        _wanted.Add(version);
        return null;
    }

    /// <summary>Loads all missing values at the same time.</summary>
    /// <exception cref="InvalidDataException">A value no longer exists.</exception>
    public async Task FetchAsync(IRecordHeap heap, CancellationToken cancellation)
    {
        var readings = _wanted.ToDictionary(static version => version, version => heap.ReadAsync(version, cancellation).AsTask());
        foreach ((long version, Task<byte[]?> reading) in readings)
            _values[version] = await reading.ConfigureAwait(false) ?? throw new InvalidDataException($"record {version} of a live key is missing from the heap");
        _wanted.Clear();
    }
}
