using System.Text.RegularExpressions;
using Praetor.Api.Grpc.Xds;
using static Praetor.Tests.Grpc.Xds.ThreeProxies;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>A deny fails closed, in the built-in proxy and in what Envoy is sent (dataplane 11.3).</summary>
public sealed class DenyTests
{
    private const string Denied = "---", Passes = "+++";
    private const string AnyToken = "'JWT':{'Providers':[{'Name':'p'}]},";
    private const string Unnormalized = "'HTTP':{'Incoming':{'RequestNormalization':{'InsecureDisablePathNormalization':true}}}";

    private static readonly string[] s_paths = ["/a", "/a/b", "/a/b/c", "/b", "/a|b", "/a:b/c", "/\u00e9/a", "/c"];
    private static readonly string?[] s_values = [null, "one", "two", "ONE"];
    private static readonly string?[] s_roles = [null, "admin", "guest"];
    private static readonly string[] s_detours = ["/a/..", "/b/..;", "/c/..;x=1", "/a/b/%2e%2E/..", "/a%2F..", "/b/..%5C.", "/.", "/.;"];

    /// <summary>Each condition with what it means for a request in its plainest spelling.</summary>
    private static readonly (string Json, Func<Call, bool> Holds)[] s_conditions =
    [
        ("'PathPrefix':'/'", static _ => true),
        ("'PathPrefix':'/a/'", static call => call.Path.StartsWith("/a/", StringComparison.Ordinal)),
        ("'PathPrefix':'/a|b'", static call => call.Path == "/a|b"),
        ("'PathPrefix':'/\u00e9/'", static call => call.Path == "/\u00e9/a"),
        ("'PathExact':'/a/b'", static call => call.Path == "/a/b"),
        ("'PathExact':'/a:b/c'", static call => call.Path == "/a:b/c"),
        ("'PathRegex':'^/[bc]$'", static call => call.Path is "/b" or "/c"),
        ("'PathRegex':'/a[|:]b(/c)?'", static call => call.Path is "/a|b" or "/a:b/c"),
        ("'Header':[{'Name':'x','Exact':'one'}]", static call => call.Lines == "one"),
        ("'Header':[{'Name':'X','Exact':'one','IgnoreCase':true}]", static call => call.Lines is "one" or "ONE"),
        ("'Header':[{'Name':'x','Exact':'one','Invert':true}]", static call => call.Lines is "two" or "ONE"),
        ("'Header':[{'Name':'x','Prefix':'t'}]", static call => call.Lines == "two"),
        ("'Header':[{'Name':'x','Suffix':'e','Invert':true}]", static call => call.Lines is "two" or "ONE"),
        ("'Header':[{'Name':'x','Contains':'w'}]", static call => call.Lines == "two"),
        ("'Header':[{'Name':'x','Regex':'^one$|^(two$)'}]", static call => call.Lines is "one" or "two"),
        ("'Header':[{'Name':'x','Regex':'[a-z]+','Invert':true}]", static call => call.Lines == "ONE"),
    ];

    [Slow]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_setting_and_no_spelling_turns_a_denied_call_into_an_allowed_one(bool allowsByDefault)
    {
        var random = new Random(15);
        int denied = 0;
        for (int round = 0; round < 40; round++)
        {
            var permissions = Enumerable.Range(0, random.Next(5))
                .Select(_ => (Allows: random.Next(2) == 0, When: Pick(random, s_conditions), Role: Pick(random, [null, null, .. s_roles])))
                .ToArray();
            bool allows = random.Next(2) == 0;
            string effect = permissions.Length == 0 ? Action(allows) : "'Permissions':[" + string.Join(',', permissions.Select(
                static each => $"{{{Claim(each.Role)}{Action(each.Allows)},'HTTP':{{{each.When.Json}}}}}")) + "]";
            string sources = $"'Sources':[{{'Name':'{Pick(random, ["a", "*"])}',{effect}}}]";
            var plain = new ThreeProxies(Sidecar(sources, allowsByDefault));
            var tuned = new ThreeProxies(Sidecar(Pick(random, [AnyToken, Claim("admin")]) + sources, allowsByDefault)
                .Entry("mesh", "mesh", Pick(random, [Unnormalized, "'HTTP':{}"])));
            for (int number = 0; number < 30; number++)
            {
                var call = new Call(Pick(random, s_paths), Pick(random, s_values), Pick(random, s_roles));
                int first = Array.FindIndex(permissions, each => each.When.Holds(call)
                    && (each.Role is null || each.Role == call.Role || (!each.Allows && call.Role is null)));
                bool passes = permissions.Length == 0 ? allows : first < 0 ? allowsByDefault : permissions[first].Allows;
                Expect(passes ? Passes : Denied, plain, call, sources);
                for (int spelling = 0; spelling < 6 && !passes; spelling++, denied++)
                    Expect(Denied, spelling % 2 == 0 ? plain : tuned, Respelled(random, call), sources);
            }
        }

        Assert.InRange(denied, 600, 6600);
    }

