using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Mesh.Plans;
using static Praetor.Tests.Grpc.Xds.Scene;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Situations of gateways, by the folder and the name of their golden files.</summary>
internal static class GatewayScenes
{
    private const string ToService = "'Rules':[{'Services':[{'Name':'service'}]}]";
    private const string Db = "'Listeners':[{'Port':8080,'Protocol':'tcp','Services':[{'Name':'db'}]}]";
    private const string Subsets = "'Subsets':{'v1':{'Filter':'Service.Meta.version == 1'},'v2':{'OnlyPassing':true}}";
    private const string KeepAlive = """
        {'envoy_gateway_remote_tcp_enable_keepalive':true,'envoy_gateway_remote_tcp_keepalive_time':120,
        'envoy_gateway_remote_tcp_keepalive_interval':60,'envoy_gateway_remote_tcp_keepalive_probes':7}
        """;

    public static Dictionary<string, Func<Scene>> All { get; } = new()
    {
        ["Ingress/defaults"] = () => Ingress(Db),
        ["Ingress/addresses"] = () => Ingress(Db, """
            {'envoy_gateway_no_default_bind':true,'envoy_gateway_bind_addresses':{'a':{'address':'10.0.0.1','port':1},
            'b':{'address':'172.16.0.1','port':1},'c':{'address':'8.8.8.8','port':1}}}
            """),
        ["Ingress/tls"] = () => Ingress("'TLS':{'Enabled':true}," + Db),
        ["Ingress/cipher-suites"] = () => Ingress($"'TLS':{{'Enabled':true,{SidecarScenes.Suites}}},{Db}"),
        ["Ingress/max-version"] = () => Ingress("'TLS':{'Enabled':true,'TLSMaxVersion':'TLSv1_2'}," + Db),
        ["Ingress/sds"] = () => Ingress("'TLS':{'SDS':{'ClusterName':'sds-cluster','CertResource':'cert-resource'}}," + Db),
        ["Ingress/sds-of-services"] = () => Ingress("""
            'Listeners':[{'Port':8080,'Protocol':'http','Services':[
            {'Name':'s1','Hosts':['s1.example.com'],'TLS':{'SDS':{'ClusterName':'sds-cluster-1','CertResource':'s1.example.com-cert'}}},
            {'Name':'s2','Hosts':['s2.example.com'],'TLS':{'SDS':{'ClusterName':'sds-cluster-2','CertResource':'s2.example.com-cert'}}}]}]
            """).Speaks("http"),
        ["Ingress/limits"] = () => Ingress("'Listeners':[{'Port':8080,'Protocol':'tcp','Services':[{'Name':'db','MaxConnections':4096}]}]")
            .Resolver("db", "'ConnectTimeout':'33s'"),
        ["Ingress/failover"] = () => Ingress(Db).InMesh("fail", "10.20.1.1", "10.20.1.2")
            .Resolver("db", "'ConnectTimeout':'33s','Failover':{'*':{'Service':'fail'}}"),
        ["Ingress/hosts"] = () => Ingress("""
            'Listeners':[{'Port':443,'Protocol':'http','Services':[{'Name':'baz'},{'Name':'qux'}]},{'Port':8080,'Protocol':'http',
            'Services':[{'Name':'foo','Hosts':['test1.example.com','test2.example.com','test2.example.com:8080']},{'Name':'bar'}]}]
            """).Speaks("http").Resolver("foo", "'ConnectTimeout':'22s','RequestTimeout':'22s'")
            .Resolver("bar", "'ConnectTimeout':'22s','RequestTimeout':'22s'"),
        ["Ingress/grpc"] = () => Ingress("""
            'Listeners':[{'Port':8080,'Protocol':'grpc','Services':[{'Name':'s1'}]},
            {'Port':8081,'Protocol':'grpc','TLS':{'Enabled':true,'TLSMinVersion':'TLSv1_2'},'Services':[{'Name':'s2'}]}]
            """).Speaks("grpc"),

        ["Api/defaults"] = () => Api("tcp", "", "'Services':[{'Name':'tcp-service'}]"),
        ["Api/certificate"] = () => Api("tcp", Certificates("inline-certificate/a"), "'Services':[{'Name':'service'}]"),
        ["Api/certificates"] = () =>
            Api("tcp", Certificates("inline-certificate/a", "inline-certificate/b"), "'Services':[{'Name':'service'}]"),
        ["Api/files"] = () =>
            Api("tcp", Certificates("file-system-certificate/f", "inline-certificate/a"), "'Services':[{'Name':'service'}]"),
        ["Api/filters"] = () => Api("http", "", """
            'Rules':[{'Services':[{'Name':'service'}],'Filters':{
            'Headers':[{'Add':{'X-Header-Add':'added'},'Set':{'X-Header-Set':'set'},'Remove':['X-Header-Remove']}],
            'RetryFilter':{'NumRetries':3,'RetryOn':['cancelled'],'RetryOnConnectFailure':true,'RetryOnStatusCodes':[500]},
            'TimeoutFilter':{'RequestTimeout':'30s','IdleTimeout':'30s'}}}]
            """),
        ["Api/no-trusted-proxies"] = () => Api("http", "", """
            'Rules':[{'Services':[{'Name':'service'}]},{'Matches':[{'Path':{'Match':'prefix','Value':'/own'}}],
            'Services':[{'Name':'service'}],'Filters':{'Headers':[{'Add':{'X-Forwarded-For':'%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'}}]}}]
            """).Entry("proxy-defaults", "global", "'Config':{'protocol':'http','trusted_proxies':[]}"),
        ["Api/hosts"] = () =>
            Api("http", "", "'Hostnames':['frontend.example.com','*.example.com'],'Rules':[{'Services':[{'Name':'frontend'}]}]"),
        ["Api/inverted"] = () => Api("http", "", """
            'Rules':[{'Matches':[{'Headers':[{'Name':'x-tier','Match':'exact','Value':'gold','Invert':true}]}],
            'Services':[{'Name':'old','Weight':0},{'Name':'new'}]}]
            """),
        ["Api/leaf"] = () =>
            Api("http", ",'MaxRequestHeadersKB':96", ToService, "'TLS':{'Enabled':true,'TLSMinVersion':'TLSv1_3'},"),
        ["Api/grpc"] = () => Api("grpc", Certificates("inline-certificate/a"), ToService),
        ["Api/sds"] = () => Api("http", ",'TLS':{'SDS':{'CertResource':'all'}}",
            "'Rules':[{'Services':[{'Name':'service','TLS':{'SDS':{'CertResource':'own'}}}]}]", "'TLS':{'SDS':{'ClusterName':'sds'}},"),
        ["Api/limits"] = () => Api("tcp", "", "'Services':[{'Name':'tcp-service','Limits':{'MaxConnections':7}}]", """
            'Defaults':{'MaxConnections':1,'MaxPendingRequests':2,
            'PassiveHealthCheck':{'Consecutive5xx':3,'ConsecutiveGatewayFailure':4,'EnforcingConsecutiveGatewayFailure':50}},
            """),
        ["Api/server-name"] = () => Api("http", "", ToService, config: "{'envoy_server_header_name':'door'}"),
        ["Api/server-hidden"] = () => Api("http", "", ToService, config: "{'envoy_suppress_envoy_headers':true}"),
        ["Api/tokens"] = () => Api("http", "", """
            'Rules':[{'Services':[{'Name':'open'}]},{'Matches':[{'Path':{'Match':'prefix','Value':'/admin'}}],'Services':[{'Name':'admin'}],
            'Filters':{'JWT':{'Providers':[{'Name':'okta','VerifyClaims':[{'Path':['role'],'Value':'admin'}]}]}}}]
            """).Entry("jwt-provider", "okta", "'Issuer':'okta'," + SidecarScenes.LocalKeys),

        ["Mesh/defaults"] = () => Mesh(),
        ["Mesh/no-services"] = () => Gateway(ServiceKinds.MeshGateway),
        ["Mesh/addresses"] = () => Mesh("{'envoy_gateway_bind_addresses':{'bar':{'address':'2001:db8::ff','port':9999}}}"),
        ["Mesh/subsets"] = () => Mesh().Resolver("bar", Subsets),
        ["Mesh/timeouts"] = () => Mesh().Resolver("bar", Subsets + ",'ConnectTimeout':'10s'"),
        ["Mesh/least-request"] = () =>
            Mesh().Resolver("bar", Subsets + ",'LoadBalancer':{'Policy':'least_request','LeastRequestConfig':{'ChoiceCount':5}}"),
        ["Mesh/hash"] = () => Mesh().Resolver("bar", Subsets + ",'LoadBalancer':{'Policy':'ring_hash'}"),
        ["Mesh/keepalive"] = () => Mesh(KeepAlive),
        ["Mesh/federation"] = () =>
            Mesh().Registered(own => own with { Meta = new Dictionary<string, string> { [ServerGateways.MetaKey] = "1" } })
            .With(["127.0.0.1"], new() { Id = "consul", Name = "consul", Port = 8300 }),
        ["Mesh/imports"] = () => Gateway(ServiceKinds.MeshGateway).Peered("tcp", "db"),
        ["Mesh/exports"] = () => Gateway(ServiceKinds.MeshGateway).InMesh("bar", "10.10.1.1").Exports("bar"),
        ["Mesh/exports-http"] = () => Gateway(ServiceKinds.MeshGateway).InMesh("bar", "10.10.1.1").Exports("bar").Speaks("http"),

        ["Terminating/defaults"] = () => Terminating(),
        ["Terminating/no-services"] = () => Gateway(ServiceKinds.TerminatingGateway),
        ["Terminating/server-names"] = () => Terminating(ofWeb: ",'SNI':'foo.com'"),
        ["Terminating/keepalive"] = () => Terminating(KeepAlive),
        ["Terminating/min-version"] = () => Terminating().Entry("mesh", "mesh", "'TLS':{'Incoming':{'TLSMinVersion':'TLSv1_3'}}"),
        ["Terminating/subsets"] = () => Terminating().Speaks("http", "web").Resolver("web", Subsets),
        ["Terminating/hash"] = () => Terminating().Speaks("http", "web").Resolver("web", Subsets + """
            ,'RequestTimeout':'200ms','LoadBalancer':{'Policy':'ring_hash','RingHashConfig':{'MinimumRingSize':20,'MaximumRingSize':50},
            'HashPolicies':[{'Field':'cookie','FieldValue':'chocolate-chip','Terminal':true},
            {'Field':'header','FieldValue':'x-user-id'},{'SourceIP':true,'Terminal':true}]}
            """),
        ["Terminating/http2"] = () => Terminating().Speaks("http2", "web"),
        ["Terminating/destinations"] = () => Gateway(ServiceKinds.TerminatingGateway)
            .Entry("service-defaults", "far", "'Destination':{'Addresses':['192.168.0.1','api.example.com'],'Port':80}")
            .Entry("terminating-gateway", "terminating-gateway", "'Services':[{'Name':'far'}]"),
    };

