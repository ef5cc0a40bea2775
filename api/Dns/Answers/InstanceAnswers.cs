using System.Net;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Dns.Answers;

/// <summary>DNS data of one service instance, prepared once per <see cref="ServiceView"/>. Immutable.</summary>
public sealed class InstanceAnswers
{
    /// <summary>Prepares an instance.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="node">DNS data of its node.</param>
    /// <param name="targets">SRV targets prepared so far, by address. Equal targets share one object, which allows compression.</param>
    /// <param name="zone">Domain of the <c>.addr</c> names.</param>
    /// <param name="named">The port that is asked for; null for the default one.</param>
    public InstanceAnswers(
        ServiceInstance instance, NodeAnswers node, Dictionary<string, AddressChoice> targets, DnsZone zone, ServicePort? named = null)
    {
        ServiceRecord service = instance.Service;
        Instance = instance;
        Node = node;
        int port = zone.HasWanAddresses && service.TaggedAddresses?.GetValueOrDefault("wan") is { Port: > 0 } wan ? wan.Port : service.Port;
        Port = (ushort)Math.Clamp(named is { IsDefault: false } ? named.Port : port, 0, ushort.MaxValue);
        Weight = WeightOf(instance);
        LowerTags = Array.ConvertAll(service.Tags ?? [], static tag => tag.ToLowerInvariant());

        string WanOr(string tag, string local) => zone.HasWanAddresses && Tagged(service, tag) is { Length: > 0 } address ? address : local;
        string plain = WanOr("wan", service.Address), v4 = WanOr("wan_ipv4", Tagged(service, "lan_ipv4")), v6 = WanOr("wan_ipv6", Tagged(service, "lan_ipv6"));
        AnyText = v6.Length > 0 ? v6 : v4.Length > 0 ? v4 : plain;
        Ipv4 = Choose(v4.Length > 0 ? v4 : plain, RecordType.A, null);
        Ipv6 = Choose(v6.Length > 0 ? v6 : plain, RecordType.Aaaa, null);
        if (!targets.TryGetValue(AnyText, out AddressChoice? any))
        {
            any = Choose(AnyText, RecordType.Any, zone);
            if (any.Form == AddressForm.Ip && AnyText.Length > 0)
                targets.Add(AnyText, any);
        }
        Any = any;
    }

    /// <summary>The instance.</summary>
    public ServiceInstance Instance { get; }

    /// <summary>DNS data of its node.</summary>
    public NodeAnswers Node { get; }

    /// <summary>SRV port.</summary>
    public ushort Port { get; }

    /// <summary>Weight in SRV records and for the order of addresses. It depends on the state of the checks (dns 5).</summary>
    public ushort Weight { get; }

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

    /// <summary>Returns the address for a query type.</summary>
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

    private AddressChoice Choose(string text, RecordType family, DnsZone? zone)
    {
        AddressChoice ofNode = Node.For(family);
        if (text.Length == 0)
            return ofNode;
        if (GoAddress.ParsePlain(text) is { } ip)
            return AddressChoice.OfIp(ip, zone);
        bool nodeHasIp = ofNode.Form is AddressForm.Node or AddressForm.Ip;
        return AddressChoice.OfHost(text, nodeHasIp ? AddressChoice.OfNode(new IPAddress(ofNode.Data), Node.Name) : null);
    }

    private static string Tagged(ServiceRecord service, string tag) =>
        service.TaggedAddresses is { } tagged && tagged.TryGetValue(tag, out ServiceAddress? address) ? address.Address : "";

    private static ushort WeightOf(ServiceInstance instance)
    {
        bool critical = false, warning = false, unknown = false;
        foreach (CheckRecord check in instance.Checks)
        {
            critical |= check.IsMaintenance || check.Status == CheckStatus.Critical;
            warning |= check.Status == CheckStatus.Warning;
            unknown |= check.Status is not (CheckStatus.Passing or CheckStatus.Warning or CheckStatus.Critical);
        }
        ServiceWeights weights = instance.Service.Weights;
        int weight = critical ? 0 : unknown ? 1 : warning ? weights.Warning : weights.Passing;
        return (ushort)Math.Clamp(weight, 0, ushort.MaxValue);
    }
}
