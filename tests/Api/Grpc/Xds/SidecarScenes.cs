using Praetor.Api.MeshTopics;
using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Xds.Scene;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Situations of sidecars, by the folder and the name of their golden files.</summary>
internal static class SidecarScenes
{
    public const string Http = "{'protocol':'http'}";
    public const string Suites =
        "'CipherSuites':['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256','TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256']";

    /// <summary>A key set with one key, in Base64.</summary>
    public const string LocalKeys = "'JSONWebKeySet':{'Local':{'JWKS':'eyJrZXlzIjpbeyJrdHkiOiJvY3QiLCJrIjoiYTJWNSJ9XX0='}}";

    private const string Slow = "'ConnectTimeout':'33s','RequestTimeout':'33s'";
    private const string WebAllowed = "{'Name':'web','Action':'allow'}";

    public static Dictionary<string, Func<Scene>> All { get; } = new()
    {
        ["Inbound/defaults"] = () => Sidecar(),
        ["Inbound/dual-stack"] = () => Sidecar().OnIPv6().Transparent().InMesh("pay", "fd00::2").Intentions(WebAllowed, "pay"),
        ["Inbound/http"] = () => Sidecar(Http),
        ["Inbound/http2"] = () => Sidecar("{'protocol':'http2'}"),
        ["Inbound/grpc"] = () => Sidecar("{'protocol':'grpc'}"),
        ["Inbound/caller-hidden"] = () => Sidecar(Http).Entry("mesh", "mesh", "'HTTP':{'SanitizeXForwardedClientCert':true}"),
        ["Inbound/timeouts"] = () =>
            Sidecar("{'protocol':'http','local_connect_timeout_ms':1234,'local_request_timeout_ms':2345,'local_idle_timeout_ms':3456}"),
        ["Inbound/bind"] = () => Sidecar("{'bind_address':'127.0.0.2','bind_port':8888}"),
        ["Inbound/connection-limit"] = () => Sidecar("{'max_inbound_connections':222}"),
        ["Inbound/balanced"] = () => Sidecar("{'balance_inbound_connections':'exact_balance'}"),
        ["Inbound/curves"] = () => Sidecar().Entry("mesh", "mesh", "'TLS':{'Incoming':{'ECDHCurves':['X25519MLKEM768','P-256']}}"),
        ["Inbound/header-limit"] = () => Sidecar("{'protocol':'http','max_request_headers_kb':'96'}"),
        ["Inbound/normalization"] = () => Sidecar(Http).Entry("mesh", "mesh", """
            'HTTP':{'Incoming':{'RequestNormalization':{'MergeSlashes':true,
            'PathWithEscapedSlashesAction':'UNESCAPE_AND_FORWARD','HeadersWithUnderscoresAction':'REJECT_REQUEST'}}}
            """),
        ["Inbound/cipher-suites"] = () => Sidecar().Entry("mesh", "mesh", $"'TLS':{{'Incoming':{{{Suites}}}}}"),
        ["Inbound/max-version"] = () => Sidecar().Entry("mesh", "mesh", "'TLS':{'Incoming':{'TLSMaxVersion':'TLSv1_2'}}"),
        ["Inbound/min-version"] = () => Sidecar().Entry("mesh", "mesh", "'TLS':{'Incoming':{'TLSMinVersion':'TLSv1_3'}}"),
        ["Inbound/socket"] = () => Sidecar().Proxy(proxy => proxy with { LocalServiceSocketPath = "/tmp/downstream_proxy.sock" }),
        ["Inbound/named-ports"] = () => WithPorts(Sidecar()),
        ["Inbound/named-ports-permissive"] = () =>
            WithPorts(Sidecar()).Transparent().Entry("mesh", "mesh", "'AllowEnablingPermissiveMutualTLS':true")
                .Entry("service-defaults", "web", "'MutualTLSMode':'permissive'"),
        ["Inbound/exposed-paths"] = () => Exposing(new(21500, "/health1", 8080, "", false), new(21501, "/health2", 8080, "", false)),
        ["Inbound/exposed-http2"] = () => Exposing(
            new(21500, "/health1", 8080, "", false), new(21501, "/grpc.health.v1.Health/Check", 9090, "http2", false)),
        ["Inbound/exposed-checks"] = () =>
            Exposing().Completed(new NodeFacts("192.0.2.1", [], [new(21500, "/debug", 8181, "http", true)]).Expose),
        ["Inbound/logs"] = () => Logging(""),
        ["Inbound/logs-in-file"] = () =>
            Logging(""",'Type':'file','Path':'/tmp/accesslog.txt','JSONFormat':'{\'custom_start_time\':\'%START_TIME%\'}'"""),
        ["Inbound/logs-as-text"] = () => Logging(",'Type':'stderr','DisableListenerLogs':true,'TextFormat':'CUSTOM FORMAT %START_TIME%'"),
        ["Inbound/rate-limits"] = () => Sidecar().Entry("service-defaults", "web", """
            'Protocol':'http','RateLimits':{'InstanceLevel':{'RequestsPerSecond':10,'RequestsMaxBurst':20,'Routes':[
            {'PathPrefix':'/a','RequestsPerSecond':1},{'PathPrefix':'/a/b','RequestsPerSecond':2},{'PathExact':'/free'}]}}
            """),

        ["Access/defaults"] = () => Sidecar(),
        ["Access/one-allowed"] = () => Sidecar().Intentions(WebAllowed),
        ["Access/all-allowed"] = () => Sidecar().Intentions("{'Name':'*','Action':'allow'}"),
        ["Access/all-but-one"] = () => Sidecar().Intentions("{'Name':'web','Action':'deny'},{'Name':'*','Action':'allow'}"),
        ["Access/one-denied"] = () => Sidecar().AllowsByDefault().Intentions("{'Name':'web','Action':'deny'}"),
        ["Access/path-allowed"] = () =>
            Sidecar(Http).Intentions("{'Name':'web','Permissions':[{'Action':'allow','HTTP':{'PathPrefix':'/'}}]}"),
        ["Access/path-denied"] = () => Sidecar(Http).AllowsByDefault()
            .Intentions("{'Name':'web','Permissions':[{'Action':'deny','HTTP':{'PathPrefix':'/'}}]}"),
        ["Access/paths-in-order"] = () => Sidecar(Http).Intentions("""
            {'Name':'web','Permissions':[{'Action':'deny','HTTP':{'PathExact':'/v1/secret'}},
            {'Action':'deny','HTTP':{'PathExact':'/v1/admin'}},{'Action':'allow','HTTP':{'PathPrefix':'/'}}]}
            """),
        ["Access/peer"] = () => Sidecar().Exports("web").Intentions("{'Name':'shop','Peer':'east','Action':'allow'}"),
        ["Access/peer-grpc"] = () => Sidecar("{'protocol':'grpc'}").Exports("web").AllowsByDefault()
            .Intentions("{'Name':'shop','Peer':'east','Action':'deny'}"),
        ["Access/local-keys"] = () => WithToken($"'Issuer':'mytest.okta-issuer',{LocalKeys}"),
        ["Access/remote-keys"] = () => WithToken("""
            'Audiences':['web'],'ClockSkewSeconds':5,'CacheConfig':{'Size':7},'Forwarding':{'HeaderName':'x-claims',
            'PadForwardPayloadHeader':true},
            'Locations':[{'Header':{'Name':'x-token','ValuePrefix':'T ',
            'Forward':true}},{'QueryParam':{'Name':'t'}},{'Cookie':{'Name':'c'}}],
            'JSONWebKeySet':{'Remote':{'URI':'https://test.test.com/keys','RequestTimeoutMs':1000,'CacheDuration':'1m','UseSNI':true,
            'FetchAsynchronously':true,'RetryPolicy':{'NumRetries':2,'RetryPolicyBackOff':{'BaseInterval':'1s','MaxInterval':'2s'}},
            'JWKSCluster':{'TLSCertificates':{'TrustedCA':{'Filename':'mycert.crt'}}}}}
            """),

        ["Upstreams/defaults"] = () => Sidecar(),
        ["Upstreams/http"] = () => Sidecar(ofUpstreams: Http),
        ["Upstreams/limits"] = () =>
            Sidecar(ofUpstreams: "{'limits':{'max_connections':500,'max_pending_requests':600,'max_concurrent_requests':700}}"),
        ["Upstreams/zero-limits"] = () =>
            Sidecar(ofUpstreams: "{'limits':{'max_connections':0,'max_pending_requests':0,'max_concurrent_requests':0}}"),
        ["Upstreams/passive-health"] = () => Sidecar(ofUpstreams: """
            {'passive_health_check':{'interval':'10s','max_failures':5,'enforcing_consecutive_5xx':80,
            'max_ejection_percent':100,'base_ejection_time':'10s'}}
            """),
        ["Upstreams/balanced"] = () => Sidecar(ofUpstreams: "{'balance_outbound_connections':'exact_balance'}"),
        ["Upstreams/socket"] = () =>
            Calling(new ServiceUpstream { DestinationName = "db", LocalBindSocketPath = "/tmp/db", LocalBindSocketMode = "0640" }),
        ["Upstreams/min-version"] = () => Sidecar().Entry("mesh", "mesh", "'TLS':{'Outgoing':{'TLSMinVersion':'TLSv1_3'}}"),
        ["Upstreams/cipher-suites"] = () => Sidecar().Entry("mesh", "mesh", $"'TLS':{{'Outgoing':{{{Suites}}}}}"),
        ["Upstreams/resolver"] = () => Sidecar().Resolver("db", Slow),
        ["Upstreams/resolver-http"] = () => Sidecar().Speaks("http", "db").Resolver("db", Slow),
        ["Upstreams/resolver-http2"] = () => Sidecar().Speaks("http2", "db").Resolver("db", Slow),
        ["Upstreams/resolver-grpc"] = () => Sidecar().Speaks("grpc", "db").Resolver("db", Slow),
        ["Upstreams/overrides"] = () =>
            Sidecar(ofUpstreams: "{'protocol':'grpc','connect_timeout_ms':66000,'mesh_gateway':{'mode':'local'}}").Resolver("db", Slow),
        ["Upstreams/failover"] = () => Sidecar().InMesh("fail", "10.20.1.1", "10.20.1.2")
            .Resolver("db", Slow + ",'Failover':{'*':{'Service':'fail'}}"),
        ["Upstreams/aged-grpc"] = () => BehindGateway("grpc"),
        ["Upstreams/aged-http"] = () => BehindGateway("http"),
        ["Upstreams/failover-remote"] = () => FailingOver("remote"),
        ["Upstreams/failover-local"] = () => FailingOver("local")
            .With(["10.10.1.1", "10.10.1.2"], new() { Kind = ServiceKinds.MeshGateway, Id = "gw", Name = "gw", Port = 8443 }),
        ["Upstreams/failover-to-peer"] = () =>
            Sidecar().Peered("tcp", "db").Resolver("db", Slow + ",'Failover':{'*':{'Targets':[{'Peer':'east'}]}}"),
        ["Upstreams/redirect-to-peer"] = () => Sidecar().Peered("tcp", "db").Resolver("db", Slow + ",'Redirect':{'Peer':'east'}"),
        ["Upstreams/peer"] = () =>
            Calling(new ServiceUpstream { DestinationName = "refunds", DestinationPeer = "east", LocalBindPort = 9090 })
                .Peered("tcp", "refunds"),
        ["Upstreams/hash"] = () => Sidecar().Speaks("http", "db", "something-else")
            .Entry("service-splitter", "db", "'Splits':[{'Weight':95.5,'Service':'something-else'},{'Weight':4.5,'Service':'db'}]")
            .Resolver("db", """
                'LoadBalancer':{'Policy':'ring_hash','RingHashConfig':{'MinimumRingSize':20,'MaximumRingSize':30},'HashPolicies':[
                {'Field':'cookie','FieldValue':'chocolate-chip','Terminal':true},
                {'Field':'cookie','FieldValue':'chocolate-chip','CookieConfig':{'Session':true}},{'Field':'header',
                'FieldValue':'x-user-id'},
                {'Field':'query_parameter','FieldValue':'my-pretty-param'},{'SourceIP':true,'Terminal':true}]}
                """),
        ["Upstreams/grpc-router"] = () => Sidecar().Speaks("grpc", "db", "prefix").Resolver("db", Slow).Entry("service-router", "db",
            "'Routes':[{'Match':{'HTTP':{'PathExact':'/fgrpc.PingServer/Ping'}},'Destination':{'Service':'prefix'}}]"),
        ["Upstreams/router"] = () => Sidecar("{'xds_fetch_timeout_ms':9999}").Speaks("http", "db", "old")
            .Entry("mesh", "mesh", "'ValidateClusters':true")
            .Resolver("old", "'LoadBalancer':{'Policy':'least_request','LeastRequestConfig':{'ChoiceCount':3}}")
            .Entry("service-splitter", "db",
                "'Splits':[{'Weight':90,'RequestHeaders':{'Set':{'x-leg':'new'}}},{'Weight':10,'Service':'old'}]")
            .Entry("service-router", "db", """
                'Routes':[{'Match':{'HTTP':{'PathPrefix':'/Old','CaseInsensitive':true}},'Destination':{'Service':'old',
                'PrefixRewrite':'/'}},
                {'Match':{'HTTP':{'PathRegex':'/v[12]','Methods':['GET','PUT'],'QueryParam':[{'Name':'a','Present':true},{'Name':'b',
                'Regex':'x+'}],
                'Header':[{'Name':'x-a','Present':true,'Invert':true},{'Name':'x-b','Suffix':'z'}]}},
                'Destination':{'Service':'old','RequestTimeout':'1.5s','IdleTimeout':'-1s','NumRetries':15,'RetryOn':['reset'],
                'RetryOnConnectFailure':true,'RetryOnStatusCodes':[401,409],
                'RequestHeaders':{'Add':{'x-ip':'%DOWNSTREAM_REMOTE_ADDRESS%','x-part':'5%'},'Remove':['x-c']},
                'ResponseHeaders':{'Set':{'x-d':'e'}}}}]
                """),

        ["Transparent/defaults"] = () => Sidecar().Transparent(),
        ["Transparent/service"] = () => CallingGoogle(),
        ["Transparent/http"] = () => CallingGoogle().Speaks("http", "google"),
        ["Transparent/mesh-only"] = () => CallingGoogle().Entry("mesh", "mesh", "'TransparentProxy':{'MeshDestinationsOnly':true}"),
        ["Transparent/redirect"] = () => CallingGoogle().Speaks("http", "google", "db").Resolver("google", "'Redirect':{'Service':'db'}"),
        ["Transparent/permissive"] = () => Sidecar().Transparent().Entry("service-defaults", "web", "'MutualTLSMode':'permissive'"),
        ["Transparent/directly"] = () => Sidecar().Transparent().InMesh("kafka", "9.9.9.9").Intentions(WebAllowed, "kafka")
            .Entry("service-defaults", "kafka", "'TransparentProxy':{'DialedDirectly':true}"),
        ["Transparent/directly-two"] = () => Sidecar().Transparent().InMesh("kafka", "9.9.9.9", "9.9.9.10").Intentions(WebAllowed, "kafka")
            .Entry("service-defaults", "kafka", "'TransparentProxy':{'DialedDirectly':true}"),
        ["Transparent/peer"] = () => Sidecar().Transparent().Peered("tcp", "db"),
        ["Transparent/destinations"] = () => Destinations("tcp"),
        ["Transparent/destinations-http"] = () => Destinations("http"),
    };

