using System.Buffers.Binary;
using System.Text;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>The intentions by local source and by id. Sources are compared exactly, and destinations ignore case. Immutable.</summary>
/// <param name="Destinations">Key: (source, whether calls pass, destination).</param>
/// <param name="Ids">Those of the deprecated endpoints. Key: (id, destination).</param>
internal sealed record IntentionSources(OrderedIndex<string> Destinations, OrderedIndex<IntentionEnds> Ids)
{
    public static readonly IntentionSources Empty = new(OrderedIndex<string>.Empty, OrderedIndex<IntentionEnds>.Empty);

    /// <summary>Finds the intention with an id, or null.</summary>
    public IntentionEnds? EndsOf(string id) => Ids.Scan(KeyOfId(id, "")).Values().FirstOrDefault();

    /// <summary>Returns the destinations that a source may call, or may not. Rules for single requests let calls pass.</summary>
    public IEnumerable<string> Of(string source, bool passes) => Destinations.Scan(KeyOf(source, passes, "")).Values();

    /// <summary>Whether the intention with exactly these ends lets calls pass; null if there is none.</summary>
    public bool? Passes(string source, string destination) => Destinations.TryGet(KeyOf(source, passes: true, destination), out _) ? true
        : Destinations.TryGet(KeyOf(source, passes: false, destination), out _) ? false
        : null;

    /// <summary>The name of the topic that changes with the result of <see cref="Of"/>.</summary>
    public static string TopicOf(string source, bool passes) => CatalogKey.Lower($"{(passes ? "allow" : "deny")}/{source}");

    /// <summary>An id is compared exactly, as a source is.</summary>
    public static byte[] KeyOfId(string id, string destination) => KeyOf(id, passes: false, destination);

    // length of the source (4 bytes) | source | passes (1 byte) | destination in lower case
    public static byte[] KeyOf(string source, bool passes, string destination)
    {
        byte[] name = Encoding.UTF8.GetBytes(source);
        byte[] key = [0, 0, 0, 0, .. name, passes ? (byte)1 : (byte)0, .. CatalogKey.Of(destination)];
        BinaryPrimitives.WriteInt32BigEndian(key, name.Length);
        return key;
    }
}

/// <summary>The names that identify an intention.</summary>
internal sealed record IntentionEnds(string Source, string Peer, string Destination);

/// <summary>The changes of one apply batch to <see cref="IntentionSources"/>.</summary>
internal sealed class IntentionSourcesBatch(IntentionSources start)
{
    private readonly OrderedIndexBatch<string> _destinations = start.Destinations.Begin();
    private readonly OrderedIndexBatch<IntentionEnds> _ids = start.Ids.Begin();

    public IntentionSources Commit() => new(_destinations.Commit(), _ids.Commit());

    /// <summary>Replaces some or all sources of a destination. Only sources with another decision are woken.</summary>
    public void Replace(string destination, IEnumerable<IntentionSource> before, IEnumerable<IntentionSource> after, ChangeSet? changes)
    {
        foreach (IntentionSource source in before.Where(HasId))
            _ids.Remove(IntentionSources.KeyOfId(source.LegacyId, destination));
        foreach (IntentionSource source in after.Where(HasId))
            _ids.Set(IntentionSources.KeyOfId(source.LegacyId, destination), new(source.Name, source.Peer, destination));

        Dictionary<string, bool> old = DecisionsOf(before);
        foreach ((string source, bool passes) in DecisionsOf(after))
        {
            if (old.TryGetValue(source, out bool passed) && passed == passes)
            {
                old.Remove(source);
                continue;
            }

            _destinations.Set(IntentionSources.KeyOf(source, passes, destination), destination);
            changes?.NameChanged(WatchKind.IntentionSource, IntentionSources.TopicOf(source, passes));
        }

        foreach ((string source, bool passed) in old)
        {
            _destinations.Remove(IntentionSources.KeyOf(source, passed, destination));
            changes?.NameChanged(WatchKind.IntentionSource, IntentionSources.TopicOf(source, passed));
        }
    }

    private static bool HasId(IntentionSource source) => source.LegacyId.Length > 0;

    private static Dictionary<string, bool> DecisionsOf(IEnumerable<IntentionSource> sources)
    {
        var decisions = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (IntentionSource source in sources)
        {
            if (source.Peer.Length == 0)
                decisions.TryAdd(source.Name, source.Permissions is not null || source.Action == "allow");
        }

        return decisions;
    }
}
