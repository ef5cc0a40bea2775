using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog.NamedPorts;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// Encodes catalog records for commands and snapshots. Each record starts with a format version; new fields are only appended, with a new
/// version. Indexes are optional. Two records have the same content if their encodings without indexes are equal.
/// </summary>
public static partial class CatalogCodec
{
    /// <summary>Writes a node.</summary>
    [Mapping]
    public static partial void Write(FieldWriter writer, NodeRecord node, bool withIndexes);

    /// <summary>Reads a node.</summary>
    [Mapping]
    public static partial NodeRecord ReadNode(ref FieldReader reader, bool withIndexes);

    /// <summary>Writes a service instance.</summary>
    public static void Write(FieldWriter writer, ServiceRecord service, bool withIndexes) =>
        WritePacked(writer, service, PortCodec.AddressesOf(service), withIndexes);

    /// <summary>Reads a service instance.</summary>
    public static ServiceRecord ReadService(ref FieldReader reader, bool withIndexes) =>
        PortCodec.Unpacked(ReadPacked(ref reader, withIndexes));

    /// <summary>Writes a check.</summary>
    [Mapping]
    public static partial void Write(FieldWriter writer, CheckRecord check, bool withIndexes);

    /// <summary>Reads a check.</summary>
    [Mapping]
    public static partial CheckRecord ReadCheck(ref FieldReader reader, bool withIndexes);

    /// <summary>True if the records are equal except for their indexes.</summary>
    public static bool SameContent(NodeRecord left, NodeRecord right) => SameBytes(left, right, static (writer, record) => Write(writer, record, withIndexes: false));

    /// <summary>True if the records are equal except for their indexes.</summary>
    public static bool SameContent(ServiceRecord left, ServiceRecord right) =>
        left.Proxy?.PeerMeta == right.Proxy?.PeerMeta && SameBytes(left, right, static (writer, record) => Write(writer, record, withIndexes: false));

    /// <summary>True if the records are equal except for their indexes.</summary>
    public static bool SameContent(CheckRecord left, CheckRecord right) => SameBytes(left, right, static (writer, record) => Write(writer, record, withIndexes: false));

    private static bool SameBytes<T>(T left, T right, Action<FieldWriter, T> write)
    {
        using var a = new CommandBuffer();
        using var b = new CommandBuffer();
        write(new FieldWriter(a), left);
        write(new FieldWriter(b), right);
        return a.Span.SequenceEqual(b.Span);
    }

    [Mapping]
    private static partial void WritePacked(
        FieldWriter writer, ServiceRecord service, IReadOnlyDictionary<string, ServiceAddress>? taggedAddresses, bool withIndexes);

    [Mapping]
    private static partial ServiceRecord ReadPacked(ref FieldReader reader, bool withIndexes);

    /// <summary>Nearly all services share one instance.</summary>
    private static ServiceWeights WeightsOfPacked(ref FieldReader reader) => (reader.Int32(), reader.Int32()) switch
    {
        (1, 1) => ServiceWeights.Default,
        (int passing, int warning) => new ServiceWeights(passing, warning),
    };

    /// <summary>Nearly all checks share one of three strings.</summary>
    private static string StatusOfCheck(ref FieldReader reader) => reader.Bytes() switch
    {
        var text when text.SequenceEqual("passing"u8) => CheckStatus.Passing,
        var text when text.SequenceEqual("critical"u8) => CheckStatus.Critical,
        var text when text.SequenceEqual("warning"u8) => CheckStatus.Warning,
        var text => Encoding.UTF8.GetString(text),
    };
}
