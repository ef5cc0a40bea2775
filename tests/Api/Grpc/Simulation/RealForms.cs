using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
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

    /// <summary>An older name gets nothing if its chain lacks a filter of the new one.</summary>
    OlderRoutesFrozen = 512,

    /// <summary>The chain for unknown ports keeps its connections, and answers 503.</summary>
    UnknownPortsAnswer = 1024,

    /// <summary>A cluster is tried under its old name although another override names it.</summary>
    TrialIgnoresNames = 2048,

    /// <summary>The cluster of a server of keys goes to work before its name resolves.</summary>
    KeysWithoutDns = 4096,

    /// <summary>While an extension cannot be applied, no configuration is sent.</summary>
    BrokenPatchStops = 8192,

    /// <summary>A chain of a gateway that lacks the new script loses an edited route, and does not get its successor.</summary>
    EditedRouteLost = 1 << 14,

    /// <summary>A listener is closed as soon as the plan breaks its guard.</summary>
    BrokenGuardCloses = 1 << 15,

    /// <summary>A cluster has no trial if any text in another resource equals its name.</summary>
    TrialSearchesBytes = 1 << 16,

    /// <summary>A closed proxy is not built from kept inputs.</summary>
    OpensOnlyWithServers = 1 << 17,

    /// <summary>Each inherited listener of the name default counts as one with intentions.</summary>
    ClosesByName = 1 << 18,

    /// <summary>A new stream cannot tell what an override of an earlier one replaces.</summary>
    OverridesWithoutTags = 1 << 19,

    /// <summary>Those that change no resource.</summary>
    OfTheFeed = ListenersFirst | NoKeepAlive | BrokenPatchStops | BrokenGuardCloses | OpensOnlyWithServers | ClosesByName
        | OverridesWithoutTags,

    /// <summary>A listener has the plain hash as its version, as Consul gives it.</summary>
    PlainVersions = 1 << 20,
}

/// <summary>The product's resources for some settings, and what the model reads in their bytes.</summary>
internal static class RealForms
{
    private const string Version = "1.40.2";
    private const string NoPort = "none";
    private const int DefaultTimeoutMs = 15_000;

    private static readonly AdsResources s_shared = new();
    private static readonly RealSchema s_schema = ProtoFileTests.Ours();
    private static readonly ConcurrentDictionary<MeshSettings, ProxySetup> s_setups = [];
    private static readonly ConcurrentDictionary<(MeshSettings, Faults, string), EnvoyConfiguration> s_built = [];
    private static readonly ConcurrentDictionary<(XdsType, string), ModelResource> s_read = [];

    public static AdsResources Shared => s_shared;

    public static ProxySetup SetupOf(MeshSettings settings) => s_setups.GetOrAdd(settings, static each => each.Setup());

    public static Served Of(MeshSettings settings, Faults faults) => new(Built(settings, faults));

    public static Served Of(ProxySetup setup)
    {
        EnvoyConfiguration built = EnvoyConfiguration.Of(setup, Version, s_shared);
        Assert.Empty(built.Problems);
        Assert.Empty(built.Faults);
        return new(built);
    }

    /// <summary>The configuration with the plan's own patches and names, or with others.</summary>
    public static EnvoyConfiguration Built(MeshSettings settings, Faults faults, PlanEnvoy? patches = null, OverrideNaming? naming = null)
    {
        ProxySetup setup = SetupOf(settings);
        patches ??= setup.Plan.Envoy!;
        IEnumerable<string> names = naming is null ? []
            : Built(settings, faults, patches).Overrides.Select(each => naming(each.Type, each.Generated, each.Own));
        string variant = string.Join(' ', patches.Extensions.Select(static each => each.ArgumentsJson).Concat(names));
        faults &= ~Faults.OfTheFeed;
        return s_built.GetOrAdd((settings, faults, variant), _ => faults switch
        {
            Faults.None => EnvoyConfiguration.Of(setup, Version, s_shared, patches, naming, MarksOf(setup.Plan)),
            Faults.EditedRouteLost => WithoutSharedRoutes(Built(settings, Faults.None, patches, naming)),
            Faults.TrialSearchesBytes => Built(settings, Faults.None, patches, naming) with { NamedClusters = ["blue"] },
            Faults.TrialIgnoresNames => Built(settings, Faults.None, patches, naming) with { NamedClusters = [] },
            _ => Falsified(setup, patches, faults),
        });
    }

    /// <summary>A stand-in may have the version of other routes, so only the bytes tell a resource.</summary>
    public static ModelResource Read(XdsResource resource) => (ModelResource)(resource.Wrapped ??=
        s_read.GetOrAdd((resource.Type, Convert.ToHexString(SHA256.HashData(resource.Bytes.Span))), _ => Decode(resource)));

