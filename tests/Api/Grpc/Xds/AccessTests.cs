using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Access rules in Envoy's resources (dataplane 5.4, 5.5).</summary>
public sealed class AccessTests
{
    private const string Gateway = "spiffe://td.consul/gateway/mesh/dc/dc1";
    private const string Shop = "spiffe://td2.consul/ns/default/dc/dc9/svc/shop";

    private static readonly string[] s_names = ["a.b", "a-b", "a+", "aa", "a b"];
    private static readonly string[] s_callers =
    [
        .. s_names.SelectMany(
            static name => new[] { "td.consul", "td2.consul" }.Select(domain => SpiffeId.OfService(domain, "dc2", name).ToString())),
        "spiffe://td2.consul/ap/part/ns/default/dc/dc9/svc/aa",
        "spiffe://td2.consul/ns/other/dc/dc9/svc/aa",
        "spiffe://td2.consul/gateway/mesh/dc/dc9",
        "spiffe://td.consul/agent/client/dc/dc1/id/aa",
    ];

    private static readonly string[] s_matches =
    [
        "'PathPrefix':'/a'", "'PathExact':'/a/b'", "'PathRegex':'/[ab]'", "'Methods':['GET','PUT']", "'PathPrefix':'/','Methods':['POST']",
        "'Header':[{'Name':'x','Present':true}]", "'Header':[{'Name':'x','Present':true,'Invert':true}]",
        "'Header':[{'Name':'x','Exact':'one','Invert':true}]", "'Header':[{'Name':'x','Contains':'N','IgnoreCase':true}]",
        "'Header':[{'Name':'x','Prefix':'o'},{'Name':'x','Suffix':'e'}]", "'Header':[{'Name':'x','Regex':'ONE','IgnoreCase':true}]",
    ];

    private static readonly string[] s_tokens =
    [
        "", "", "", "", "'JWT':{'Providers':[{'Name':'p'}]},", "'JWT':{'Providers':[{'Name':'unknown'}]},",
        "'JWT':{'Providers':[{'Name':'q'},{'Name':'p','VerifyClaims':[{'Path':['of','role'],'Value':'admin'}]}]},",
    ];

