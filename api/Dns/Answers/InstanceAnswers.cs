using System.Net;
using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Answers;

/// <summary>The kinds of addresses that instances have.</summary>
[Flags]
internal enum AddressKinds : byte
{
    None = 0,
    Ipv4 = 1,
    Ipv6 = 2,

    /// <summary>A host name for recursors.</summary>
    OuterHost = 4,

    /// <summary>A host name in a served domain.</summary>
    InnerHost = 8,

    /// <summary>An inner host name of a service or query. It may be the question for this very instance, or fail over.</summary>
    ServiceHost = 16,
}

/// <summary>What the records of one service instance need. It holds no row. Immutable.</summary>
internal sealed class InstanceAnswers
{
    private const int EmptyBytes = 144;
    private const int PortBytes = 88;

    private readonly ushort _port;
    private readonly ushort _passingWeight;
    private readonly ushort _warningWeight;
    private readonly int _targetHash;

    /// <summary>Prepares an instance.</summary>
    /// <param name="service">The instance.</param>
    /// <param name="health">The state of its checks.</param>
    /// <param name="node">DNS data of its node.</param>
    /// <param name="zone">Domain of the <c>.addr</c> names.</param>
    public InstanceAnswers(ServiceRecord service, InstanceHealth health, NodeAnswers node, DnsZone zone)
    {
        Node = node;
        Ports = service.Ports;
        Health = health;
        int port = zone.HasWanAddresses && service.TaggedAddresses?.GetValueOrDefault("wan") is { Port: > 0 } wan ? wan.Port : service.Port;
        _port = Clamped(port);
        _passingWeight = Clamped(service.Weights.Passing);
        _warningWeight = Clamped(service.Weights.Warning);
        LowerTags = Array.ConvertAll(service.Tags ?? [], static tag => tag.ToLowerInvariant());

        string WanOr(string tag, string local) => zone.HasWanAddresses && Tagged(service, tag) is { Length: > 0 } address ? address : local;
        string plain = WanOr("wan", service.Address);
        string v4 = WanOr("wan_ipv4", Tagged(service, "lan_ipv4")), v6 = WanOr("wan_ipv6", Tagged(service, "lan_ipv6"));
        AnyText = v6.Length > 0 ? v6 : v4.Length > 0 ? v4 : plain;
        Any = Choose(AnyText, RecordType.Any, zone);
        Ipv4 = ChooseOrShare(v4.Length > 0 ? v4 : plain, RecordType.A);
        Ipv6 = ChooseOrShare(v6.Length > 0 ? v6 : plain, RecordType.Aaaa);
        _targetHash = HashCode.Combine(node.NodeName, AnyText);
        Kinds = (Ipv4.Type == RecordType.A ? AddressKinds.Ipv4 : 0) | (Ipv6.Type == RecordType.Aaaa ? AddressKinds.Ipv6 : 0)
            | KindOfHost(Any, zone) | KindOfHost(Ipv4, zone) | KindOfHost(Ipv6, zone);
    }

    /// <summary>Estimated memory, without the node and the texts of the tags.</summary>
    public long Bytes
    {
        get
        {
            long bytes = EmptyBytes + (sizeof(char) * AnyText.Length) + (sizeof(long) * LowerTags.Length);
            bytes += Any == Node.Any ? 0 : Any.Bytes;
            bytes += Ipv4 == Node.Ipv4 || Ipv4 == Any ? 0 : Ipv4.Bytes;
            bytes += Ipv6 == Node.Ipv6 || Ipv6 == Any ? 0 : Ipv6.Bytes;
            foreach (ServicePort port in Ports ?? [])
                bytes += PortBytes + (sizeof(char) * port.Name.Length);
            return bytes;
        }
    }

    /// <summary>DNS data of its node.</summary>
    public NodeAnswers Node { get; }

    /// <summary>The named ports. Optional.</summary>
    public ServicePort[]? Ports { get; }

    /// <summary>The kinds of its addresses.</summary>
    public AddressKinds Kinds { get; }

    /// <summary>The state of its checks.</summary>
    public InstanceHealth Health { get; private set; }

    /// <summary>The highest weight that its checks can give it.</summary>
    public int MostWeight => Math.Max(1, (int)Math.Max(_passingWeight, _warningWeight));

