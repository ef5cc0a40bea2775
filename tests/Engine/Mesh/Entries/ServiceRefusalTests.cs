using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>Why entries about services are refused (mesh 4.1, 4.2, 4.3, 4.4, 4.5). Documents have apostrophes for quotes.</summary>
public class ServiceRefusalTests
{
    private const string Enterprise = "requires Consul Enterprise";

    [Theory]
    [InlineData("", "Name is required")]
    [InlineData("'Name':'*'", "service-defaults name must be the name of a service, and not a wildcard")]
    [InlineData("'Name':'web','BalanceInboundConnections':'x'", "invalid value for balance_inbound_connections: x")]
    [InlineData("'Name':'web','Protocol':'x'", "invalid value for protocol: x")]
    [InlineData("'Name':'web','UpstreamConfig':{},'Destination':{'Addresses':['a'],'Port':1}", "UpstreamConfig and Destination are mutually exclusive for service defaults")]
    [InlineData("'Name':'web','Destination':{'Port':1}", "Destination must contain at least one valid address")]
    [InlineData("'Name':'web','Destination':{'Addresses':['a','a'],'Port':1}", "Duplicate address 'a' is not allowed")]
    [InlineData("'Name':'web','Destination':{'Addresses':['a b'],'Port':1}", "Destination address 'a b' is invalid Could not validate address a b as an IP or Hostname")]
    [InlineData("'Name':'web','Destination':{'Addresses':['a']}", "Invalid Port number 0")]
    [InlineData("'Name':'web','RateLimits':{'InstanceLevel':{'RequestsMaxBurst':1}}", "invalid rate_limits config: RequestsPerSecond must be greater than 0")]
    [InlineData("'Name':'web','RateLimits':{'InstanceLevel':{'RequestsMaxBurst':-1}}", "invalid rate_limits config: RequestsMaxBurst cannot be negative")]
    [InlineData("'Name':'web','RateLimits':{'InstanceLevel':{'Routes':[{'PathExact':'/'}]}}", "invalid rate_limits config: Routes[0] RequestsPerSecond must be greater than 0")]
    [InlineData("'Name':'web','RateLimits':{'InstanceLevel':{'Routes':[{'RequestsPerSecond':1}]}}", "invalid rate_limits config: Routes[0] needs one of PathExact, PathPrefix, or PathRegex")]
    [InlineData("'Name':'web','MutualTLSMode':'x'", "Invalid MutualTLSMode \"x\". Must be one of \"\", \"strict\", or \"permissive\".")]
    [InlineData("'Name':'web','EnvoyExtensions':[{}]", "invalid EnvoyExtensions[0]: Name is required")]
    [InlineData("'Name':'web','EnvoyExtensions':[{'Name':'x'}]", "invalid EnvoyExtensions[0][x]: name \"x\" is not a built-in extension")]
    public void Service_defaults(string members, string problem) => Assert.Equal(MultiError.Of([problem]), EntryTexts.Refusal("service-defaults", members));

    [Theory]
    [InlineData("'Name':'*'", "Wildcard name is not supported")]
    [InlineData("'Name':'db','PassiveHealthCheck':{'Interval':-1}", "passive health check interval cannot be negative")]
    [InlineData("'Name':'db','PassiveHealthCheck':{'EnforcingConsecutive5xx':101}", "passive health check enforcing_consecutive_5xx must be a percentage between 0 and 100")]
    [InlineData("'Name':'db','PassiveHealthCheck':{'MaxEjectionPercent':-1}", "passive health check max_ejection_percent must be a percentage between 0 and 100")]
    [InlineData("'Name':'db','PassiveHealthCheck':{'BaseEjectionTime':'-1s'}", "passive health check base_ejection_time cannot be negative")]
    [InlineData("'Name':'db','Limits':{'MaxConnections':-1}", "max connections cannot be negative")]
    [InlineData("'Name':'db','Limits':{'MaxPendingRequests':-1}", "max pending requests cannot be negative")]
    [InlineData("'Name':'db','Limits':{'MaxConcurrentRequests':-1}", "max concurrent requests cannot be negative")]
    [InlineData("'Name':'db','BalanceOutboundConnections':'x'", "invalid value for balance_outbound_connections: x")]
    public void Overrides_for_an_upstream(string members, string problem) => Assert.Equal(
        MultiError.Of([$"error in upstream override for {(members.Contains('*') ? "*" : "db")}: {problem}"]),
        EntryTexts.Refusal("service-defaults", $"'Name':'web','UpstreamConfig':{{'Overrides':[{{{members}}}]}}"));

