using System.Buffers.Binary;
using System.Net;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Move;

/// <summary>
/// Tells Consul the client of a prepared query, which may be sorted by <c>_ip</c>, as a client subnet (RFC 7871). No other name gets one,
/// because Consul would pass it to its recursors. Pure.
/// </summary>
internal static class ClientSubnet
{
    private const int AdditionalsAt = 10;
    private const byte SubnetOption = 8;

    /// <summary>Returns the query with the client's address; null if it needs none.</summary>
    public static byte[]? Add(in DnsRequest query, ReadOnlySpan<byte> packet, IPAddress client, DnsZone zone)
    {
        Span<byte> name = stackalloc byte[query.Name.Length];
        NameText.ToLower(query.Name, name);
        if (query.Edns.HasSubnet || QueryNameParser.Parse(name, query.Type, zone) is not { Zone: ZoneKind.Catalog, Kind: NameKind.Query })
            return null;
        byte[] address = client.GetAddressBytes();
        byte family = address.Length == 4 ? (byte)1 : (byte)2;
        byte[] subnet = [0, SubnetOption, 0, (byte)(4 + address.Length), 0, family, (byte)(8 * address.Length), 0, .. address];
        // With the size of a plain query, Consul limits the answer as it would without EDNS.
        int size = query.Edns.Present ? query.Edns.UdpSizeBytes : DnsLimits.PlainUdpBytes;
        return [.. packet[..6], 0, 0, 0, 0, 0, 1, .. query.Question, .. Opt(size, subnet)];
    }

    /// <summary>Returns the reply without the subnet, and without any OPT record unless the client has sent one.</summary>
    public static byte[] Remove(byte[] reply, bool hasEdns)
    {
        int at = DnsLimits.HeaderBytes;
        if (!WireReader.TrySkipName(reply, ref at))
            return reply;
        for (int start = at += 4; WireReader.TryReadRecord(reply, ref at, out RecordType type, out ushort size, out _); start = at)
        {
            if (type != RecordType.Opt)
                continue;
            byte[] rest = reply[..];
            MovePointers(rest, at, at - start);
            int additionals = BinaryPrimitives.ReadUInt16BigEndian(rest.AsSpan(AdditionalsAt)) - (hasEdns ? 0 : 1);
            BinaryPrimitives.WriteUInt16BigEndian(rest.AsSpan(AdditionalsAt), (ushort)additionals);
            return [.. rest.AsSpan(0, start), .. rest.AsSpan(at), .. hasEdns ? Opt(size, []) : []];
        }

        return reply;
    }

    private static byte[] Opt(int size, ReadOnlySpan<byte> options) =>
        [0, 0, (byte)RecordType.Opt, (byte)(size >> 8), (byte)size, 0, 0, 0, 0, 0, (byte)options.Length, .. options];

    /// <summary>Corrects the names behind a cut. Of the additional records, only an alias has one in its data.</summary>
    private static void MovePointers(byte[] reply, int cutEnd, int cutBytes)
    {
        List<int> names = [];
        for (int start = cutEnd, at = start; WireReader.TryReadRecord(reply, ref at, out RecordType type, out _, out var data); start = at)
            names.AddRange(type == RecordType.Cname && !data.IsEmpty ? [start, at - data.Length] : [start]);
        foreach (int name in names)
        {
            int end = name;
            while (end < reply.Length && reply[end] is > 0 and <= DnsLimits.LabelBytes)
                end += 1 + reply[end];
            if (end + 1 >= reply.Length || reply[end] == 0)
                continue;
            ushort pointer = BinaryPrimitives.ReadUInt16BigEndian(reply.AsSpan(end));
            if ((pointer & DnsLimits.PointerReach) >= cutEnd)
                BinaryPrimitives.WriteUInt16BigEndian(reply.AsSpan(end), (ushort)(pointer - cutBytes));
        }
    }
}
