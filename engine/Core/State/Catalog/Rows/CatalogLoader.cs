using System.Buffers;
using System.Runtime.CompilerServices;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Loads the services and checks of a server's snapshot. It copies their bytes to the heap, and then builds the indexes side by side, from
/// the few fields of their keys. Reading a row costs more than making a key, so each job serves several indexes.
/// </summary>
internal sealed class CatalogLoader(RowStore store, RowSettings settings)
{
    /// <summary>Fewer rows are not worth a thread.</summary>
    private const int FewRows = 4096;

    private readonly List<long> _services = [];
    private readonly List<long> _checks = [];

    public ServiceTable Services { get; private set; } = ServiceTable.Empty;

    public CheckTable Checks { get; private set; } = CheckTable.Empty;

    /// <summary>The members of the groups of services.</summary>
    public OrderedIndex<long> ByName { get; private set; } = OrderedIndex<long>.Empty;

    /// <summary>The members of the groups of mesh endpoints.</summary>
    public OrderedIndex<long> Endpoints { get; private set; } = OrderedIndex<long>.Empty;

    /// <summary>Takes a record of a snapshot if it is a service or a check.</summary>
    public bool TryAdd(ReadOnlySpan<byte> record)
    {
        var tag = (SnapshotTag)record[0];
        if (tag is not (SnapshotTag.Service or SnapshotTag.Check))
            return false;
        (tag == SnapshotTag.Service ? _services : _checks).Add(store.Add(tag, record[1..]));
        return true;
    }

    /// <summary>Builds the indexes.</summary>
    /// <exception cref="InvalidDataException">A record is malformed, or occurs twice.</exception>
    public void Finish()
    {
        OrderedIndex<long>[] services = [], names = [], checks = [], instances = [];
        OrderedIndex<long> strays = OrderedIndex<long>.Empty;
        Action[] jobs =
        [
            () =>
            {
                services = Build(_services, counted: null, StoredKeys.ServiceByNode, StoredKeys.ServiceByAddress, StoredKeys.Endpoint);
                strays = FindStrays(services[0]);
            },
            () => names = Build(_services, StoredKeys.Variant, StoredKeys.Member),
            () => checks = Build(_checks, StoredKeys.CheckName, StoredKeys.CheckByNode, StoredKeys.CheckBySession, StoredKeys.FailingCheck),
            () => instances = Build(_checks, counted: null, StoredKeys.CheckByInstance),
        ];
        if (_services.Count + _checks.Count < FewRows)
            Array.ForEach(jobs, static job => job());
        else
            settings.RunAll(jobs);
        Services = new(ByNode: services[0], ByAddress: services[1], Variants: names[1]);
        Checks = new(ByNode: checks[0], ByInstance: instances[0], strays, BySession: checks[1], Failing: checks[2], Names: checks[3]);
        (ByName, Endpoints) = (names[0], services[2]);
    }

    /// <summary>Returns an index for each kind of key, and after them the counts of one more.</summary>
    private OrderedIndex<long>[] Build(List<long> versions, KeyOf? counted, params KeyOf[] keys)
    {
        LoadingIndex[] indexes = Array.ConvertAll(keys, keyOf => new LoadingIndex(store, keyOf));
        var counts = new KeyMap<StrongBox<long>>();
        var key = new ArrayBufferWriter<byte>();
        foreach (long version in versions)
        {
            ReadOnlySpan<byte> record = store.RecordOf(version);
            foreach (LoadingIndex index in indexes)
                index.Add(version, record);
            if (counted is null)
                continue;
            key.ResetWrittenCount();
            counted(record, key);
            counts[key.WrittenSpan].Value++;
        }

        var tallies = new OrderedIndexLoader<long>();
        foreach ((ReadOnlyMemory<byte> each, StrongBox<long> count) in counts.InOrder())
            tallies.TryAdd(each.Span, count.Value);
        return [.. Array.ConvertAll(indexes, static index => index.Finish()), tallies.Finish()];
    }

    private OrderedIndex<long> FindStrays(OrderedIndex<long> services)
    {
        var strays = new LoadingIndex(store, StoredKeys.CheckByName);
        ArrayBufferWriter<byte> owner = new(), name = new();
        foreach (long version in _checks)
        {
            ReadOnlySpan<byte> record = store.RecordOf(version);
            owner.ResetWrittenCount();
            StoredKeys.OwnerOfCheck(record, owner);
            // The next read ends the validity of this one.
            name.ResetWrittenCount();
            name.Write(new CheckRow(record).ServiceName);
            if (!services.TryGet(owner.WrittenSpan, out long service)
                || !new ServiceRow(store.RecordOf(service)).Name.SequenceEqual(name.WrittenSpan))
                strays.Add(version, store.RecordOf(version));
        }

        return strays.Finish();
    }
}
