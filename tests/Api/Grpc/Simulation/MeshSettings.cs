using System.Text.Json.Nodes;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>The extension of a proxy. Envoy refuses a script with a slip, and a required one refuses the path /vault.</summary>
public enum Script
{
    None,
    Optional,
    Required,
    OptionalWithSlip,
    RequiredWithSlip,

    /// <summary>A required authorizer without its upstream, which the agent cannot apply.</summary>
    Broken,

    /// <summary>A required plugin from the upstream files. The agent can apply it only while the proxy has that.</summary>
    Plugin,

    /// <summary>A required authorizer behind the filter for tokens. The agent can apply it only while a rule needs that.</summary>
    Authorizer,
}

/// <summary>The settings beside the usual ones that the edits of one run change.</summary>
public enum Theme
{
    None,
    Scripts,
    Logs,
    Overrides,

    /// <summary>Guards that other changes can break.</summary>
    Guards,

    /// <summary>The matches and hosts of an API gateway's routes, beside its scripts.</summary>
    Routes,

    /// <summary>The port of the proxy, and limits on connections.</summary>
    Limits,
}

/// <summary>What the operators of a small mesh have written, as one proxy sees it. With few choices, earlier ones often return.</summary>
/// <param name="Kind">Of the proxy: the sidecar of web, a terminating gateway for web, an API gateway or a mesh gateway.</param>
/// <param name="AllowsByDefault">The default of intentions.</param>
internal sealed record MeshSettings(string Kind, bool AllowsByDefault)
{
    /// <summary>The service of each instance.</summary>
    public static readonly Dictionary<string, string> Instances = new()
    {
        ["10.0.0.1"] = "db",
        ["10.0.0.2"] = "blue",
        ["10.0.0.3"] = "green",
        ["10.0.0.4"] = "vault",
        ["10.0.0.5"] = "web",
        ["10.0.0.6"] = "shop",
        ["198.18.1.1"] = "far",
    };

    /// <summary>Envoy refuses a resource that has this word. A script with the other one refuses the path /vault.</summary>
    public const string Slip = "slip", Guard = "guard";

    private const string Token = "'JWT':{'Providers':[{'Name':'p'}]}";
    private const string AdminToken = "'JWT':{'Providers':[{'Name':'p','VerifyClaims':[{'Path':['role'],'Value':'admin'}]}]}";
    private const string OtherToken = "'JWT':{'Providers':[{'Name':'q'}]}";
    private const string Rest = "{'Action':'allow','HTTP':{'PathPrefix':'/'}}";
    private const string NoRest = "{'Action':'deny','HTTP':{'PathPrefix':'/'}}";
    private const string Limits = "'MaxInboundConnections':100,'UpstreamConfig':{'Defaults':{'Limits':{'MaxConnections':3}}}";

    private static readonly string[] s_intentions =
    [
        "{'Name':'a','Action':'allow'},{'Name':'b','Action':'deny'}",
        "{'Name':'a','Action':'deny'},{'Name':'b','Action':'allow'}",
        $"{{'Name':'a','Permissions':[{{'Action':'deny','HTTP':{{'PathPrefix':'/vault'}}}},{Rest}]}}",
        "{'Name':'a','Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'x','Prefix':'one'}]}}," + NoRest + "]}",
        $"{{'Name':'a','Permissions':[{{'Action':'deny','HTTP':{{'Header':[{{'Name':'x','Exact':'two,one'}}]}}}},{Rest}]}}",
        $"{{'Name':'a','Permissions':[{{{Token},'Action':'allow','HTTP':{{'PathPrefix':'/'}}}},{NoRest}]}}",
        $"{{'Name':'a','Permissions':[{{{AdminToken},'Action':'deny','HTTP':{{'PathPrefix':'/vault'}}}},{Rest}]}}",
        $"{{'Name':'a','Permissions':[{{{OtherToken},'Action':'allow','HTTP':{{'PathPrefix':'/'}}}}]}},{{'Name':'b','Action':'allow'}}",
    ];

    /// <summary>The filters of the gateway's route to vault; null for no such route.</summary>
    private static readonly string?[] s_filters = [null, null, null, "", Token, Token, AdminToken, OtherToken];

