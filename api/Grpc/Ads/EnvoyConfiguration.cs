using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>All resources of one Envoy, encoded. Immutable.</summary>
/// <param name="Resources">Shared with other streams where they are equal.</param>
/// <param name="Problems">What was left out.</param>
/// <param name="IsPatched">True if the user may have changed or renamed endpoints, so that they cannot be translated alone.</param>
internal sealed record EnvoyConfiguration(IReadOnlyList<XdsResource> Resources, IReadOnlyList<ProxyProblem> Problems, bool IsPatched)
{
    /// <summary>Gives the routes for the connections of older listeners. Null if no routes of this proxy decide who may call.</summary>
    public Func<string, XdsResource?>? StandIns { get; private init; }

    /// <summary>The clusters that are empty only because their endpoints are not known.</summary>
    public IReadOnlyList<string> Unknown { get; private init; } = [];

    /// <summary>Translates, patches and encodes a setup.</summary>
    /// <exception cref="PatchException">An override or a required extension has failed.</exception>
    /// <exception cref="FormatException">A resource does not fit the schema.</exception>
    /// <exception cref="ArgumentException">A resource has no name.</exception>
    public static EnvoyConfiguration Of(ProxySetup setup, string envoyVersion, AdsResources shared, OverrideNaming? naming = null)
    {
        (ProxyPlan plan, PlanEnvoy envoy) = (Failovers.PassOverLost(setup.Plan), setup.Plan.Envoy!);
        bool isPatched = envoy.Extensions.Count > 0 || envoy.Called.Any(static called => called.Extensions.Count > 0)
            || envoy.Upstreams.Any(static upstream => new OverrideConfig(upstream.ConfigJson).Has(OverrideKey.Cluster));
        // Endpoints that other streams have already are not translated again.
        var separate = new Dictionary<string, PlanCluster>(StringComparer.Ordinal);
        PlanCluster WithoutEndpoints(PlanCluster cluster) =>
            !isPatched && EndpointResources.AreDiscovered(cluster.Name, cluster.Endpoints)
                && separate.TryAdd(ChangingClusters.EndpointsOf(cluster), cluster)
                ? cluster with { Endpoints = [] }
                : cluster;

        EnvoyResources all = ProxyResources.Of(
            setup with { Plan = plan with { Clusters = [.. plan.Clusters.Select(WithoutEndpoints)] } }, envoyVersion);
        var proxy = new PatchedProxy(plan.Kind, plan.Service, envoyVersion, ProductVersion.ConsulLevel, naming);
        Roles roles = EnvoyPatches.Apply(all, envoy, proxy);
        var guarded = new GuardedRoutes(plan.Kind, shared);
        guarded.AddTo(all, roles);
        ChangingClusters.Prepare(all, plan);
        XdsResource Endpoints(JsonObject assignment) => separate.TryGetValue(assignment.Text("clusterName"), out PlanCluster? cluster)
            ? shared.Endpoints(assignment.Text("clusterName"), cluster.Endpoints)
            : shared.Share(XdsType.Endpoints, assignment);

        XdsResource[] resources =
        [
            .. all.Secrets.Select(each => shared.Share(XdsType.Secret, each)),
            .. all.Clusters.Select(each => shared.Share(XdsType.Cluster, each)),
            .. all.Endpoints.Select(Endpoints),
            .. all.Listeners.Select(each => shared.Share(XdsType.Listener, each)),
            .. all.Routes.Select(each => shared.Share(XdsType.Route, each)),
        ];
        ProxyProblem[] problems =
        [
            .. plan.Problems,
            .. all.Problems.Select(static text => new ProxyProblem(text)),
            .. all.Remarks.Select(static text => new ProxyProblem(text, ProblemKind.Remark)),
        ];
        return new(resources, problems, isPatched)
        {
            StandIns = guarded.StandInsAmong(resources),
            Unknown = [.. plan.Clusters.Where(static each => each.IsUnknown).Select(static each => each.Name)],
        };
    }
}
