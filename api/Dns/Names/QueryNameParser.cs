using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Names;

/// <summary>Parses names (dns 2). Pure; allocates nothing. Accepts any valid name in wire format.</summary>
public static class QueryNameParser
{
    private const int MaxLabels = 128;

    private static ReadOnlySpan<byte> Arpa => "\u0004arpa\0"u8;

    /// <summary>Parses the name of a question.</summary>
    /// <param name="lowerName">Name in wire format and lower case, including the root.</param>
    /// <param name="type">Type of the question. For SRV the <c>.service</c> label is optional.</param>
    /// <param name="zone">Served domains.</param>
    public static QueryName Parse(ReadOnlySpan<byte> lowerName, RecordType type, DnsZone zone)
    {
        if (zone.Match(lowerName, out int domainOffset) is { } domain)
            return ParseCatalog(lowerName, type, new QueryName { Zone = ZoneKind.Catalog, DomainOffset = domainOffset, Domain = domain });
        return DnsZone.EndsWith(lowerName, Arpa, out int arpaOffset)
            ? new QueryName { Zone = ZoneKind.Reverse, DomainOffset = arpaOffset }
            : new QueryName { Zone = ZoneKind.Elsewhere, DomainOffset = lowerName.Length };
    }

    [SkipLocalsInit]
    private static QueryName ParseCatalog(ReadOnlySpan<byte> name, RecordType type, QueryName query)
    {
        Span<byte> starts = stackalloc byte[MaxLabels]; // offsets fit into a byte, because names have at most 255 bytes
        int labels = 0;
        for (int at = 0; at < query.DomainOffset; at += 1 + name[at])
            starts[labels++] = (byte)at;

        for (int i = labels - 1; i >= 0; i--)
        {
            ReadOnlySpan<byte> label = name.Slice(starts[i] + 1, name[starts[i]]);
            NameKind kind = KindOf(label);
            // Behind another kind, this label is still the name of a datacenter, a peer or a port.
            if (kind == NameKind.ApiGateway && i > 1 && KindOf(name.Slice(starts[i - 1] + 1, name[starts[i - 1]])) != NameKind.Invalid)
                continue;
            // A port may be called "query", "service" or "_admin".
            if ((kind != NameKind.Invalid || label[0] == (byte)'_') && IsPortName(name, starts[..labels], i))
                continue;
            if (kind != NameKind.Invalid)
                return ParseParts(name, query, kind, starts[..i], starts[(i + 1)..labels], partsEnd: starts[i]);
            if (type == RecordType.Srv && label[0] == (byte)'_')
            {
                int partsEnd = starts[i] + 1 + label.Length;
                return ParseParts(name, query, NameKind.Service, starts[..(i + 1)], starts[(i + 1)..labels], partsEnd);
            }
        }
        return query;
    }

    /// <summary>The kind that a label names; <see cref="NameKind.Invalid"/> for other labels.</summary>
    internal static NameKind KindOf(ReadOnlySpan<byte> label) => label.Length switch
    {
        4 when label.SequenceEqual("node"u8) => NameKind.Node,
        4 when label.SequenceEqual("addr"u8) => NameKind.Address,
        5 when label.SequenceEqual("query"u8) => NameKind.Query,
        7 when label.SequenceEqual("service"u8) => NameKind.Service,
        7 when label.SequenceEqual("connect"u8) => NameKind.Connect,
        7 when label.SequenceEqual("ingress"u8) => NameKind.Ingress,
        7 when label.SequenceEqual("virtual"u8) => NameKind.Virtual,
        11 when label.SequenceEqual("api-gateway"u8) => NameKind.ApiGateway,
        _ => NameKind.Invalid,
    };

