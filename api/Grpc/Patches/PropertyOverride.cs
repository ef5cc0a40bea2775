using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Proxies;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Sets or clears single fields of the resources that a filter selects.</summary>
internal sealed class PropertyOverride : Extension
{
    public const string Name = "builtin/property-override";

    private static readonly Dictionary<string, string> s_types = new(StringComparer.Ordinal)
    {
        ["cluster"] = Cluster,
        ["cluster-load-assignment"] = "envoy.config.endpoint.v3.ClusterLoadAssignment",
        ["listener"] = Listener,
        ["route"] = "envoy.config.route.v3.RouteConfiguration",
    };

    // They lead to no upstream.
    private static readonly string[] s_localClusters =
        [MeshPorts.ExposedPrefix, "jwks_cluster_", ExtAuthz.LocalCluster, OtelAccessLogging.LocalCluster];

    private readonly List<(Selection Selection, FieldPatch Change)> _patches = [];

    public PropertyOverride(Arguments arguments)
    {
        bool debug = arguments.Flag("Debug");
        List<Arguments> patches = arguments.Parts("Patches");
        bool splitsDurations = patches.Exists(static patch => patch.Text("Path").EndsWith("/nanos", StringComparison.Ordinal));
        foreach (Arguments patch in patches)
        {
            Arguments filter = patch.NeedPart("ResourceFilter");
            List<Arguments> services = filter.Parts("Services");
            var selection = new Selection(
                filter.Choice("ResourceType", usual: null, [.. s_types.Keys]),
                filter.IsInbound("TrafficDirection", usual: null),
                [.. services.Select(SelectedName).OfType<string>()]);
            if (selection.IsInbound && services.Count > 0)
                throw filter.Error("Services", "has no meaning for inbound traffic");
            var change = new FieldPatch(patch, s_types[selection.Type], debug, splitsDurations);
            // An override may have a default chain, whose TLS a path could reach.
            bool isDetour = change.TopField == "defaultFilterChain" || PublicListenerGuard.Detours.Contains(change.TopField);
            if (selection is { IsInbound: true, Type: "listener" } && isDetour)
                throw patch.Error("Path", "is not allowed, because calls could get past the intentions");
            // Without any service a selection takes all.
            if (services.Count == 0 || selection.Services.Count > 0)
                _patches.Add((selection, change));
        }

        if (patches.Count == 0)
            throw arguments.Error("Patches", "is required");
    }

    public override void Apply(EnvoyResources resources, Roles roles, string service)
    {
        foreach ((Selection selection, FieldPatch change) in _patches)
        {
            foreach (JsonObject resource in selection.In(resources, roles))
                change.Apply(resource);
        }

        foreach ((Selection selection, FieldPatch change) in _patches.Where(static each => each.Change.IsOfPart))
        {
            foreach (JsonObject resource in selection.In(resources, roles))
                change.CheckResult(resource);
        }
    }

    /// <summary>Null for a service of another namespace or partition, which no proxy calls.</summary>
    private static string? SelectedName(Arguments service)
    {
        string name = service.NeedText("Name");
        List<string> scopes = ExtensionParts.OtherScopes(service);
        scopes.ForEach(scope => service.Remark(scope, "is not default, so it selects nothing"));
        return scopes.Count == 0 ? name : null;
    }

    private sealed record Selection(string Type, bool IsInbound, List<string> Services)
    {
        /// <summary>Load assignments and routes count also where they are written inside a cluster or listener.</summary>
        public IEnumerable<JsonObject> In(EnvoyResources resources, Roles roles)
        {
            List<string> called = [.. Services.SelectMany(roles.ClustersOf)];
            IEnumerable<JsonObject> listeners = roles.Listeners(resources, IsInbound);
            IEnumerable<JsonObject> clusters = resources.Clusters.Where(cluster => HasCluster(cluster.Text("name")));
            return Type switch
            {
                "cluster" => clusters,
                "cluster-load-assignment" => clusters.Select(static cluster => cluster["loadAssignment"]).OfType<JsonObject>()
                    .Concat(resources.Endpoints.Where(assignment => HasCluster(assignment.Text("clusterName")))),
                "listener" => listeners.Where(listener => HasUpstream(roles.GeneratedName(listener))),
                _ => listeners.SelectMany(Managers).Select(static manager => manager["routeConfig"]).OfType<JsonObject>()
                    .Where(routes => Services.Count == 0 || LeadsTo(routes, called))
                    .Concat(resources.Routes.Where(routes => !IsInbound && HasUpstream(routes.Text("name")))),
            };

            bool HasCluster(string name)
            {
                bool isApp = name == roles.PresentName(MeshPorts.LocalApp) || MeshPorts.IsApplication(name);
                if (IsInbound || isApp)
                    return IsInbound && isApp;
                return Services.Count > 0
                    ? called.Contains(name)
                    : !s_localClusters.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
            }
        }

        private bool HasUpstream(string name) => Services.Count == 0 || Services.Exists(service => Roles.IsOfService(name, service));
    }
}
