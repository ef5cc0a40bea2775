using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Schema;

namespace Praetor.Tests.Grpc.Patches;

/// <summary>
/// The sidecar of stock, with an exposed path and three upstreams: pay (http), db (tcp) and shop (http, split in two).
/// JSON in these tests has single quotes.
/// </summary>
internal sealed class TestProxy
{
    public const string Public = "public_listener:10.1.0.5:21000";
    public const string Pay = "pay:127.0.0.1:9100";
    public const string Db = "db:127.0.0.1:9200";
    public const string Shop = "shop:127.0.0.1:9300";
    public const string Exposed = "exposed_path_health:10.1.0.5:21500";

    public const string Types = "type.googleapis.com/envoy.extensions.";
    public const string Router =
        "{'name':'envoy.filters.http.router','typedConfig':{'@type':'" + Types + "filters.http.router.v3.Router'}}";
    public const string Address = "'address':{'socketAddress':{'address':'10.1.0.5','portValue':21000}}";
    public const string Cart = "{'authenticated':{'principalName':{'exact':'spiffe://td.consul/ns/default/dc/dc1/svc/cart'}}}";
    public const string AllowCart = "{'policies':{'consul-intentions-layer4':{'permissions':[{'any':true}],'principals':[" + Cart + "]}}}";

    /// <param name="isHttp">The protocol of stock.</param>
    /// <param name="rules">Its intentions.</param>
    public TestProxy(bool isHttp = true, string rules = AllowCart)
    {
        string jwt = Filter("http.jwt_authn", "JwtAuthentication", "'rules':[{'match':{'prefix':'/'}}]");
        string guarded = isHttp
            ? Manager(
                Inline("local_app") + ",'normalizePath':true,'mergeSlashes':true,'forwardClientCertDetails':'APPEND_FORWARD',"
                + "'setCurrentClientCertDetails':{'uri':true},'commonHttpProtocolOptions':{'headersWithUnderscoresAction':'DROP_HEADER'}",
                $"{jwt},{Filter("http.rbac", "RBAC", $"'rules':{rules}")},")
            : $"{Filter("network.rbac", "RBAC", $"'statPrefix':'connect_authz','rules':{rules}")},{Tcp("local_app")}";
        string tls = $"{{'name':'tls','typedConfig':{{'@type':'{Types}transport_sockets.tls.v3.DownstreamTlsContext',"
            + "'requireClientCertificate':true}}";
        AddListener(Public, "INBOUND", $"{{'filters':[{guarded}],'transportSocket':{tls}}}");
        AddListener(Pay, "OUTBOUND", Chain(Manager(Inline("pay.dc1"))));
        AddListener(Db, "OUTBOUND", Chain(Tcp("db.dc1")));
        AddListener(Shop, "OUTBOUND", Chain(Manager("'rds':{'routeConfigName':'shop','configSource':{'ads':{}}}")));
        AddListener(Exposed, "INBOUND", Chain(Manager(Inline("exposed_cluster_7001"))));
        Resources.Routes.Add(Node(Routes(
            "shop",
            "'autoHostRewrite':true,'weightedClusters':{'clusters':[{'name':'v1.shop','weight':9},{'name':'v2.shop','weight':1}]}")));
        foreach (string name in (string[])["local_app", "exposed_cluster_7001"])
            Resources.Clusters.Add(Node($"{{'name':'{name}','type':'STATIC','loadAssignment':{{'clusterName':'{name}'}}}}"));
        foreach (string name in (string[])["pay.dc1", "db.dc1", "v1.shop", "v2.shop"])
        {
            Resources.Clusters.Add(Node(
                $"{{'name':'{name}','type':'EDS','connectTimeout':'5s','outlierDetection':{{'consecutive5xx':3}},'transportSocket':"
                + $"{{'name':'tls','typedConfig':{{'@type':'{Types}transport_sockets.tls.v3.UpstreamTlsContext','sni':'{name}'}}}}}}"));
            Resources.Endpoints.Add(Node($"{{'clusterName':'{name}'}}"));
        }
    }

    public EnvoyResources Resources { get; } = new();

    public PatchedProxy Proxy { get; set; } = new(ServiceKinds.ConnectProxy, "stock", "1.35.2", "1.21.4");

    public PlanEnvoy Envoy { get; set; } = new()
    {
        Upstreams = [new(Pay, "pay.dc1", "{}"), new(Db, "db.dc1", "{}"), new(Shop, "", "{}")],
        Called = [new("pay", ["pay.dc1"], []), new("db", ["db.dc1"], []), new("shop", ["v1.shop", "v2.shop"], [])],
    };

    /// <summary>All resources as one text.</summary>
    public string Text => string.Join(
        '\n', Resources.Listeners.Concat(Resources.Routes).Concat(Resources.Clusters).Concat(Resources.Endpoints).Select(Quoted));

    public static JsonObject Node(string text) => JsonNode.Parse(text.Replace('\'', '"'))!.AsObject();

    public static string Quoted(JsonNode? node) => node?.ToJsonString().Replace('"', '\'') ?? "null";

