using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation;

/// <summary>All client operations with their results, for each key. They must fit one order.</summary>
internal sealed class ClientHistory(int keys)
{
    private readonly List<RegisterOperation>[] _operations = [.. Enumerable.Range(0, keys).Select(static _ => new List<RegisterOperation>())];
    private long _order;

    /// <summary>Number of finished and unfinished operations.</summary>
    public long Count => _operations.Sum(static history => (long)history.Count);

    /// <summary>Newest index that any client has seen. A read that begins later must not return an older state.</summary>
    public long ToldThrough { get; private set; }

    /// <summary>The next position in the order of requests and answers.</summary>
    public long NextMoment() => ++_order;

    /// <summary>Records that a client has seen a server's state at this index.</summary>
    public void Tell(long index) => ToldThrough = Math.Max(ToldThrough, index);

    public void Add(int key, in RegisterOperation operation) => _operations[key].Add(operation);

    /// <summary>Checks all histories.</summary>
    public void Check()
    {
        for (int key = 0; key < _operations.Length; key++)
        {
            if (!Linearizability.Holds(_operations[key]))
                throw new InvalidOperationException($"linearizability: the history of key {key} fits no order");
        }
    }
}
