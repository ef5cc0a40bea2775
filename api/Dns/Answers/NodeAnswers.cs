using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Dns.Answers;

/// <summary>What the records of one node need. It holds no row. Immutable, except for <see cref="Users"/>.</summary>
public sealed class NodeAnswers
{
    private const string LanIpv4 = "lan_ipv4";
    private const string LanIpv6 = "lan_ipv6";
    private const int EmptyBytes = 136;
    private const int TextBytes = 40;

    /// <summary>Prepares a node.</summary>
    public NodeAnswers(NodeRecord node, DnsZone zone)
    {
        NodeName = node.Name;
        IsImported = node.PeerName is { Length: > 0 };
        Name = WireName.TryCreate(node.Name, zone.Nodes, zone.LongestDomainBytes, NodeName);
        Texts = NodeText.Encode(node.Meta);
        string? Wan(string tag) => zone.HasWanAddresses ? Tagged(node, tag) : null;
        string? v4 = Wan("wan_ipv4") ?? Tagged(node, LanIpv4), v6 = Wan("wan_ipv6") ?? Tagged(node, LanIpv6);
        AddressChoice plain = Choose(Wan("wan") ?? node.Address, node, zone);
        Ipv4 = v4 is null ? plain : Choose(v4, node, zone);
        Ipv6 = v6 is null ? plain : Choose(v6, node, zone);
        Any = v6 is not null ? Ipv6 : v4 is not null ? Ipv4 : plain;
        Registered = GoAddress.ParsePlain(node.Address) is null && node.Address.Length > 0
            ? AddressChoice.OfHost(node.Address, null)
            : null;
        Bytes = EmptyBytes + (sizeof(char) * NodeName.Length) + (Name?.Bytes ?? 0);
        Bytes += Ipv4.Bytes + (Ipv6 == Ipv4 ? 0 : Ipv6.Bytes) + (Registered?.Bytes ?? 0);
        foreach (byte[] text in Texts)
            Bytes += TextBytes + text.Length;
    }

    /// <summary>Estimated memory.</summary>
    public long Bytes { get; }

    /// <summary>The name as registered.</summary>
    public string NodeName { get; }

    /// <summary>True for a node of a peer.</summary>
    public bool IsImported { get; }

    /// <summary>How many instances of its table share this object. Only that table uses it.</summary>
    internal int Users { get; set; }

    /// <summary><c>n1.node.dc1.(domain of the question)</c>, as registered; null if it cannot be written as DNS labels.</summary>
    public WireName? Name { get; }

    /// <summary>Encoded TXT data, one per metadata pair.</summary>
    public byte[][] Texts { get; }

    /// <summary>Address for A queries.</summary>
    public AddressChoice Ipv4 { get; }

    /// <summary>Address for AAAA queries.</summary>
    public AddressChoice Ipv6 { get; }

    /// <summary>Address for all other queries.</summary>
    public AddressChoice Any { get; }

    /// <summary>
    /// The registered <c>Address</c> if it is a host name. It is the target of the node's CNAME, whatever tagged address was selected.
    /// </summary>
    public AddressChoice? Registered { get; }

    /// <summary>Returns the address for a query type.</summary>
    public AddressChoice For(RecordType type) => type switch
    {
        RecordType.A => Ipv4,
        RecordType.Aaaa => Ipv6,
        _ => Any,
    };

    private AddressChoice Choose(string text, NodeRecord node, DnsZone zone)
    {
        if (text.Length == 0)
            return AddressChoice.None;
        if (GoAddress.ParsePlain(text) is not { } ip)
            return AddressChoice.OfHost(text, null, NodeName);
        bool isRegistered = string.Equals(text, node.Address, StringComparison.Ordinal)
            || ip.Equals(GoAddress.ParsePlain(node.Address));
        return isRegistered ? AddressChoice.OfNode(ip, Name) : AddressChoice.OfIp(ip, zone, NodeName);
    }

    private static string? Tagged(NodeRecord node, string tag) =>
        node.TaggedAddresses is { } tagged && tagged.TryGetValue(tag, out string? address) && address.Length > 0 ? address : null;
}
