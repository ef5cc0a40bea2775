using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>A call.</summary>
/// <param name="Port">Of the listener.</param>
/// <param name="ServerName">What its TLS asks for.</param>
/// <param name="Caller">The service in its certificate.</param>
/// <param name="Path">Its path.</param>
/// <param name="Lines">Of its header x, separated by line breaks. Optional.</param>
/// <param name="Token">The issuer, audience and role of its token, separated by spaces. Optional.</param>
/// <param name="Host">Its header Host.</param>
internal sealed record Probe(int Port, string ServerName = "", string Caller = "a", string Path = "/", string? Lines = null,
    string? Token = null, string Host = "shop.example")
{
    /// <summary>False for a call of the sidecar's own service to an upstream.</summary>
    public bool IsInbound => Port > 1024;
}

/// <summary>The calls that are made through a proxy, and what the filters of a chain and its routes do with each: rule 20.</summary>
internal sealed class Probes
{
    /// <summary>Callers follow a proxy that moves there.</summary>
    public const int OtherPort = 8444;

    /// <summary>That of an upstream for gRPC behind a mesh gateway.</summary>
    public const int FarPort = 6;

    public const string Blue = "blue.default.dc1.internal.td.consul";

    private const string Web = "web.default.dc1.internal.td.consul";
    private const string JwtFilter = "envoy.filters.http.jwt_authn";

    private static readonly ConcurrentDictionary<string, Probes> s_kinds = [];
    private static readonly string?[] s_tokens = [null, "p old guest", "p new guest", "p old admin", "q any guest"];

    private readonly ConcurrentDictionary<(JsonObject Chain, JsonObject? Routes, int Probe), string?> _clusters = [];
    private readonly ConcurrentDictionary<JsonObject, Chain?[]> _chains = [];
    private readonly ConcurrentDictionary<MeshSettings, Verdict[]> _verdicts = [];

    private Probes(string kind)
    {
        Probe first = kind == ServiceKinds.ApiGateway ? new(8080) : new(8443, Web);
        Probe[] requests =
            [.. s_tokens.SelectMany(token => new[] { first with { Token = token }, first with { Token = token, Path = "/vault" } })];
        Probe[] mesh = [.. requests, first with { Caller = "b" }, first with { Lines = "one" }, first with { Lines = "one\ntwo" },
            first with { Lines = "two\none" }];
        All = kind switch
        {
            ServiceKinds.ApiGateway => [.. requests, first with { Path = "/shop/v1" }, first with { Path = "/shop/v2" },
                first with { Host = "other.example" }, first with { Host = "other.test", Path = "/vault" }],
            ServiceKinds.TerminatingGateway => mesh,
            ServiceKinds.MeshGateway => [new(8443, Blue)],
            _ => [.. mesh, new(8443, AdminPort), new(8443, AdminPort, "b"), new(1), new(2), new(4), new(FarPort)],
        };
    }

    public Probe[] All { get; }

    private static string AdminPort => MeshPorts.SniOf(new("web", "", "dc1", ""), "admin", "td.consul");

    public static Probes Of(string kind) => s_kinds.GetOrAdd(kind, static each => new(each));

    /// <summary>Returns the service at which a cluster arrives, or what it lacks after an exclamation mark.</summary>
    /// <param name="name">The cluster.</param>
    /// <param name="find">Gives a cluster and its endpoints.</param>
    public static string Arrival(string name, Func<string, (ModelResource? Cluster, ModelResource? Endpoints)> find)
    {
        (ModelResource? cluster, ModelResource? endpoints) = find(name);
        if (cluster is null)
            return $"!missing cluster {name}";
        if (cluster.Members.Length > 0)
        {
            return ModelResource.Split(cluster.Members).Select(member => Arrival(member, find))
                .FirstOrDefault(static each => !each.StartsWith("!no endpoints", StringComparison.Ordinal)) ?? $"!no endpoints {name}";
        }

        return Destinations.Of(cluster.Content!, endpoints?.Content);
    }

    /// <summary>Returns the virtual host for a name: its own, or that of the longest wildcard. Null if Envoy answers 404.</summary>
    public static JsonNode? HostIn(JsonNode routes, string name) =>
        new[] { name, "*." + name.Split('.', 2)[^1], "*" }
            .Select(domain => routes.All("virtualHosts").SingleOrDefault(host => host.All("domains").Texts().Contains(domain)))
            .FirstOrDefault(static host => host is not null);

