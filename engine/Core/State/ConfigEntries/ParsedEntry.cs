using Praetor.Core.Caching;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>
/// The parsed form of a stored config entry, in the account of reads. It takes up to forty times its document, so one list of all entries
/// could otherwise fill a heap without a write. Thread-safe.
/// </summary>
internal sealed class ParsedEntry : ReadCache
{
    // Chains and plans tell by an entry's identity that it is unchanged. So an evicted one stays the same while any of them holds it.
    private readonly WeakReference<ConfigEntry> _held;
    private volatile ConfigEntry? _cached;

    /// <param name="entry">The entry.</param>
    /// <param name="bytes">What its parsing has allocated.</param>
    public ParsedEntry(ConfigEntry entry, long bytes)
    {
        _held = new(entry);
        _cached = entry;
        MemoryLedger.OfProcess.Reads.Keep(this, bytes);
    }

    /// <summary>Returns the entry, unless it must be parsed again.</summary>
    public ConfigEntry? Find()
    {
        NoteUse();
        return _cached ?? (_held.TryGetTarget(out ConfigEntry? entry) ? entry : null);
    }

    protected override void Drop() => _cached = null;
}
