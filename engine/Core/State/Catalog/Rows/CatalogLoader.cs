using System.Buffers;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Loads the services of a server's snapshot, and then its checks. It gathers a chunk of records. Then one job copies their bytes to the
/// heap, while others make the keys of the indexes from a few of their fields.
/// </summary>
internal sealed class CatalogLoader
{
    private const int ChunkBytes = 1 << 20;

    private readonly RowStore _store;
    private readonly RowSettings _settings;
    private readonly ArrayBufferWriter<byte> _chunk = new();

    private readonly LoadingVersions _services = new(StoredKeys.ServiceByNode), _byAddress = new(StoredKeys.ServiceByAddress),
        _members = new(StoredKeys.Member), _endpoints = new(StoredKeys.Endpoint), _checks = new(StoredKeys.CheckByNode),
        _byInstance = new(StoredKeys.CheckByInstance), _bySession = new(StoredKeys.CheckBySession), _failing = new(StoredKeys.FailingCheck);

    private readonly LoadingTallies _variants = new(StoredKeys.Variant), _names = new(StoredKeys.CheckName);
    private readonly LoadingVersions _strays;
    private SnapshotTag _tag = SnapshotTag.Service;
    private bool _isLarge;

    public CatalogLoader(RowStore store, RowSettings settings) =>
        (_store, _settings, _strays) = (store, settings, new((record, key) => StoredKeys.StrayCheck(record, ByName, key)));

    private delegate void Take(long version, ReadOnlySpan<byte> record);

    public ServiceTable Services => new(_services.Index, _byAddress.Index, _variants.Index);

    public CheckTable Checks => new(_checks.Index, _byInstance.Index, _strays.Index, _bySession.Index, _failing.Index, _names.Index);

    /// <summary>The members of the groups of services.</summary>
    public OrderedIndex<long> ByName => _members.Index;

    /// <summary>The members of the groups of mesh endpoints.</summary>
    public OrderedIndex<long> Endpoints => _endpoints.Index;

    /// <summary>The indexes of the present kind of records, in shares of about the same work.</summary>
    private LoadingIndex[][] Jobs => _tag == SnapshotTag.Service
        ? [[_services, _byAddress, _endpoints], [_members], [_variants]]
        : [[_checks, _bySession, _failing, _names], [_byInstance], [_strays]];

    /// <summary>Takes a record of a snapshot if it is a check, or a service before all checks.</summary>
    /// <exception cref="InvalidDataException">A record is malformed, or occurs twice.</exception>
    public bool TryAdd(ReadOnlySpan<byte> record)
    {
        if (((SnapshotTag)record[0], _tag) is (SnapshotTag.Check, SnapshotTag.Service))
        {
            Finish();
            _tag = SnapshotTag.Check;
        }

        if ((SnapshotTag)record[0] != _tag)
            return false;
        if (_chunk.WrittenCount >= ChunkBytes)
        {
            _isLarge = true;
            TakeChunk();
        }

        var to = new FieldWriter(_chunk);
        to.Int(_store.NextVersion());
        to.Bytes(record[1..]);
        return true;
    }

    /// <summary>Builds the indexes of the present kind of records.</summary>
    /// <exception cref="InvalidDataException">A record is malformed, or occurs twice.</exception>
    public void Finish()
    {
        TakeChunk();
        Run(Array.ConvertAll(Jobs, static indexes => (Action)(() => Array.ForEach(indexes, static index => index.Finish()))));
    }

    private void TakeChunk()
    {
        Run(
        [
            () => ForEachRecord((version, record) => _store.Put(version, _tag, record)),
            .. Array.ConvertAll(Jobs, indexes => (Action)(() => Array.ForEach(indexes, index => ForEachRecord(index.Add)))),
        ]);
        _chunk.ResetWrittenCount();
    }

    private void ForEachRecord(Take take)
    {
        for (var from = new FieldReader(_chunk.WrittenSpan); !from.AtEnd;)
            take(from.Int(), from.Bytes());
    }

    private void Run(Action[] jobs)
    {
        if (_isLarge)
            _settings.RunAll(jobs);
        else
            Array.ForEach(jobs, static job => job());
    }
}
