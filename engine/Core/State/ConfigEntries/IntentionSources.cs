using System.Buffers.Binary;
using System.Text;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>The intentions by their local source. Sources are compared exactly, and destinations ignore case. Immutable.</summary>
/// <param name="Destinations">Key: (source, whether calls pass, destination).</param>
internal sealed record IntentionSources(OrderedIndex<string> Destinations)
{
    public static readonly IntentionSources Empty = new(OrderedIndex<string>.Empty);

    /// <summary>Returns the destinations that a source may call, or may not. Rules for single requests let calls pass.</summary>
    public IEnumerable<string> Of(string source, bool passes)
    {
        foreach (KeyValuePair<ReadOnlyMemory<byte>, string> pair in Destinations.Scan(KeyOf(source, passes, "")))
            yield return pair.Value;
    }

    /// <summary>Whether the intention with exactly these ends lets calls pass; null if there is none.</summary>
    public bool? Passes(string source, string destination) => Destinations.TryGet(KeyOf(source, passes: true, destination), out _) ? true
        : Destinations.TryGet(KeyOf(source, passes: false, destination), out _) ? false
        : null;

    /// <summary>The name of the topic that changes with the result of <see cref="Of"/>.</summary>
    public static string TopicOf(string source, bool passes) => CatalogKey.Lower($"{(passes ? "allow" : "deny")}/{source}");

    /// <summary>Updates the index for a new, changed or deleted entry. Only sources with another decision are woken.</summary>
    public static void Replace(OrderedIndexBatch<string> index, ServiceIntentions? before, ServiceIntentions? after, ChangeSet? changes)
    {
        Dictionary<string, bool> old = DecisionsOf(before);
        foreach ((string source, bool passes) in DecisionsOf(after))
        {
            if (old.TryGetValue(source, out bool passed) && passed == passes)
            {
                old.Remove(source);
                continue;
            }

            index.Set(KeyOf(source, passes, after!.Name), after.Name);
            changes?.NameChanged(WatchKind.IntentionSource, TopicOf(source, passes));
        }

        foreach ((string source, bool passed) in old)
        {
            index.Remove(KeyOf(source, passed, before!.Name));
            changes?.NameChanged(WatchKind.IntentionSource, TopicOf(source, passed));
        }
    }

    private static Dictionary<string, bool> DecisionsOf(ServiceIntentions? entry)
    {
        var decisions = new Dictionary<string, bool>(entry?.Sources?.Count ?? 0, StringComparer.Ordinal);
        foreach (IntentionSource source in entry?.Sources ?? [])
        {
            if (source.Peer.Length == 0)
                decisions.TryAdd(source.Name, source.Permissions is not null || source.Action == "allow");
        }

        return decisions;
    }

    // length of the source (4 bytes) | source | passes (1 byte) | destination in lower case
    private static byte[] KeyOf(string source, bool passes, string destination)
    {
        byte[] name = Encoding.UTF8.GetBytes(source);
        byte[] key = [0, 0, 0, 0, .. name, passes ? (byte)1 : (byte)0, .. CatalogKey.Of(destination)];
        BinaryPrimitives.WriteInt32BigEndian(key, name.Length);
        return key;
    }
}
