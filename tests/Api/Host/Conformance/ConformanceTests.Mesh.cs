namespace Praetor.Tests.Host.Conformance;

/// <summary>Every endpoint of the mesh and of the web UI.</summary>
public sealed partial class ConformanceTests
{
    /// <summary>As <see cref="AgentTable"/>.</summary>
    private const string MeshTable = """
        # config entries
        PUT /v1/config|{"Kind": "service-defaults", "Name": "conf-web", "Protocol": "http"}|200|=true
        PUT /v1/config|{"Kind": "x"}|400|Request decoding failed: invalid config entry kind: x
        GET /v1/config/service-defaults/conf-web||200|{"Kind":"service-defaults","Name":"conf-web","Protocol":"http"
        GET /v1/config/service-defaults/none||404|Config entry not found for "service-defaults" / "none"
        DELETE /v1/config/service-defaults/conf-web||200|={}
        GET /v1/exported-services||200|=[]
        # certificates
        GET /v1/connect/ca/roots||200|{"ActiveRootID":"
        GET /v1/connect/ca/configuration||200|{"Provider":"consul"
        PUT /v1/connect/ca/configuration|{"Provider": "x"}|500|could not initialize provider: unknown CA provider "x"
        DELETE /v1/connect/ca/trust||200|=
        GET /v1/agent/connect/ca/roots||200|{"ActiveRootID":"
        GET /v1/agent/connect/ca/leaf/conf-web||200|{"SerialNumber":"
        # intentions
        GET /v1/connect/intentions||200|=[]
        GET /v1/connect/intentions/00000000-0000-0000-0000-000000000000||404|Intention not found
        PUT /v1/connect/intentions/00000000-0000-0000-0000-000000000000|{"SourceName": "a", "DestinationName": "b", "SourceType": "consul", "Action": "allow"}|500|Cannot modify non-existent intention
        DELETE /v1/connect/intentions/00000000-0000-0000-0000-000000000000||500|Cannot delete non-existent intention
        POST /v1/connect/intentions|{"SourceName": "a", "DestinationName": "c", "SourceType": "consul", "Action": "allow"}|200|{"ID":"
        PUT /v1/connect/intentions/exact?source=a&destination=b|{"Action": "deny"}|200|=true
        GET /v1/connect/intentions/exact?source=a&destination=b||200|{"SourceNS":"default","SourceName":"a"
        GET /v1/connect/intentions/check?source=a&destination=b||200|={"Allowed":false}
        GET /v1/connect/intentions/match?by=destination&name=none||200|={"none":null}
        POST /v1/agent/connect/authorize|{"Target": "b", "ClientCertURI": "spiffe://x.consul/ns/default/dc/dc1/svc/a"}|200|{"Authorized":false
        DELETE /v1/connect/intentions/exact?source=a&destination=b||200|=true
        # chains and plans
        GET /v1/discovery-chain/conf-web||200|{"Chain":{"ServiceName":"conf-web"
        POST /v1/discovery-chain/conf-web|{}|200|{"Chain":{"ServiceName":"conf-web"
        GET /v1/internal/mesh/explain?source=a&destination=b||200|{
        GET /v1/internal/mesh/live/none||200|[]
        GET /v1/internal/mesh/holders||200|{"Proxies":[
        GET /v1/internal/mesh/pinned||200|{"Envoys":[]
        GET /v1/internal/mesh/traffic/none||200|[]
        GET /v1/internal/mesh/calls||200|[
        GET /v1/internal/mesh/troubles||200|{"Troubles":
        GET /v1/internal/mesh/node/none||200|{"Address":
        PUT /v1/internal/mesh/node/none?metrics-port=1||404|
        GET /v1/internal/mesh/access/sweb||200|{"Services":
        GET /v1/internal/mesh/mark/none?subject=sweb||200|{"Digests":
        PUT /v1/internal/mesh/mark/none|{"Mark":"0123456789abcdef.0123456789abcdef.sweb/"}|200|{"Verdict":"Unknown"}
        PUT /v1/internal/mesh/envoy/none|{}|404|
        PUT /v1/internal/mesh/report/none|{}|404|
        GET /v1/internal/mesh/plan/none||404|
        # the web UI
        GET /v1/internal/ui/changes||200|{"changes":[
        GET /v1/internal/ui/fields?kind=service-splitter||200|{"Splits":[{"Weight":"number",
        POST /v1/internal/ui/check?as=hcl|a = 1|200|=[]
        GET /v1/internal/ui/kv/none||200|={"rows":[],"more":false}
        GET /v1/internal/ui/search?q=conf||200|{"matches":[
        """;
}