    [Fact]
    public void Overrides_need_a_name_and_defaults_have_none() => Assert.Equal(
        MultiError.Of(["error in upstream override for : Name is required", "error in upstream defaults: Name must be empty"]),
        EntryTexts.Refusal("service-defaults", "'Name':'web','UpstreamConfig':{'Overrides':[{}],'Defaults':{'Name':'db'}}"));

    [Theory]
    [InlineData("'Name':'x'", "invalid name (\"x\"), only \"global\" is supported")]
    [InlineData("'AccessLogs':{'Type':'file'}", "path must be specified when using file type access logs")]
    [InlineData("'AccessLogs':{'Type':'x'}", "invalid access log type: x")]
    [InlineData("'AccessLogs':{'JSONFormat':'{}','TextFormat':'x'}", "cannot specify both access log JSONFormat and TextFormat")]
    [InlineData("'AccessLogs':{'Path':'/x'}", "path is only valid for file type access logs")]
    [InlineData("'AccessLogs':{'JSONFormat':'{'}", "invalid access log json for JSON format: unexpected EOF")]
    [InlineData("'FailoverPolicy':{'Mode':'x'}", "Failover-policy mode must be one of '', 'sequential', or 'order-by-locality'")]
    [InlineData("'PrioritizeByLocality':{'Mode':'failover'}", "Prioritize-by-locality requires Consul Enterprise ")]
    public void Proxy_defaults(string members, string problem) => Assert.Equal(problem, EntryTexts.Refusal("proxy-defaults", members));

    [Fact]
    public void The_directory_of_metrics_sockets_is_short() => Assert.Equal(
        "Config: envoy_hcp_metrics_bind_socket_dir length 71 exceeds max 70",
        EntryTexts.Refusal("proxy-defaults", $"'Config':{{'envoy_hcp_metrics_bind_socket_dir':'{new string('x', 71)}'}}"));

    [Theory]
    [InlineData("'PathExact':'a'", "PathExact doesn't start with '/': \"a\"")]
    [InlineData("'PathPrefix':'a'", "PathPrefix doesn't start with '/': \"a\"")]
    [InlineData("'PathPrefix':'/a','PathRegex':'b'", "should only contain at most one of PathExact, PathPrefix, or PathRegex")]
    [InlineData("'PathRegex':'('", "PathRegex is not a valid regular expression: error parsing regexp: missing closing ): `(`")]
    [InlineData("'Header':[{'Exact':'a'}]", "Header[0] missing required Name field")]
    [InlineData("'Header':[{'Name':'a','Exact':'a','Prefix':'b'}]", "Header[0] should only contain one of Present, Exact, Prefix, Suffix, or Regex")]
    [InlineData("'Header':[{'Name':'a'}]", "Header[0] should only contain one of Present, Exact, Prefix, Suffix, or Regex")]
    [InlineData("'Header':[{'Name':'a','Regex':'['}]", "Header[0] Regex is not a valid regular expression: error parsing regexp: missing closing ]: `[`")]
    [InlineData("'QueryParam':[{'Present':true}]", "QueryParam[0] missing required Name field")]
    [InlineData("'QueryParam':[{'Name':'a'}]", "QueryParam[0] should only contain one of Present, Exact, or Regex")]
    [InlineData("'Methods':['x']", "Methods contains an invalid method \"X\"")]
    [InlineData("'Methods':['GET','get']", "Methods contains \"GET\" more than once")]
    public void Match_of_a_route(string members, string problem) =>
        Assert.Equal($"Route[0] {problem}", EntryTexts.Refusal("service-router", $"'Name':'web','Routes':[{{'Match':{{'HTTP':{{{members}}}}}}}]"));