    private static MarkedResources? MarksOf(ProxyPlan plan)
    {
        if (AccessSubject.Of(plan.Kind, plan.Service) is not { } subject)
            return null;
        ProxyAccess access = ProxyAccess.Of(plan);
        return new(plan, access, new AccessKey(new byte[32]).MarkOf(Scene.Own, subject, access.Services));
    }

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
        bool hasSlip = resource.Type != XdsType.Secret && content.ToJsonString().Contains(MeshSettings.Slip, StringComparison.Ordinal);
        JsonNode? inline = content.All("routeConfig").FirstOrDefault(static each => $"{each["validateClusters"]}" != "false");
        return new(resource.Type, resource.Name, hasSlip ? ModelResource.Refused : 1, string.Join(',', children.Distinct()))
        {
            Cluster = inline.All("cluster").Texts().FirstOrDefault() ?? "",
            ValidatesCluster = inline is not null,
            Fetches = content.All("asyncFetch").Any(static each => $"{each["fastListener"]}" != "true") || content.All("sha256").Any(),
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
    private static EnvoyConfiguration Falsified(ProxySetup setup, PlanEnvoy patches, Faults faults)
    {
        if (faults.HasFlag(Faults.UnknownPortsAnswer))
            setup = setup with { Plan = setup.Plan with { Listeners = [.. setup.Plan.Listeners.Select(WithAnswerForUnknownPorts)] } };
        EnvoyResources all = ProxyResources.Of(setup, Version);
        foreach (JsonNode cluster in all.Listeners.All("cluster").Where(static each => $"{each}" == NoPort).ToArray())
            cluster.ReplaceWith(MeshPorts.LocalPrefix);
        foreach (JsonObject keys in faults.HasFlag(Faults.KeysWithoutDns) ? all.Clusters.FindAll(IsOfKeys) : [])
            keys["waitForWarmOnInit"] = false;
        var guarded = new GuardedRoutes(setup.Plan.Kind, s_shared);
        guarded.NoteIntentions(all);
        Roles roles = EnvoyPatches.Apply(all, patches, new(setup.Plan.Kind, setup.Plan.Service, Version, "1.21.4"));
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
        if (faults is Faults.PlainVersions)
            resources = Array.ConvertAll(resources, static each => each.Type == XdsType.Listener ? WithPlainVersion(each) : each);
        bool hasStandIns =
            (faults & (Faults.RulesNotInRoutes | Faults.ConstantName | Faults.NoStandIns | Faults.RoutesBehindClusters)) == 0;
        RouteStandIns standIns = guarded.StandInsAmong(resources);
        bool IsFrozen(string name) => faults.HasFlag(Faults.OlderRoutesFrozen) && resources.Any(each => each.Type == XdsType.Route
            && each.Name.Split("/with-")[0] == name.Split("/with-")[0] && each.Name.Split('-').Skip(1).Except(name.Split('-')).Any());

        return new(resources, [], IsPatched: false)
        {
            StandIns = older => hasStandIns && !IsFrozen(older.Name) ? standIns.For(older) : null,
            Faults = all.Faults,
            Closed = all.Closed,
            Intentions = guarded.Intentions,
        };
    }

    private static bool IsOfKeys(JsonObject cluster) => Strict.NameOf(cluster).StartsWith("jwks_", StringComparison.Ordinal);

    /// <summary>Leads the entrance for unknown ports to another cluster, so that it is translated like any other.</summary>
    private static PlanListener WithAnswerForUnknownPorts(PlanListener listener)
    {
        static PlanEntrance Answering(PlanEntrance entrance)
        {
            if (entrance.Hosts is not [{ Routes: [{ Shares: [{ Cluster: MeshPorts.LocalPrefix } share] } route] } host])
                return entrance;
            PlanRoute renamed = route with { Shares = [share with { Cluster = NoPort }] };
            return entrance with { Cluster = "", Hosts = [host with { Routes = [renamed] }] };
        }

        return listener with { Entrances = [.. listener.Entrances.Select(Answering)] };
    }

    /// <summary>Takes from the stand-ins of a gateway each route whose match the present routes lack.</summary>
    private static EnvoyConfiguration WithoutSharedRoutes(EnvoyConfiguration built)
    {
        XdsResource? StandIn(OlderRoutes older)
        {
            XdsResource? routes = built.StandIns!(older);
            if (built.Resources.FirstOrDefault(each => each.Version == routes?.Version) is not { } present)
                return routes;
            JsonObject made = JsonNode.Parse(routes!.Json)!.AsObject();
            string[] matches = JsonNode.Parse(present.Json).All("match").Texts();
            Drop(made.All("routes").Where(each => each["route"] is not null && !matches.Contains($"{each["match"]}")));
            return s_shared.StandIn(made, present, routes.KeepsClusters);
        }

        return built with { StandIns = StandIn };
    }

    private static XdsResource WithPlainVersion(XdsResource listener) =>
        new(listener.Type, listener.Name, listener.Bytes, listener.Children)
        {
            Rules = listener.Rules,
            Version = Convert.ToHexStringLower(SHA256.HashData(listener.Bytes.Span)),
        };

    private static XdsResource WithoutRules(XdsResource routes) =>
        new(routes.Type, routes.Name, routes.Bytes) { Clusters = routes.Clusters };

    private static void Drop(IEnumerable<JsonNode> items) => items.ToList().ForEach(static item => item.Parent!.AsArray().Remove(item));
}

/// <summary>One configuration.</summary>
internal sealed record Served(EnvoyConfiguration Built)
{
    public IReadOnlyList<XdsResource> Resources => Built.Resources;

    public Func<OlderRoutes, XdsResource?>? StandIns => Built.StandIns;

    /// <summary>The routes for a name that only an earlier stream has known.</summary>
    public XdsResource? StandIn(string name) => StandIns!(new(name));

    /// <summary>The routes that follow those which a name has last had on this stream.</summary>
    public XdsResource StandIn(XdsResource last) => StandIns!(new(last.Name, last))!;

    public IEnumerable<ModelResource> All(XdsType type) => Resources.Where(each => each.Type == type).Select(RealForms.Read);

    public ModelResource? Find(XdsType type, string name) => All(type).FirstOrDefault(each => each.Name == name);
}