    private static readonly string[] s_shopPaths =
    [
        "'Match':'prefix','Value':'/shop/v1'", "'Match':'prefix','Value':'/shop'", "'Match':'exact','Value':'/shop/v1'",
        "'Match':'regex','Value':'/shop/v[12]'",
    ];

    private static readonly string[] s_hostnames = ["", "'Hostnames':['shop.example'],", "'Hostnames':['*.example'],"];

    /// <summary>Chooses the intentions of web, or what the gateway's route to vault requires.</summary>
    public int Rules { get; init; }

    /// <summary>The audience that the provider p accepts.</summary>
    public string Audience { get; init; } = "old";

    /// <summary>Where db fails over to, a prepared query leads, and the gateway's other paths lead; db itself for none.</summary>
    public string Target { get; init; } = "db";

    /// <summary>The sidecar has another upstream on the port of db, and web has lost its named port or its link to the gateway.</summary>
    public bool IsRearranged { get; init; }

    /// <summary>The host name of another service. A new one makes a cluster wait for DNS.</summary>
    public string Host { get; init; } = "one.test";

    public Script Script { get; init; }

    /// <summary>Envoy refuses all listeners for the path of their access log.</summary>
    public bool HasBadLog { get; init; }

    /// <summary>
    /// Of the sidecar's upstream blue: 1 for a cluster of the user's, 2 for also a listener that names it, and 3 for a cluster that Envoy
    /// refuses and that is named like the upstream.
    /// </summary>
    public int Overrides { get; init; }

    /// <summary>The sidecar has the upstream from which its plugin comes.</summary>
    public bool HasSource { get; init; } = true;

    /// <summary>False if the authorizer has no place of its own among the filters.</summary>
    public bool PlacesAuthorizer { get; init; } = true;

    /// <summary>Chooses the match of the gateway's route to shop.</summary>
    public int ShopPath { get; init; }

    /// <summary>Chooses the hosts of the gateway's routes.</summary>
    public int Hostnames { get; init; }

    /// <summary>The proxy is registered at <see cref="Probes.OtherPort"/>.</summary>
    public bool IsMoved { get; init; }

    /// <summary>The connections of the proxy are limited.</summary>
    public bool HasLimits { get; init; }

    /// <summary>True if the intentions need neither a header nor a token.</summary>
    public bool HasPlainRules => Rules < 3;

    /// <summary>True if the agent cannot apply the extension.</summary>
    public bool IsBroken => Script switch
    {
        Script.Plugin => !HasSource,
        Script.Authorizer => PlacesAuthorizer && !s_intentions[Rules].Contains("JWT", StringComparison.Ordinal),
        _ => Script == Script.Broken,
    };

    /// <summary>The same without what Envoy refuses or the agent cannot apply.</summary>
    public MeshSettings Mended() =>
        this with { Script = Script > Script.Required ? Script.None : Script, HasBadLog = false, Overrides = Overrides % 3 };

    public bool HasIntentionsOf(MeshSettings other) =>
        Rules == other.Rules && (Audience == other.Audience || !s_intentions[Rules].Contains("'p'", StringComparison.Ordinal));

    /// <summary>Equal if the gateway asks for no tokens, or for the same ones at the same listener.</summary>
    public string GatewayTokens() => s_filters[Rules] switch
    {
        null or "" => "",
        Token or AdminToken => $"{s_filters[Rules]} {Audience} {Script} {HasBadLog} {Hostnames}",
        var other => $"{other} {Script} {HasBadLog} {Hostnames}",
    };

