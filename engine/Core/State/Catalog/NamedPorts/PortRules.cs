using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog.NamedPorts;

/// <summary>Validates named ports, as part of <see cref="ServiceRules"/> (http-agent 2.9). Pure. Clients see these error texts.</summary>
public static class PortRules
{
    /// <summary>Each port of a sidecar is an entrance, and a cluster in every mesh gateway.</summary>
    private const int MaxInMesh = 64;

    /// <summary>Returns the first error of a list of ports, or null.</summary>
    public static string? ListError(ServicePort[]? ports, string field = "Ports")
    {
        if (ports is null)
            return null;
        var names = new HashSet<string>(StringComparer.Ordinal);
        bool hasDefault = false;
        foreach (ServicePort port in ports)
        {
            if (string.IsNullOrWhiteSpace(port.Name))
                return $"{field}.Name cannot be empty";
            if (port.Port is < 1 or > ushort.MaxValue)
                return port.Port < 1 ? $"{field}.Port must be greater than zero" : $"{field}.Port must be at most 65535";
            if (!names.Add(port.Name))
                return $"{field}.Name {GoQuote.Quote(port.Name)} has to be unique";
            if (port.IsDefault && hasDefault)
                return "Only one port can be marked as default";
            hasDefault |= port.IsDefault;
        }

        return hasDefault ? null : $"One of the {field} must be marked as Default";
    }

    internal static void AddErrors(ServiceRecord service, List<string> errors)
    {
        if (ListError(service.Ports) is { } error)
            errors.Add(error);
        if (service is { Ports: not null, GivenPort: not 0 })
            errors.Add("Cannot set both Port and Ports");
        if (service.Ports is not null && (service.Kind == ServiceKinds.ConnectProxy || ServiceKinds.IsGateway(service.Kind)))
            errors.Add($"Ports cannot be set for a {service.Kind}");
        if (service.TaggedAddresses?.Keys.FirstOrDefault(PortCodec.IsReserved) is { } tag)
            errors.Add($"the tagged address {GoQuote.Quote(tag)} is reserved");
        if (service.Proxy is { LocalServicePorts: { } local } proxy && LocalError(service.Kind, proxy, local) is { } ofProxy)
            errors.Add(ofProxy);
    }

    internal static string? UpstreamError(ServiceUpstream upstream) => upstream switch
    {
        { DestinationPort: "" } => null,
        { DestinationType: "prepared_query" } => "upstream destination port cannot be used with a prepared query",
        { DestinationPeer.Length: > 0 } => "upstream destination port cannot be used with a destination peer",
        _ => ServiceRules.IsDnsName(upstream.DestinationPort) ? null
            : $"upstream destination port {GoQuote.Quote(upstream.DestinationPort)} must be a name of 1 to 63 letters, digits and dashes",
    };

    private static string? LocalError(string kind, ServiceProxy proxy, ServicePort[] ports)
    {
        const string Field = "Proxy.LocalServicePorts";
        if (kind != ServiceKinds.ConnectProxy)
            return $"{Field} can only be set for a {ServiceKinds.ConnectProxy}";
        if (proxy.LocalServiceSocketPath.Length > 0)
            return $"Cannot set both Proxy.LocalServiceSocketPath and {Field}";
        if (ports.Length > MaxInMesh)
            return $"A service in the mesh can have at most {MaxInMesh} ports";
        // The name travels in the server name of TLS, which has no case.
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return ListError(ports, Field) ?? (Array.Find(ports, port => !names.Add(port.Name)) is { } twice
            ? $"{Field}.Name {GoQuote.Quote(twice.Name)} differs from another name only in case"
            : null);
    }
}
