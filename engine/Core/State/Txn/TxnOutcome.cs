using System.Buffers;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Txn;

/// <summary>Result of one operation: a key, node, service or check.</summary>
/// <param name="Key">A key.</param>
/// <param name="Entry">The index entry of the key; null for other results.</param>
/// <param name="Value">The value of the key, or null.</param>
/// <param name="Node">A node.</param>
/// <param name="Service">A service.</param>
/// <param name="Check">A check.</param>
public sealed record TxnResult(byte[]? Key, KvEntry? Entry, byte[]? Value, NodeRecord? Node = null, ServiceRecord? Service = null, CheckRecord? Check = null);

/// <summary>Result of a transaction: the results of all operations, or the errors.</summary>
/// <param name="Results">Empty if there are errors.</param>
/// <param name="Errors">Errors with the positions of their operations; empty if the transaction was applied.</param>
public sealed record TxnOutcome(IReadOnlyList<TxnResult> Results, IReadOnlyList<(int OpIndex, string What)> Errors)
{
    private const byte Format = 1;

    /// <summary>Room for the indexes, flags and lengths of a key.</summary>
    private const int NumberBytes = 40;

    /// <summary>All results in their encoding, if the run has made that anyway; otherwise empty.</summary>
    internal ReadOnlyMemory<byte> EncodedResults { private get; init; }

    /// <summary>Encodes the result for the client's server.</summary>
    public byte[] Encode()
    {
        var output = new ArrayBufferWriter<byte>(256 + KeyResultBytes());
        var writer = new FieldWriter(output);
        writer.Byte(Format);
        writer.UInt((ulong)Errors.Count + 1);
        foreach ((int op, string what) in Errors)
        {
            writer.Int(op);
            writer.Text(what);
        }

        writer.UInt((ulong)Results.Count + 1);
        if (!EncodedResults.IsEmpty)
            return [.. output.WrittenSpan, .. EncodedResults.Span];
        foreach (TxnResult result in Results)
            Write(writer, result);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns the outcome in the result of a transaction.</summary>
    public static TxnOutcome Of(CommandResult result) => result.LongOutcome ?? Decode(result.Payload);

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    public static TxnOutcome Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Version(Format);
        var errors = new (int, string)[Math.Max(0, reader.OptionalCount(2))];
        for (int i = 0; i < errors.Length; i++)
            errors[i] = (reader.Int32(), reader.Text());
        return new TxnOutcome(reader.List(2, Read) ?? [], errors);
    }

    internal static void Write(FieldWriter writer, TxnResult result)
    {
        writer.Byte(result.Key is not null ? (byte)0 : result.Node is not null ? (byte)1 : result.Service is not null ? (byte)2 : (byte)3);
        if (result is { Key: { } key, Entry: { } entry })
        {
            writer.Bytes(key);
            writer.Int(entry.CreateIndex);
            writer.Int(entry.ModifyIndex);
            writer.Int(entry.LockIndex);
            writer.UInt(entry.Flags);
            writer.OptionalText(entry.Session);
            writer.Bool(result.Value is not null);
            if (result.Value is { } value)
                writer.Bytes(value);
        }
        else
        {
            RowCodec.WriteRecord(writer, result.Node ?? result.Service ?? (object)result.Check!);
        }
    }

    /// <summary>Estimates the encoded keys and values. A buffer that doubles would take up to three times as much.</summary>
    private int KeyResultBytes()
    {
        int bytes = 0;
        for (int i = 0; i < Results.Count; i++)
        {
            if (Results[i] is { Key: { } key, Entry: { } entry } result)
                bytes += NumberBytes + key.Length + (entry.Session?.Length ?? 0) + (result.Value?.Length ?? 0);
        }

        return bytes;
    }

    private static TxnResult Read(ref FieldReader reader)
    {
        switch (reader.Byte())
        {
            case 0:
                byte[] key = reader.Bytes().ToArray();
                var entry = new KvEntry { CreateIndex = reader.Int(), ModifyIndex = reader.Int(), LockIndex = reader.Int(), Flags = reader.UInt(), Session = reader.OptionalText() };
                return new TxnResult(key, entry, reader.Bool() ? reader.Bytes().ToArray() : null);
            case 1:
                return new TxnResult(null, null, null, Node: CatalogCodec.ReadNode(ref reader, withIndexes: true));
            case 2:
                return new TxnResult(null, null, null, Service: CatalogCodec.ReadService(ref reader, withIndexes: true));
            case 3:
                return new TxnResult(null, null, null, Check: CatalogCodec.ReadCheck(ref reader, withIndexes: true));
            default:
                throw new InvalidDataException("a result of an unknown kind");
        }
    }
}
