namespace Praetor.Api.Dns.Wire;

/// <summary>All limits of DNS, with their reasons.</summary>
public static class DnsLimits
{
    /// <summary>Fixed header of every message (RFC 1035 4.1.1).</summary>
    public const int HeaderBytes = 12;

    /// <summary>Longest name in wire format, including the root (RFC 1035 2.3.4).</summary>
    public const int NameBytes = 255;

    /// <summary>Longest label (RFC 1035 2.3.4).</summary>
    public const int LabelBytes = 63;

    /// <summary>Longest name as text, in characters: every byte may become an escape of four characters.</summary>
    public const int NameChars = 4 * NameBytes;

    /// <summary>Longest character string inside a TXT record (RFC 1035 3.3).</summary>
    public const int TextBytes = 255;

    /// <summary>Maximum number of compression pointers in one name. A name has at most 127 labels, so valid names need fewer.</summary>
    public const int PointerHops = 126;

    /// <summary>Highest offset for a compression pointer (14 bits).</summary>
    public const int PointerReach = 0x3FFF;

    /// <summary>Longest message, because TCP uses a 16-bit length.</summary>
    public const int MessageBytes = 65_535;

    /// <summary>Longest UDP answer without EDNS (dns 7).</summary>
    public const int PlainUdpBytes = 512;

    /// <summary>
    /// Longest UDP answer with EDNS, whatever the client offers. Otherwise a short query with a forged sender address could send a long
    /// answer to a victim. HAProxy's documentation recommends this size for service discovery (<c>accepted_payload_size 8192</c>).
    /// </summary>
    public const int EdnsUdpBytes = 8192;

    /// <summary>Longest TCP answer after trimming (dns 7).</summary>
    public const int TcpBytes = 65_523;

    /// <summary>Maximum number of answers over UDP without EDNS, whatever udp_answer_limit says (dns 7).</summary>
    public const int PlainUdpAnswers = 8;

    /// <summary>Maximum number of answers over TCP, before the size is measured (dns 7).</summary>
    public const int TcpAnswers = 4096;

    /// <summary>Maximum number of SRV answers over TCP, before the size is measured. More do not fit into 64 KiB (dns 7).</summary>
    public const int TcpSrvAnswers = 1024;

    /// <summary>The DO bit in the first byte of the flags of OPT.</summary>
    public const byte DnssecOkBit = 0x80;
}