    public static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(
            JsonNode.DeepEquals(JsonNode.Parse(expected.Replace('\'', '"')), JsonNode.Parse(actual?.ToJsonString() ?? "null")),
            Quoted(actual));

    public static string ConfigOf(string key, string json) => new JsonObject { [key] = json.Replace('\'', '"') }.ToJsonString();

    public static EnvoyExtension Extension(string name, string arguments, bool required = true) =>
        new("builtin/" + name, required, arguments.Replace('\'', '"'), "", "");

    public static string Filter(string name, string type, string members) =>
        $"{{'name':'envoy.filters.{name}','typedConfig':{{'@type':'{Types}filters.{name}.v3.{type}',{members}}}}}";

    public static string Tcp(string cluster) => Filter("network.tcp_proxy", "TcpProxy", $"'statPrefix':'s','cluster':'{cluster}'");

    public static string Manager(string members, string filters = "") =>
        Filter("network.http_connection_manager", "HttpConnectionManager", $"'statPrefix':'s','httpFilters':[{filters}{Router}],{members}");

    public static string Inline(string cluster) => "'routeConfig':" + Routes("inline", $"'cluster':'{cluster}'");

    public static string Chain(string filters) => $"{{'filters':[{filters}]}}";

    /// <summary>The last words of the names of some filters.</summary>
    public static string Names(JsonNode? filters) =>
        string.Join(' ', filters!.AsArray().Select(filter => ((string)filter!["name"]!).Split('.')[^1]));

    public void AddListener(string name, string direction, string chains) =>
        Resources.Listeners.Add(Node($"{{'name':'{name}','trafficDirection':'{direction}',{Address},'filterChains':[{chains}]}}"));

    public JsonObject Listener(string name) => Resources.Listeners.Single(each => (string?)each["name"] == name);

    public JsonObject Cluster(string name) => Resources.Clusters.Single(each => (string?)each["name"] == name);

    public JsonArray Filters(string listener, int chain = 0) => Listener(listener)["filterChains"]![chain]!["filters"]!.AsArray();

    /// <summary>The configuration of the last filter of a chain.</summary>
    public JsonNode Last(string listener, int chain = 0) => Filters(listener, chain)[^1]!["typedConfig"]!;

    public string HttpFilters(string listener) => Names(Last(listener)["httpFilters"]);

    /// <summary>The configuration of the filter before the router or the TCP proxy, without its type.</summary>
    public JsonObject Added(string listener)
    {
        JsonObject config = (Last(listener)["httpFilters"]?.AsArray() ?? Filters(listener))[^2]!["typedConfig"]!.DeepClone().AsObject();
        config.Remove("@type");
        return config;
    }

    public TestProxy With(string key, string json)
    {
        Envoy = Envoy with { ConfigJson = ConfigOf(key, json) };
        return this;
    }

    public TestProxy WithUpstream(string listener, string key, string json)
    {
        Envoy = Envoy with
        {
            Upstreams = [.. Envoy.Upstreams
                .Select(each => each.Listener == listener ? each with { ConfigJson = ConfigOf(key, json) } : each)],
        };
        return this;
    }

    public TestProxy With(params EnvoyExtension[] extensions)
    {
        Envoy = Envoy with { Extensions = extensions };
        return this;
    }

    public TestProxy WithCalled(string service, params EnvoyExtension[] extensions)
    {
        Envoy = Envoy with
        {
            Called = [.. Envoy.Called
            .Select(each => each.Service == service ? each with { Extensions = extensions } : each)]
        };
        return this;
    }

    /// <summary>Patches, and has Envoy's schema judge each resource that has changed.</summary>
    public TestProxy Patch(bool allowTypedStruct = false)
    {
        string[] before = Text.Split('\n');
        EnvoyPatches.Apply(Resources, Envoy, Proxy);
        Check("listener.v3.Listener", Resources.Listeners);
        Check("route.v3.RouteConfiguration", Resources.Routes);
        Check("cluster.v3.Cluster", Resources.Clusters);
        Check("endpoint.v3.ClusterLoadAssignment", Resources.Endpoints);
        return this;

        void Check(string type, List<JsonObject> all)
        {
            foreach (JsonObject resource in all.Where(each => !before.Contains(Quoted(each))))
                RealEnvoy.Check("envoy.config." + type, resource, allowTypedStruct);
        }
    }

    /// <summary>Patches, and returns the one thing that is left out.</summary>
    public string Problem() => Assert.Single(Patch().Resources.Problems);

    /// <summary>Patches, and returns why an override or a required extension could not be applied.</summary>
    public string Failure()
    {
        EnvoyPatches.Apply(Resources, Envoy, Proxy);
        return Assert.Single(Resources.Faults);
    }

    private static string Routes(string name, string action) =>
        $"{{'name':'{name}','virtualHosts':[{{'name':'all','domains':['*'],"
        + $"'routes':[{{'match':{{'prefix':'/'}},'route':{{{action}}}}}]}}]}}";
}
