using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Acl;
using Praetor.Tests.Simulation.Supply;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>How the intentions of a refused proxy are marked and compared (dataplane 11.5).</summary>
public sealed class ProxyAccessTests
{
    private const string Http = """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""";
    private const string Provider = """{"Kind":"jwt-provider","Name":"okta","JSONWebKeySet":{"Remote":{"URI":"https://a.example/keys"}}}""";

    private static readonly AccessSubject s_db = new("db", IsGateway: false), s_gateway = new("out", IsGateway: true);
    private static readonly AccessKey s_key = new("a secret"u8.ToArray());
    private static readonly PlanRequest s_settings = new("", "", "dc1", AllowsByDefault: false);

    /// <summary>Running proxies keep their marks over an upgrade. If this fails, each refused one would close at the upgrade.</summary>
    [Fact]
    public void A_mark_is_the_same_in_every_release()
    {
        var mesh = new MeshState(Http, Provider, """
            {"Kind":"service-intentions","Name":"db","JWT":{"Providers":[{"Name":"okta","VerifyClaims":[{"Path":["role"],"Value":"a"}]}]},
             "Sources":[{"Name":"web","Action":"allow"},{"Name":"*","Permissions":[
               {"Action":"deny","HTTP":{"PathPrefix":"/admin","Methods":["PUT"]},"JWT":{"Providers":[{"Name":"okta"}]}},
               {"Action":"allow","HTTP":{"PathExact":"/a","Header":[{"Name":"b","Contains":"c","IgnoreCase":true,"Invert":true},
                 {"Name":"d","Present":true},{"Name":"e","Exact":"f"},{"Name":"g","Prefix":"h"},{"Name":"i","Suffix":"j"}]}},
               {"Action":"allow","HTTP":{"PathRegex":"/k.*","Header":[{"Name":"l","Regex":"m"}]}}]}]}
            """);

        AccessMark mark = s_key.MarkOf("db-sidecar-proxy", s_db, ProxyAccess.Of(mesh.Root, s_db, s_settings).Services);

        Assert.Equal("85ebc835f4cf594f.ccaf3d7a0ec80c1d.sdb/", mark.Text);
    }

    [Theory]
    [InlineData("web=+", "web=+ cron=+", false)]
    [InlineData("web=+", "web=+ cron=-", false)]
    [InlineData("web=+ cron=-", "web=+", false)]
    [InlineData("web=+", "*=+", false)]
    [InlineData("web=+x", "web=+y,+x", false)]
    [InlineData("web=-x,+y", "web=+y", false)]
    [InlineData("web=+x", "web=+x,-y", false)]
    [InlineData("web=+x", "web=+", false)]
    [InlineData("web=-x,+y,+z", "web=+y,-x,+y,+z", false)]
    [InlineData("web=+", "web=-", true)]
    [InlineData("web=+", "cron=+", true)]
    [InlineData("web=+", "web=+x", true)]
    [InlineData("*=+", "*=+ cron=-", true)]
    [InlineData("*=+", "*=+ cron=+x", true)]
    [InlineData("web=+x", "web=-x,+x", true)]
    [InlineData("web=+x,-x", "web=-x,+x", true)]
    public void Only_a_change_that_may_take_a_call_away_counts_as_a_deny(string before, string after, bool mayDeny) =>
        Assert.Equal(mayDeny, Accesses.Of(false, after.Split(' ')).MayDeny(Accesses.Of(false, before.Split(' '))));

    [Fact]
    public void A_default_policy_that_turns_to_deny_counts_as_a_deny()
    {
        ServiceAccess open = Accesses.Of(allowsByDefault: true, []);

        Assert.Equal((true, false), (open.Denying().MayDeny(open), open.MayDeny(open.Denying())));
        Assert.NotEqual(open.Hash, open.Denying().Hash);
    }

    [Fact]
    public void A_token_that_the_entry_begins_to_require_counts_as_a_deny()
    {
        var mesh = new MeshState(Http, Provider, Intentions("db", "allow"));
        ServiceAccess before = ProxyAccess.Of(mesh.Root, s_db, s_settings).Services[0];

        mesh.Write(Intentions("db", "allow", """ "JWT":{"Providers":[{"Name":"okta"}]}, """));

        Assert.True(ProxyAccess.Of(mesh.Root, s_db, s_settings).Services[0].MayDeny(before));
    }

    [Fact]
    public void Metadata_changes_no_hash()
    {
        var mesh = new MeshState(Intentions("db", "allow"));
        string[] before = ProxyAccess.Of(mesh.Root, s_db, s_settings).Hashes;

        mesh.Write(Intentions("db", "allow", """ "Meta":{"owner":"us"}, """));

        Assert.Equal(before, ProxyAccess.Of(mesh.Root, s_db, s_settings).Hashes);
    }