    [Theory]
    [InlineData("'PrefixRewrite':'/'", "cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix")]
    [InlineData("'RetryOn':['5xx','x']", "contains an invalid retry condition: \"x\"")]
    public void Destination_of_a_route(string members, string problem) =>
        Assert.Equal($"Route[0] {problem}", EntryTexts.Refusal("service-router", $"'Name':'web','Routes':[{{'Destination':{{{members}}}}}]"));

    [Theory]
    [InlineData("", "no splits configured")]
    [InlineData("{'Weight':3e7},{'Weight':3e7,'Service':'b'},{'Weight':-59999900,'Service':'c'}", "each split weight must be between 0 and 100")]
    [InlineData("{'Weight':90}", "the sum of all split weights must be 100, not 90.000000")]
    [InlineData("{'Weight':50,'Service':'a'},{'Weight':50,'Service':'a'}", "split destination occurs more than once: service=\"a\", subset=\"\", namespace=\"\", partition=\"\"")]
    public void Service_splitter(string splits, string problem) => Assert.Equal(problem, EntryTexts.Refusal("service-splitter", $"'Name':'web','Splits':[{splits}]"));

    [Theory]
    [InlineData("'Subsets':{'':{}}", "Subset defined with empty name")]
    [InlineData("'Subsets':{'A':{}}", "Subset \"A\" is invalid: must be 63 characters or fewer, begin or end with lower case alphanumeric characters, and contain lower case alphanumeric characters or '-' in between")]
    [InlineData("'Subsets':{'v1':{'Filter':'x =='}}", "Filter for subset \"v1\" is not a valid expression: *")]
    [InlineData("'DefaultSubset':'x'", "DefaultSubset \"x\" is not a valid subset")]
    [InlineData("'Redirect':{'Namespace':'x'}", $"Redirect: Setting Namespace {Enterprise}")]
    [InlineData("'Redirect':{'Partition':'x'}", $"Redirect: Setting Partition {Enterprise}")]
    [InlineData("'Redirect':{'SamenessGroup':'x'}", $"Redirect: Setting SamenessGroup {Enterprise}")]
    [InlineData("'Redirect':{'Service':'a'},'Failover':{'*':{'Service':'b'}}", "Redirect and Failover cannot both be set")]
    [InlineData("'Redirect':{}", "Redirect is empty")]
    [InlineData("'Redirect':{'Service':'a','Peer':'p','ServiceSubset':'v1'}", "Redirect.Peer cannot be set with Redirect.ServiceSubset")]
    [InlineData("'Redirect':{'Service':'a','Peer':'p','Datacenter':'d'}", "Redirect.Peer cannot be set with Redirect.Datacenter")]
    [InlineData("'Redirect':{'ServiceSubset':'v1'}", "Redirect.ServiceSubset defined without Redirect.Service")]
    [InlineData("'Redirect':{'Peer':'p'}", "Redirect.Peer defined without Redirect.Service")]
    [InlineData("'Redirect':{'Service':'web','ServiceSubset':'x'}", "Redirect.ServiceSubset \"x\" is not a valid subset of \"web\"")]
    [InlineData("'ConnectTimeout':'-1s'", "Bad ConnectTimeout '-1s', must be >= 0")]
    [InlineData("'RequestTimeout':'-1s'", "Bad RequestTimeout '-1s', must be >= 0")]
    [InlineData("'PrioritizeByLocality':{'Mode':'failover'}", "Prioritize-by-locality requires Consul Enterprise ")]
    public void Service_resolver(string members, string problem) => ExpectBeginning(problem, EntryTexts.Refusal("service-resolver", $"'Name':'web',{members}"));

