using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>The wire form of <see cref="ICatalogAccess.ReadNodeAsync"/> between an agent and a server. Pure.</summary>
internal static class NodeReadingCodec
{
    private const int MinimumRecordBytes = 4;

    /// <summary>Longest wait that an agent may ask for.</summary>
    private static readonly TimeSpan s_maxLimit = TimeSpan.FromMinutes(11);

    /// <summary>Encodes a request for a whole node, or with a service id for that one instance.</summary>
    public static byte[] EncodeRequest(
        string node, long afterIndex, TimeSpan limit, string? serviceId = null) => FieldWriter.ToBytes(writer =>
    {
        writer.Text(node);
        writer.Int(afterIndex);
        writer.Int((long)limit.TotalMilliseconds);
        if (serviceId is not null)
            writer.Text(serviceId);
    });

    public static (string Node, long AfterIndex, TimeSpan Limit, string? ServiceId) DecodeRequest(ReadOnlySpan<byte> request)
    {
        var reader = new FieldReader(request);
        (string node, long afterIndex) = (reader.Text(), reader.Int());
        var limit = TimeSpan.FromMilliseconds(Math.Clamp(reader.Int(), 0, (long)s_maxLimit.TotalMilliseconds));
        string? serviceId = reader.AtEnd ? null : reader.Text();
        reader.End();
        return (node, afterIndex, limit, serviceId);
    }

    public static byte[] Encode(NodeReading reading) => FieldWriter.ToBytes(writer =>
    {
        writer.Int(reading.Index);
        writer.Bool(reading.View is not null);
        if (reading.View is not { } view)
            return;
        CatalogCodec.Write(writer, view.Node, withIndexes: true);
        writer.List(view.Services, static (to, service) => CatalogCodec.Write(to, service, withIndexes: true));
        writer.List(view.Checks, static (to, check) => CatalogCodec.Write(to, check, withIndexes: true));
    });

    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static NodeReading Decode(ReadOnlySpan<byte> answer)
    {
        var reader = new FieldReader(answer);
        long index = reader.Int();
        if (!reader.Bool())
            return new NodeReading(index, null);
        NodeRecord node = CatalogCodec.ReadNode(ref reader, withIndexes: true);
        var services = reader.List(MinimumRecordBytes, static (ref from) => CatalogCodec.ReadService(ref from, withIndexes: true)) ?? [];
        var checks = reader.List(MinimumRecordBytes, static (ref from) => CatalogCodec.ReadCheck(ref from, withIndexes: true)) ?? [];
        return new NodeReading(index, new NodeView(node, services, checks));
    }
}
