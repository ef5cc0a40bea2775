using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Caching;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Lookups;

/// <summary>The prepared nodes that were asked for by name, for all loops. Each holds for one version of its row. Thread-safe.</summary>
internal sealed class KnownNodes : ReadCache
{
    private const int EntryBytes = 120;

    /// <summary>It begins again at this part of the budget, because nothing else removes the nodes that have left.</summary>
    private const int BudgetParts = 4;

    private volatile Table? _table;

    /// <summary>Finds a node by name or id, as the scope may see it; otherwise null.</summary>
    [SkipLocalsInit]
    public NodeAnswers? Find(LookupScope scope, ReadOnlySpan<char> lowerName)
    {
        NoteUse();
        Span<byte> key = stackalloc byte[DnsLimits.NameChars];
        long version = scope.Tables.VersionOfNode(key[..Encoding.ASCII.GetBytes(lowerName, key)]);
        Table table = _table ??= new();
        if (table.Nodes.TryGetValue(lowerName, out Known? known) && known.Version == version && scope.Rights.NodeRead(known.Node.NodeName))
            return known.Node;

        string name = lowerName.ToString();
        if (scope.Tables.FindNodeByNameOrId(name) is not { } record)
            return null;
        var node = new NodeAnswers(record, scope.Zone);
        if (!name.Equals(record.Name, StringComparison.OrdinalIgnoreCase))
            return node;
        table.Nodes.Dictionary[name] = new Known(version, node);
        long bytes = table.Grow(node.Bytes + (known is null ? EntryBytes + (sizeof(char) * name.Length) : -known.Node.Bytes));
        if (bytes > scope.Tables.Budget.MaxBytes / BudgetParts)
            Evict();
        else
            scope.Tables.Budget.Keep(this, bytes);
        return node;
    }

    protected override void Drop() => _table = null;

    private sealed record Known(long Version, NodeAnswers Node);

    private sealed class Table
    {
        private long _bytes;

        public ConcurrentDictionary<string, Known>.AlternateLookup<ReadOnlySpan<char>> Nodes { get; } =
            new ConcurrentDictionary<string, Known>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

        public long Grow(long bytes) => Interlocked.Add(ref _bytes, bytes);
    }
}