    [Theory]
    [InlineData("{'Name':'*','Action':'deny'}")]
    [InlineData("{'Name':'a','Permissions':[{'Action':'deny','HTTP':{'PathPrefix':'/'}}]}")]
    public void The_JWT_of_an_entry_narrows_no_deny(string source) =>
        Assert.Equal(Denied, new ThreeProxies(Sidecar($"{AnyToken}'Sources':[{source}]", allowsByDefault: true)).Verdicts(new Call("/")));

    [Theory]
    [InlineData("deny", "'PathPrefix':'/admin/'", "/x/..;/admin/", Denied)]
    [InlineData("deny", "'PathPrefix':'/admin/'", "//admin;v=1//x", Denied)]
    [InlineData("deny", "'PathPrefix':'/admin/'", "/admin%2fx", Denied)]
    [InlineData("deny", "'PathPrefix':'/admin/'", "/admins/a%2Fb;c/.well-known/..x", Passes)]
    [InlineData("deny", "'PathPrefix':'/a|b'", "/a|b", Denied)]
    [InlineData("deny", "'PathPrefix':'/a%7Cb'", "/a|b", Denied)]
    [InlineData("deny", "'PathPrefix':'/%7Eme'", "/~me", Denied)]
    [InlineData("deny", "'PathExact':'/a%2Fb'", "/a%2fb", Denied)]
    [InlineData("deny", "'PathExact':'/a%2Fb'", "/a/b", Passes)]
    [InlineData("deny", @"'PathRegex':'(?i)^/a\\x7cB.c\\Q{1}\\E$'", "/A%7cb%40c%7B1}", Denied)]
    [InlineData("deny", "'PathRegex':'/[[:alpha:]]{2}'", "/a%3A", Passes)]
    [InlineData("allow", "'PathPrefix':'/open/'", "/open/..;/private", Denied)]
    [InlineData("allow", "'PathPrefix':'/open/'", "/open/..%2Fprivate", Denied)]
    [InlineData("allow", "'PathPrefix':'/open/'", "/open%2Fx", Denied)]
    [InlineData("allow", "'PathPrefix':'/open/'", "/open/a%2Fb;c", Passes)]
    [InlineData("allow", "'PathPrefix':'/'", "/open/..%2Fprivate", Passes)]
    [InlineData("allow", "'PathExact':'/a|b'", "/a%7cb", Passes)]
    public void A_path_is_judged_by_all_its_readings(string action, string condition, string path, string verdicts) =>
        Assert.Equal(verdicts, WithPermission(action, condition).Verdicts(new Call(path)));