    /// <summary>Weight in SRV records and for the order of addresses. It depends on the state of the checks (dns 5).</summary>
    public ushort Weight => (ushort)Health.Weigh(_passingWeight, _warningWeight);

    /// <summary>Tags in lower case.</summary>
    public string[] LowerTags { get; }

    /// <summary>Address for A queries.</summary>
    public AddressChoice Ipv4 { get; }

    /// <summary>Address for AAAA queries.</summary>
    public AddressChoice Ipv6 { get; }

    /// <summary>Address for all other queries, including SRV.</summary>
    public AddressChoice Any { get; }

    /// <summary>Service address in <see cref="Any"/>; empty if the node's address is used. Distinguishes SRV records.</summary>
    public string AnyText { get; }

    /// <summary>Returns the <see cref="Weight"/> of an instance that is not prepared.</summary>
    public static ushort WeightOf(ServiceRecord service, InstanceHealth health) =>
        Clamped(health.Weigh(service.Weights.Passing, service.Weights.Warning));

    /// <summary>Returns the address for a query type.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public AddressChoice For(RecordType type) => type switch
    {
        RecordType.A => Ipv4,
        RecordType.Aaaa => Ipv6,
        _ => Any,
    };

    /// <summary>True if the instance has the tag.</summary>
    public bool HasTag(ReadOnlySpan<char> lowerTag)
    {
        foreach (string tag in LowerTags)
        {
            if (lowerTag.SequenceEqual(tag))
                return true;
        }
        return false;
    }

    /// <summary>True if the instance has a named port, or the name is empty.</summary>
    public bool HasPort(ReadOnlySpan<char> name) => name.IsEmpty || ServicePort.Find(Ports, name) is not null;

    /// <summary>Returns the SRV port with a name; for an empty one, the default port.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ushort PortOf(string name) =>
        Ports is not null && ServicePort.Find(Ports, name) is { IsDefault: false } named ? Clamped(named.Port) : _port;

    /// <summary>True if node, service address and port are equal. An answer has only the first of such SRV records.</summary>
    public bool HasSameSrv(InstanceAnswers other, string port) =>
        PortOf(port) == other.PortOf(port) && AnyText == other.AnyText && Node.NodeName == other.Node.NodeName;

    /// <summary>Returns a hash for <see cref="HasSameSrv"/>.</summary>
    public int SrvHash(string port) => _targetHash ^ PortOf(port);

    /// <summary>Returns the instance after a change of its checks.</summary>
    public InstanceAnswers With(InstanceHealth health)
    {
        var changed = (InstanceAnswers)MemberwiseClone();
        changed.Health = health;
        return changed;
    }

    private AddressChoice ChooseOrShare(string text, RecordType family) =>
        text.Length > 0 && text == AnyText && Any.Form == AddressForm.Ip ? Any : Choose(text, family, null);

    private AddressChoice Choose(string text, RecordType family, DnsZone? zone)
    {
        AddressChoice ofNode = Node.For(family);
        if (text.Length == 0)
            return ofNode;
        if (GoAddress.ParsePlain(text) is { } ip)
            return AddressChoice.OfIp(ip, zone, source: text);
        bool nodeHasIp = ofNode.Form is AddressForm.Node or AddressForm.Ip;
        return AddressChoice.OfHost(text, nodeHasIp ? AddressChoice.OfNode(new IPAddress(ofNode.Data), Node.Name) : null);
    }

    private static string Tagged(ServiceRecord service, string tag) =>
        service.TaggedAddresses is { } tagged && tagged.TryGetValue(tag, out ServiceAddress? address) ? address.Address : "";

    private static ushort Clamped(int number) => (ushort)Math.Clamp(number, 0, ushort.MaxValue);

    private static AddressKinds KindOfHost(AddressChoice address, DnsZone zone)
    {
        if (address.Form != AddressForm.Host)
            return AddressKinds.None;
        Span<byte> lowerName = stackalloc byte[address.HostName.Length];
        NameText.ToLower(address.HostName, lowerName);
        return QueryNameParser.Parse(lowerName, RecordType.A, zone) switch
        {
            { Zone: not ZoneKind.Catalog } => AddressKinds.OuterHost,
            { Kind: NameKind.Node or NameKind.Address } => AddressKinds.InnerHost,
            _ => AddressKinds.InnerHost | AddressKinds.ServiceHost,
        };
    }
}
