using System.Globalization;

namespace Praetor.Core.State.Catalog.NamedPorts;

/// <summary>
/// Encodes named ports as tagged addresses of their service, as part of <see cref="CatalogCodec"/>. Agents, datacenters and peers of
/// releases without named ports can therefore read the record. They use the default port, and their copy has the same digest.
/// </summary>
internal static class PortCodec
{
    private const string OfService = "consul-ports";
    private const string OfProxy = "consul-ports-local";
    private const string OfUpstreams = "consul-ports-upstreams";
    private const char DefaultMark = '*';

    /// <summary>True for the tags that stand for ports.</summary>
    public static bool IsReserved(string tag) => tag is OfService or OfProxy or OfUpstreams;

    /// <summary>False if an encoded service certainly has no named ports.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> encoded) => encoded.IndexOf("consul-ports"u8) >= 0;

    /// <summary>Returns the tagged addresses that are encoded.</summary>
    public static IReadOnlyDictionary<string, ServiceAddress>? AddressesOf(ServiceRecord service)
    {
        if (!service.UsesNamedPorts)
            return service.TaggedAddresses;
        SortedList<string, ServiceAddress> all = Copy(service.TaggedAddresses);
        if (service.Ports is { } ports)
            all[OfService] = new ServiceAddress(TextOf(ports), 0);
        if (service.Proxy?.LocalServicePorts is { } local)
            all[OfProxy] = new ServiceAddress(TextOf(local), 0);
        if (service.Proxy is { NamesUpstreamPorts: true, Upstreams: { } upstreams })
            all[OfUpstreams] = new ServiceAddress(TextOf(upstreams), 0);
        return all;
    }

    /// <summary>Moves the ports of a decoded service out of its tagged addresses. What is malformed stays a tagged address.</summary>
    public static ServiceRecord Unpacked(ServiceRecord service)
    {
        if (service.TaggedAddresses is not { } tagged
            || !(tagged.ContainsKey(OfService)
                || (service.Proxy is not null && (tagged.ContainsKey(OfProxy) || tagged.ContainsKey(OfUpstreams)))))
        {
            return service;
        }

        SortedList<string, ServiceAddress> rest = Copy(tagged);
        if (TakePorts(rest, OfService) is { } ports)
            service = service.WithPorts(ports);
        if (service.Proxy is not null && TakePorts(rest, OfProxy) is { } local)
            service = service with { Proxy = service.Proxy with { LocalServicePorts = local } };
        if (service.Proxy?.Upstreams is { } upstreams && rest.GetValueOrDefault(OfUpstreams)?.Address.Split(',') is { } names
            && names.Length == upstreams.Length)
        {
            rest.Remove(OfUpstreams);
            // The array was just decoded, and is not shared yet.
            for (int i = 0; i < names.Length; i++)
                upstreams[i] = upstreams[i] with { DestinationPort = Uri.UnescapeDataString(names[i]) };
        }

        return service with { TaggedAddresses = rest.Count == 0 ? null : rest };
    }

    /// <summary><c>http=8080*,metrics=9090</c></summary>
    private static string TextOf(ServicePort[] ports) => string.Join(',', Array.ConvertAll(ports, static port =>
        $"{Uri.EscapeDataString(port.Name)}={port.Port.ToString(CultureInfo.InvariantCulture)}{(port.IsDefault ? "*" : "")}"));

    private static string TextOf(ServiceUpstream[] upstreams) =>
        string.Join(',', Array.ConvertAll(upstreams, static upstream => Uri.EscapeDataString(upstream.DestinationPort)));

    private static ServicePort[]? TakePorts(SortedList<string, ServiceAddress> addresses, string tag)
    {
        if (addresses.GetValueOrDefault(tag) is not { Port: 0, Address: var text })
            return null;
        List<ServicePort> found = [];
        foreach (string item in text.Split(','))
        {
            if (item.Split('=') is not [string name, string number]
                || !ushort.TryParse(number.TrimEnd(DefaultMark), CultureInfo.InvariantCulture, out ushort port))
            {
                return null;
            }

            found.Add(new ServicePort(Uri.UnescapeDataString(name), port, number.EndsWith(DefaultMark)));
        }

        ServicePort[] ports = [.. found];
        return PortRules.ListError(ports) is null && TextOf(ports) == text && addresses.Remove(tag) ? ports : null;
    }

    private static SortedList<string, ServiceAddress> Copy(IReadOnlyDictionary<string, ServiceAddress>? addresses)
    {
        var copy = new SortedList<string, ServiceAddress>(StringComparer.Ordinal);
        foreach ((string tag, ServiceAddress address) in addresses ?? copy)
            copy[tag] = address;
        return copy;
    }
}