    [Theory]
    [InlineData("deny", "'Exact':'guest'", "guest\nguest", Denied)]
    [InlineData("deny", "'Exact':'guest'", "a, guest ,b", Denied)]
    [InlineData("deny", "'Exact':'guest'", "guests\na guest", Passes)]
    [InlineData("deny", "'Exact':'g\u00e4st'", "a\ng\u00e4st", Denied)]
    [InlineData("deny", "'Regex':'Ren[e\u00e9]'", "Ren\u00e9", Denied)]
    [InlineData("deny", "'Regex':'Ren.'", "Ren\u00e9", Denied)]
    [InlineData("deny", "'Regex':'Ren.'", "Ren\u00e9e", Passes)]
    [InlineData("deny", "'Exact':'a,b'", "a\nb", Denied)]
    [InlineData("deny", "'Regex':'.*(^|,)ops($|,).*'", "stops,a", Passes)]
    [InlineData("deny", "'Exact':'admin','Invert':true", "admin\nguest", Denied)]
    [InlineData("deny", "'Prefix':'adm','Invert':true", "admin\nguest", Denied)]
    [InlineData("deny", "'Suffix':'min','Invert':true", "guest\nadmin", Denied)]
    [InlineData("deny", "'Contains':'dmi','Invert':true", "admin\nguest", Denied)]
    [InlineData("deny", "'Regex':'a.{1,20}','Invert':true", "admin\nguest", Denied)]
    [InlineData("deny", "'Prefix':'Mozilla','Invert':true", "Mozilla (KHTML, like Gecko)", Passes)]
    [InlineData("deny", "'Regex':'a(,a)*','Invert':true", "a,a", Passes)]
    [InlineData("deny", "'Prefix':'adm','Invert':true", "admin,guest", "+--")]
    [InlineData("allow", "'Exact':'a'", "a\nb", Denied)]
    [InlineData("allow", "'Prefix':'a'", "b\na", Denied)]
    [InlineData("allow", "'Contains':'ops'", "dev\nops", Passes)]
    [InlineData("allow", "'Exact':'guest','Invert':true", "guest\nguest", Denied)]
    public void A_header_is_judged_by_all_its_lines(string action, string test, string lines, string verdicts) =>
        Assert.Equal(verdicts, WithPermission(action, $"'Header':[{{'Name':'x',{test}}}]").Verdicts(new Call("/", lines)));

    [Theory]
    [InlineData("'Prefix':'a'", "", Passes)]
    [InlineData("'Exact':'a'", "\n", Denied)]
    public void A_value_too_long_for_Envoys_metadata_keeps_its_verdict(string test, string separator, string verdicts) => Assert.Equal(
        verdicts, WithPermission("allow", $"'Header':[{{'Name':'x',{test}}}]").Verdicts(new("/", $"a{separator}{new string('b', 9000)}")));

    [Fact]
    public void A_long_second_line_does_not_lift_an_inverted_deny() => Assert.Equal(Denied,
        WithPermission("deny", "'Header':[{'Name':'x','Prefix':'a','Invert':true}]").Verdicts(new("/", $"a\n{new string('b', 9000)}")));

    [Theory]
    [InlineData("ADMIN.example.:80", Denied)]
    [InlineData("admin.example.org", Passes)]
    public void A_denied_host_is_denied_in_any_case_and_with_any_port(string host, string verdicts) =>
        Assert.Equal(verdicts, WithPermission("deny", "'Header':[{'Name':'Host','Exact':'admin.example'}]").Verdicts(new("/", Host: host)));

    [Theory]
    [InlineData("/x/..;/admin/", null, null, Denied)]
    [InlineData("/admin/open/..%2Fx", null, null, Denied)]
    [InlineData("//admin;a/x", null, null, Denied)]
    [InlineData("//admin;a/x", null, "admin", Passes)]
    [InlineData("/admin/open/a%2Fb", null, null, Passes)]
    [InlineData("/a|b", null, null, Denied)]
    [InlineData("/a|b", null, "admin", Passes)]
    [InlineData("/old/x", null, "admin", Passes)]
    [InlineData("//old/x", null, "admin", Denied)]
    [InlineData("/", "1\n1", null, Denied)]
    [InlineData("/other;a//b", "2\n2", null, Passes)]
    public void No_spelling_leads_past_the_route_of_a_gateway_that_needs_a_token(string path, string? lines, string? role, string verdicts)
    {
        static string Prefix(string prefix) => $"{{'Path':{{'Match':'prefix','Value':'{prefix}'}}}}";
        const string To = "'Services':[{'Name':'web'}]", Jwt = "'JWT':{'Providers':[{'Name':'p'}]}";
        var gateway = new ThreeProxies(WithProvider(GatewayScenes.Api("http", "", $$$"""
            'Rules':[{ {{{To}}} }, {'Matches':[{{{Prefix("/admin/open/")}}}],{{{To}}} },
            {'Matches':[{{{Prefix("/old/")}}}],'Filters':{ {{{Jwt}}},'URLRewrite':{'Path':'/new/'} },{{{To}}} },
            {'Matches':[{{{Prefix("/admin/")}}},{{{Prefix("/a|b")}}},{'Headers':[{'Name':'x','Match':'exact','Value':'1'}]}],
            'Filters':{ {{{Jwt}}} },{{{To}}} }]
            """)));

        Assert.Equal(verdicts, gateway.Verdicts(new Call(path, lines, role)));
        Strict.CheckSchema(gateway.Resources);
    }

