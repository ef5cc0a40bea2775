using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Plans.Envoy;

/// <summary>Lets Envoy find the hosts of an entrance also with a final dot or another port, as the built-in proxy does.</summary>
public sealed class HostSpellings(IReadOnlyList<PlanHost> hosts)
{
    private readonly HashSet<string> _given = new(hosts.SelectMany(static host => host.Domains), StringComparer.OrdinalIgnoreCase);

    /// <summary>True if there are names, and no port tells two of them apart.</summary>
    public bool IgnoresPorts { get; } = hosts.Any(static host => host.Domains is not [HostNames.Wildcard]) && hosts.All(static host =>
        host.Domains.All(domain => host.Domains.Contains(HostNames.WithoutPort(domain), StringComparer.OrdinalIgnoreCase)));

    /// <summary>Returns the domains of a host, and then those other spellings that no host has as its own.</summary>
    public IEnumerable<string> Of(PlanHost host) => host.Domains.Where(static domain => domain.Length > 0)
        .Concat(host.Domains.SelectMany(Others).Where(each => !_given.Contains(each)));

    /// <summary>Envoy allows one star in a domain.</summary>
    private string[] Others(string domain)
    {
        string name = HostNames.WithoutPort(domain);
        if (name is "" or [.., '*' or '.'] || name.Contains(':', StringComparison.Ordinal))
            return [];
        // Without this spelling the port would fall to the host that has the name alone.
        if (name != domain)
            return IgnoresPorts ? [] : [$"{name}.{domain[name.Length..]}"];
        return IgnoresPorts || domain[0] == '*' ? [$"{domain}."] : [$"{domain}.", $"{domain}:*", $"{domain}.:*"];
    }
}