    [Slow]
    [Theory]
    [InlineData("tcp", true)]
    [InlineData("tcp", false)]
    [InlineData("http", true)]
    [InlineData("http", false)]
    public void The_rules_decide_like_the_built_in_proxy(string protocol, bool allowsByDefault)
    {
        var random = new Random(34);
        var parts = new PlanParts(new ProxyServices(TimeProvider.System, NullLogger.Instance));
        var trust = new MeshTrust([new("", "td.consul", []), new("east", "td2.consul", [])]);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 leaf = new CertificateRequest("CN=any", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        Dictionary<string, Caller> callers = s_callers.Append(Gateway).ToDictionary(
            static uri => uri, uri => Caller.Of(SpiffeId.TryParse(uri, out SpiffeId? id, out _) ? id : null!, [leaf, leaf], null));
        int exceptions = 0;
        for (int round = 0; round < 40; round++)
        {
            Scene scene = Scene.Sidecar($"{{'protocol':'{protocol}'}}").Exports("web")
                .Entry("jwt-provider", "p", "'Issuer':'of-p'," + SidecarScenes.LocalKeys)
                .Entry("jwt-provider", "q", SidecarScenes.LocalKeys)
                .Entry("service-intentions", "web", Pick(random, s_tokens) + Sources(random, hasPermissions: true))
                .Entry("service-intentions", "*", Sources(random, hasPermissions: false));
            ProxySetup setup = (allowsByDefault ? scene.AllowsByDefault() : scene).Setup();
            JsonNode rules = RulesOf(ProxyResources.Of(setup));
            parts.Compile(
                new ProxySetup(setup.Plan with { Listeners = [], Clusters = [] }, [], new Dictionary<string, ProxyCertificate>()));
            PlanAccess access = setup.Plan.Listeners.Single(static listener => listener.IsInbound).Entrances[0].Access!;
            var builtIn = new AccessRules(access, trust, parts);
            for (int call = 0; call < 100; call++)
            {
                string uri = Pick(random, s_callers);
                (bool expected, RbacModel envoy) = protocol == "tcp"
                    ? (builtIn.Allows(callers[uri]), new RbacModel(uri))
                    : Request(random, builtIn, callers[uri], random.Next(3) == 0 ? callers[Gateway] : null);
                if (expected != envoy.Passes(rules))
                    Assert.Fail($"round {round}, call {call} of {uri} should give {expected}: {rules.ToJsonString()}");
                exceptions += expected == allowsByDefault ? 0 : 1;
            }
        }

        Assert.InRange(exceptions, 200, 3800);
    }

    [Theory]
    [InlineData(true, $"By=x;Hash=1;Cert=\"c\";Chain=\"c\";URI={Shop},By=y;URI={Gateway}")]
    [InlineData(true, $"By=x;Hash=1;Subject=\"\";URI={Shop};DNS=shop.example,By=y;URI={Gateway}")]
    [InlineData(false, $"By=x;Hash=1;URI={Shop}2,By=y;URI={Shop}")]
    [InlineData(false, $"By=x;Hash=1;URI={Shop}2;URI={Shop}")]
    [InlineData(false, $"By=x;Subject=\"CN=a;URI={Shop},\";URI={Shop}2")]
    public void Only_the_identity_in_the_first_element_counts(bool passes, string header)
    {
        JsonNode rules = RulesOf(
            Scene.Sidecar(SidecarScenes.Http).Exports("web").Intentions("{'Name':'shop','Peer':'east','Action':'allow'}").Resources());
        Dictionary<string, string> headers = new() { [RbacRules.CallerHeader] = header };

        Assert.Equal(passes, new RbacModel(Gateway, "/", headers).Passes(rules));
        Assert.False(new RbacModel("spiffe://td.consul/ns/default/dc/dc1/svc/other", "/", headers).Passes(rules));
    }

    [Fact]
    public void A_trust_domain_is_no_pattern() => Assert.False(new RbacModel("spiffe://tdxconsul/ns/default/dc/dc1/svc/a")
        .Passes(RulesOf(Scene.Sidecar().Intentions("{'Name':'*','Action':'allow'}").Resources())));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_permission_with_a_broken_expression_denies_what_reaches_it(bool allowsByDefault)
    {
        Scene scene = Scene.Sidecar(SidecarScenes.Http).Intentions("""
            {'Name':'a','Permissions':[{'Action':'allow','HTTP':{'PathExact':'/first'}},
            {'Action':'allow','HTTP':{'PathRegex':'('}},{'Action':'allow','HTTP':{'PathExact':'/last'}}]}
            """);
        EnvoyResources made = (allowsByDefault ? scene.AllowsByDefault() : scene).Resources();

        Assert.True(new RbacModel("spiffe://td.consul/ns/default/dc/dc1/svc/a", "/first").Passes(RulesOf(made)));
        Assert.False(new RbacModel("spiffe://td.consul/ns/default/dc/dc1/svc/a", "/last").Passes(RulesOf(made)));
        Assert.Contains("is no regular expression", Assert.Single(made.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'Remote':{'URI':'https://keys.example'}", "TrustedCA")]
    [InlineData("'Remote':{'URI':'/keys'}", "its URI")]
    [InlineData("'Local':{'JWKS':'W10='}", "no keys")]
    [InlineData("'Local':{'JWKS':'eyJrZXlzIjpbe31dfQ=='}", "no keys")]
    [InlineData("'Local':{'JWKS':'eyJrZXlzIjpbMSx7Imt0eSI6IlJTQSIsIm4iOjUsImUiOiJBUUFCIn1dfQ=='}", "no keys")]
    public void A_provider_without_trustworthy_keys_verifies_no_token(string keys, string problem)
    {
        EnvoyResources made = SidecarScenes.WithToken($"'Issuer':'i','Forwarding':{{'HeaderName':'x-claims'}},'JSONWebKeySet':{{{keys}}}")
            .Resources();
        var claims = new JsonObject { ["jwt_payload_okta"] = new JsonObject { ["iss"] = "i", ["roles"] = "testing" } };

        Assert.False(new RbacModel("spiffe://td.consul/ns/default/dc/dc1/svc/web", tokens: claims).Passes(RulesOf(made)));
        Assert.Contains(problem, Assert.Single(made.Problems), StringComparison.Ordinal);
        Assert.Equal(["x-claims"], made.Listeners.All("requestHeadersToRemove").Texts());
        Strict.CheckSchema(made);
    }

    internal static JsonNode RulesOf(EnvoyResources made) =>
        made.Listeners.All("typedConfig").SelectMany(static config => config.All("typedConfig").Append(config))
            .Single(static config => ((string)config["@type"]!).EndsWith(".RBAC", StringComparison.Ordinal))["rules"]!;

    private static string Pick(Random random, params string[] choices) => choices[random.Next(choices.Length)];

    private static string Sources(Random random, bool hasPermissions)
    {
        string Action() => $"'Action':'{Pick(random, "allow", "deny")}'";
        string Permission(int _) => $"{{{Pick(random, s_tokens)}{Action()},'HTTP':{{{Pick(random, s_matches)}}}}}";
        IEnumerable<string> sources =
            from name in s_names.Append("*")
            from peer in new[] { "", "east" }
            where random.Next(hasPermissions ? 3 : 6) == 0
            let effect = hasPermissions && random.Next(2) == 0
                ? $"'Permissions':[{string.Join(',', Enumerable.Range(0, random.Next(1, 4)).Select(Permission))}]"
                : Action()
            select $"{{'Name':'{name}','Peer':'{peer}',{effect}}}";
        return $"'Sources':[{string.Join(',', sources)}]";
    }

    /// <summary>Draws a request, which comes directly or through a gateway.</summary>
    private static (bool Expected, RbacModel Envoy) Request(Random random, AccessRules builtIn, Caller caller, Caller? gateway)
    {
        var request = new RequestHead { Method = Pick(random, "GET", "POST"), Target = Pick(random, "/a", "/a/b", "/b", "/c") };
        Dictionary<string, string> headers = new()
        {
            [":method"] = request.Method,
            [RbacRules.CallerHeader] = gateway is null ? caller.Description : $"{caller.Description},{gateway.Description}",
        };
        if (Pick(random, "", "one", "two") is { Length: > 0 } value)
            request.Headers.Add("x", headers["x"] = value);
        var metadata = new JsonObject();
        List<VerifiedToken> tokens = [];
        if (Pick(random, "", "p", "p", "q") is { Length: > 0 } provider)
        {
            string claims = Scene.Json($"{{'iss':'of-{provider}','of':{{'role':'{Pick(random, "admin", "guest")}'}}}}");
            metadata[$"jwt_payload_{provider}"] = JsonNode.Parse(claims);
            metadata[$"jwt_header_{provider}"] = new JsonObject { ["alg"] = "ES256" };
            tokens.Add(new VerifiedToken(provider, JsonSerializer.Deserialize<JsonElement>(claims), "", null!));
        }

        return (
            builtIn.Allows(gateway ?? caller, gateway is null ? null : caller.Description, request, tokens),
            new RbacModel((gateway ?? caller).Id.ToString(), request.Target, headers, metadata));
    }
}