    /// <summary>True for the label between <c>service</c>, with one pair of labels at most, and <c>port</c>.</summary>
    private static bool IsPortName(ReadOnlySpan<byte> name, ReadOnlySpan<byte> labels, int at) =>
        at + 1 < labels.Length && name[labels[at + 1]..].StartsWith("\u0004port"u8)
        && ((at > 1 && name[labels[at - 1]..].StartsWith("\u0007service"u8))
            || (at > 3 && name[labels[at - 3]..].StartsWith("\u0007service"u8)));

    private static QueryName ParseParts(ReadOnlySpan<byte> name, QueryName query, NameKind kind, ReadOnlySpan<byte> parts,
        ReadOnlySpan<byte> locality, int partsEnd)
    {
        if (parts.IsEmpty)
            return query;
        LabelRun all = new(parts[0], partsEnd), last = new(parts[^1], partsEnd), tag = default;
        LabelRun subject;
        switch (kind)
        {
            case NameKind.Node:
                subject = all;
                break;
            case NameKind.Address:
                return parts.Length == 1 ? query with { Kind = kind, Subject = all } : query;
            case NameKind.Query:
                bool hasProtocol = parts.Length > 1 && IsUnderscored(name, parts[0]) && IsUnderscored(name, parts[^1]);
                subject = hasProtocol ? new LabelRun(parts[0], parts[^1], Skip: 1) : all;
                break;
            case NameKind.Service when parts.Length == 2 && IsUnderscored(name, parts[0]) && IsUnderscored(name, parts[1]):
                subject = new LabelRun(parts[0], parts[1], Skip: 1);
                bool anyTag = name[(parts[1] + 1)..partsEnd].SequenceEqual("_tcp"u8);
                tag = anyTag ? default : new LabelRun(parts[1], partsEnd, Skip: 1);
                break;
            default:
                subject = last;
                tag = kind == NameKind.Service ? new LabelRun(parts[0], parts[^1]) : default;
                break;
        }
        query = query with { Kind = kind, Subject = subject, Tag = tag };
        return locality.IsEmpty ? query : ParseLocality(name, query, locality);
    }

    private static bool IsUnderscored(ReadOnlySpan<byte> name, int label) => name[label + 1] == (byte)'_';

    /// <summary>Parses the labels between kind and domain (dns 2). Invalid ones make the name invalid.</summary>
    private static QueryName ParseLocality(ReadOnlySpan<byte> name, QueryName query, ReadOnlySpan<byte> labels)
    {
        bool isVirtual = query.Kind == NameKind.Virtual;
        if (labels.Length == 1)
        {
            LabelRun only = RunOf(name, labels[0]);
            return isVirtual ? query with { Peer = only } : query with { Datacenter = only };
        }

        QueryName invalid = query with { Kind = NameKind.Invalid };
        if (labels.Length is not (0 or 2 or 4) || (query.Kind == NameKind.Query && labels.Length > 0))
            return invalid;
        LabelRun datacenter = default, peer = default, port = default;
        for (int i = 0; i < labels.Length; i += 2)
        {
            ReadOnlySpan<byte> keyword = name.Slice(labels[i + 1] + 1, name[labels[i + 1]]);
            if (keyword.SequenceEqual("dc"u8))
                datacenter = RunOf(name, labels[i]);
            else if (keyword.SequenceEqual("peer"u8))
                peer = RunOf(name, labels[i]);
            else if (keyword.SequenceEqual("port"u8) && query.Kind == NameKind.Service && port.IsEmpty)
                port = RunOf(name, labels[i]);
            else
                return invalid;
        }
        if (!datacenter.IsEmpty && !peer.IsEmpty)
            return invalid;

        // Mesh and ingress lookups ignore peers, and virtual addresses ignore datacenters.
        return query with
        {
            Datacenter = isVirtual ? default : datacenter,
            Peer = query.Kind is NameKind.Connect or NameKind.Ingress or NameKind.ApiGateway ? default : peer,
            Port = port,
        };
    }

    private static LabelRun RunOf(ReadOnlySpan<byte> name, int label) => new(label, label + 1 + name[label]);
}
