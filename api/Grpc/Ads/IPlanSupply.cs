using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Follows the plan of one Envoy, and calls back when it may have changed. For one caller at a time.</summary>
internal interface IPlanSupply : IAsyncDisposable
{
    /// <summary>Why the plan is not current; null if it is.</summary>
    ProxyProblem? Failure { get; }

    /// <summary>Returns the newest plan; null while there is none.</summary>
    ProxyPlan? Whole();

    /// <summary>Returns the clusters with other endpoints than at the last call of either method. Null if more has changed.</summary>
    IReadOnlyList<(string Cluster, EndpointSet Set)>? Changes();
}
