using System.Buffers;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>The indexes of service instances, apart from their groups. Immutable.</summary>
/// <param name="ByNode">Version ids by (node, service id).</param>
/// <param name="ByAddress">Version ids by (address, node, service id), of the instances that have an address of their own.</param>
/// <param name="Variants">The number of instances by the key of their <see cref="ServiceVariant"/>.</param>
internal sealed record ServiceTable(OrderedIndex<long> ByNode, OrderedIndex<long> ByAddress, OrderedIndex<long> Variants)
{
    public static readonly ServiceTable Empty = new(OrderedIndex<long>.Empty, OrderedIndex<long>.Empty, OrderedIndex<long>.Empty);
}

/// <summary>The changes of one apply batch to a <see cref="ServiceTable"/>.</summary>
internal sealed class ServiceTableBatch(ServiceTable table, RowBatch rows)
{
    private readonly OrderedIndexBatch<long> _byAddress = table.ByAddress.Begin();
    private readonly OrderedIndexBatch<long> _variants = table.Variants.Begin();

    public OrderedIndexBatch<long> ByNode { get; } = table.ByNode.Begin();

    public ServiceTable Commit() => new(ByNode.Commit(), _byAddress.Commit(), _variants.Commit());

    public ServiceRecord? Find(ReadOnlySpan<byte> key) => ByNode.TryGet(key, out long version) ? (ServiceRecord)rows.Read(version) : null;

    /// <summary>Adds or replaces an instance, and returns its version id.</summary>
    public long Put(byte[] key, ServiceRecord service)
    {
        ServiceRecord? old = Drop(key);
        long version = rows.Add(service);
        ByNode.Set(key, version);
        if (old is { Address.Length: > 0 } && old.Address != service.Address)
            _byAddress.Remove(AddressKeyOf(old));
        if (service.Address.Length > 0)
            _byAddress.Set(AddressKeyOf(service), version);
        if (old is null || !ServiceVariant.Of(old).Describes(service))
        {
            Count(old, -1);
            Count(service, 1);
        }

        return version;
    }

    public void Remove(byte[] key)
    {
        if (Drop(key) is not { } old)
            return;
        ByNode.Remove(key);
        if (old.Address.Length > 0)
            _byAddress.Remove(AddressKeyOf(old));
        Count(old, -1);
    }

    private static byte[] AddressKeyOf(ServiceRecord service) => CatalogKey.Of(service.Address, service.Node, service.Id);

    private ServiceRecord? Drop(byte[] key)
    {
        if (!ByNode.TryGet(key, out long version))
            return null;
        var old = (ServiceRecord)rows.Read(version);
        rows.Drop(version);
        return old;
    }

    private void Count(ServiceRecord? service, int change)
    {
        if (service is null)
            return;
        using var key = new CommandBuffer();
        key.Write(CatalogKey.Below(service.Name));
        ServiceVariant.Write(new FieldWriter(key), service);
        _variants.Tally(key.Span, change);
    }
}
