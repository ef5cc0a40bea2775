using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>How a local service is, from its checks and the node's (http-agent 2.8). Pure.</summary>
public static class AggregatedHealth
{
    /// <summary>The checks that count for a service: its own and the node's, in id order.</summary>
    public static IReadOnlyList<CheckRecord> ChecksOf(LocalSnapshot local, string serviceId) =>
        [.. local.ChecksOfService("").Concat(serviceId.Length > 0 ? local.ChecksOfService(serviceId) : [])
            .Select(static check => check.Record).OrderBy(static check => check.CheckId, StringComparer.Ordinal)];

    /// <summary>maintenance over critical over warning over passing; no checks pass.</summary>
    public static string Of(IReadOnlyList<CheckRecord> checks)
    {
        if (checks.Any(static check => check.IsMaintenance))
            return CheckStatus.Maintenance;
        if (checks.Any(static check => check.Status == CheckStatus.Critical))
            return CheckStatus.Critical;
        return checks.Any(static check => check.Status == CheckStatus.Warning) ? CheckStatus.Warning : CheckStatus.Passing;
    }
}
