using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Tests.Manual;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>Every endpoint of a server that denies by default, without a token (acl 5, 7).</summary>
[Essential]
public sealed class RouteRightsTests
{
    /// <summary>In everything that is stored, but for what a request has to name: that is called <c>named</c>.</summary>
    private const string Secret = "marked";

    /// <summary>
    /// Route | rest of the path, or parameters | body | answer. An answer is a missing right with its name, or a status with the whole body; <c>*</c> stands for any text.
    /// </summary>
    private const string Rows = """
        PUT /v1/acl/auth-method||{"Name":"x","Type":"jwt"}|acl:write
        GET /v1/acl/auth-method/{rest}|named||acl:read
        PUT /v1/acl/auth-method/{rest}|named|{"Type":"jwt"}|acl:write
        DELETE /v1/acl/auth-method/{rest}|named||acl:write
        GET /v1/acl/auth-methods|||acl:read
        PUT /v1/acl/binding-rule||{"AuthMethod":"x"}|acl:write
        GET /v1/acl/binding-rule/{rest}|named||acl:read
        PUT /v1/acl/binding-rule/{rest}|named|{}|acl:write
        DELETE /v1/acl/binding-rule/{rest}|named||acl:write
        GET /v1/acl/binding-rules|||acl:read
        PUT /v1/acl/bootstrap|||403 Permission denied: ACL bootstrap no longer allowed (reset index: *
        POST /v1/acl/explain||{"Resource":"key","Segment":"a","Access":"read"}|200 {"Allow":false*
        POST /v1/acl/login||{"AuthMethod":"x","BearerToken":"y"}|403 ACL not found: auth method "x" not found
        POST /v1/acl/login/explain||{"AuthMethod":"named","Claims":{}}|acl:read
        POST /v1/acl/logout|||401 Supplied token does not exist
        GET /v1/acl/policies|||acl:read
        PUT /v1/acl/policy||{"Name":"x"}|acl:write
        GET /v1/acl/policy/{rest}|{policy}||acl:read
        PUT /v1/acl/policy/{rest}|{policy}|{"Name":"x"}|acl:write
        DELETE /v1/acl/policy/{rest}|{policy}||acl:write
        GET /v1/acl/policy/name/{rest}|named||acl:read
        GET /v1/acl/replication|||200 *
        PUT /v1/acl/role||{"Name":"x"}|acl:write
        GET /v1/acl/role/{rest}|{role}||acl:read
        PUT /v1/acl/role/{rest}|{role}|{"Name":"x"}|acl:write
        DELETE /v1/acl/role/{rest}|{role}||acl:write
        GET /v1/acl/role/name/{rest}|named||acl:read
        GET /v1/acl/roles|||acl:read
        GET /v1/acl/templated-policies|||acl:read
        GET /v1/acl/templated-policy/name/{rest}|builtin/service||acl:read
        POST /v1/acl/templated-policy/preview/{rest}|builtin/service|{"Name":"x"}|acl:read
        PUT /v1/acl/token||{}|acl:write
        GET /v1/acl/token/{rest}|00000000-0000-0000-0000-000000000002||acl:read
        PUT /v1/acl/token/{rest}|00000000-0000-0000-0000-000000000002|{}|acl:write
        DELETE /v1/acl/token/{rest}|00000000-0000-0000-0000-000000000002||acl:write
        GET /v1/acl/token/self|||403 token does not exist: ACL not found
        GET /v1/acl/tokens|||acl:read
        PUT /v1/agent/check/deregister/{rest}|named||service:write named
        PUT /v1/agent/check/fail/{rest}|named||service:write named
        PUT /v1/agent/check/pass/{rest}|named||service:write named
        PUT /v1/agent/check/register||{"Name":"x","TTL":"10s"}|node:write s1
        PUT /v1/agent/check/update/{rest}|named|{"Status":"passing"}|service:write named
        PUT /v1/agent/check/warn/{rest}|named||service:write named
        GET /v1/agent/checks|||200 {}
        GET /v1/internal/ui/local-checks|||200 {}
        POST /v1/agent/connect/authorize||{"Target":"named","ClientCertURI":"spiffe://x.consul/ns/default/dc/dc1/svc/web"}|service:write named
        GET /v1/agent/connect/ca/leaf/{rest}|named||service:write named
        GET /v1/agent/connect/ca/roots|||200 {"ActiveRootID":*
        PUT /v1/agent/force-leave/{rest}|named||operator:write
        GET /v1/agent/health/service/id/{rest}|named||service:read named
        GET /v1/agent/health/service/name/{rest}|named||service:read named
        GET /v1/agent/host|||operator:read
        PUT /v1/agent/join/{rest}|127.0.0.1||agent:write s1
        PUT /v1/agent/leave|||agent:write s1
        PUT /v1/agent/maintenance|?enable=true||node:write s1
        GET /v1/agent/members|||200 []
        GET /v1/agent/metrics|||agent:read s1
        GET /v1/agent/metrics/stream|||agent:read s1
        GET /v1/internal/ui/metrics-history|||agent:read s1
        GET /v1/agent/monitor|||agent:read s1
        PUT /v1/agent/reload|||agent:write s1
        GET /v1/agent/self|||agent:read s1
        GET /v1/agent/service/{rest}|named||service:read named
        PUT /v1/agent/service/deregister/{rest}|named||service:write named
        PUT /v1/agent/service/maintenance/{rest}|named?enable=true||service:write named
        PUT /v1/agent/service/register||{"Name":"x"}|service:write x
        GET /v1/agent/services|||200 {}
        PUT /v1/agent/token/{rest}|default|{"Token":"x"}|agent:write s1
        GET /v1/agent/version|||200 *
        GET /v1/agent/ready|||200 *
        GET /v1/agent/live|||200 *
        GET /v1/catalog/connect/{rest}|named||200 []
        GET /v1/catalog/datacenters|||200 ["dc1"]
        PUT /v1/catalog/deregister||{"Node":"named"}|node:write named
        GET /v1/catalog/gateway-services/{rest}|named||service:read named
        GET /v1/catalog/node-services/{rest}|named||200 {"Node":null,"Services":null}
        GET /v1/catalog/node/{rest}|named||200 null
        GET /v1/catalog/nodes|||200 []
        PUT /v1/catalog/register||{"Node":"x","Address":"a"}|node:write x
        GET /v1/catalog/service/{rest}|named||200 []
        GET /v1/catalog/services|||200 {}
        PUT /v1/config||{"Kind":"service-defaults","Name":"named"}|service:write named
        GET /v1/config/{rest}|service-defaults/named||service:read named
        DELETE /v1/config/{rest}|service-defaults/named||service:write named
        GET /v1/connect/intentions|||200 []
        POST /v1/connect/intentions||{"SourceName":"caller","DestinationName":"named","Action":"allow"}|403 Permission denied
        GET /v1/connect/intentions/{rest}|{intention}||403 Permission denied
        PUT /v1/connect/intentions/{rest}|{intention}|{"SourceName":"caller","DestinationName":"named","Action":"allow"}|403 Permission denied
        DELETE /v1/connect/intentions/{rest}|{intention}||403 Permission denied
        GET /v1/connect/intentions/check|?source=caller&destination=named||service:read named
        GET /v1/connect/intentions/exact|?source=caller&destination=named||403 Permission denied
        PUT /v1/connect/intentions/exact|?source=caller&destination=named|{"Action":"allow"}|403 Permission denied
        DELETE /v1/connect/intentions/exact|?source=caller&destination=named||403 Permission denied
        GET /v1/connect/intentions/match|?by=destination&name=named||intention:read named
        GET /v1/connect/ca/configuration|||operator:write
        PUT /v1/connect/ca/configuration||{"Provider":"consul"}|operator:write
        DELETE /v1/connect/ca/trust|||operator:write
        GET /v1/connect/ca/roots|||200 *
        GET /v1/coordinate/datacenters|||200 *
        GET /v1/coordinate/node/{rest}|named||node:read named
        GET /v1/coordinate/nodes|||200 []
        PUT /v1/coordinate/update||{coordinate}|node:write named
        GET /v1/discovery-chain/{rest}|named||service:read named
        POST /v1/discovery-chain/{rest}|named|{}|service:read named
        PUT /v1/event/fire/{rest}|x||403 Permission denied
        GET /v1/event/list|||200 []
        GET /v1/exported-services|||mesh:read
        GET /v1/health/checks/{rest}|named||200 []
        GET /v1/health/connect/{rest}|named||403 Permission denied
        GET /v1/health/ingress/{rest}|named||403 Permission denied
        GET /v1/health/node/{rest}|named||200 []
        GET /v1/health/service/{rest}|named||200 []
        GET /v1/health/metrics|||200 # HELP consul_service_instances *
        GET /v1/health/services|||200 []
        GET /v1/health/state/{rest}|any||200 []
        POST /v1/internal/acl/authorize||[{"Resource":"key","Segment":"a","Access":"read"}]|200 [{"Resource":"key","Segment":"a","Access":"read","Allow":false}]
        PUT /v1/internal/connect/sign||{csr}|service:write named
        GET /v1/internal/mesh/explain|?source=named&destination=x||service:read named
        GET /v1/internal/mesh/live/{rest}|named||service:read named
        GET /v1/internal/mesh/pinned|||operator:read
        GET /v1/internal/mesh/holders|||acl:read
        GET /v1/internal/mesh/traffic/{rest}|named||service:read named
        GET /v1/internal/mesh/calls|||200 []*
        GET /v1/internal/mesh/troubles|||200 {"Troubles":[],"More":0}*
        GET /v1/internal/mesh/node/{rest}|named||200 {"Address":*
        PUT /v1/internal/mesh/node/{rest}|named?metrics-port=1||service:write any service
        GET /v1/internal/mesh/access/{rest}|snamed||200 {"Hidden":true,"Services":[]}*
        GET /v1/internal/mesh/mark/{rest}|proxy?subject=snamed||service:write named
        PUT /v1/internal/mesh/mark/{rest}|proxy|{"Mark":"0123456789abcdef.0123456789abcdef.snamed/"}|200 {"Verdict":"Unknown"}*
        PUT /v1/internal/mesh/envoy/{rest}|proxy?node=named|{}|service:write any service
        PUT /v1/internal/mesh/report/{rest}|proxy?node=named|{}|service:write any service
        GET /v1/internal/mesh/plan/{rest}|proxy?node=named||service:write any service
        PUT /v1/internal/service-virtual-ip||{"Service":"named","ManualVIPs":["10.0.0.1"]}|mesh:write
        GET /v1/internal/ui/catalog-overview|||403 Permission denied: token with AccessorID '' lacks permission 'operator:read'
        GET /v1/internal/ui/changes|||200 {"changes":[]}
        GET /v1/internal/ui/fields|?kind=x||400 kind must be a kind of config entry
        POST /v1/internal/ui/check|?as=hcl|a = 1|200 []
        GET /v1/internal/ui/exported-services|?peer=x||200 []
        GET /v1/internal/ui/gateway-intentions/{rest}|named||service:read named
        GET /v1/internal/ui/gateway-services-nodes/{rest}|named||service:read named
        GET /v1/internal/ui/kv/{rest}|||200 {"rows":[],"more":false}
        GET /v1/internal/ui/live|?topic=x||400 Unknown topic: x
        GET /v1/internal/ui/metrics-proxy/{rest}|x||node:read all nodes
        GET /v1/internal/ui/node/{rest}|named||404 
        GET /v1/internal/ui/nodes|||200 []
        GET /v1/internal/ui/resolve|?name=named.service.consul&type=SRV||200 {"recursors":false,"code":"NXDOMAIN","flags":["aa"],"ttl":0,"answers":[],*
        GET /v1/internal/ui/search|?q=a&in=services,nodes,keys,values,intentions,config,tokens||200 {"matches":[],"more":false}
        GET /v1/internal/ui/service-topology/{rest}|named?kind=||service:read named
        GET /v1/internal/ui/services|||200 []
        GET /v1/kv/{rest}|named||key:read named
        PUT /v1/kv/{rest}|named|x|key:write named
        DELETE /v1/kv/{rest}|named||key:write named
        GET /v1/openapi.json|||200 *
        GET /v1/operator/move|||operator:read
        PUT /v1/operator/move/start|||operator:write
        PUT /v1/operator/move/rehearse|||operator:write
        PUT /v1/operator/move/switch|||operator:write
        PUT /v1/operator/move/finish|||operator:write
        GET /v1/operator/move/ui/{rest}|||200 *
        GET /v1/operator/autopilot/configuration|||operator:read
        PUT /v1/operator/autopilot/configuration||{}|operator:write
        GET /v1/operator/autopilot/health|||operator:read
        GET /v1/operator/autopilot/state|||operator:read
        GET /v1/operator/keyring|||keyring:read
        POST /v1/operator/keyring||{"Key":"x"}|keyring:write
        PUT /v1/operator/keyring||{"Key":"x"}|keyring:write
        DELETE /v1/operator/keyring||{"Key":"x"}|keyring:write
        GET /v1/internal/keyring|||keyring:read
        POST /v1/internal/keyring||{"Key":"x"}|keyring:write
        PUT /v1/internal/keyring||{"Key":"x"}|keyring:write
        DELETE /v1/internal/keyring||{"Key":"x"}|keyring:write
        GET /v1/operator/raft/configuration|||operator:read
        DELETE /v1/operator/raft/peer|?id=x||operator:write
        POST /v1/operator/raft/transfer-leader|||operator:write
        GET /v1/operator/usage|||operator:read
        GET /v1/agent/top|||operator:read
        GET /v1/operator/doctor|||operator:read
        GET /v1/operator/top|||operator:read
        GET /v1/operator/kv-replication|||operator:read
        GET /v1/operator/state|||operator:read
        POST /v1/operator/state/heal|||operator:write
        POST /v1/operator/state/release|||operator:write
        GET /v1/operator/features|||operator:read
        GET /v1/operator/feature/{rest}|localized-dns||operator:read
        PUT /v1/operator/feature/{rest}|localized-dns|{}|operator:write
        GET /v1/internal/members|||200 []
        GET /v1/internal/rpc/methods|||operator:read
        GET /v1/imported-services|||mesh:read
        GET /v1/internal/federation-states|||operator:read
        GET /v1/internal/federation-states/mesh-gateways|||200 {}
        GET /v1/internal/federation-state/{rest}|dc1||operator:read
        GET /v1/peering/{rest}|named||peering:read
        DELETE /v1/peering/{rest}|named||peering:write
        POST /v1/peering/establish||{"PeerName":"x","PeeringToken":"y"}|peering:write
        POST /v1/peering/token||{"PeerName":"x"}|peering:write
        GET /v1/peerings|||peering:read
        GET /v1/query|||200 []
        POST /v1/query||{"Name":"x","Service":{"Service":"x"}}|query:write x
        GET /v1/query/{rest}|{query}||403 Permission denied
        PUT /v1/query/{rest}|{query}|{"Name":"x","Service":{"Service":"x"}}|query:write x
        DELETE /v1/query/{rest}|{query}||query:write named
        PUT /v1/session/create||{}|session:write s1
        PUT /v1/session/destroy/{rest}|{session}||session:write named
        GET /v1/session/info/{rest}|{session}||200 []
        GET /v1/session/list|||200 []
        GET /v1/session/node/{rest}|named||200 []
        PUT /v1/session/renew/{rest}|{session}||session:write named
        GET /v1/snapshot|||acl:write
        PUT /v1/snapshot||x|acl:write
        GET /v1/status/leader|||200 *
        GET /v1/status/peers|||200 *
        PUT /v1/txn||[{"KV":{"Verb":"get","Key":"named"}},{"Node":{"Verb":"get","Node":{"Node":"named"}}}]|409 {"Results":null,"Errors":[{"OpIndex":1,"What":"node \"named\" doesn't exist"}],"Index":1,"LastContact":0,"KnownLeader":true,"ConsistencyLevel":"","NotModified":false,"Backend":0,"ResultsFilteredByACLs":false}
        GET /v1/watch|?type=key&key=named||key:read named
        """;

