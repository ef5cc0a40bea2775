using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>A request for a table of the primary datacenter: for the digests of all records once something has changed, or for some records.</summary>
/// <param name="Table">Name of the table.</param>
/// <param name="Token">The replication token. Secret.</param>
/// <param name="After">Index of the last list; the next one is sent when the table has changed.</param>
/// <param name="Wait">How long to wait for that.</param>
/// <param name="Keys">The records to send; null for the list.</param>
/// <param name="ClusterId">The cluster that sent the last list. The same index in a rebuilt primary stands for other records.</param>
[Record(Version = 1)]
internal sealed partial record ReplicaRequest([Field(1)] string Table, [Field(2)] string Token, [Field(3)] long After,
    [Field(4)] TimeSpan Wait, [Field(5)] IReadOnlyList<string>? Keys, [Field(6, FieldStyle.Appended)] string? ClusterId = null)
{
    /// <summary>Encodes the request.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial ReplicaRequest Decode(ReadOnlySpan<byte> request);
}

/// <summary>All records of a table as digests.</summary>
/// <param name="ClusterId">Id of the cluster that has it.</param>
/// <param name="Index">Log index of its last change.</param>
/// <param name="Digests">Digest by key.</param>
/// <param name="IsFreshStart">The operator has given up the records of the cluster before.</param>
internal sealed record ReplicaList(string ClusterId, long Index, IReadOnlyDictionary<string, byte[]> Digests, bool IsFreshStart)
{
    /// <summary>Name of the policy by which the operator of a cluster says so. It has the id, so that it means nothing in a later cluster.</summary>
    public static string FreshStartPolicy(string clusterId) => $"fresh-start-{clusterId}";

    /// <summary>Encodes the list.</summary>
    public static byte[] Encode(string clusterId, long index, IEnumerable<ReplicaRecord> records, bool isFreshStart)
    {
        var bytes = new ArrayBufferWriter<byte>(4096);
        var writer = new FieldWriter(bytes);
        writer.Text(clusterId);
        writer.Int(index);
        writer.List([.. records], static (writer, record) =>
        {
            writer.Text(record.Key);
            writer.Bytes(record.Digest);
        });
        writer.Bool(isFreshStart);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static ReplicaList Decode(ReadOnlySpan<byte> answer)
    {
        var reader = new FieldReader(answer);
        string clusterId = reader.Text();
        long index = reader.Int();
        var digests = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        foreach ((string key, byte[] digest) in reader.List(2, static (ref from) => (from.Text(), from.Bytes().ToArray())) ?? [])
            digests[key] = digest;
        return new ReplicaList(clusterId, index, digests, reader.Bool());
    }
}

/// <summary>Some records of a table.</summary>
internal static class ReplicaContents
{
    /// <summary>An answer ends after the record that exceeds this length.</summary>
    private const int EnoughBytes = 4 * 1024 * 1024;

    /// <summary>Encodes records, as many as fit.</summary>
    public static byte[] Encode(IEnumerable<ReplicaRecord> records)
    {
        var sent = new List<ReplicaRecord>();
        long length = 0;
        foreach (ReplicaRecord record in records)
        {
            sent.Add(record);
            if ((length += record.Content.Length) > EnoughBytes)
                break;
        }

        return FieldWriter.ToBytes(to => to.List(sent, static (writer, record) =>
        {
            writer.Text(record.Key);
            writer.Bytes(record.Content);
        }));
    }

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static ReplicaRecord[] Decode(ReadOnlySpan<byte> answer)
    {
        var reader = new FieldReader(answer);
        return reader.List(2, static (ref from) => new ReplicaRecord(from.Text(), from.Bytes().ToArray())) ?? [];
    }
}