    /// <summary>A sidecar whose only intention asks for a token of a provider.</summary>
    public static Scene WithToken(string okta) => Sidecar(Http).Entry("jwt-provider", "okta", okta).Entry("service-intentions", "web",
        $"'JWT':{{'Providers':[{{'Name':'okta','VerifyClaims':[{{'Path':['roles'],'Value':'testing'}}]}}]}},'Sources':[{WebAllowed}]");

    public static Scene Calling(params ServiceUpstream[] upstreams) => Sidecar().Proxy(proxy => proxy with { Upstreams = upstreams });

    public static Scene Destinations(string protocol) => Sidecar().Transparent()
        .Entry("mesh", "mesh", "'TransparentProxy':{'MeshDestinationsOnly':true}")
        .Entry("service-defaults", "google",
            $"'Protocol':'{protocol}','Destination':{{'Addresses':['www.google.com','api.google.com'],'Port':443}}")
        .Entry("service-defaults", "kafka",
            $"'Protocol':'{protocol}','Destination':{{'Addresses':['192.168.2.1','192.168.2.2'],'Port':9093}}")
        .Intentions(WebAllowed, "google").Intentions(WebAllowed, "kafka")
        .Entry("terminating-gateway", "out", "'Services':[{'Name':'google'},{'Name':'kafka'}]")
        .With(["172.168.0.1"], new() { Kind = ServiceKinds.TerminatingGateway, Id = "out", Name = "out", Port = 8443 });

