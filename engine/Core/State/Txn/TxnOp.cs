using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Txn;

/// <summary>Type of an operation in a transaction (http-core 6.2, 6.3). Stored on disk: existing values never change.</summary>
public enum TxnVerb : byte
{
    /// <summary>KV set.</summary>
    KvSet = 1,

    /// <summary>KV set if the index matches.</summary>
    KvCas = 2,

    /// <summary>KV acquire.</summary>
    KvLock = 3,

    /// <summary>KV release.</summary>
    KvUnlock = 4,

    /// <summary>KV get; the key must exist.</summary>
    KvGet = 5,

    /// <summary>KV get; the key may be missing.</summary>
    KvGetOrEmpty = 6,

    /// <summary>KV get of all keys with a prefix.</summary>
    KvGetTree = 7,

    /// <summary>Checks that the key has a certain index.</summary>
    KvCheckIndex = 8,

    /// <summary>Checks that a certain session holds the key.</summary>
    KvCheckSession = 9,

    /// <summary>Checks that the key is missing.</summary>
    KvCheckNotExists = 10,

    /// <summary>KV delete.</summary>
    KvDelete = 11,

    /// <summary>KV delete of all keys with a prefix.</summary>
    KvDeleteTree = 12,

    /// <summary>KV delete if the index matches.</summary>
    KvDeleteCas = 13,

    /// <summary>Node get.</summary>
    NodeGet = 32,

    /// <summary>Node set.</summary>
    NodeSet = 33,

    /// <summary>Node set if the index matches.</summary>
    NodeCas = 34,

    /// <summary>Node delete.</summary>
    NodeDelete = 35,

    /// <summary>Node delete if the index matches.</summary>
    NodeDeleteCas = 36,

    /// <summary>Service get.</summary>
    ServiceGet = 48,

    /// <summary>Service set.</summary>
    ServiceSet = 49,

    /// <summary>Service set if the index matches.</summary>
    ServiceCas = 50,

    /// <summary>Service delete.</summary>
    ServiceDelete = 51,

    /// <summary>Service delete if the index matches.</summary>
    ServiceDeleteCas = 52,

    /// <summary>Check get.</summary>
    CheckGet = 64,

    /// <summary>Check set.</summary>
    CheckSet = 65,

    /// <summary>Check set if the index matches.</summary>
    CheckCas = 66,

    /// <summary>Check delete.</summary>
    CheckDelete = 67,

    /// <summary>Check delete if the index matches.</summary>
    CheckDeleteCas = 68,
}

/// <summary>One operation of a transaction. Only the fields that its verb needs are used.</summary>
public sealed record TxnOp
{
    /// <summary>Type of the operation.</summary>
    public required TxnVerb Verb { get; init; }

    /// <summary>KV: the key, or the prefix.</summary>
    public byte[] Key { get; init; } = [];

    /// <summary>KV: the value. A decoded operation leaves it in the command: see <see cref="ValueIn"/>.</summary>
    public byte[] Value { private get; init; } = [];

    /// <summary>KV: the place of the value in the encoded command, counted from its end.</summary>
    private Range EncodedValue { get; init; }

    /// <summary>KV: client flags.</summary>
    public ulong Flags { get; init; }

    /// <summary>KV: the index that must match.</summary>
    public long Index { get; init; }

    /// <summary>KV: the session.</summary>
    public string Session { get; init; } = "";

    /// <summary>The node. For conditions, its ModifyIndex must match.</summary>
    public NodeRecord? Node { get; init; }

    /// <summary>The service with its node. For conditions, its ModifyIndex must match.</summary>
    public ServiceRecord? Service { get; init; }

    /// <summary>The check with its node. For conditions, its ModifyIndex must match.</summary>
    public CheckRecord? Check { get; init; }

    /// <summary>True for operations that never change the state.</summary>
    public bool IsRead => Verb is >= TxnVerb.KvGet and <= TxnVerb.KvCheckNotExists or TxnVerb.NodeGet or TxnVerb.ServiceGet or TxnVerb.CheckGet;

