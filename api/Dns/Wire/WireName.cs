using System.Runtime.CompilerServices;
using System.Text;

namespace Praetor.Api.Dns.Wire;

/// <summary>
/// A prepared name, split into pieces that other names share: <c>n1</c> -> <c>node</c> -> <c>dc1</c> -> the domain. A message can then be
/// compressed by comparing pieces instead of bytes. A chain ends in the root, or in the served domain of the question. Immutable.
/// </summary>
public sealed class WireName
{
    private const int EmptyBytes = 88;

    /// <summary>What the name was made from, such as a node. Optional; see <see cref="IsSame"/>.</summary>
    private readonly string? _source;

    private WireName(byte[] labels, WireName? tail, string? source = null)
    {
        _source = source;
        Labels = labels;
        Tail = tail;
        EndsInDomain = labels.Length == 0 || tail is { EndsInDomain: true };
        LabelBytes = labels.Length + (tail?.LabelBytes ?? 0);
        Hash = source is not null ? HashCode.Combine(HashOf(labels), source) : RuntimeHelpers.GetHashCode(this);
    }

    /// <summary>Length-prefixed labels of this piece; empty only for <see cref="Domain"/> and <see cref="AskedDomain"/>.</summary>
    public byte[] Labels { get; }

    /// <summary>The rest of the name; null means the root follows.</summary>
    public WireName? Tail { get; }

    /// <summary>True if the chain ends in the domain of the question instead of the root.</summary>
    public bool EndsInDomain { get; }

    /// <summary>Length of all labels in the chain, without the domain of the question and the root.</summary>
    public int LabelBytes { get; }

    /// <summary>Hash for <see cref="IsSame"/>.</summary>
    public int Hash { get; }

    /// <summary>Estimated memory of this piece.</summary>
    public int Bytes => EmptyBytes + Labels.Length;

    /// <summary>
    /// The served domain of the question, in lower case. Resolvers use random case against forgery, and a client that compares names as
    /// text would see a new host each time.
    /// </summary>
    public static WireName Domain { get; } = new([], null);

    /// <summary>The domain as the client wrote it, for owners that repeat the question.</summary>
    public static WireName AskedDomain { get; } = new([], null);

    /// <summary>
    /// Prepares a dotted <paramref name="text"/> before <paramref name="tail"/>. Null means the root; one trailing dot is then ignored. All
    /// bytes are kept, including UTF-8 and spaces. Returns null if a label is empty or longer than 63 bytes, or if the name is longer than
    /// 255 bytes. <paramref name="domainBytes"/> is the length of the longest domain, including the root.
    /// </summary>
    public static WireName? TryCreate(string text, WireName? tail, int domainBytes = 1, string? source = null)
    {
        if (tail is null && text.EndsWith('.'))
            text = text[..^1];
        int textBytes = Encoding.UTF8.GetByteCount(text);
        if (textBytes == 0 || textBytes + 1 + (tail?.LabelBytes ?? 0) + domainBytes > DnsLimits.NameBytes)
            return null;

        byte[] labels = new byte[textBytes + 1];
        Encoding.UTF8.GetBytes(text, labels.AsSpan(1));
        for (int start = 0; start < labels.Length;)
        {
            ReadOnlySpan<byte> rest = labels.AsSpan(start + 1);
            int length = rest.IndexOf((byte)'.');
            if (length < 0)
                length = rest.Length;
            if (length is 0 or > DnsLimits.LabelBytes)
                return null;
            labels[start] = (byte)length;
            start += 1 + length;
            if (start == labels.Length - 1)
                return null; // the text ends with a dot, which is an empty last label
        }
        return new WireName(labels, tail, source);
    }

    /// <summary>Prepares labels in wire format, without the root, before the domain as the client wrote it.</summary>
    public static WireName UnderAskedDomain(ReadOnlySpan<byte> labels) => new(labels.ToArray(), AskedDomain);

    /// <summary>Prepares a complete name in wire format, including the root; null for the root alone.</summary>
    public static WireName? OfWire(ReadOnlySpan<byte> wire) => wire.Length <= 1 ? null : new WireName(wire[..^1].ToArray(), null);

    /// <summary>
    /// True if a message may treat both as one name: the same object, or equal names with the same source. So instances that were prepared
    /// at different times share the name of their node without sharing an object.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsSame(WireName? other) => this == other || (Hash == other?.Hash && HasSameContent(other));

    /// <summary>Copies the name including the root. The chain must not end in the domain of the question.</summary>
    public byte[] ToWire()
    {
        byte[] wire = new byte[LabelBytes + 1];
        int at = 0;
        for (WireName? piece = this; piece is not null; piece = piece.Tail)
        {
            piece.Labels.CopyTo(wire, at);
            at += piece.Labels.Length;
        }
        return wire;
    }

    internal static int HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    private bool HasSameContent(WireName other) => _source is not null && _source == other._source
        && Labels.AsSpan().SequenceEqual(other.Labels) && (Tail?.IsSame(other.Tail) ?? other.Tail is null);
}
