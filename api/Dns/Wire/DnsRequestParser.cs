using System.Buffers.Binary;

namespace Praetor.Api.Dns.Wire;

/// <summary>Parses requests in place (dns 1). Pure; allocates nothing and never throws.</summary>
public static class DnsRequestParser
{
    private const int OpCodeQuery = 0;
    private const int OpCodeNotify = 4;
    private const ushort ResponseFlag = 0x8000;
    private const ushort ClientSubnetOption = 8;

    /// <summary>
    /// Parses a packet. Id and flags of <paramref name="request"/> are set unless the packet is too short; the question only for
    /// <see cref="RequestVerdict.Question"/> and <see cref="RequestVerdict.BadVersion"/>.
    /// </summary>
    public static RequestVerdict Parse(ReadOnlySpan<byte> packet, out DnsRequest request)
    {
        request = default;
        if (packet.Length < DnsLimits.HeaderBytes)
            return RequestVerdict.Ignore;

        ushort id = BinaryPrimitives.ReadUInt16BigEndian(packet);
        ushort flags = BinaryPrimitives.ReadUInt16BigEndian(packet[2..]);
        request = new DnsRequest { Id = id, Flags = flags };
        if ((flags & ResponseFlag) != 0)
            return RequestVerdict.Ignore;
        if (request.OpCode is not (OpCodeQuery or OpCodeNotify))
            return RequestVerdict.NotImplemented;

        int questions = BinaryPrimitives.ReadUInt16BigEndian(packet[4..]);
        int answers = BinaryPrimitives.ReadUInt16BigEndian(packet[6..]);
        int authorities = BinaryPrimitives.ReadUInt16BigEndian(packet[8..]);
        int additionals = BinaryPrimitives.ReadUInt16BigEndian(packet[10..]);
        if (questions != 1 || answers > 1 || authorities > 1 || additionals > 2)
            return RequestVerdict.Malformed;
        if (packet.Length == DnsLimits.HeaderBytes)
            return RequestVerdict.Empty;

        ReadOnlySpan<byte> body = packet[DnsLimits.HeaderBytes..];
        int nameBytes = WireReader.PlainNameLength(body);
        if (nameBytes < 0 || body.Length < nameBytes + 4)
            return RequestVerdict.Malformed;
        int offset = DnsLimits.HeaderBytes + nameBytes + 4;
        if (!TryReadEdns(packet, offset, answers + authorities, additionals, out EdnsRequest edns))
            return RequestVerdict.Malformed;

        request = new DnsRequest
        {
            Id = id,
            Flags = flags,
            Name = body[..nameBytes],
            Question = body[..(nameBytes + 4)],
            Type = (RecordType)BinaryPrimitives.ReadUInt16BigEndian(body[nameBytes..]),
            Edns = edns,
        };
        return edns.Version == 0 ? RequestVerdict.Question : RequestVerdict.BadVersion;
    }

    /// <summary>
    /// Reads the records after the question. Accepts a message that ends where an announced record would begin, because wrong counts are
    /// common. Refuses a truncated record.
    /// </summary>
    private static bool TryReadEdns(ReadOnlySpan<byte> packet, int offset, int skip, int additionals, out EdnsRequest edns)
    {
        edns = default;
        for (int i = 0; i < skip + additionals && offset < packet.Length; i++)
        {
            if (!WireReader.TryReadRecord(packet, ref offset, out RecordType type, out ushort size, out ReadOnlySpan<byte> data))
                return false;
            if (type != RecordType.Opt)
                continue;
            // Before the data of OPT stand the version (1 byte), flags (2) and the data's length (2).
            var found = new EdnsRequest { Present = true, UdpSizeBytes = size, Version = packet[offset - data.Length - 5] };
            if (found.Version == 0 && !TryReadOptions(data, size, out found))
                return false;
            if (i >= skip)
                edns = found with { IsDnssecOk = (packet[offset - data.Length - 4] & DnsLimits.DnssecOkBit) != 0 };
        }
        return true;
    }

    private static bool TryReadOptions(ReadOnlySpan<byte> options, ushort size, out EdnsRequest edns)
    {
        edns = new EdnsRequest { Present = true, UdpSizeBytes = size };
        while (!options.IsEmpty)
        {
            if (options.Length < 4)
                return false;
            ushort code = BinaryPrimitives.ReadUInt16BigEndian(options);
            int length = BinaryPrimitives.ReadUInt16BigEndian(options[2..]);
            options = options[4..];
            if (options.Length < length)
                return false;
            if (code == ClientSubnetOption)
            {
                if (!TryReadSubnet(options[..length], size, out EdnsRequest withSubnet))
                    return false;
                if (!edns.HasSubnet)
                    edns = withSubnet;
            }
            options = options[length..];
        }
        return true;
    }

    private static bool TryReadSubnet(ReadOnlySpan<byte> option, ushort size, out EdnsRequest edns)
    {
        edns = default;
        if (option.Length < 4)
            return false;
        ushort family = BinaryPrimitives.ReadUInt16BigEndian(option);
        int prefixBits = option[2], scopeBits = option[3];
        int addressBits = family switch { 0 => 0, 1 => 32, 2 => 128, _ => -1 };
        if (prefixBits > addressBits || (addressBits > 0 && scopeBits > addressBits))
            return false;
        edns = new EdnsRequest
        {
            Present = true,
            UdpSizeBytes = size,
            HasSubnet = true,
            SubnetFamily = family,
            SubnetPrefixBits = (byte)prefixBits,
            SubnetAddress = option[4..],
        };
        return true;
    }
}
