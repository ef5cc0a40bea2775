namespace Praetor.Api.Dns.Wire;

/// <summary>Result of parsing a packet, before its name is parsed (dns 1).</summary>
public enum RequestVerdict : byte
{
    /// <summary>A valid question.</summary>
    Question,

    /// <summary>Send no reply: the packet is too short, or is a response.</summary>
    Ignore,

    /// <summary>The opcode is neither QUERY nor NOTIFY.</summary>
    NotImplemented,

    /// <summary>A count is out of range, or the body is malformed.</summary>
    Malformed,

    /// <summary>The header announces a question, but the body is empty.</summary>
    Empty,

    /// <summary>A valid question with an EDNS version above 0.</summary>
    BadVersion,
}

/// <summary>A parsed request. It points into the packet and is only valid as long as the packet's buffer.</summary>
public readonly ref struct DnsRequest
{
    /// <summary>Message id, which the reply repeats.</summary>
    public ushort Id { get; init; }

    /// <summary>Second header word: QR, opcode, AA, TC, RD, RA, Z, AD, CD, RCODE.</summary>
    public ushort Flags { get; init; }

    /// <summary>Name of the question in wire format, including the root, as the client wrote it.</summary>
    public ReadOnlySpan<byte> Name { get; init; }

    /// <summary>Name, type and class as sent; every reply repeats them.</summary>
    public ReadOnlySpan<byte> Question { get; init; }

    /// <summary>Question type.</summary>
    public RecordType Type { get; init; }

    /// <summary>EDNS0 data. <see cref="EdnsRequest.Present"/> is false if the request had none.</summary>
    public EdnsRequest Edns { get; init; }

    /// <summary>0 = QUERY, 4 = NOTIFY.</summary>
    public int OpCode => (Flags >> 11) & 0xF;
}

/// <summary>The OPT record of a request (RFC 6891).</summary>
public readonly ref struct EdnsRequest
{
    /// <summary>True if the request has an OPT record.</summary>
    public bool Present { get; init; }

    /// <summary>EDNS version. Options are read only for version 0.</summary>
    public byte Version { get; init; }

    /// <summary>The DO bit, which a reply repeats (RFC 3225 3).</summary>
    public bool IsDnssecOk { get; init; }

    /// <summary>UDP payload size that the client accepts, as sent.</summary>
    public ushort UdpSizeBytes { get; init; }

    /// <summary>Client subnet (RFC 7871): family 0, 1 or 2. Only valid with <see cref="HasSubnet"/>.</summary>
    public ushort SubnetFamily { get; init; }

    /// <summary>Source prefix length in bits.</summary>
    public byte SubnetPrefixBits { get; init; }

    /// <summary>Address bytes as sent, possibly fewer than the prefix needs.</summary>
    public ReadOnlySpan<byte> SubnetAddress { get; init; }

    /// <summary>True if the request has a client subnet.</summary>
    public bool HasSubnet { get; init; }
}