    /// <summary>The chain of a listener that each call takes; null for those to other ports, and those that no chain takes.</summary>
    public Chain?[] ChainsOf(ModelResource listener) =>
        _chains.GetOrAdd(listener.Content!, content => Array.ConvertAll(All, probe => ChainOf(content, probe)));

    /// <summary>Returns the cluster to which a call is sent; null if it is refused.</summary>
    public string? ClusterOf(Chain chain, ModelResource? routes, int probe) =>
        _clusters.GetOrAdd((chain.Filter, routes?.Content, probe), static (key, all) => Decide(key.Chain, key.Routes, all[key.Probe]), All);

    /// <summary>What a fresh Envoy does with each call. <c>AccessTests</c> compares that with the built-in proxy.</summary>
    public Verdict[] Verdicts(MeshSettings settings) => _verdicts.GetOrAdd(settings, key =>
    {
        Served served = RealForms.Of(key, Faults.None);
        (ModelResource?, ModelResource?) Find(string name) => served.Find(XdsType.Cluster, name) is var cluster
            ? (cluster, served.Find(XdsType.Endpoints, cluster?.Child ?? ""))
            : default;

        return [.. All.Select((_, at) =>
        {
            ModelResource? listener = served.All(XdsType.Listener).SingleOrDefault(each => ChainsOf(each)[at] is not null);
            Chain? chain = listener is null ? null : ChainsOf(listener)[at];
            ModelResource? routes = served.Find(XdsType.Route, chain?.Routes ?? "");
            string? arrival = chain is not null && ClusterOf(chain, routes, at) is { } cluster ? Arrival(cluster, Find) : null;
            string[] read =
                [.. (routes?.Content).All("metadataMatcher").Select(static test => $"{test["filter"]} {test["path"]![0]!["key"]}")];
            return new Verdict(arrival is ['!', ..] ? null : arrival, chain?.Entrance,
                read.Distinct().ToDictionary(static each => each, each => chain!.Made[each]), chain?.Script ?? "", listener)
            {
                LacksHost = routes is not null && HostIn(routes.Content!, All[at].Host) is null,
            };
        })];
    });

    private static Chain? ChainOf(JsonObject listener, Probe probe)
    {
        string port = listener["address"].All("portValue").Texts()[0];
        if ((port == $"{OtherPort}" ? "8443" : port) != $"{probe.Port}")
            return null;
        JsonNode? Named(string? name) => listener.All("filterChains").FirstOrDefault(chain =>
            chain["filterChainMatch"].All("serverNames").Texts() is var names && (name is null ? names.Length == 0 : names.Contains(name)));

        JsonNode? found = Named(probe.ServerName) ?? Named("*." + probe.ServerName.Split('.', 2)[^1]) ?? Named(null);
        if (found?["filters"]?.AsArray()[^1]!["typedConfig"] is not JsonObject filter)
            return null;
        Dictionary<string, string> made = [];
        foreach (JsonNode rule in filter.All("onHeaderPresent"))
            made[$"{rule["metadataNamespace"]} {rule["key"]}"] = rule.Parent!.ToJsonString();
        foreach (JsonNode key in filter.All("payloadInMetadata"))
            made[$"{JwtFilter} {key}"] = key.Parent!.ToJsonString();
        string routes = (string?)filter["rds"]?["routeConfigName"] ?? "";
        return new($"{filter["statPrefix"]} {found["filterChainMatch"]}", filter, routes, made, ScriptOf(filter), found);
    }

    /// <summary>A plugin and an authorizer refuse the same calls as the required script.</summary>
    private static string ScriptOf(JsonObject manager) => string.Concat(
        manager.All("defaultSourceCode").Select(static code => $"{code["inlineString"]}").Concat(manager.All("httpFilters")
            .Select(Strict.NameOf).Where(static name => name.Split('.')[^1] is "wasm" or "ext_authz")
            .Select(static name => $"{MeshSettings.Guard} {name}")));

