using System.Collections.Concurrent;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Chains;

/// <summary>
/// The chains of a table of config entries. The tables after it use the same cache: a chain is compiled again only if an entry that it was compiled from has changed. Thread-safe.
/// </summary>
public sealed class ChainCache
{
    /// <summary>Maximum number of chains. When it is reached, the cache starts again.</summary>
    private const int Capacity = 10_000;

    /// <summary>Maximum of <see cref="Bytes"/>. Clients choose the names, datacenters and overrides of their chains.</summary>
    internal const long MaxBytes = 128 * 1024 * 1024;

    private MemoryAccount? _account;

    // The dictionary takes all its locks to count.
    private int _count;

    private readonly ConcurrentDictionary<ChainRequest, CompiledChain> _chains = new();

    /// <summary>An estimate of what all chains need.</summary>
    internal long Bytes => _account?.Bytes ?? 0;

    /// <summary>Most tables never compile a chain, so it is opened late.</summary>
    private MemoryAccount Account => _account ?? LazyInitializer.EnsureInitialized(ref _account,
        () => new MemoryAccount(MemoryLedger.OfProcess, AccountKind.Chains, _ => Clear()) { CeilingBytes = MaxBytes });

    /// <summary>Returns a compiled chain.</summary>
    /// <param name="entries">The entries.</param>
    /// <param name="version">An object that belongs to these entries alone.</param>
    /// <param name="request">What to compile.</param>
    internal CompiledChain Get(IConfigEntries entries, object version, ChainRequest request)
    {
        if (_chains.TryGetValue(request, out CompiledChain? known) && known.IsOf(entries, version))
            return known;
        var reads = new EntryReads(entries);
        DiscoveryChain? chain = ChainCompiler.Compile(reads, request, out string refusal);
        var compiled = new CompiledChain(chain, refusal, reads.All, version);
        long bytes = BytesOf(request, compiled);
        bool isOneTooMany = known is null && Interlocked.Increment(ref _count) > Capacity;
        if (isOneTooMany || Account.Add(bytes - (known is null ? 0 : BytesOf(request, known))) > Account.RoomBytes)
        {
            Clear();
            Interlocked.Increment(ref _count);
            Account.Add(bytes);
        }

        _chains[request] = compiled;
        return compiled;
    }

    private void Clear()
    {
        _chains.Clear();
        Interlocked.Exchange(ref _count, 0);
        Account.Bytes = 0;
    }

    /// <summary>Each part of a chain contains the names of its service and datacenter several times.</summary>
    private static long BytesOf(ChainRequest request, CompiledChain compiled)
    {
        const int PartBytes = 512, BytesPerCharacter = 8;
        long parts = 1 + (compiled.Chain is { } chain ? chain.Targets.Count + chain.Nodes.Values.Sum(static node => 1L + (node.Routes?.Count ?? 0) + (node.Splits?.Count ?? 0)) : 0);
        return parts * (PartBytes + (BytesPerCharacter * (request.Service.Length + request.Datacenter.Length)));
    }
}

/// <summary>The result of a compilation. Two results are equal if clients see the same.</summary>
public sealed class CompiledChain : IEquatable<CompiledChain>
{
    private readonly IReadOnlyList<EntryRead> _reads;
    private volatile object _version;

    internal CompiledChain(DiscoveryChain? chain, string refusal, IReadOnlyList<EntryRead> reads, object version) => (Chain, Refusal, _reads, _version) = (chain, refusal, reads, version);

    /// <summary>The chain; null if the entries contradict each other.</summary>
    public DiscoveryChain? Chain { get; }

    /// <summary>Why there is no chain; empty if there is one.</summary>
    public string Refusal { get; }

    /// <summary>The entries that the chain was compiled from.</summary>
    public IEnumerable<ConfigEntry> Entries => _reads.Select(static read => read.Entry).OfType<ConfigEntry>();

    /// <summary>The entries that the compilation looked for, the missing ones included.</summary>
    internal IReadOnlyList<EntryRead> Reads => _reads;

    /// <summary>Returns the chain as a reader may see it: it ends at each service that the reader may not read.</summary>
    internal CompiledChain VisibleTo(Func<string, bool> mayRead, IConfigEntries entries, ChainRequest request)
    {
        bool IsVisible(EntryRead read) => read.Entry is null or ProxyDefaults || mayRead(read.Name);
        if (_reads.All(IsVisible))
            return this;
        var reads = new EntryReads(entries);
        DiscoveryChain? chain = ChainCompiler.Compile(reads, request, out string refusal, mayRead);
        return new CompiledChain(chain, refusal, [.. reads.All.Where(IsVisible)], _version);
    }

    /// <inheritdoc/>
    public bool Equals(CompiledChain? other) => other is not null && (ReferenceEquals(this, other) || (Refusal == other.Refusal && Equals(Chain, other.Chain)));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as CompiledChain);

    /// <inheritdoc/>
    public override int GetHashCode() => Chain?.GetHashCode() ?? Refusal.GetHashCode(StringComparison.Ordinal);

    /// <summary>True if these entries give the same result.</summary>
    internal bool IsOf(IConfigEntries entries, object version)
    {
        if (ReferenceEquals(_version, version))
            return true;
        foreach (EntryRead read in _reads)
        {
            if (!ReferenceEquals(entries.FindAny(read.Kind, read.Name), read.Entry))
                return false;
        }

        _version = version;
        return true;
    }
}

/// <summary>An entry that a compilation looked for; null if there was none.</summary>
internal readonly record struct EntryRead(EntryKind Kind, string Name, ConfigEntry? Entry);

/// <summary>Notes which entries are looked for. Not thread-safe.</summary>
internal sealed class EntryReads(IConfigEntries entries) : IConfigEntries
{
    private readonly Dictionary<(EntryKind, string), EntryRead> _all = [];

    public IReadOnlyList<EntryRead> All => [.. _all.Values];

    public ConfigEntry? FindAny(EntryKind kind, string name)
    {
        if (!_all.TryGetValue((kind, name), out EntryRead read))
            _all.Add((kind, name), read = new EntryRead(kind, name, entries.FindAny(kind, name)));
        return read.Entry;
    }

    public IEnumerable<ConfigEntry> AllOf(EntryKind kind) => throw new NotSupportedException("a chain is compiled from single entries");
}
