using System.Text;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Names;

/// <summary>Prepared names of one served domain, in lower case.</summary>
public sealed class DomainNames
{
    internal DomainNames(string domain, string datacenter)
    {
        string text = domain.TrimEnd('.').ToLowerInvariant();
        Apex = Require(WireName.TryCreate(text, null), domain);
        Wire = Apex.ToWire();
        NameServer = Require(WireName.TryCreate("ns", Apex), domain);
        Hostmaster = Require(WireName.TryCreate("hostmaster", Apex), domain);
        WireName dc = Require(WireName.TryCreate(datacenter, Apex), datacenter);
        Nodes = Require(WireName.TryCreate("node", dc), domain);
        Services = Require(WireName.TryCreate("service", dc), domain);
    }

    /// <summary>The domain in wire format, including the root.</summary>
    public byte[] Wire { get; }

    /// <summary><c>consul</c></summary>
    public WireName Apex { get; }

    /// <summary><c>ns.consul</c></summary>
    public WireName NameServer { get; }

    /// <summary><c>hostmaster.consul</c></summary>
    public WireName Hostmaster { get; }

    /// <summary><c>node.dc1.consul</c></summary>
    public WireName Nodes { get; }

    /// <summary><c>service.dc1.consul</c></summary>
    public WireName Services { get; }

    internal static WireName Require(WireName? name, string text) =>
        name ?? throw new ArgumentException($"\"{text}\" cannot be part of a DNS name", nameof(text));
}

/// <summary>
/// The served names: <c>domain</c>, <c>alt_domain</c> and the local datacenter. They cannot be reloaded, so all names are prepared once.
/// Immutable.
/// </summary>
public sealed class DnsZone
{
    /// <summary>Makes the names of equal zones the same, so that they can share what is prepared.</summary>
    private const string Source = "zone";

    /// <summary>Prepares the names. Throws <see cref="ArgumentException"/> if a part cannot be written as DNS labels.</summary>
    /// <param name="domain">Top-level <c>domain</c>, in any case, with or without the final dot.</param>
    /// <param name="altDomain">Top-level <c>alt_domain</c>. Optional.</param>
    /// <param name="datacenter">Local datacenter.</param>
    /// <param name="wanAddressesOutside">See <see cref="DnsOptions.WanAddressesOutside"/>.</param>
    public DnsZone(string domain, string? altDomain, string datacenter, string wanAddressesOutside = "")
    {
        (Domain, AltDomain) = (domain, altDomain ?? "");
        Datacenter = datacenter.ToLowerInvariant();
        (WanAddressesOutside, HasWanAddresses) = (wanAddressesOutside, wanAddressesOutside.Length > 0 && wanAddressesOutside != Datacenter);
        Primary = new DomainNames(domain, Datacenter);
        Alternate = string.IsNullOrEmpty(altDomain) ? null : new DomainNames(altDomain, Datacenter);
        LongestDomainBytes = Math.Max(Primary.Wire.Length, Alternate?.Wire.Length ?? 0);
        WireName dc = DomainNames.Require(WireName.TryCreate(Datacenter, WireName.Domain, LongestDomainBytes, Source), datacenter);
        Nodes = DomainNames.Require(WireName.TryCreate("node", dc, LongestDomainBytes, Source), datacenter);
        Addresses = DomainNames.Require(WireName.TryCreate("addr", dc, LongestDomainBytes, Source), datacenter);
        DatacenterName = dc;
        Key = $"dns\n{Domain}\n{AltDomain}\n{Datacenter}\n{HasWanAddresses}\n{wanAddressesOutside.Length > 0}";
    }

    /// <summary>Equal for zones whose instances have the same records.</summary>
    public string Key { get; }

    /// <summary>Top-level <c>domain</c> as configured.</summary>
    public string Domain { get; }

    /// <summary>Top-level <c>alt_domain</c> as configured; empty if unset.</summary>
    public string AltDomain { get; }

    /// <summary>Local datacenter in lower case.</summary>
    public string Datacenter { get; }

    /// <summary>True if answers have WAN addresses, because the client is in another datacenter (dns 5).</summary>
    public bool HasWanAddresses { get; private set; }

    /// <inheritdoc cref="DnsOptions.WanAddressesOutside"/>
    public string WanAddressesOutside { get; }

    /// <summary><c>domain</c></summary>
    public DomainNames Primary { get; }

    /// <summary><c>alt_domain</c>, if set.</summary>
    public DomainNames? Alternate { get; }

    /// <summary><c>dc1.(domain of the question)</c></summary>
    public WireName DatacenterName { get; }

    /// <summary><c>node.dc1.(domain of the question)</c></summary>
    public WireName Nodes { get; private set; }

    /// <summary><c>addr.dc1.(domain of the question)</c></summary>
    public WireName Addresses { get; private set; }

    /// <summary>Length of the longer domain in wire format, including the root.</summary>
    public int LongestDomainBytes { get; }

    /// <summary>Returns a copy with the names for SRV targets in a peer (dns 5).</summary>
    public DnsZone OfPeer(string peer)
    {
        var copy = (DnsZone)MemberwiseClone();
        copy.HasWanAddresses = WanAddressesOutside.Length > 0;
        // The length of the domain is checked when a node or an address is put in front.
        copy.Nodes = DomainNames.Require(WireName.TryCreate($"node.{peer}.peer", WireName.Domain, source: Source), peer);
        copy.Addresses = DomainNames.Require(WireName.TryCreate("addr", WireName.Domain, source: Source), peer);
        return copy;
    }

    /// <summary>Returns the served domain of a name, the longer one if both match; null if it is in none.</summary>
    /// <param name="lowerName">Complete name in wire format and lower case.</param>
    /// <param name="domainOffset">Offset of the domain in the name.</param>
    public DomainNames? Match(ReadOnlySpan<byte> lowerName, out int domainOffset)
    {
        DomainNames? best = null;
        domainOffset = -1;
        if (EndsWith(lowerName, Primary.Wire, out int offset))
            (best, domainOffset) = (Primary, offset);
        if (Alternate is not null && EndsWith(lowerName, Alternate.Wire, out offset) && (best is null || offset < domainOffset))
            (best, domainOffset) = (Alternate, offset);
        return best;
    }

    /// <summary>True if the name ends with <paramref name="suffix"/> (including the root) at a label boundary.</summary>
    internal static bool EndsWith(ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix, out int offset)
    {
        offset = name.Length - suffix.Length;
        if (offset < 0 || !name.EndsWith(suffix))
            return false;
        int at = 0;
        while (at < offset)
            at += 1 + name[at];
        return at == offset;
    }

    /// <inheritdoc/>
    public override string ToString() => Encoding.ASCII.GetString(Primary.Wire);
}
