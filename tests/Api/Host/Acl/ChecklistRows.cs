namespace Praetor.Tests.Host.Acl;

/// <summary>
/// The rows of the checklist (acl 12). A line with ":=" makes a token with these rules. Every other line is a request: token, method, target, body, status, texts of the answer
/// ("=" the whole answer, "!" not in it), and whether the answer says that something was left out. A DNS line has the expected code.
/// {at} is the agent that is asked, {a} and {b} are new UUIDs in each row.
/// </summary>
internal static class ChecklistRows
{
    public const string Deny = """
        # 2 what is missing
        root GET /v1/acl/policy/{a}||404|=Requested policy does not exist: ACL not found
        root GET /v1/acl/token/{a}||403|=token does not exist: ACL not found
        root DELETE /v1/acl/policy/{a}||404|=Cannot find policy to delete
        root DELETE /v1/acl/token/{a}||404|=Cannot find token to delete
        unknown DELETE /v1/acl/policy/{a}||404|=Cannot find policy to delete
        unknown DELETE /v1/acl/token/{a}||404|=Cannot find token to delete

        # 3 no token
        root PUT /v1/kv/x|1|200|=true
        - GET /v1/kv/x||403|=Permission denied: anonymous token lacks permission 'key:read' on "x". The anonymous token is used implicitly when a request does not specify a token.
        - GET /v1/kv/x?recurse||404|=|complete
        - GET /v1/catalog/nodes||200|=[]|complete
        - DNS s1.node.consul|NXDOMAIN

        # 4 a token that sees half of the nodes
        half := node "s1" { policy = "read" }
        half GET /v1/catalog/nodes||200|"Node":"s1" & !"Node":"c1"|filtered
        half GET /v1/agent/members||200|"Name":"s1" & !"Name":"c1"|filtered
        root GET /v1/catalog/nodes||200|"Node":"s1" & "Node":"c1"|complete

        # 4 in DNS. The hidden node is s1, because the name c1 is also a prefix of one random node id in 256.
        other := node "c1" { policy = "read" }
        other DNS c1.node.consul|NOERROR
        other DNS s1.node.consul|NXDOMAIN

        # 5 an exact rule inside a prefix rule
        keys := key "foo" { policy = "read" } key_prefix "" { policy = "write" }
        keys PUT /v1/kv/foo|1|403|'key:write' on "foo"
        keys PUT /v1/kv/bar|1|200|=true
        keys DELETE /v1/kv/f?recurse||403|'key:write' on "f"
        keys DELETE /v1/kv/b?recurse||200|=true

        # 6 two policies on one label
        denied := key "k" { policy = "deny" } ++ key "k" { policy = "write" }
        denied PUT /v1/kv/k|1|403|'key:write' on "k"
        denied GET /v1/kv/k||403|'key:read' on "k"
        listed := key_prefix "l" { policy = "list" } ++ key_prefix "l" { policy = "read" }
        listed POST /v1/internal/acl/authorize|[{"Resource":"key","Segment":"l","Access":"list"}]|200|"Allow":true
        listed PUT /v1/kv/l|1|403|'key:write' on "l"

        # 8 rules
        root PUT /v1/acl/policy|{"Name":"unknown-{at}","Rules":"foo = \"bar\""}|200|"ID"
        root PUT /v1/acl/policy|{"Name":"hcl-{at}","Rules":"acl = \"read\"\nacl = \"write\""}|500|=Failed to parse ACL rules: The argument "acl" at 2:1 was already set. Each argument can only be defined once
        root PUT /v1/acl/policy|{"Name":"json-{at}","Rules":"{\"acl\":\"read\",\"acl\":\"write\"}"}|200|"ID"

        # 9 an update replaces
        root PUT /v1/acl/token|{"AccessorID":"{a}","Policies":[{"Name":"global-management"}]}|200|"Policies"
        root PUT /v1/acl/token/{a}|{"Description":"d"}|200|!"Policies"
        root PUT /v1/acl/token|{"AccessorID":"{b}","Local":true}|200|"Local":true
        root PUT /v1/acl/token/{b}|{}|500|=Cannot toggle local mode of {b}

        # 11 secrets
        root PUT /v1/acl/token|{"AccessorID":"{a}","SecretID":"{b}"}|200|{b}
        reader := acl = "read"
        reader GET /v1/acl/token/{a}||200|hidden & !{b}
        reader GET /v1/acl/tokens||200|{a} & !{b}
        {b} GET /v1/acl/token/self||200|"SecretID":"{b}"

        # 12 a service identity
        root PUT /v1/catalog/register|{"Node":"far-{at}","Address":"10.0.0.1"}|200|=true
        root PUT /v1/acl/token|{"SecretID":"{b}","ServiceIdentities":[{"ServiceName":"web"}]}|200|{b}
        {b} PUT /v1/catalog/register|{"Node":"far-{at}","SkipNodeUpdate":true,"Service":{"Service":"web"}}|200|=true
        {b} PUT /v1/agent/service/register|{"Name":"web"}|200|=
        {b} PUT /v1/agent/service/register|{"Name":"web-sidecar-proxy"}|200|=
        {b} PUT /v1/agent/service/register|{"Name":"web2"}|403|'service:write' on "web2"
        {b} GET /v1/catalog/nodes||200|"far-{at}" & "s1"|complete
        {b} GET /v1/catalog/services||200|"consul" & "web"|complete
        {b} POST /v1/internal/acl/authorize|[{"Resource":"intention","Segment":"web","Access":"write"}]|200|"Allow":false
        {b} DNS web.service.consul|NOERROR

        # 13 a service on a node that the caller may not read
        root PUT /v1/catalog/register|{"Node":"dark-{at}","Address":"10.0.0.2","Service":{"Service":"lone-{at}"}}|200|=true
        services := service_prefix "" { policy = "read" } node "s1" { policy = "read" }
        services GET /v1/catalog/services||200|"consul" & !lone-|filtered
        services DNS consul.service.consul|NOERROR
        services DNS lone-{at}.service.consul|NXDOMAIN

        # 14 requests that say too little or too much
        root PUT /v1/acl/token|{"AccessorID":"{a}"}|200|{a}
        root PUT /v1/acl/token/{a}/clone||400|=Token decoding failed: EOF
        root PUT /v1/acl/token|{"Rules":"x"}|400|=Token decoding failed: json: unknown field "Rules"

        # 15 login and logout
        root PUT /v1/acl/auth-method|{"Name":"j-{at}","Type":"jwt","Config":{"JWTValidationPubKeys":[{pem}]}}|200|"j-{at}"
        - POST /v1/acl/login|{"AuthMethod":"j-{at}","BearerToken":"{jwt}"}|403|=Permission denied
        root PUT /v1/acl/token|{"SecretID":"{b}"}|200|{b}
        {b} POST /v1/acl/logout||403|=Permission denied: token wasn't created via login
        root PUT /v1/acl/auth-method|{"Name":"o","Type":"oidc"}|500|=Invalid Auth Method: Type should be one of: [aws-iam jwt kubernetes]

        # 16 connect without service:read
        - GET /v1/health/connect/web||403|=Permission denied
        - GET /v1/catalog/connect/web||200|=[]|complete
        half GET /v1/health/connect/web||403|=Permission denied
        half GET /v1/catalog/connect/web||200|=[]|complete
        half DNS web.connect.consul|SERVFAIL

        # 17 the recovery token
        root PUT /v1/agent/token/agent_recovery|{"Token":"recovery-{at}"}|200|=
        recovery-{at} GET /v1/agent/self||200|"Config"
        recovery-{at} GET /v1/agent/members||200|"Name":"s1" & "Name":"c1"|complete
        recovery-{at} GET /v1/kv/a||403|
        """;