    public MeshSettings Edited(Random random, Theme theme) => (random.Next(4) == 0 ? theme : Theme.None) switch
    {
        Theme.Scripts => this with { Script = (Script)random.Next(Kind == ServiceKinds.ConnectProxy ? 6 : 5) },
        Theme.Logs => this with { HasBadLog = !HasBadLog },
        Theme.Overrides => this with { Overrides = random.Next(4) },
        Theme.Guards when random.Next(2) == 0 => this with { HasSource = !HasSource },
        Theme.Guards => this with { Script = random.GetItems([Script.None, Script.Broken, Script.Plugin, Script.Authorizer], 1)[0] },
        Theme.Routes => random.Next(3) switch
        {
            0 => this with { Script = (Script)random.Next(5) },
            1 => this with { ShopPath = random.Next(s_shopPaths.Length) },
            _ => this with { Hostnames = random.Next(s_hostnames.Length) },
        },
        Theme.Limits => random.Next(2) == 0 ? this with { IsMoved = !IsMoved } : this with { HasLimits = !HasLimits },
        _ => Edited(random),
    };

    public MeshSettings Edited(Random random) => random.Next(10) switch
    {
        < 4 => this with { Rules = random.Next(s_intentions.Length) },
        4 => this with { Audience = Audience == "old" ? "new" : "old" },
        < 8 when Kind != ServiceKinds.TerminatingGateway => this with { Target = random.GetItems(["db", "blue", "green"], 1)[0] },
        8 when Kind != ServiceKinds.ApiGateway => this with { IsRearranged = !IsRearranged },
        _ => this with { Host = Host == "one.test" ? "two.test" : "one.test" },
    };

    public ProxySetup Setup()
    {
        Scene scene = Kind switch
        {
            ServiceKinds.ConnectProxy => Sidecar(),
            ServiceKinds.ApiGateway => Api(),
            ServiceKinds.MeshGateway => WithServices(Scene.Gateway(Kind)),
            _ => Terminating(),
        };
        if (HasLimits)
            scene.Entry("service-defaults", Kind == ServiceKinds.ConnectProxy ? "web" : Kind, Limits);
        scene.Registered(proxy => IsMoved ? proxy with { Port = Probes.OtherPort } : proxy)
            .Entry("jwt-provider", "p", $"'Issuer':'p','Audiences':['{Audience}'],{SidecarScenes.LocalKeys}")
            .Entry("jwt-provider", "q", "'Issuer':'q','JSONWebKeySet':{'Remote':{'URI':'http://keys.test/k'}}");
        string log = HasBadLog ? $",'AccessLogs':{{'Enabled':true,'Type':'file','Path':'/{Slip}'}}" : "";
        scene.Entry("proxy-defaults", "global", $"'Config':{{'protocol':'http'}},'EnvoyExtensions':[{Extension()}]{log}");
        if (Kind != ServiceKinds.ApiGateway)
            scene.Intentions(s_intentions[Rules]);
        ProxySetup setup = (AllowsByDefault ? scene.AllowsByDefault() : scene).Setup();
        return setup with { Plan = setup.Plan with { Clusters = [.. setup.Plan.Clusters.Select(Found)] } };
    }

    private static string AddressOf(string service) => Instances.Single(each => each.Value == service).Key;

    private string Extension()
    {
        string place = Kind == ServiceKinds.ApiGateway ? "'ProxyType':'api-gateway','Listener':'outbound'" : "'Listener':'inbound'";
        string Lua(string required, string text) =>
            $"{{'Name':'builtin/lua','Required':{required},'Arguments':{{{place},'Script':'{text}'}}}}";
        return Script switch
        {
            Script.None => "",
            Script.Optional => Lua("false", "log"),
            Script.Required => Lua("true", Guard),
            Script.OptionalWithSlip => Lua("false", Slip),
            Script.RequiredWithSlip => Lua("true", $"{Guard} {Slip}"),
            Script.Plugin => "{'Name':'builtin/wasm','Required':true,'Arguments':{'Protocol':'http','ListenerType':'inbound',"
                + $"'PluginConfig':{{'VmConfig':{{'Code':{{'Remote':{{'SHA256':'{new string('a', 64)}',"
                + "'HttpURI':{'Service':{'Name':'files'},'URI':'http://files/plugin'}}}}}}}",
            Script.Authorizer => "{'Name':'builtin/ext-authz','Required':true,'Arguments':{"
                + (PlacesAuthorizer ? "'InsertOptions':{'Location':'AfterFirstMatch','FilterName':'envoy.filters.http.jwt_authn'}," : "")
                + "'Config':{'GrpcService':{'Target':{'URI':'127.0.0.1:9191'}}}}}",
            _ => "{'Name':'builtin/ext-authz','Required':true,"
                + "'Arguments':{'Config':{'GrpcService':{'Target':{'Service':{'Name':'opa'}}}}}}",
        };
    }

