using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>Encodes instances with their nodes and checks, for other datacenters.</summary>
public static class InstanceCodec
{
    /// <summary>Encodes a list.</summary>
    public static byte[] Encode(IReadOnlyList<ServiceInstance> instances) => FieldWriter.ToBytes(to => to.List(instances, static (writer, instance) =>
    {
        CatalogCodec.Write(writer, instance.Node, withIndexes: true);
        CatalogCodec.Write(writer, instance.Service, withIndexes: true);
        writer.List(instance.Checks, static (writer, check) => CatalogCodec.Write(writer, check, withIndexes: true));
    }));

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static ServiceInstance[] Decode(ReadOnlySpan<byte> answer)
    {
        var reader = new FieldReader(answer);
        return reader.List(3, static (ref from) => new ServiceInstance(
            CatalogCodec.ReadNode(ref from, withIndexes: true),
            CatalogCodec.ReadService(ref from, withIndexes: true),
            from.List(1, static (ref from) => CatalogCodec.ReadCheck(ref from, withIndexes: true)) ?? [])) ?? [];
    }
}
