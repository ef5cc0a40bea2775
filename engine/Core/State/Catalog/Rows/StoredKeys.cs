using System.Buffers;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>Writes the key of a stored record; nothing if the index leaves it out.</summary>
internal delegate void KeyOf(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key);

/// <summary>The keys of <see cref="ServiceTable"/>, <see cref="CheckTable"/> and the groups, from the bytes of a record.</summary>
internal static class StoredKeys
{
    public static void ServiceByNode(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        var service = new ServiceRow(record);
        CatalogKey.Write(key, service.Node, isLast: false);
        CatalogKey.Write(key, service.Id, isLast: true);
    }

    private static void ServiceBelow(ReadOnlySpan<byte> name, ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        CatalogKey.Write(key, name, isLast: false);
        ServiceByNode(record, key);
    }

    public static void Member(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key) =>
        ServiceBelow(new ServiceRow(record).Name, record, key);

    public static void ServiceByAddress(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        if (new ServiceRow(record).Address is { IsEmpty: false } address)
            ServiceBelow(address, record, key);
    }

    /// <summary>As <see cref="ServiceRecord.MeshDestination"/>.</summary>
    public static void Endpoint(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        var service = new ServiceRow(record);
        if (!Ascii.Equals(service.Kind, ServiceKinds.ConnectProxy))
        {
            if (service.ConnectNative)
                Member(record, key);
        }
        else if (service.HasProxy && new ProxyRow(service.Proxy[1..]).DestinationServiceName is { IsEmpty: false } destination)
        {
            ServiceBelow(destination, record, key);
        }
    }

    public static void Variant(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        var service = new ServiceRow(record);
        CatalogKey.Write(key, service.Name, isLast: false);
        ServiceVariant.Write(new FieldWriter(key), service);
    }

    public static void CheckByNode(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        var check = new CheckRow(record);
        CatalogKey.Write(key, check.Node, isLast: false);
        CatalogKey.Write(key, check.CheckId, isLast: true);
    }

    public static void CheckByInstance(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        var check = new CheckRow(record);
        CatalogKey.Write(key, check.Node, isLast: false);
        CatalogKey.Write(key, CatalogKey.Folded(check.ServiceId), isLast: false);
        CatalogKey.Write(key, check.CheckId, isLast: true);
    }

    /// <summary>Outside ASCII, the instance with a check's service id need not be its owner.</summary>
    public static void StrayCheck(ReadOnlySpan<byte> record, OrderedIndex<long> members, ArrayBufferWriter<byte> key)
    {
        var check = new CheckRow(record);
        if (check.ServiceName is not { IsEmpty: false } name)
            return;
        ReadOnlySpan<byte> id = check.ServiceId;
        CatalogKey.Write(key, name, isLast: false);
        CatalogKey.Write(key, check.Node, isLast: false);
        CatalogKey.Write(key, id, isLast: true);
        bool isOwned = !id.IsEmpty && Ascii.IsValid(id) && members.TryGet(key.WrittenSpan, out _);
        key.ResetWrittenCount();
        if (isOwned)
            return;
        CatalogKey.Write(key, name, isLast: false);
        CheckByNode(record, key);
    }

    public static void CheckBySession(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        var from = new FieldReader(record);
        if (Ascii.Equals(new CheckRow(record).Type, CheckTypes.Session))
            key.Write(CheckTable.SessionKeyOf(CatalogCodec.ReadCheck(ref from, withIndexes: true)));
    }

    public static void FailingCheck(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key)
    {
        if (!Ascii.Equals(new CheckRow(record).Status, CheckStatus.Passing))
            CheckByNode(record, key);
    }

    public static void CheckName(ReadOnlySpan<byte> record, ArrayBufferWriter<byte> key) => key.Write(new CheckRow(record).Name);
}
