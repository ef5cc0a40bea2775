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
    public static ProxyProblem WithoutAuthorizer { get; } =
        new($"calls pass without the extension \"{ExtAuthz.Name}\"", ProblemKind.Authorizer);

    /// <summary>Gives the routes for older listeners, which drain or are still at work.</summary>
    public Func<OlderRoutes, XdsResource?>? StandIns { get; init; }

    /// <summary>Makes <see cref="StandIns"/> for the case that its listeners had further guards, given as items of a name.</summary>
    public Func<string[], Func<OlderRoutes, XdsResource?>>? StandInsBehind { get; init; }

    /// <inheritdoc cref="RouteStandIns.IsOrphan"/>
    public Func<string, bool>? IsOrphan { get; init; }

    /// <summary>The overrides in it.</summary>
    public IReadOnlyList<OverrideName> Overrides { get; init; } = [];

    /// <summary>Why overrides, required extensions or resources could not be made. <see cref="Problems"/> does not have these.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    /// <summary>The clusters that are empty only because their endpoints are not known.</summary>
    public IReadOnlyList<string> Unknown { get; init; } = [];

    /// <summary>The generated names of the listeners that are left out for lack of their guard.</summary>
    public IReadOnlyList<string> Closed { get; init; } = [];

    /// <inheritdoc cref="GuardedRoutes.Intentions"/>
    public int Intentions { get; init; }

    /// <summary>True if a sidecar's public listener also admits callers without TLS.</summary>
    public bool IsPermissive { get; init; }

    /// <summary>The clusters that its resources lead to. Filled only if overrides have other names than their own.</summary>
    public IReadOnlyList<string> NamedClusters { get; init; } = [];

    /// <summary>Those of its resources that no build has made, because they are from an earlier configuration.</summary>
    public IReadOnlyList<XdsResource> Kept { get; init; } = [];

    public static ProxyProblem ClosedListener(string name) => new($"listener {name}: its guard is broken", ProblemKind.Bind, name);

    /// <summary>Translates, patches and encodes a setup.</summary>
    /// <param name="setup">Of the proxy.</param>
    /// <param name="envoyVersion">Empty if it is not known.</param>
    /// <param name="shared">Encodes the resources.</param>
    /// <param name="patches">Has the overrides and extensions, if these are not to be those of the plan.</param>
    /// <param name="naming">Null if overrides have their own names.</param>
    /// <param name="marks">Null for a proxy without intentions.</param>
    public static EnvoyConfiguration Of(ProxySetup setup, string envoyVersion, AdsResources shared, PlanEnvoy? patches = null,
        OverrideNaming? naming = null, MarkedResources? marks = null)
    {
        ProxyPlan plan = Failovers.PassOverLost(setup.Plan);
        PlanEnvoy envoy = patches ?? plan.Envoy!;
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
        List<ProxyProblem> leftOut = [.. plan.Listeners.Where(static each => each is not { Port: 0, SocketPath: "" })
            .Select(static each => each.Name).Except(all.Listeners.Select(static each => each.Text("name"))).Select(LeftOut)];
        var proxy = new PatchedProxy(plan.Kind, plan.Service, envoyVersion, ProductVersion.ConsulLevel, naming);
        var guarded = new GuardedRoutes(plan.Kind, shared);
        guarded.NoteIntentions(all);
        Roles roles = EnvoyPatches.Apply(all, envoy, proxy);
        guarded.AddTo(all, roles);
        ChangingClusters.Prepare(all, plan);
        XdsResource? Encode(XdsType type, JsonObject message)
        {
            string name = AdsResources.NameOf(type, message);
            try
            {
                return type == XdsType.Endpoints && separate.TryGetValue(name, out PlanCluster? cluster)
                    ? shared.Endpoints(name, cluster.Endpoints)
                    : shared.Share(type, message);
            }
            catch (Exception error) when (error is FormatException or ArgumentException)
            {
                all.Faults.Add($"the resource {name} cannot be encoded: {error.Message}");
                if (type == XdsType.Listener)
                    leftOut.Add(LeftOut(name));
                return null;
            }
        }

        IEnumerable<XdsResource> Encoded(XdsType type, List<JsonObject> messages) =>
            messages.Select(each => Encode(type, each)).OfType<XdsResource>();

        XdsResource[] resources =
        [
            .. Encoded(XdsType.Secret, all.Secrets),
            .. Encoded(XdsType.Cluster, all.Clusters),
            .. Encoded(XdsType.Endpoints, all.Endpoints),
            .. Encoded(XdsType.Listener, all.Listeners),
            .. Encoded(XdsType.Route, all.Routes),
        ];
        ProxyProblem[] problems =
        [
            .. plan.Problems,
            .. all.Problems.Select(static text => new ProxyProblem(text)),
            .. all.Closed.Select(ClosedListener),
            .. leftOut,
            .. all.Remarks.Select(static text => new ProxyProblem(text, ProblemKind.Remark)),
            .. all.LacksAuthorizer ? [WithoutAuthorizer] : Array.Empty<ProxyProblem>(),
        ];
        RouteStandIns standIns = guarded.StandInsAmong(resources);
        HashSet<string> publicNames = [.. all.Listeners.Where(roles.IsPublic).Select(static each => each.Text("name"))];
        XdsResource Marked(XdsResource each) => each.Type switch
        {
            XdsType.Listener => marks?.OfListener(each, publicNames.Contains(each.Name)) ?? each,
            XdsType.Route => marks?.OfRoutes(each) ?? each,
            _ => each,
        };

        OverrideName[] overrides = [.. NamesOf(roles)];
        var replaced = overrides.ToLookup(static each => (each.Type, each.Own), static each => each.Generated);
        XdsResource Tagged(XdsResource each) => replaced[(each.Type, each.Name)].FirstOrDefault() is { } name ? each.Replacing(name) : each;

        return new(Array.ConvertAll(resources, each => Marked(Tagged(each))), problems, isPatched)
        {
            StandIns = StandInsOf(standIns, marks),
            StandInsBehind = GuardedStandInsOf(standIns, marks),
            IsOrphan = standIns.IsOrphan,
            Overrides = overrides,
            Faults = all.Faults,
            Closed = all.Closed,
            Intentions = guarded.Intentions,
            IsPermissive = plan.Listeners.Any(static each => Roles.IsPublicName(each.Name) && each.IsTransparent),
            NamedClusters = naming is null ? [] : [.. all.Listeners.Concat(all.Routes).Concat(all.Clusters).SelectMany(ClustersNamedIn)],
            Unknown = [.. plan.Clusters.Where(static each => each.IsUnknown).Select(static each => each.Name)],
        };
    }

    public XdsResource? Find(XdsType type, string name) => Resources.FirstOrDefault(each => each.Type == type && each.Name == name);

    /// <summary>Returns the same with those of some earlier resources whose names it lacks.</summary>
    public EnvoyConfiguration Keeping(IEnumerable<XdsResource> earlier)
    {
        HashSet<(XdsType, string)> taken = [.. Resources.Select(static each => (each.Type, each.Name))];
        XdsResource[] added = [.. earlier.Where(each => taken.Add((each.Type, each.Name)))];
        return this with
        {
            Resources = [.. Resources, .. added],
            Kept = [.. Kept, .. added],
            NamedClusters = [.. NamedClusters, .. added.SelectMany(static each => each.Clusters)],
        };
    }

    private static ProxyProblem LeftOut(string name) => new($"listener {name}: it cannot be set up", ProblemKind.Bind, name);

    /// <summary>A user's JSON may have any filter, so this goes by the word cluster in the names of Envoy's fields.</summary>
    private static IEnumerable<string> ClustersNamedIn(JsonObject resource) =>
        from part in Patches.Shapes.Objects(resource)
        where part != resource["loadAssignment"]
        from member in part
        where member.Key.Contains("cluster", StringComparison.OrdinalIgnoreCase)
        from item in member.Value is JsonArray items ? items.ToArray() : new[] { member.Value }
        let name = (item is JsonObject share ? share["name"] : item) as JsonValue
        where name is not null
        select name.ToString();

    /// <summary>A method of its own, because a stream may keep the result, which must not refer to the JSON of a build.</summary>
    private static Func<OlderRoutes, XdsResource?> StandInsOf(RouteStandIns standIns, MarkedResources? marks) =>
        older => standIns.For(older) is { } routes ? marks?.OfRoutes(routes) ?? routes : null;

    private static Func<string[], Func<OlderRoutes, XdsResource?>> GuardedStandInsOf(RouteStandIns standIns, MarkedResources? marks) =>
        guards => StandInsOf(standIns.Behind(guards), marks);

    /// <summary>The local cluster replaces several, and counts as the first of them.</summary>
    private static IEnumerable<OverrideName> NamesOf(Roles roles)
    {
        foreach ((string own, string generated) in roles.GeneratedListeners)
            yield return new(XdsType.Listener, generated, own);
        HashSet<string> seen = [];
        foreach ((string generated, string own) in roles.PresentClusters)
        {
            if (seen.Add(own))
                yield return new(XdsType.Cluster, generated, own);
        }
    }
}

/// <summary>The name of an override, and that of the resource which it replaces.</summary>
internal sealed record OverrideName(XdsType Type, string Generated, string Own);