    [Fact]
    public void What_an_agent_reads_equals_what_the_plan_of_a_gateway_has()
    {
        var mesh = new MeshState(Gateway("*"), Intentions("old", "allow"), Intentions("*", "deny"));
        mesh.Register(new ServiceRecord { Id = "old", Name = "old", Port = 90 });
        mesh.Register(new ServiceRecord { Id = "Older", Name = "Older", Port = 91 });
        mesh.Register(new ServiceRecord { Id = "out", Name = "out", Port = 8443, Kind = ServiceKinds.TerminatingGateway });

        const string NodeIdentity = """node "n" { policy = "write" } service_prefix "" { policy = "read" }""";
        StateRoot ofAgent = mesh.Root.VisibleTo(TestRights.Of(NodeIdentity, allowsByDefault: false));
        var read = ProxyAccess.Read(CompactJson.BytesOf(ProxyAccess.Of(ofAgent, s_gateway, s_settings).Write));

        Assert.Equal(2, read.Hashes.Length);
        Assert.Equal(ProxyAccess.Of(mesh.Plan("out", allowsByDefault: false)).Hashes, read.Hashes);
    }

    [Theory]
    [InlineData("a b c", AccessVerdict.Admits)]
    [InlineData("a", AccessVerdict.MayDeny)]
    public void A_gateway_may_gain_a_service_but_not_lose_one_even_if_its_agent_remembers_nothing(string linked, AccessVerdict verdict)
    {
        var mesh = new MeshState(Gateway("a b"), Intentions("*", "allow"));
        AccessMark mark = s_key.MarkOf("out", s_gateway, ProxyAccess.Of(mesh.Root, s_gateway, s_settings).Services);
        var comparison = new AccessComparison(s_key, mark);

        mesh.Write(Gateway(linked));

        Assert.Equal(verdict, comparison.Compare(ProxyAccess.Of(mesh.Root, s_gateway, s_settings)));
    }

    [Fact]
    public void A_service_under_a_wildcard_that_has_gone_closes_nothing()
    {
        var mesh = new MeshState(Gateway("*"));
        var held = new ProxyAccess([Accesses.Of(allowsByDefault: false, ["web=+"], "gone")]);
        var comparison = new AccessComparison(s_key, s_key.MarkOf("out", s_gateway, held.Services));

        comparison.Learn(held);

        Assert.Equal(AccessVerdict.Admits, comparison.Compare(ProxyAccess.Of(mesh.Root, s_gateway, s_settings)));
    }

    [Fact]
    public void Intentions_that_the_agent_may_not_read_are_hidden_and_close_nothing()
    {
        var mesh = new MeshState(Intentions("db", "allow"));
        var comparison = new AccessComparison(s_key, s_key.MarkOf("db", s_db, ProxyAccess.Of(mesh.Root, s_db, s_settings).Services));

        ProxyAccess read = ProxyAccess.Of(mesh.Root.VisibleTo(Caller.None.Authorizer), s_db, s_settings);

        Assert.Equal((0, AccessVerdict.Unknown), (read.Services.Count, comparison.Compare(read)));
    }

    [Fact]
    public void A_mark_counts_only_for_its_key_its_proxy_and_its_service()
    {
        AccessMark mark = AccessMark.In(s_key.MarkOf("a", new("d/b.\u00e9", IsGateway: false), []).Text + "version")!;

        Assert.True(s_key.HasSealed(mark, "a"));
        Assert.False(s_key.HasSealed(mark, "b"));
        Assert.False(s_key.HasSealed(mark with { Subject = s_db }, "a"));
        Assert.False(new AccessKey("another"u8.ToArray()).HasSealed(mark, "a"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("closed")]
    [InlineData("5b1c2d3f00000000e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934c")]
    [InlineData("123.0123456789abcdef.sdb/")]
    [InlineData(".0123456789abcdef.x/")]
    public void Any_other_version_has_no_mark(string version) => Assert.Null(AccessMark.In(version));

    private static string Intentions(string service, string action, string more = "") =>
        $$"""{"Kind":"service-intentions","Name":"{{service}}",{{more}}"Sources":[{"Name":"web","Action":"{{action}}"}]}""";

    private static string Gateway(string linked) =>
        $$"""{"Kind":"terminating-gateway","Name":"out","Services":[{{string.Join(',', linked.Split(' ').Select(Link))}}]}""";

    private static string Link(string name) => $$"""{"Name":"{{name}}"}""";
}
