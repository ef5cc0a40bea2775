using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Proxies;

/// <summary>
/// Names for calls to a named port (mesh 6.3). The port is a part of the server name, by which mesh gateways route and the called
/// sidecar chooses the local port. Names of ports are in lower case here. Pure.
/// </summary>
public static class MeshPorts
{
    /// <summary>The cluster that leads from a sidecar to the default port of its service.</summary>
    public const string LocalApp = "local_app";

    /// <summary>Begins the clusters that lead from a sidecar to a named port of its service.</summary>
    public const string LocalPrefix = "local_app_port_";

    /// <summary>Begins the clusters that lead from an exposed path or check to another local port.</summary>
    public const string ExposedPrefix = "exposed_cluster_";

    /// <summary>True for the cluster of a sidecar's service, and for those of its named ports.</summary>
    public static bool IsApplication(string cluster) =>
        cluster == LocalApp || (cluster.StartsWith(LocalPrefix, StringComparison.Ordinal) && !cluster.Contains('.'));

    /// <summary>Splits <c>[subset.]PORT.port.service.default.dc</c> into the port and the rest. Other names have an empty port.</summary>
    public static (string Port, string Target) Split(string cluster)
    {
        string[] labels = cluster.Split('.');
        return labels is [.., string port, "port", _, "default", _]
            ? (port, string.Join('.', [.. labels[..^5], .. labels[^3..]]))
            : ("", cluster);
    }

    /// <summary>Returns what all server names contain that ask for a port of a service.</summary>
    public static string MarkOf(string service) => $".port.{service}.default.";

    /// <summary>Returns <c>[subset.]PORT.port.</c> and the server name of the service. The port may be <c>*</c>.</summary>
    internal static string SniOf(TargetName target, string port, string trustDomain) =>
        $"{(target.Subset.Length > 0 ? $"{target.Subset}." : "")}{port}.port.{(target with { Subset = "" }).SniIn(trustDomain)}";

    /// <summary>Narrows a subset to the sidecars that have a port. It is a filter, so that other datacenters apply it, too.</summary>
    internal static ResolverSubset Having(string port, ResolverSubset? subset)
    {
        string having = $"Service.Proxy.LocalServicePorts.Name == \"{port}\"";
        string filter = subset is { Filter.Length: > 0 } ? $"{having} and ({subset.Filter})" : having;
        return ResolverSubset.Of(filter, subset?.OnlyPassing == true);
    }

    /// <summary>Returns the names that callers can use for the ports of some sidecars, sorted and separated by spaces.</summary>
    internal static string NamesIn(ServiceView sidecars) =>
        sidecars.Derived.Find<string>(nameof(NamesIn)) ?? sidecars.Derived.Keep(nameof(NamesIn), FindNames(sidecars));

    private static string FindNames(ServiceView sidecars)
    {
        SortedSet<string>? names = null;
        foreach (ServiceInstance instance in sidecars.Instances)
        {
            foreach (ServicePort port in instance.Service.Proxy?.LocalServicePorts ?? [])
            {
                if (ServiceRules.IsDnsName(port.Name))
                    (names ??= new(StringComparer.Ordinal)).Add(port.Name.ToLowerInvariant());
            }
        }

        return names is null ? "" : string.Join(' ', names);
    }
}