    private static string? Decide(JsonObject manager, JsonObject? routes, Probe probe)
    {
        bool isByName = manager.Parent!.Parent.All("name").Texts().Contains("envoy.filters.network.sni_cluster");
        if (manager["httpFilters"] is not JsonArray filters)
            return isByName ? probe.ServerName : (string?)manager["cluster"];
        if (probe.Path == "/vault" && ScriptOf(manager).Contains(MeshSettings.Guard, StringComparison.Ordinal))
            return null;
        JsonObject tokens = [];
        foreach (JsonNode key in filters.All("payloadInMetadata"))
        {
            if (probe.Token?.Split(' ') is [var issuer, var audience, var role] && (string?)key.Parent!["issuer"] == issuer
                && key.Parent["audiences"]?.AsArray().Any(each => $"{each}" == audience) != false)
            {
                tokens[$"{key}"] = new JsonObject { ["iss"] = issuer, ["role"] = role };
            }
        }

        Dictionary<string, string> headers = new() { [":method"] = "GET", [":path"] = probe.Path };
        if (probe.Lines is not null)
            headers["x"] = probe.Lines;
        var envoy = new RbacModel($"spiffe://td.consul/ns/default/dc/dc1/svc/{probe.Caller}", probe.Path, headers, tokens)
        {
            Is140 = true,
            Filters = filters,
        };
        if (HostIn((manager["routeConfig"] ?? routes)!, probe.Host) is not { } host || envoy.FindRouteIn(host) is not { } route)
            return null;
        // The rules of a route replace those of the filter, and mean nothing without it.
        JsonNode? own = (route["typedPerFilterConfig"] ?? host["typedPerFilterConfig"])?[HttpFilters.Rbac]?["rbac"];
        JsonNode? filter = filters.FirstOrDefault(static each => Strict.NameOf(each) == HttpFilters.Rbac)?["typedConfig"];
        if (filter is not null && (own ?? filter)["rules"] is { } rules && !envoy.Passes(rules))
            return null;
        return route["route"] is { } action ? (string?)action["cluster"] ?? action["weightedClusters"].All("name").Texts()[0] : null;
    }

    private static class Destinations
    {
        /// <summary>So many are open in each cluster, and each has outlived the age of its connection.</summary>
        private const int LongStreams = 3;

        private static readonly ConcurrentDictionary<(JsonObject Cluster, JsonObject? Endpoints), string> s_known = [];

        public static string Of(JsonObject cluster, JsonObject? endpoints) => s_known.GetOrAdd((cluster, endpoints), static key =>
        {
            if ((key.Cluster["loadAssignment"] ?? key.Endpoints).All("socketAddress").FirstOrDefault() is not { } address)
                return $"!no endpoints {key.Cluster["name"]}";
            // Rule 41.
            bool isAged = key.Cluster.All("maxConnectionDuration").Any() && key.Cluster.All("http2ProtocolOptions").Any();
            string[] limits = key.Cluster.All("maxConnections").Texts();
            if (isAged && limits.Any(static limit => long.Parse(limit, CultureInfo.InvariantCulture) <= LongStreams))
                return $"!overflow {key.Cluster["name"]}";
            string service = MeshSettings.Instances.GetValueOrDefault($"{address["address"]}", $"port {address["portValue"]}");
            string[] demanded = key.Cluster.All("matchTypedSubjectAltNames").SelectMany(static each => each.All("exact")).Texts();
            return demanded.Length == 0 || demanded.Any(each => each.EndsWith($"/svc/{service}", StringComparison.Ordinal)) ? service
                : $"!wrong identity {service} in {key.Cluster["name"]}";
        });
    }
}

/// <summary>A filter chain.</summary>
/// <param name="Entrance">Equal for the versions of one chain.</param>
/// <param name="Filter">The settings of its last filter.</param>
/// <param name="Routes">The name of its discovered routes; empty for none.</param>
/// <param name="Made">The keys that its filters leave in the metadata, each with the settings that make its value.</param>
/// <param name="Script">The text of its script; empty for none.</param>
/// <param name="Whole">All its settings.</param>
internal sealed record Chain(
    string Entrance, JsonObject Filter, string Routes, Dictionary<string, string> Made, string Script, JsonNode Whole);

/// <summary>What one configuration says about one call.</summary>
/// <param name="Service">Where it arrives; null if it does not.</param>
/// <param name="Entrance">That of the chain which takes it. Optional.</param>
/// <param name="Needs">The part of <see cref="Chain.Made"/> that the rules read.</param>
/// <param name="Script">That of the chain.</param>
/// <param name="Listener">The one with that chain. Optional.</param>
internal sealed record Verdict(string? Service, string? Entrance, Dictionary<string, string> Needs, string Script, ModelResource? Listener)
{
    /// <summary>No rule refuses the call, but no route is for its host.</summary>
    public bool LacksHost { get; init; }
}