    /// <summary>True if it gets a node, service or check.</summary>
    public bool IsCatalogGet => Verb is TxnVerb.NodeGet or TxnVerb.ServiceGet or TxnVerb.CheckGet;

    /// <summary>The node, service or check in error texts (http-core 6.3).</summary>
    internal string Subject => Node is { } node ? $"node {GoQuote.Quote(node.Name)}"
        : Service is { } service ? $"service {GoQuote.Quote(service.Id)} on node {GoQuote.Quote(service.Node)}"
        : $"check {GoQuote.Quote(Check!.CheckId)} on node {GoQuote.Quote(Check.Node)}";

    /// <summary>The error of a get without a result.</summary>
    internal string Missing => $"{Subject} doesn't exist";

    /// <summary>True if it sets a node, service or check.</summary>
    public bool IsCatalogSet =>
        Verb is TxnVerb.NodeSet or TxnVerb.NodeCas or TxnVerb.ServiceSet or TxnVerb.ServiceCas or TxnVerb.CheckSet or TxnVerb.CheckCas;

    /// <summary>The names, in upper case, by which a get finds the node, service or check.</summary>
    internal string[] Names => Node is { Id.Length: > 0 } node ? [Subject.ToUpperInvariant(), $"ID {node.Id.ToUpperInvariant()}"] : [Subject.ToUpperInvariant()];

    /// <summary>The value, given the command from which this was decoded, if any. Other writes would wait for copies of large values.</summary>
    internal ReadOnlySpan<byte> ValueIn(ReadOnlySpan<byte> command) => command.IsEmpty ? Value : command[EncodedValue];

    internal void Write(FieldWriter writer, ReadOnlySpan<byte> command)
    {
        writer.Byte((byte)Verb);
        switch (Verb)
        {
            case < TxnVerb.NodeGet:
                writer.Bytes(Key);
                writer.Bytes(ValueIn(command));
                writer.UInt(Flags);
                writer.Int(Index);
                writer.Text(Session);
                break;
            case < TxnVerb.ServiceGet:
                CatalogCodec.Write(writer, Node!, withIndexes: true);
                break;
            case < TxnVerb.CheckGet:
                CatalogCodec.Write(writer, Service!, withIndexes: true);
                break;
            default:
                CatalogCodec.Write(writer, Check!, withIndexes: true);
                break;
        }
    }

    /// <exception cref="InvalidDataException">The operation is malformed.</exception>
    internal static TxnOp Read(ref FieldReader reader)
    {
        var verb = (TxnVerb)reader.Byte();
        return verb switch
        {
            >= TxnVerb.KvSet and <= TxnVerb.KvDeleteCas =>
                new TxnOp { Verb = verb, Key = reader.Bytes().ToArray(), EncodedValue = SkipValue(ref reader), Flags = reader.UInt(), Index = reader.Int(), Session = reader.Text() },
            >= TxnVerb.NodeGet and <= TxnVerb.NodeDeleteCas => new TxnOp { Verb = verb, Node = CatalogCodec.ReadNode(ref reader, withIndexes: true) },
            >= TxnVerb.ServiceGet and <= TxnVerb.ServiceDeleteCas => new TxnOp { Verb = verb, Service = CatalogCodec.ReadService(ref reader, withIndexes: true) },
            >= TxnVerb.CheckGet and <= TxnVerb.CheckDeleteCas => new TxnOp { Verb = verb, Check = CatalogCodec.ReadCheck(ref reader, withIndexes: true) },
            _ => throw new InvalidDataException($"transaction verb {(byte)verb} is not known"),
        };
    }

    private static Range SkipValue(ref FieldReader reader)
    {
        int length = reader.Bytes().Length;
        return ^(reader.Rest.Length + length)..^reader.Rest.Length;
    }
}