    private const string Coordinate = """{"Node":"named","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}}""";

    [Fact]
    public async Task Every_endpoint_answers_without_a_token_as_the_reference_says_and_tells_nothing_that_is_stored()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync("""{"ui_config": {"enabled": true, "metrics_provider": "prometheus", "metrics_proxy": {"base_url": "http://127.0.0.1:1"}}}""");
        Dictionary<string, string> ids = await StoreAsync(agent);
        Dictionary<string, string[]> rows = Rows.Split('\n').Select(static line => line.Split('|')).ToDictionary(static row => row[0]);
        var wrong = new List<string>();

        foreach (string route in await RoutesAsync(agent))
        {
            if (!rows.TryGetValue(route, out string[]? row))
                wrong.Add($"{route}: has no row in this test");
            else if (await FaultAsync(agent, row, ids) is { } fault)
                wrong.Add($"{route}: {fault}");
            else if (!IsDescribed(route.Replace(ApiContract.Rest, row[1], StringComparison.Ordinal), row[3]))
                wrong.Add($"{route}: api/Manual/Generator/operations.txt states other rights than {row[3]}");
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>One object of each kind. Returns the ids that the server has chosen.</summary>
    private static async Task<Dictionary<string, string>> StoreAsync(GuardedAgent agent)
    {
        await agent.StoreAsync("PUT", "/v1/kv/named", Secret);
        await agent.StoreAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node":"named","Address":"{{{Secret}}}","NodeMeta":{"a":"{{{Secret}}}"},"Service":{"Service":"named","Tags":["{{{Secret}}}"]},"Check":{"CheckID":"{{{Secret}}}","Name":"{{{Secret}}}","Status":"passing"}}
            """);
        await agent.StoreAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node":"named","SkipNodeUpdate":true,"Service":{"Kind":"connect-proxy","ID":"proxy","Service":"named-proxy","Port":1,"Meta":{"a":"{{{Secret}}}"},"Proxy":{"DestinationServiceName":"named"} } }
            """);
        await agent.StoreAsync("PUT", "/v1/agent/service/register", $$$"""{"Name":"named","Tags":["{{{Secret}}}"],"Check":{"CheckID":"named","Name":"{{{Secret}}}","TTL":"1h"}}""");
        await agent.StoreAsync("PUT", "/v1/config", $$$"""{"Kind":"service-defaults","Name":"named","Meta":{"a":"{{{Secret}}}"}}""");
        await agent.StoreAsync("PUT", "/v1/coordinate/update", Coordinate);
        await agent.StoreAsync("PUT", $"/v1/event/fire/{Secret}", Secret);
        await agent.Server.UntilAsync(async () => (await agent.SendAsync("", "GET", "/v1/connect/ca/roots")).Status == 200, "a certificate authority");
        await agent.Server.UntilAsync(async () => (await agent.SendAsync("", "GET", "/v1/agent/ready")).Status == 200, "readiness");
        return new Dictionary<string, string>
        {
            ["{csr}"] = PemEncoding.WriteString("CERTIFICATE REQUEST", TestAuthority.Csr("spiffe://x.consul/ns/default/dc/dc1/svc/named")),
            ["{coordinate}"] = Coordinate,
            ["{session}"] = await agent.StoreAsync("PUT", "/v1/session/create", $$$"""{"Node":"named","Name":"{{{Secret}}}","Checks":[]}"""),
            ["{query}"] = await agent.StoreAsync("POST", "/v1/query", $$$"""{"Name":"named","Token":"{{{Secret}}}","Service":{"Service":"{{{Secret}}}"}}"""),
            ["{intention}"] = await agent.StoreAsync("POST", "/v1/connect/intentions", $$$"""{"SourceName":"caller","DestinationName":"named","Action":"allow","Description":"{{{Secret}}}"}"""),
            ["{policy}"] = await agent.StoreAsync("PUT", "/v1/acl/policy", $$$"""{"Name":"named","Description":"{{{Secret}}}"}"""),
            ["{role}"] = await agent.StoreAsync("PUT", "/v1/acl/role", $$$"""{"Name":"named","Description":"{{{Secret}}}"}"""),
        };
    }