    public const string Allow = """
        # 7 everything but access control and snapshots
        - PUT /v1/kv/a|1|200|=true
        - GET /v1/kv/a||200|"Key":"a"
        - GET /v1/catalog/nodes||200|"Node":"s1"
        - GET /v1/agent/self||200|"Config"
        - GET /v1/operator/raft/configuration||200|"Servers"
        - PUT /v1/catalog/register|{"Node":"far","Address":"10.0.0.1","Service":{"Service":"web"}}|200|=true
        - DNS web.service.consul|NOERROR
        - GET /v1/acl/tokens||403|'acl:read'
        - GET /v1/acl/policies||403|'acl:read'
        - PUT /v1/acl/token|{}|403|'acl:write'
        - GET /v1/snapshot||403|'acl:write'

        # 17 the recovery token
        root PUT /v1/agent/token/agent_recovery|{"Token":"recovery-{at}"}|200|=
        recovery-{at} GET /v1/agent/self||200|"Config"
        recovery-{at} GET /v1/agent/members||200|"Name":"s1" & "Name":"c1"|complete
        recovery-{at} GET /v1/kv/a||403|
        """;

    public const string Off = """
        # 18 access control is off
        - GET /v1/acl/tokens||401|=ACL support disabled
        - PUT /v1/agent/token/default|{"Token":"x"}|401|=ACL support disabled
        - PUT /v1/kv/a|1|200|=true
        unknown GET /v1/kv/a||200|"Key":"a"
        unknown GET /v1/agent/self||200|"Config"
        unknown GET /v1/snapshot||200|
        """;
}
