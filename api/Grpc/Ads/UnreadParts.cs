using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Lets an Envoy keep what only the refused token of its registration could read (dataplane 11.5). A plan for the stream's token would
/// take working upstreams away. For one caller at a time.
/// </summary>
internal sealed class UnreadParts(AdsClient client)
{
    public static ProxyProblem Problem { get; } =
        new("the token of its registration is refused, and that of its stream may not read all: the rest stays as last known")
        {
            IsOfToken = true,
        };

    /// <summary>True once the stream may have held back a change. Only a new stream ends that.</summary>
    public bool IsSpared { get; private set; }

    /// <summary>Call it before each configuration that was read with the stream's token.</summary>
    /// <param name="plan">Of that configuration.</param>
    /// <param name="failures">Of its inputs.</param>
    /// <param name="rights">Of the token.</param>
    public void Spare(ProxyPlan plan, IEnumerable<ProxyProblem> failures, Authorizer rights)
    {
        // These leave out hidden services without a problem.
        bool choosesServices = plan.Kind != ServiceKinds.ConnectProxy || plan.Listeners.Any(static listener => listener.IsTransparent)
            || plan.Clusters.Any(static cluster => cluster.Query.Length > 0);
        IsSpared |= plan.Problems.Concat(failures).Any(static each => each.IsOfToken) || (choosesServices && !rights.ServiceReadAll)
            || (!rights.NodeReadAll && plan.Clusters.Any(static cluster => !MeshPorts.IsApplication(cluster.Name)));
        if (IsSpared)
            client.Spare((type, name) => type == XdsType.Endpoints ? HidesInstances(rights, name) : type != XdsType.Secret);
    }

    private static bool HidesInstances(Authorizer rights, string cluster)
    {
        bool isOfQueryOrPeer = cluster.Split('.').Any(static label => label is "query" or "external");
        string? service = isOfQueryOrPeer ? null : LiveReports.ServiceOf(cluster);
        return !rights.NodeReadAll || !(service is null ? rights.ServiceReadAll : rights.ServiceRead(service));
    }
}
