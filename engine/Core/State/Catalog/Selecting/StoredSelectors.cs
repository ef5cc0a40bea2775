using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog.NamedPorts;
using static Praetor.Core.Filtering.StoredKinds;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>Where the fields of <see cref="CatalogSelectors"/> are in stored rows. Any other field decodes its row.</summary>
internal static class StoredSelectors
{
    /// <summary>Returns the test of a valid match on one row.</summary>
    public static Predicate<LazyRow> Bind(RowKind kind, FilterNode.Match match) => kind switch
    {
        RowKind.Node => Bind(match, CatalogSelectors.Node, OfNode(match)),
        RowKind.Service => Bind(match, CatalogSelectors.NodeService, OfService(match)),
        _ => Bind(match, CatalogSelectors.HealthCheck, OfCheck(match)),
    };

    private static Predicate<LazyRow> Bind<T>(FilterNode.Match match, SelectorSchema<T> schema, BytesTest? onBytes) where T : class
    {
        if (!schema.TryBind(match, 0, out Predicate<T>? onRecord, out string? error))
            throw new InvalidOperationException(error);
        if (onBytes is null || !CanDecide(match))
            return row => onRecord(row.Decode<T>());
        return row => row.Form is T record ? onRecord(record) : onBytes(row.Bytes);
    }

    private static BytesTest? OfNode(FilterNode.Match match) => match.Selector[0] switch
    {
        "ID" => Text(match, static row => new NodeRow(row).Id),
        "Node" => Text(match, static row => new NodeRow(row).Name),
        "Address" => Text(match, static row => new NodeRow(row).Address),
        "Datacenter" => Text(match, static row => new NodeRow(row).Datacenter),
        "TaggedAddresses" => TextMap(match, static row => new NodeRow(row).TaggedAddresses),
        "Meta" => TextMap(match, static row => new NodeRow(row).Meta),
        _ => null,
    };

    private static BytesTest? OfService(FilterNode.Match match) => match.Selector switch
    {
        ["Kind"] => Text(match, static row => new ServiceRow(row).Kind),
        ["ID"] => Text(match, static row => new ServiceRow(row).Id),
        ["Service"] => Text(match, static row => new ServiceRow(row).Name),
        ["Tags"] => TextList(match, static row => new ServiceRow(row).Tags),
        ["Address"] => Text(match, static row => new ServiceRow(row).Address),
        ["Meta", ..] => TextMap(match, static row => new ServiceRow(row).Meta),
        ["Port"] => Number(match, PortOf),
        ["SocketPath"] => Text(match, static row => new ServiceRow(row).SocketPath),
        ["EnableTagOverride"] => Flag(match, static row => new ServiceRow(row).EnableTagOverride),
        ["Connect", "Native"] => Flag(match, static row => new ServiceRow(row).ConnectNative),
        ["Proxy", "DestinationServiceName"] =>
            Text(match, static row => new ServiceRow(row).Proxy is [1, .. var proxy] ? new ProxyRow(proxy).DestinationServiceName : []),
        ["Proxy", "DestinationServiceID"] =>
            Text(match, static row => new ServiceRow(row).Proxy is [1, .. var proxy] ? new ProxyRow(proxy).DestinationServiceId : []),
        _ => null,
    };

    private static BytesTest? OfCheck(FilterNode.Match match) => match.Selector[0] switch
    {
        "Node" => Text(match, static row => new CheckRow(row).Node),
        "CheckID" => Text(match, static row => new CheckRow(row).CheckId),
        "Name" => Text(match, static row => new CheckRow(row).Name),
        "Status" => Text(match, static row => new CheckRow(row).Status),
        "Notes" => Text(match, static row => new CheckRow(row).Notes),
        "Output" => Text(match, static row => new CheckRow(row).Output),
        "ServiceID" => Text(match, static row => new CheckRow(row).ServiceId),
        "ServiceName" => Text(match, static row => new CheckRow(row).ServiceName),
        "ServiceTags" => TextList(match, static row => new CheckRow(row).ServiceTags),
        "Type" => Text(match, static row => new CheckRow(row).Type),
        "Interval" => Text(match, static row => new CheckRow(row).Interval),
        "Timeout" => Text(match, static row => new CheckRow(row).Timeout),
        "ExposedPort" => Number(match, static row => new CheckRow(row).ExposedPort),
        _ => null,
    };

    /// <summary>Without a stored port, the default of its named ports counts.</summary>
    private static int PortOf(ReadOnlySpan<byte> row)
    {
        int port = new ServiceRow(row).Port;
        var from = new FieldReader(row);
        return port == 0 && PortCodec.MayBeIn(row) ? CatalogCodec.ReadService(ref from, withIndexes: true).Port : port;
    }
}