    private static Scene Ingress(string members, string config = "{}") =>
        Gateway(ServiceKinds.IngressGateway, config).InMesh("db", "10.10.1.1", "10.10.1.2")
            .Entry("ingress-gateway", "ingress-gateway", members);

    private static string Certificates(params string[] names) => $",'TLS':{{'Certificates':[{string.Join(',', names.Select(static name =>
        $"{{'Kind':'{name.Split('/')[0]}','Name':'{name.Split('/')[1]}'}}"))}]}}";

    public static Scene Api(string protocol, string tls, string route, string own = "", string config = "{}") =>
        Gateway(ServiceKinds.ApiGateway, config).Speaks(protocol)
        .Entry("inline-certificate", "a", "'Certificate':'a','PrivateKey':'a'")
        .Entry("inline-certificate", "b", "'Certificate':'b','PrivateKey':'b'")
        .Entry("file-system-certificate", "f", "'Certificate':'/f.crt','PrivateKey':'/f.key'")
        .Entry("api-gateway", "api-gateway", $"{own}'Listeners':[{{'Name':'l','Port':8080,'Protocol':'{protocol}'{tls}}}]")
        .Entry("bound-api-gateway", "api-gateway",
            $"'Listeners':[{{'Name':'l','Routes':[{{'Kind':'{RouteKind(protocol)}','Name':'r'}}]}}]")
        .Entry(RouteKind(protocol), "r", "'Parents':[{'Name':'api-gateway'}]," + route);

    private static string RouteKind(string protocol) => protocol == "tcp" ? "tcp-route" : "http-route";

    private static Scene Mesh(string config = "{}")
    {
        Scene scene = Gateway(ServiceKinds.MeshGateway, config).InMesh("foo", "172.16.1.3").InMesh("bar", "172.16.1.6");
        scene.Mesh.Federate("dc2", MeshState.Gateway(443) with { Address = "198.18.1.1", TaggedAddresses = null });
        scene.Mesh.Federate("dc4", MeshState.Gateway(443));
        return scene;
    }

    private static Scene Terminating(string config = "{}", string ofWeb = "") => Gateway(ServiceKinds.TerminatingGateway, config)
        .Outside("web", "10.10.1.1", "10.10.1.2").Outside("api", "api.altdomain").Outside("cache", "cache.mydomain")
        .Entry("terminating-gateway", "terminating-gateway", $$"""
            'Services':[{'Name':'web','CAFile':'ca.cert.pem'{{ofWeb}}},{'Name':'cache'},
            {'Name':'api','CAFile':'ca.cert.pem','CertFile':'api.cert.pem','KeyFile':'api.key.pem'}]
            """);
}