    private string OverridesOfBlue()
    {
        string chain = Patches.TestProxy.Chain(Patches.TestProxy.Manager(Patches.TestProxy.Inline("mine")));
        var config = new JsonObject();
        string name = Overrides == 3 ? $"'name':'blue','altStatName':'{Slip}'" : "'name':'mine'";
        if (Overrides > 0)
            config["envoy_cluster_json"] = Scene.Json($"{{{name},'type':'EDS'}}");
        if (Overrides == 2)
            config["envoy_listener_json"] = Scene.Json($"{{'name':'own','filterChains':[{chain}]}}");
        return config.ToJsonString();
    }

    private PlanCluster Found(PlanCluster cluster) => cluster.Query.Length == 0 ? cluster : cluster with
    {
        Endpoints = [new(AddressOf(Target), 8080, true, 1)],
        Tls = cluster.Tls! with { Identities = [$"spiffe://td.consul/ns/default/dc/dc1/svc/{Target}"] },
    };

    private Scene WithServices(Scene scene) => Instances.Where(each => each.Value != "web" && (each.Value != "db" || Target == "db"))
        .Aggregate(scene.InMesh("ext", Host), static (made, each) => made.InMesh(each.Value, each.Key));

    private Scene Sidecar()
    {
        Scene scene = WithServices(Scene.Gateway(ServiceKinds.ConnectProxy)).Speaks("http").Proxy(proxy => proxy with
        {
            DestinationServiceName = "web",
            LocalServicePort = 8080,
            LocalServicePorts = IsRearranged ? [new("http", 8080, true)] : [new("http", 8080, true), new("admin", 9090, false)],
            Upstreams =
            [
                new() { DestinationName = IsRearranged ? "vault" : "db", LocalBindPort = 1 },
                new() { DestinationType = "prepared_query", DestinationName = "near", LocalBindPort = 2 },
                new() { DestinationName = "ext", LocalBindPort = 3 },
                new() { DestinationName = "blue", LocalBindPort = 4, ConfigJson = OverridesOfBlue() },
                new() { DestinationName = "far", Datacenter = "dc2", LocalBindPort = 6 },
                .. HasSource ? [new() { DestinationName = "files", LocalBindPort = 5 }] : Array.Empty<ServiceUpstream>(),
            ],
        });
        scene.Entry("service-defaults", "far", "'Protocol':'grpc','MeshGateway':{'Mode':'remote'}");
        return Target == "db" ? scene : scene.Resolver("db", $"'Failover':{{'*':{{'Targets':[{{'Service':'{Target}'}}]}}}}");
    }

    private Scene Terminating() => Scene.Gateway(Kind).Speaks("http").Outside("web", AddressOf("web")).Outside("ext", Host)
        .Entry(Kind, Kind, $"'Services':[{{'Name':'ext'}}{(IsRearranged ? "" : ",{'Name':'web'}")}]");

    private Scene Api()
    {
        static string Matching(string path, string service, string filters) =>
            $"{{'Matches':[{{'Path':{{{path}}}}}],'Services':[{{'Name':'{service}'}}],'Filters':{{{filters}}}}}";
        static string Rule(string path, string service, string filters) => Matching($"'Match':'prefix','Value':'{path}'", service, filters);

        string vault = s_filters[Rules] is { } filters ? "," + Rule("/vault", "vault", filters) : "";
        string rules = $"{Matching(s_shopPaths[ShopPath], "shop", "")},{Rule("/", Target, "")},{Rule("/ext", "ext", "")}{vault}";
        const string Tls = ",'TLS':{'Certificates':[{'Kind':'file-system-certificate','Name':'f'}]}";
        return WithServices(GatewayScenes.Api("http", Tls, $"{s_hostnames[Hostnames]}'Rules':[{rules}]"));
    }
}
