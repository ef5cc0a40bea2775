using Praetor.Core.Consensus;
using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>Tells the duties of a server what an applied batch has changed. Unlike watches, they count as no blocking queries.</summary>
internal sealed class StateSignals
{
    private readonly ChangeSignal?[] _tables = new ChangeSignal?[byte.MaxValue + 1];
    private int _level;
    private ClusterConfiguration? _servers;

    /// <summary>Raised when the feature level or the set of servers has changed, or the whole state was replaced.</summary>
    public ChangeSignal Cluster { get; } = new();

    /// <summary>Raised when a command has changed the table. Thread-safe.</summary>
    public ChangeSignal Of(WatchTable table) => LazyInitializer.EnsureInitialized(ref _tables[(byte)table], static () => new());

    /// <summary>Called by the apply loop after it has published a root.</summary>
    public void Raise(int level, ClusterConfiguration servers, ChangeSet changes)
    {
        if (changes.Everything || level != _level || !ReferenceEquals(servers, _servers))
        {
            (_level, _servers) = (level, servers);
            Cluster.Raise();
        }

        if (changes.Tables.Count == 0)
            return;
        foreach (WatchTable table in changes.Tables)
            Of(table).Raise();
    }
}