    [Theory]
    [InlineData("exact", "admin", "as=%61dmi%6e %61s=admin as=x&as=admin as&as=admin a=1;as=admin", "as=admins has=admin as=x&b=admin as")]
    [InlineData("exact", "a+b", "as=a%20b as=a%2bb", "as=ab")]
    [InlineData("exact", "a%3Ab", "as=a:b as=a%3ab", "as=a.b")]
    [InlineData("exact", "\u00e9", "as=%C3%a9 as=x&as=\u00e9", "as=e")]
    [InlineData("regex", "^(?i)adm.n[0-9]{2}$", "as=%41dm%C3%AFn%312 as=1&as=ADMIN12&b", "as=admin1 as=adm&n12 as=x%20y")]
    [InlineData("present", "", "%61s a%73=1 b=1;as", "ask=1 b=as")]
    public void No_spelling_of_a_query_leads_past_a_rule_that_needs_a_token(string match, string value, string guarded, string others)
    {
        ThreeProxies gateway = WithRules(QueryRule(match, value, needsToken: true), "{'Services':[{'Name':'web'}]}");

        Assert.All(guarded.Split(' '), query => Assert.Equal(Denied, gateway.Verdicts(new Call($"/?{query}"))));
        Assert.All(guarded.Split(' '), query => Assert.Equal(Passes, gateway.Verdicts(new Call($"/?{query}", Role: "admin"))));
        Assert.All(others.Split(' '), query => Assert.Equal(Passes, gateway.Verdicts(new Call($"/?{query}"))));
    }

    [Fact]
    public void At_the_built_in_gateway_a_question_mark_in_a_value_begins_no_parameter()
    {
        Assert.DoesNotMatch($"^(?:{Api.Proxy.Routing.Spellings.BuiltIn.OfParameter("as")})$", "/?next=/x?as");
        Assert.Matches($"^(?:{Api.Proxy.Routing.Spellings.BuiltIn.OfParameter("as")})$", "/?next=/x?&%61s");
    }

    [Theory]
    [InlineData("as=guest&as=admin", Denied)]
    [InlineData("as=guest&b&%61s=admin", Denied)]
    [InlineData("as=guest&ask=1&b=as&b=2", Passes)]
    public void A_repeated_parameter_does_not_take_an_earlier_rule_without_a_token(string query, string verdicts) => Assert.Equal(
        verdicts,
        WithRules(QueryRule("exact", "guest", needsToken: false), QueryRule("exact", "admin", needsToken: true))
            .Verdicts(new Call($"/?{query}")));

    [Theory]
    [InlineData("exact", "a.b", "a.b\na.bc a.\na.b a.b\naxb")]
    [InlineData("prefix", "a.b a.bc", "a.bc\na. b\na.b a.b\na.c")]
    [InlineData("suffix", "a.b ca.b", "ca.b\n.b a.bc\na.b c.b\na.b")]
    public void A_second_line_does_not_lead_past_an_inverted_rule_that_needs_a_token(string match, string exempt, string guarded)
    {
        ThreeProxies gateway = WithRules(
            $"{{'Matches':[{{'Headers':[{{'Name':'x','Match':'{match}','Value':'a.b','Invert':true}}]}}],'Services':[{{'Name':'web'}}],"
                + "'Filters':{'JWT':{'Providers':[{'Name':'p'}]}}}",
            "{'Services':[{'Name':'web'}]}");

        Assert.All(exempt.Split(' '), lines => Assert.Equal(Passes, gateway.Verdicts(new Call("/", lines))));
        Assert.All(guarded.Split(' '), lines => Assert.Equal(Denied, gateway.Verdicts(new Call("/", lines))));
    }

    [Fact]
    public void Envoy_denies_a_method_in_any_case() => Assert.False(new RbacModel(Identity, "/", new() { [":method"] = "delete" })
        .Passes(AccessTests.RulesOf(WithPermission("deny", "'Methods':['DELETE']").Resources)));

