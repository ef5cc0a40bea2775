using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// What of this machine a plan may use. A proxy inside an agent has the agent's rights, but the owners of services write its plan: it must not reach the agent's keys,
/// a socket of Docker, or the agent's ports on loopback. Immutable.
/// </summary>
/// <param name="directories">Files and sockets must be below one of them. Null: anywhere.</param>
/// <param name="isReserved">True for the ports of the agent.</param>
internal sealed class ProxyFence(IReadOnlyList<string>? directories, Func<int, bool> isReserved)
{
    /// <summary>For a proxy in a process of its own, which the operating system confines.</summary>
    public static readonly ProxyFence None = new(null, static _ => false);

    /// <summary>True for the ports to which a mesh gateway passes the TLS of other datacenters and of peers.</summary>
    public Func<int, bool> IsForGateways { get; init; } = static _ => false;

    /// <summary>Returns why a file or socket must not be used; null if it may, or if the path is empty.</summary>
    public string? RefusalOf(string? path) => directories is null || string.IsNullOrEmpty(path) || IsInside(path, directories) ? null
        : $"{GoQuote.Quote(path)} is not below a directory of connect.proxy_paths, or is a link that leaves them";

    /// <summary>Returns the plan without what is forbidden. Each omission refuses traffic or drops a log, and becomes a problem of the plan.</summary>
    public ProxyPlan Confine(ProxyPlan plan)
    {
        // It would look at each endpoint for each change, and find nothing.
        if (this == None)
            return plan;
        var problems = new List<ProxyProblem>(plan.Problems);
        bool Passes(string? refusal)
        {
            if (refusal is not null)
                problems.Add(new(refusal));
            return refusal is null;
        }

        PlanCluster Confined(PlanCluster cluster) => Passes(RefusalOf(cluster.Tls?.RootsFile) ?? RefusalOf(cluster.Tls?.CertificateFile) ?? RefusalOf(cluster.Tls?.KeyFile))
            ? cluster.Endpoints.All(endpoint => RefusalOf(endpoint, plan.Kind) is null) ? cluster
                : cluster with { Endpoints = [.. cluster.Endpoints.Where(endpoint => Passes(RefusalOf(endpoint, plan.Kind)))] }
            : new PlanCluster(cluster.Name) { Protocol = cluster.Protocol };

        return plan with
        {
            Listeners = [.. plan.Listeners.Where(listener => Passes(RefusalOf(listener.SocketPath) ?? RefusalOfPort(listener.Port)))],
            Clusters = [.. plan.Clusters.Select(Confined)],
            TokenProviders = [.. plan.TokenProviders.Where(provider => Passes(RefusalOf(provider.JsonWebKeySet)))],
            AccessLogs = Passes(RefusalOf(plan.AccessLogs?.Path)) ? plan.AccessLogs : null,
            PrometheusAddress = !GoAddress.TryParseEndPoint(plan.PrometheusAddress, out IPEndPoint? metrics)
                || Passes(RefusalOfPort(metrics.Port)) ? plan.PrometheusAddress : "",
            Problems = problems,
        };
    }

    private string? RefusalOfPort(int port) => port > 0 && isReserved(port) ? $"port {port} belongs to the agent" : null;

    /// <summary>A host name may stand for this machine.</summary>
    private string? RefusalOf(PlanEndpoint endpoint, string kind) => endpoint.Port <= 0 ? RefusalOf(endpoint.Address)
        : !isReserved(endpoint.Port) ? null
        : (kind == ServiceKinds.MeshGateway && IsForGateways(endpoint.Port))
            || (GoAddress.TryParse(endpoint.Address, out IPAddress? address) && !LeadsToLoopback(address)) ? null
        : RefusalOfPort(endpoint.Port);

    private static bool LeadsToLoopback(IPAddress address) => address.IsIPv4MappedToIPv6 ? LeadsToLoopback(address.MapToIPv4())
        : IPAddress.IsLoopback(address) || !address.GetAddressBytes().AsSpan(..^1).ContainsAnyExcept((byte)0);

    private string? RefusalOf(JwtKeySet? keys)
    {
        JwksTrustedCa? roots = keys?.Remote?.JwksCluster?.TlsCertificates?.TrustedCa;
        return directories is not null && roots?.EnvironmentVariable.Length > 0 ? "a JWT provider may not read the agent's environment" : RefusalOf(keys?.Local?.Filename) ?? RefusalOf(roots?.Filename);
    }

    /// <summary>Both the path and the file that its links lead to must be inside, though not in the same directory.</summary>
    private static bool IsInside(string path, IReadOnlyList<string> directories)
    {
        if (path.Contains('\0', StringComparison.Ordinal) || !Path.IsPathFullyQualified(path) || Path.GetFullPath(path) != path
            || Path.EndsInDirectorySeparator(path) || !directories.Any(directory => IsBelow(path, directory)))
        {
            return false;
        }

        string? target = RealPath.Of(path);
        return target is not null && directories.Any(directory => RealPath.Of(directory) is { } real && IsBelow(target, real));
    }

    private static bool IsBelow(string path, string directory) => path.StartsWith(
        Path.EndsInDirectorySeparator(directory) ? directory : directory + Path.DirectorySeparatorChar, StringComparison.Ordinal);
}
