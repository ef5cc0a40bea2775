using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Limits of an API gateway towards a service (mesh 4.14). 0 means that one is not set.</summary>
public sealed partial class GatewayLimits : IDocument
{
    /// <summary>
    /// The most connections that the gateway opens to all instances of a service together. At the limit, HTTP requests wait and further TCP
    /// connections are closed. <c>0</c> counts as not set.
    /// </summary>
    [Field(Default = "1024")] public long MaxConnections { get; private set; }

    /// <summary>
    /// The most HTTP requests to a service that may wait for a connection. Further ones get status 503. <c>0</c> counts as not set.
    /// </summary>
    [Field(Default = "1024")] public long MaxPendingRequests { get; private set; }

    /// <summary>
    /// The most HTTP requests to a service that may be in progress at once. Further ones get status 503. <c>0</c> counts as not set.
    /// </summary>
    [Field(Default = "1024")] public long MaxConcurrentRequests { get; private set; }

    /// <summary>
    /// When the gateway stops using an instance that keeps failing. If several routes set this for one service, the first counts.
    /// </summary>
    [Field("PassiveHealthCheck")] public PassiveHealthCheck? HealthCheck { get; private set; }

    /// <summary>Returns null for limits that set nothing.</summary>
    internal static GatewayLimits? IfSet(GatewayLimits? given) =>
        given is { MaxConnections: 0, MaxPendingRequests: 0, MaxConcurrentRequests: 0, HealthCheck: null } ? null : given;

    /// <summary>Returns the limits of a service's clusters, which all its routes share: the lowest that any of them sets.</summary>
    /// <param name="ofRoutes">What the routes say about the service.</param>
    /// <param name="defaults">Count where no route sets a limit. Optional.</param>
    internal static UpstreamLimits Merge(IReadOnlyList<GatewayLimits> ofRoutes, GatewayLimits? defaults)
    {
        long? Lowest(Func<GatewayLimits, long> get)
        {
            long? lowest = null;
            foreach (GatewayLimits each in ofRoutes)
            {
                if (get(each) > 0)
                    lowest = Math.Min(lowest ?? long.MaxValue, get(each));
            }

            return lowest ?? (defaults is not null && get(defaults) > 0 ? get(defaults) : null);
        }

        return new UpstreamLimits
        {
            MaxConnections = Lowest(static each => each.MaxConnections),
            MaxPendingRequests = Lowest(static each => each.MaxPendingRequests),
            MaxConcurrentRequests = Lowest(static each => each.MaxConcurrentRequests),
        };
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(MaxConnections < 0, $"{prefix}max connections cannot be negative");
        problems.AddIf(MaxPendingRequests < 0, $"{prefix}max pending requests cannot be negative");
        problems.AddIf(MaxConcurrentRequests < 0, $"{prefix}max concurrent requests cannot be negative");
        HealthCheck?.Validate(prefix, problems);
    }
}