    private static Scene CallingGoogle() => Sidecar().Transparent().InMesh("google", "9.9.9.9").Intentions(WebAllowed, "google");

    private static Scene Exposing(params ExposePath[] paths) =>
        Calling().Proxy(proxy => proxy with { ExposePaths = paths }).Registered(proxy => proxy with { Address = "1.2.3.4", Port = 8080 });

    private static Scene Logging(string more) => Sidecar().Entry("proxy-defaults", "global", $"'AccessLogs':{{'Enabled':true{more}}}");

    private static Scene BehindGateway(string protocol) => Sidecar()
        .Entry("service-defaults", "db", $"'Protocol':'{protocol}','MeshGateway':{{'Mode':'remote'}}")
        .Entry("service-defaults", "web", "'MaxInboundConnections':5000")
        .Resolver("db", "'Redirect':{'Datacenter':'dc2'}");

    private static Scene FailingOver(string mode) => Sidecar().Entry("service-defaults", "db", $"'MeshGateway':{{'Mode':'{mode}'}}")
        .Resolver("db", Slow + ",'Failover':{'*':{'Datacenters':['dc2']}}");

    /// <summary>Gives web two ports, and lets it call the port admin of db, which one more sidecar has.</summary>
    private static Scene WithPorts(Scene scene) => scene.With(["10.10.1.3"], new ServiceRecord
    {
        Kind = ServiceKinds.ConnectProxy,
        Id = "db",
        Name = "db-sidecar-proxy",
        Port = 8080,
        Proxy = new ServiceProxy { DestinationServiceName = "db", LocalServicePorts = [new("admin", 5433, true)] },
    }).Proxy(static proxy => proxy with
    {
        LocalServicePorts = [new("http", 8080, true), new("Metrics", 9090, false)],
        Upstreams = [new() { DestinationName = "db", DestinationPort = "admin", LocalBindPort = 9192 }],
    });
}
