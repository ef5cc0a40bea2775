using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Schema;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>Faults that the product must not have, and that the simulation must detect.</summary>
[Flags]
public enum Faults
{
    None = 0,

    /// <summary>Intentions stand only in the listener, and an API gateway has the filter for rules only while it has a rule.</summary>
    RulesNotInRoutes = 1,

    /// <summary>The source of endpoints has Envoy's default time-out.</summary>
    EndpointsTimeOut = 2,

    /// <summary>Endpoints have the name of their cluster, whatever its target is.</summary>
    EndpointsWithoutTarget = 4,

    /// <summary>Envoy watches the folder of a certificate's files.</summary>
    WatchedFolder = 8,

    /// <summary>The forms of release f3b66dab.</summary>
    LastRelease = RulesNotInRoutes | EndpointsTimeOut | EndpointsWithoutTarget | WatchedFolder,

    /// <summary>The name of routes does not tell what the filters of their chain make.</summary>
    ConstantName = 16,

    /// <summary>A name that has left the configuration never gets new rules.</summary>
    NoStandIns = 32,

    /// <summary>The stream does not know that routes have rules, so they wait for the clusters.</summary>
    RoutesBehindClusters = 64,

    /// <summary>A listener leaves before the routes that a draining one has kept.</summary>
    ListenersFirst = 128,

    /// <summary>The bootstrap has no keep-alive.</summary>
    NoKeepAlive = 256,
}

/// <summary>The product's resources for some settings, and what the model reads in their bytes.</summary>
internal static class RealForms
{
    private const string Version = "1.40.2";
    private const int DefaultTimeoutMs = 15_000;

    private static readonly AdsResources s_shared = new();
    private static readonly RealSchema s_schema = ProtoFileTests.Ours();
    private static readonly ConcurrentDictionary<MeshSettings, ProxySetup> s_setups = [];
    private static readonly ConcurrentDictionary<(MeshSettings, Faults), Served> s_served = [];
    private static readonly ConcurrentDictionary<(XdsType, string), ModelResource> s_read = [];

    public static Served Of(MeshSettings settings, Faults faults) => s_served.GetOrAdd((settings, faults), static key =>
        s_setups.GetOrAdd(key.Item1, static each => each.Setup()) is var setup && key.Item2 == Faults.None
            ? Of(setup)
            : Falsified(setup, key.Item2));

    public static Served Of(ProxySetup setup)
    {
        EnvoyConfiguration built = EnvoyConfiguration.Of(setup, Version, s_shared);
        Assert.Empty(built.Problems);
        return new([.. built.Resources], built.StandIns);
    }

    public static ModelResource Read(XdsResource resource) =>
        (ModelResource)(resource.Wrapped ??= s_read.GetOrAdd((resource.Type, resource.Version), _ => Decode(resource)));

    private static ModelResource Decode(XdsResource resource)
    {
        List<string> faults = [];
        JsonObject content = new RealDecoder(s_schema, faults)
            .Message(RealSchema.TypeOfUrl(resource.Type.Url()), ByteString.CopyFrom(resource.Bytes.Span), "$").AsObject();
        Assert.Empty(faults);
        Assert.Equal(resource.Name, Strict.NameOf(content));
        JsonNode? eds = content["edsClusterConfig"];
        IEnumerable<string> children =
            eds is null ? content.All("routeConfigName").Texts() : [(string?)eds["serviceName"] ?? resource.Name];
        return new(resource.Type, resource.Name, 1, string.Join(',', children.Distinct()))
        {
            Content = content,
            Secrets = string.Join(',', content.All("sdsConfig").Select(static source => Strict.NameOf(source.Parent)).Distinct()),
            Members = string.Join(',', content["clusterType"].All("clusters").Texts()),
            EndpointsTimeoutMs = eds.All("initialFetchTimeout").Texts() is ["0s"] ? 0 : DefaultTimeoutMs,
            IsDns = $"{content["type"]}" is "1" or "2" && $"{content["waitForWarmOnInit"]}" != "false",
            IsHttp = content.All("httpFilters").Any(),
            ChecksHealth = content["healthChecks"] is not null,
        };
    }

    /// <summary>The steps of <see cref="EnvoyConfiguration"/>, with some left out or undone.</summary>
    private static Served Falsified(ProxySetup setup, Faults faults)
    {
        EnvoyResources all = ProxyResources.Of(setup, Version);
        Roles roles = EnvoyPatches.Apply(all, setup.Plan.Envoy!, new(setup.Plan.Kind, setup.Plan.Service, Version, "1.21.4"));
        var guarded = new GuardedRoutes(setup.Plan.Kind, s_shared);
        if (!faults.HasFlag(Faults.RulesNotInRoutes))
            guarded.AddTo(all, roles);
        else if (setup.Plan.Kind == ServiceKinds.ApiGateway && !all.Routes.All(HttpFilters.Rbac).Any())
            Drop(all.Listeners.All("httpFilters").Where(static filter => Strict.NameOf(filter) == HttpFilters.Rbac));
        if (!faults.HasFlag(Faults.EndpointsWithoutTarget))
            ChangingClusters.Prepare(all, setup.Plan);
        foreach (JsonNode source in faults.HasFlag(Faults.EndpointsTimeOut) ? all.Clusters.All("edsConfig").ToArray() : [])
            source.AsObject().Remove("initialFetchTimeout");
        foreach (JsonNode files in faults.HasFlag(Faults.WatchedFolder) ? all.Secrets.All("tlsCertificate").ToArray() : [])
            files.AsObject().With(("watchedDirectory", files.All("filename").Any() ? new JsonObject { ["path"] = "/" } : null));
        JsonNode[] names = [.. all.Listeners.All("routeConfigName"), .. all.Routes.Select(static routes => routes["name"]!)];
        foreach (JsonNode name in faults.HasFlag(Faults.ConstantName) ? names : [])
            name.ReplaceWith($"{name}".Split("/with-")[0]);

        XdsResource[] resources = [.. Strict.KindsOf(all).SelectMany(kind => kind.Items.Select(item =>
            s_shared.Share(XdsTypes.Of("type.googleapis.com/" + kind.Type)!.Value, item)))];
        if (faults.HasFlag(Faults.RoutesBehindClusters))
            resources = Array.ConvertAll(resources, static each => each.Type == XdsType.Route ? WithoutRules(each) : each);
        bool hasStandIns =
            (faults & (Faults.RulesNotInRoutes | Faults.ConstantName | Faults.NoStandIns | Faults.RoutesBehindClusters)) == 0;
        return new(resources, hasStandIns ? guarded.StandInsAmong(resources) : null);
    }

    private static XdsResource WithoutRules(XdsResource routes) =>
        new(routes.Type, routes.Name, routes.Bytes) { Clusters = routes.Clusters };

    private static void Drop(IEnumerable<JsonNode> items) => items.ToList().ForEach(static item => item.Parent!.AsArray().Remove(item));
}

/// <summary>One configuration.</summary>
internal sealed record Served(XdsResource[] Resources, Func<string, XdsResource?>? StandIns)
{
    public IEnumerable<ModelResource> All(XdsType type) => Resources.Where(each => each.Type == type).Select(RealForms.Read);

    public ModelResource? Find(XdsType type, string name) => All(type).FirstOrDefault(each => each.Name == name);
}
