using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Restore;

namespace Praetor.Core.Import;

/// <summary>What the importers of all tables share during one import.</summary>
internal sealed class ImportContext(ImportOptions options)
{
    /// <summary>Reason for leaving out what only Consul Enterprise has (consul-snapshot 5).</summary>
    public const string Enterprise = "objects in namespaces or partitions of Consul Enterprise";

    /// <summary>Reason for leaving out what peers have sent.</summary>
    public const string OfPeers = "catalog records and virtual addresses from peers, which send them again";

    private const int ListItemBytes = 128;

    private readonly Dictionary<string, long> _indexes = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _claimed = [];
    private long _memoryBytes;

    public ImportOptions Options => options;

    public ImportReport Report { get; } = new();

    /// <summary>Receives everything except keys.</summary>
    public StateBatch State { get; } = SnapshotPieces.WithoutValues(StateRoot.Empty);

    /// <summary>The highest index so far.</summary>
    public long HighestIndex { get; private set; }

    /// <summary>True if the name of a namespace or partition does not include the default one.</summary>
    public static bool IsForeign(ReadOnlySpan<byte> name) => !name.IsEmpty && !name.SequenceEqual("default"u8) && !name.SequenceEqual("*"u8);

    /// <summary>Raises the highest index, and returns the given one.</summary>
    public long Seen(long index)
    {
        HighestIndex = Math.Max(HighestIndex, index);
        return index;
    }

    /// <summary>Raises the index of a table, by Consul's name for it (consul-snapshot 3).</summary>
    public void Raise(string table, long index) => _indexes[table] = Math.Max(IndexOf(table), Seen(index));

    public long IndexOf(string table) => _indexes.GetValueOrDefault(table);

    /// <summary>Reserves a unique name, ignoring case. A second object with it would leave the indexes of its table inconsistent.</summary>
    /// <exception cref="FormatException">The name is taken. The text does not contain it, because it may be a secret.</exception>
    public void Claim(string what, string name)
    {
        if (!_claimed.Add($"{what}\0{CatalogKey.Lower(name)}"))
            throw new FormatException($"its {what} occurs twice");
    }

    /// <summary>Counts memory that stays in use until the end of the import.</summary>
    public void Charge(long bytes)
    {
        if ((_memoryBytes += bytes) > options.MaxMemoryBytes)
            throw new InvalidDataException($"the objects up to here need more than the {options.MaxMemoryBytes >> 20} MB of memory that an import may use");
    }

    /// <summary>Decodes one value, and counts its lists.</summary>
    public object? Decode(ReadOnlySpan<byte> bytes, bool isRegistration = false)
    {
        var reader = new PackReader(bytes);
        object? value = reader.Value(isSparse: isRegistration);
        Charge((long)ListItemBytes * reader.ListItems);
        return value;
    }

    /// <summary>Returns the name that a datacenter has after the import.</summary>
    public string Renamed(string datacenter) => datacenter.Length > 0 && datacenter.Equals(options.FromDatacenter, StringComparison.OrdinalIgnoreCase) ? options.Datacenter : datacenter;

    /// <summary>Returns false, and reports the object, if it belongs to another namespace or partition.</summary>
    public bool Admits(PackMap map)
    {
        if (!IsForeign(map.Members.GetValueOrDefault("Namespace") as byte[]) && !IsForeign(map.Members.GetValueOrDefault("Partition") as byte[]))
            return true;
        Report.LeftOut.Add(Enterprise, $"{map.Text("Partition")}/{map.Text("Namespace")}");
        map.Members.Clear();
        return false;
    }

    /// <summary>Applies the rules that hold at any depth: renames the datacenter and old fields, notes indexes, and removes the default namespace and list elements of other ones.</summary>
    public void Adapt(PackMap map)
    {
        foreach (string name in map.Members.Keys.ToArray())
        {
            switch (name, map.Members[name])
            {
                // Users choose the keys of these maps.
                case ("Meta" or "NodeMeta" or "ServiceMeta" or "LegacyMeta" or "Config" or "Arguments" or "TaggedAddresses" or "Header" or "Add" or "Set" or "State", _):
                    break;
                case ("CreateIndex" or "ModifyIndex", _):
                    Seen(map.Index(name));
                    break;
                case ("Namespace" or "Partition", byte[] scope) when !IsForeign(scope):
                    map.Members.Remove(name);
                    break;
                // The name in 1.13, in queries and exported services. The catalog still has it.
                case ("PeerName", byte[] peer):
                    map.Without(name).Members["Peer"] = peer;
                    break;
                // The only field of a config entry that holds bytes, which JSON has in base64.
                case ("InlineBytes", byte[] bytes):
                    map.Members[name] = Convert.ToBase64String(bytes);
                    break;
                case ("Datacenter", byte[] datacenter):
                    map.Members[name] = Rename(datacenter);
                    break;
                case ("Datacenters", List<object?> datacenters):
                    map.Members[name] = datacenters.ConvertAll(Rename);
                    break;
                case (_, PackMap inner):
                    Adapt(inner);
                    break;
                case (_, List<object?> items):
                    items.RemoveAll(item => item is PackMap inner && !Admits(inner));
                    foreach (PackMap inner in items.OfType<PackMap>())
                        Adapt(inner);
                    break;
            }
        }

        object? Rename(object? datacenter) => Encoding.UTF8.GetBytes(Renamed(PackMap.TextOf(datacenter)));
    }
}
