using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>A request for a table of the primary: for the digests of its records once it has changed, or for some records.</summary>
/// <param name="Table">Name of the table.</param>
/// <param name="Token">The replication token. Secret.</param>
/// <param name="After">Index of the last list; the next one is sent when the table has changed.</param>
/// <param name="Wait">How long to wait for that.</param>
/// <param name="Keys">The records to send; null for the list.</param>
/// <param name="ClusterId">The cluster that sent the last list. The same index in a rebuilt primary stands for other records.</param>
/// <param name="TakesChanges">Always true. It stays on the wire, because a primary of 0.6.0 sends changes only then.</param>
/// <param name="LastListId">The <see cref="ReplicaList.Id"/> of a list that is copied completely; 0 to get a whole one.</param>
[Record(Version = 1)]
internal sealed partial record ReplicaRequest([Field(1)] string Table, [Field(2)] string Token, [Field(3)] long After,
    [Field(4)] TimeSpan Wait, [Field(5)] IReadOnlyList<string>? Keys, [Field(6)] string? ClusterId = null,
    [Field(7)] bool TakesChanges = true, [Field(8)] long LastListId = 0)
{
    /// <summary>Encodes the request.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial ReplicaRequest Decode(ReadOnlySpan<byte> request);
}

/// <summary>The records of a table as digests: all, or those that were written since an earlier list.</summary>
/// <param name="ClusterId">Id of the cluster that has it.</param>
/// <param name="Index">Log index of its last change.</param>
/// <param name="Digests">Digest by key.</param>
/// <param name="IsFreshStart">The operator has given up the records of the cluster before.</param>
internal sealed record ReplicaList(string ClusterId, long Index, IReadOnlyDictionary<string, byte[]> Digests, bool IsFreshStart)
{
    /// <summary>Name of the policy by which the operator of a cluster says so. It has the id, so that it means nothing in a later cluster.</summary>
    public static string FreshStartPolicy(string clusterId) => $"fresh-start-{clusterId}";

    /// <summary>By this, the next request asks its server for the changes only. 0 if it cannot.</summary>
    public long Id { get; init; }

    /// <summary>The keys that were deleted since the earlier list; null for a whole list.</summary>
    public IReadOnlyList<string>? Deleted { get; init; }

    /// <summary>Encodes the list.</summary>
    public byte[] Encode()
    {
        var bytes = new ArrayBufferWriter<byte>(4096);
        var writer = new FieldWriter(bytes);
        writer.Text(ClusterId);
        writer.Int(Index);
        writer.List([.. Digests], static (writer, pair) =>
        {
            writer.Text(pair.Key);
            writer.Bytes(pair.Value);
        });
        writer.Bool(IsFreshStart);
        writer.Int(Id);
        writer.List(Deleted, static (writer, key) => writer.Text(key));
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
        return new ReplicaList(clusterId, index, digests, reader.Bool())
        {
            Id = reader.Int(),
            Deleted = reader.List(1, static (ref from) => from.Text()),
        };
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
