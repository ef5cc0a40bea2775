using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Answers;

/// <summary>How DNS represents the address of an instance (dns 5).</summary>
public enum AddressForm : byte
{
    /// <summary>No address, and thus no record.</summary>
    None,

    /// <summary>The node's registered IP. SRV points to the node's name.</summary>
    Node,

    /// <summary>Another IP. SRV points to its <c>.addr</c> name.</summary>
    Ip,

    /// <summary>A host name, represented as a CNAME.</summary>
    Host,
}

/// <summary>The selected address for one family, in wire format. Immutable.</summary>
public sealed class AddressChoice
{
    private const int EmptyBytes = 96;

    /// <summary>No address.</summary>
    public static readonly AddressChoice None = new();

    /// <summary>Representation of the address.</summary>
    public AddressForm Form { get; private init; }

    /// <summary>A or AAAA; None for host names.</summary>
    public RecordType Type { get; private init; }

    /// <summary>The IP in 4 or 16 bytes.</summary>
    public byte[] Data { get; private init => (field, IpHash) = (value, WireName.HashOf(value)); } = [];

    /// <summary>Hash of the IP.</summary>
    public int IpHash { get; private init; }

    /// <summary>Estimated memory, without the name of a node.</summary>
    public int Bytes => EmptyBytes + HostName.Length + (Form == AddressForm.Node ? 0 : Target?.Bytes ?? 0) + (NodeFallback?.Bytes ?? 0);

    /// <summary>Target of SRV records and, for host names, of the CNAME. Null only without an address.</summary>
    public WireName? Target { get; private init; }

    /// <summary>For host names: the name in wire format, as registered.</summary>
    public byte[] HostName { get; private init; } = [];

    /// <summary>
    /// For host names: replacement if the host name equals the question, which would cause a loop. Null if the node has no IP.
    /// </summary>
    public AddressChoice? NodeFallback { get; private init; }

    /// <summary>True if answers of this type contain the address: its own family, or ANY.</summary>
    public bool Suits(RecordType type) => type == Type || type == RecordType.Any;

    /// <summary>True if both have the same IP.</summary>
    public bool HasSameIp(AddressChoice other) => IpHash == other.IpHash && Data.AsSpan().SequenceEqual(other.Data);

    /// <summary>Creates an address with the node's name.</summary>
    public static AddressChoice OfNode(IPAddress address, WireName? nodeName) =>
        nodeName is null ? OfIp(address, null)
        : new() { Form = AddressForm.Node, Type = TypeOf(address), Data = address.GetAddressBytes(), Target = nodeName };

    /// <summary>Creates an address with its <c>.addr</c> name. Without <paramref name="zone"/>, it can never be a target.</summary>
    public static AddressChoice OfIp(IPAddress address, DnsZone? zone, string? source = null)
    {
        byte[] data = address.GetAddressBytes();
        return new()
        {
            Form = AddressForm.Ip,
            Type = TypeOf(address),
            Data = data,
            Target = zone is null ? null
                : WireName.TryCreate(Convert.ToHexStringLower(data), zone.Addresses, zone.LongestDomainBytes, source),
        };
    }

    /// <summary>Creates a host name. Without valid DNS labels, returns no address.</summary>
    public static AddressChoice OfHost(string host, AddressChoice? nodeFallback, string? source = null) =>
        WireName.TryCreate(host, null, source: source) is { } name
            ? new() { Form = AddressForm.Host, Target = name, HostName = name.ToWire(), NodeFallback = nodeFallback }
            : None;

    private static RecordType TypeOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork ? RecordType.A : RecordType.Aaaa;
}