    private static async Task<string[]> RoutesAsync(GuardedAgent agent) =>
        [.. ApiContract.RoutesOf(await agent.Server.JsonAsync("/v1/openapi.json")).Select(static route => $"{route.Method} {route.Path}")];

    /// <summary>What is wrong with an answer; null if nothing is.</summary>
    private static async Task<string?> FaultAsync(GuardedAgent agent, string[] row, Dictionary<string, string> ids)
    {
        string method = row[0].Split(' ')[0], path = row[0].Split(' ')[1], rest = Filled(row[1], ids), body = Filled(row[2], ids);
        Reply reply = await agent.SendAsync("", method, path.Contains("{rest}", StringComparison.Ordinal) ? path.Replace("{rest}", rest, StringComparison.Ordinal) : path + rest, method == "GET" ? null : body);
        string expected = char.IsAsciiDigit(row[3][0]) ? row[3] : $"403 {Denial(row[3])}";
        string answer = $"{reply.Status} {reply.Body}";
        // This text is fixed, and its descriptions happen to have the words that mark what is stored.
        if (path == "/v1/openapi.json")
            answer = $"{reply.Status} ";
        bool isExact = !expected.EndsWith('*');
        if (isExact ? answer != expected : !answer.StartsWith(expected[..^1], StringComparison.Ordinal) || answer.Contains("named", StringComparison.Ordinal))
            return $"answered {answer}, not {expected}";
        if (answer.Contains(Secret, StringComparison.Ordinal) || answer.Contains(Convert.ToBase64String("marked"u8), StringComparison.Ordinal))
            return $"tells a secret: {answer}";
        return reply.Header("X-Consul-Results-Filtered-By-ACLs") is null ? null : "reports to a caller without a token that something was left out";
    }

    /// <summary>The OpenAPI document must name the right that a refusal names, and none for a route that answers without a token.</summary>
    private static bool IsDescribed(string route, string answer)
    {
        JsonElement operation = ApiContract.Find(route.Split(' ')[0], route.Split(' ')[1])!.Description;
        string[] rights = [.. ApiContract.Values(operation, "security").SelectMany(static each => ApiContract.Values(each, "token"))
            .Select(static right => right.GetString()!)];
        return answer.Split(' ')[0] switch
        {
            "200" => rights.Length == 0,
            "403" when answer == "403 Permission denied" => rights.Length > 0,
            var first => char.IsAsciiDigit(first[0]) || rights.Contains(first),
        };
    }

    private static string Filled(string text, Dictionary<string, string> ids) => ids.GetValueOrDefault(text, text);

    /// <summary>The refusal of the anonymous token, for a right such as <c>key:read app/a</c>.</summary>
    private static string Denial(string right)
    {
        string[] parts = right.Split(' ', 2);
        string name = parts.Length > 1 ? $" on {JsonSerializer.Serialize(parts[1])}" : "";
        return $"Permission denied: anonymous token lacks permission '{parts[0]}'{name}. The anonymous token is used implicitly when a request does not specify a token.";
    }
}