    [Theory]
    [InlineData("'v1':{'Service':'a'}", "[\"v1\"]: not a valid subset subset")]
    [InlineData("'*':{}", "[\"*\"]: one of Service, ServiceSubset, Namespace, Targets, SamenessGroup, or Datacenters is required")]
    [InlineData("'*':{'ServiceSubset':'x'}", "[\"*\"]: ServiceSubset \"x\" is not a valid subset of \"web\"")]
    [InlineData("'*':{'Datacenters':['']}", "[\"*\"].Datacenters: found empty datacenter")]
    [InlineData("'*':{'Targets':[{}],'Datacenters':['a']}", "[\"*\"]: Targets cannot be set with Datacenters")]
    [InlineData("'*':{'Targets':[{}],'Service':'a','ServiceSubset':'v1'}", "[\"*\"]: Targets cannot be set with ServiceSubset")]
    [InlineData("'*':{'Targets':[{}],'Service':'a'}", "[\"*\"]: Targets cannot be set with Service")]
    [InlineData("'*':{'Service':'a','Policy':{'Mode':'sequential'}}", $"[\"*\"]: Setting failover policies {Enterprise}")]
    [InlineData("'*':{'Namespace':'a'}", $"[\"*\"]: Setting Namespace {Enterprise}")]
    [InlineData("'*':{'Targets':[{'Peer':'a','ServiceSubset':'b'}]}", "[\"*\"].Targets[0]: Peer cannot be set with ServiceSubset")]
    [InlineData("'*':{'Targets':[{'Peer':'a','Datacenter':'b'}]}", "[\"*\"].Targets[0]: Peer cannot be set with Datacenter")]
    [InlineData("'*':{'Targets':[{'Partition':'a'}]}", $"[\"*\"].Targets[0]: Setting Partition {Enterprise}")]
    public void Failover(string members, string problem) => Assert.Equal($"Bad Failover{problem}", EntryTexts.Refusal("service-resolver", $"'Name':'web','Failover':{{{members}}}"));

    [Theory]
    [InlineData("'Policy':'x'", " policy: \"x\" is not supported")]
    [InlineData("'Policy':'random','RingHashConfig':{}", " configuration. RingHashConfig specified for incompatible load balancing policy \"random\"")]
    [InlineData("'Policy':'random','LeastRequestConfig':{}", " configuration. LeastRequestConfig specified for incompatible load balancing policy \"random\"")]
    [InlineData("'Policy':'random','HashPolicies':[{'SourceIP':true}]", " configuration: HashPolicies specified for non-hash-based Policy: \"random\"")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'Field':'x','FieldValue':'a'}]", " HashPolicy[0]: \"x\" is not a supported field")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'Field':'header','SourceIP':true}]", " HashPolicy[0]: A single hash policy cannot hash both a source address and a \"header\"")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'FieldValue':'x','SourceIP':true}]", " HashPolicy[0]: A FieldValue cannot be specified when hashing SourceIP")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'Field':'header'}]", " HashPolicy[0]: Field \"header\" was specified without a FieldValue")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'FieldValue':'x'}]", " HashPolicy[0]: FieldValue requires a Field to apply to")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'Field':'header','FieldValue':'x','CookieConfig':{}}]", " HashPolicy[0]: cookie_config provided for \"header\"")]
    [InlineData("'Policy':'maglev','HashPolicies':[{'Field':'cookie','FieldValue':'x','CookieConfig':{'Session':true,'TTL':'1s'}}]", " HashPolicy[0]: a session cookie cannot have an associated TTL")]
    public void Load_balancer(string members, string problem) => Assert.Equal($"Bad LoadBalancer{problem}", EntryTexts.Refusal("service-resolver", $"'Name':'web','LoadBalancer':{{{members}}}"));

    /// <summary>A star at the end stands for any text.</summary>
    private static void ExpectBeginning(string expected, string? actual)
    {
        if (expected.EndsWith('*'))
            Assert.StartsWith(expected[..^1], actual);
        else
            Assert.Equal(expected, actual);
    }
}
