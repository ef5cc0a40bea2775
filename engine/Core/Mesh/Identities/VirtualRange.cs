using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Identities;

/// <summary>A network that turns the numbers of services into virtual addresses (mesh 6.1). Immutable.</summary>
public sealed record VirtualRange
{
    /// <summary>The default of IPv4.</summary>
    public static readonly VirtualRange Default4 = Parse("240.0.0.0/4", isIPv6: false);

    /// <summary>The default of IPv6.</summary>
    public static readonly VirtualRange Default6 = Parse("2000::/3", isIPv6: true);

    /// <summary>An IPv6 network with this many free bits has its addresses behind <c>::ffff:0:0</c>.</summary>
    private const int MarkedBits = 48;

    /// <summary>The address of number 0. Numbers are added to its last four bytes.</summary>
    private readonly byte[] _start;
    private readonly long _size;

    private VirtualRange(string text, byte[] start, long size) => (Text, _start, _size) = (text, start, size);

    /// <summary>The network in its usual spelling.</summary>
    public string Text { get; }

    /// <summary>The highest number that fits. The first and the last address stay unused.</summary>
    public long Capacity => _size - 2;

    private VirtualRange Default => _start.Length == 4 ? Default4 : Default6;

    /// <summary>Reads a network of one family.</summary>
    /// <exception cref="FormatException">The message is for the user.</exception>
    public static VirtualRange Parse(string text, bool isIPv6)
    {
        if (text.Split('/') is not [string host, string length] || !GoAddress.TryParse(host, out IPAddress? address)
            || address.GetAddressBytes() is not { } start || (start.Length == 4 && address.ToString() != host)
            || !byte.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out byte prefix) || prefix > start.Length * 8)
        {
            throw new FormatException($"invalid CIDR address: {text}");
        }

        int freeBits = (start.Length * 8) - prefix;
        for (int bit = prefix; bit < start.Length * 8; bit++)
            start[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        string usual = string.Create(CultureInfo.InvariantCulture, $"{new IPAddress(start)}/{prefix}");
        if (freeBits >= MarkedBits)
            start[10] = start[11] = 0xFF;
        if (isIPv6 ? !Hosts.IsIPv6(new IPAddress(start).ToString()) : start.Length != 4)
            throw new FormatException($"cidr {GoQuote.Quote(text)} must be an {(isIPv6 ? "IPv6" : "IPv4")} network");
        return freeBits >= 2 ? new VirtualRange(usual, start, 1L << Math.Min(freeBits, 32))
            : throw new FormatException($"cidr {GoQuote.Quote(text)} must allow at least four addresses");
    }

    /// <summary>
    /// Writes the address of a number. One that does not fit gets an address of the default range, because a service without any would
    /// also be missing at mesh gateways.
    /// </summary>
    public void Write(uint number, Span<byte> address)
    {
        byte[] start = number <= Capacity ? _start : Default._start;
        long low = EndOf(start) + number;
        // This range may lie within the default one, and no address is given twice.
        if (number > Capacity && Default.Holds(_start) && low >= EndOf(_start))
            low += _size;
        start.CopyTo(address);
        BinaryPrimitives.WriteUInt32BigEndian(address[(start.Length - 4)..], (uint)low);
    }

    /// <summary>Returns the address of a number as text.</summary>
    public string AddressOf(uint number)
    {
        Span<byte> address = stackalloc byte[_start.Length];
        Write(number, address);
        return new IPAddress(address).ToString();
    }

    /// <summary>True for an address that some number may get.</summary>
    public bool Reserves(IPAddress address) => address.GetAddressBytes() is var bytes && (Holds(bytes) || Default.Holds(bytes));

    /// <inheritdoc/>
    public bool Equals(VirtualRange? other) => Text == other?.Text;

    /// <inheritdoc/>
    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    private static long EndOf(byte[] address) => BinaryPrimitives.ReadUInt32BigEndian(address.AsSpan(^4));

    private bool Holds(byte[] address) =>
        address.AsSpan(..^4).SequenceEqual(_start.AsSpan(..^4)) && EndOf(address) - EndOf(_start) is >= 0 and long place && place < _size;
}

/// <summary>The networks of the virtual addresses of a datacenter. Each service has an address in both.</summary>
public sealed record VirtualRanges(VirtualRange IPv4, VirtualRange IPv6)
{
    /// <summary>The ranges until an operator chooses others.</summary>
    public static readonly VirtualRanges Default = new(VirtualRange.Default4, VirtualRange.Default6);

    internal void Write(FieldWriter to)
    {
        to.Text(IPv4.Text);
        to.Text(IPv6.Text);
    }

    internal static VirtualRanges Read(ref FieldReader from)
    {
        try
        {
            return new(VirtualRange.Parse(from.Text(), isIPv6: false), VirtualRange.Parse(from.Text(), isIPv6: true));
        }
        catch (FormatException wrong)
        {
            throw new InvalidDataException(wrong.Message);
        }
    }
}