    [Theory]
    [InlineData("1.36.4", true)]
    [InlineData("1.40.2", false)]
    public void An_expression_that_would_make_Envoy_keep_its_old_intentions_denies_all(string version, bool othersPass)
    {
        Scene scene = Sidecar(@"'Sources':[{'Name':'a','Permissions':[{'Action':'deny','HTTP':{'PathRegex':'/\\x{400}'}}]}]", true);
        EnvoyResources made = ProxyResources.Of(scene.Setup(), version);

        Assert.Equal(othersPass, made.Listeners.All("regex").Texts().Any(static regex => regex.Contains("400", StringComparison.Ordinal)));
        Assert.True(othersPass || !new RbacModel(Identity, "/other").Passes(AccessTests.RulesOf(made)));
    }

    private static T Pick<T>(Random random, T[] choices) => choices[random.Next(choices.Length)];

    private static string Action(bool allows) => allows ? "'Action':'allow'" : "'Action':'deny'";

    private static string Claim(string? role) =>
        role is null ? "" : $"'JWT':{{'Providers':[{{'Name':'p','VerifyClaims':[{{'Path':['role'],'Value':'{role}'}}]}}]}},";

    private static Scene WithProvider(Scene scene) => scene.Entry("jwt-provider", "p", "'Issuer':'i'," + SidecarScenes.LocalKeys);

    private static Scene Sidecar(string intentions, bool allowsByDefault)
    {
        Scene scene = WithProvider(Scene.Sidecar(SidecarScenes.Http)).Entry("service-intentions", "web", intentions);
        return allowsByDefault ? scene.AllowsByDefault() : scene;
    }

    private static string QueryRule(string match, string value, bool needsToken) =>
        $"{{'Matches':[{{'Query':[{{'Name':'as','Match':'{match}','Value':'{value}'}}]}}],'Services':[{{'Name':'web'}}]"
        + (needsToken ? ",'Filters':{'JWT':{'Providers':[{'Name':'p'}]}}}" : "}");

    private static ThreeProxies WithRules(string first, string second)
    {
        var gateway = new ThreeProxies(WithProvider(GatewayScenes.Api("http", "", $"'Rules':[{first},{second}]")));
        Strict.CheckSchema(gateway.Resources);
        return gateway;
    }

    /// <summary>The default is the opposite of the permission.</summary>
    private static ThreeProxies WithPermission(string action, string condition)
    {
        var proxies = new ThreeProxies(
            Sidecar($"'Sources':[{{'Name':'a','Permissions':[{{'Action':'{action}','HTTP':{{{condition}}}}}]}}]", action == "deny"));
        Strict.CheckSchema(proxies.Resources);
        return proxies;
    }

    private static void Expect(string verdicts, ThreeProxies proxies, Call call, string sources)
    {
        if (proxies.Verdicts(call) is var got && got != verdicts)
            Assert.Fail($"{call} gives {got} and not {verdicts} under {sources}");
    }

    /// <summary>Returns what some service reads as the same request. The caller may also leave its token out.</summary>
    private static Call Respelled(Random random, Call call)
    {
        string Escaped(string text) => Convert.ToHexString(System.Text.Encoding.UTF8.GetBytes(text)).Chunk(2)
            .Aggregate("", (all, digits) => $"{all}%{(random.Next(2) == 0 ? new string(digits) : new string(digits).ToLowerInvariant())}");
        string rest = Regex.Replace(call.Path[1..], ".", found => random.Next(3) > 0 ? found.Value
            : found.Value == "/" ? Pick(random, ["//", "%2F", "%5c", "\\", ";x/", "/./"])
            : Escaped(found.Value));
        string start = random.Next(3) == 0 ? Pick(random, s_detours) : Pick(random, ["", "", "/", "/;x"]);
        string? lines = call.Lines is not { } value ? null
            : Pick(random, [value, $"{value}\n{value}", $"{value}, {value}", $"{value}\n?", $"?\n{value}"]);
        return new Call($"{start}/{rest}{Pick(random, ["", "", ";x"])}", lines, random.Next(3) == 0 ? null : call.Role);
    }
}
