using System.Buffers.Binary;

namespace Praetor.Api.Dns.Wire;

/// <summary>Changes the TTLs in an encoded reply. Pure.</summary>
internal static class RecordTtls
{
    /// <summary>The TTL and the length of the data stand before the data of a record.</summary>
    private const int TtlToDataBytes = 6;

    /// <summary>Sets the TTL of all records after the question. OPT has flags in that place, and keeps them.</summary>
    public static void SetAll(Span<byte> reply, int questionBytes, uint ttlS)
    {
        int offset = DnsLimits.HeaderBytes + questionBytes;
        while (WireReader.TryReadRecord(reply, ref offset, out RecordType type, out _, out ReadOnlySpan<byte> data))
        {
            if (type != RecordType.Opt)
                BinaryPrimitives.WriteUInt32BigEndian(reply[(offset - data.Length - TtlToDataBytes)..], ttlS);
        }
    }
}
