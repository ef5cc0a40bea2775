using Praetor.Core.Mesh.Entries;

namespace Praetor.Tests.Mesh.Graph;

/// <summary>What must hold of config entries together (mesh 3.3).</summary>
public class EntryGraphTests
{
    private const string Http = """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""";
    private const string Router = """{"Kind":"service-router","Name":"web","Routes":[{"Destination":{"Service":"api"}}]}""";
    private const string HttpApi = """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""";
    private const string Rules = """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}]}""";
    private const string Ingress = """{"Kind":"ingress-gateway","Name":"gw","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"web"}]}]}""";
    private const string TcpIngress = """{"Kind":"ingress-gateway","Name":"gw","Listeners":[{"Port":80,"Services":[{"Name":"web"}]}]}""";
    private const string Provider = """{"Kind":"jwt-provider","Name":"okta"}""";
    private const string ProviderUse = """{"Kind":"service-intentions","Name":"api","JWT":{"Providers":[{"Name":"okta"}]},"Sources":[{"Name":"web","Action":"allow"}]}""";
    private const string Redirect = """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api"}}""";
    private const string Export = """{"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Consumers":[{"Peer":"east"}]}]}""";

    /// <summary>The written entry comes last.</summary>
    public static TheoryData<string, string[]> Writes => new()
    {
        { "", [Http, HttpApi, Router] },
        { "discovery chain \"web\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior", [Router] },
        { "discovery chain \"web\" uses inconsistent protocols; service \"api\" has \"tcp\" which is not \"http\"", [Http, Router] },
        { "discovery chain \"web\" uses inconsistent protocols; service \"api\" has \"grpc\" which is not \"http\"", [Http, HttpApi, Router, """{"Kind":"service-defaults","Name":"api","Protocol":"grpc"}"""] },
        { "", ["""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""", Router] },
        { "discovery chain \"web\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior", ["""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""", Router, """{"Kind":"proxy-defaults","Name":"global"}"""] },

        { "service \"api\" has protocol \"tcp\", which is incompatible with L7 intentions permissions", [Rules] },
        { "", [HttpApi, Rules] },
        { "service \"api\" has protocol \"tcp\", which is incompatible with L7 intentions permissions", [HttpApi, Rules, """{"Kind":"service-defaults","Name":"api"}"""] },

        { "service \"web\" has protocol \"tcp\", which does not match defined listener protocol \"http\"", [Ingress] },
        { "service \"web\" has protocol \"http\", which does not match defined listener protocol \"tcp\"", [Http, TcpIngress] },
        { "", [Http, Ingress] },
        { "", [TcpIngress, Http] },
        { "service \"web\" has protocol \"http\", which does not match defined listener protocol \"tcp\"", [TcpIngress, Http, HttpApi, Router] },
        { "", ["""{"Kind":"ingress-gateway","Name":"gw","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"*"}]}]}"""] },
        { "cannot create a \"ingress-gateway\" config entry with name \"gw\", a \"terminating-gateway\" config entry with that name already exists", ["""{"Kind":"terminating-gateway","Name":"gw"}""", TcpIngress] },
        { "cannot create a \"terminating-gateway\" config entry with name \"gw\", a \"ingress-gateway\" config entry with that name already exists", [TcpIngress, """{"Kind":"terminating-gateway","Name":"gw"}"""] },

        { "cannot set MutualTLSMode=permissive because AllowEnablingPermissiveMutualTLS=false in the mesh config entry", ["""{"Kind":"service-defaults","Name":"web","MutualTLSMode":"permissive"}"""] },
        { "cannot set MutualTLSMode=permissive because AllowEnablingPermissiveMutualTLS=false in the mesh config entry", ["""{"Kind":"proxy-defaults","Name":"global","MutualTLSMode":"permissive"}"""] },
        { "", ["""{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true}""", """{"Kind":"service-defaults","Name":"web","MutualTLSMode":"permissive"}"""] },
        { "", ["""{"Kind":"service-defaults","Name":"web","MutualTLSMode":"permissive"}""", """{"Kind":"service-defaults","Name":"web","MutualTLSMode":"permissive","Protocol":"http"}"""] },

        { "1 error occurred:\n\t* Referenced JWT Provider does not exist. Provider Name: okta\n\n", [ProviderUse] },
        { "", [Provider, ProviderUse] },

        { "", [Export] },
        { "peer exported service \"web\" contains cross-datacenter resolver redirect", [Export, """{"Kind":"service-resolver","Name":"web","Redirect":{"Datacenter":"dc2"}}"""] },
        { "peer exported service \"web\" contains cross-peer resolver redirect", ["""{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"web","Peer":"west"}}""", Export] },
        { "peer exported service \"web\" contains cross-datacenter failover", [Export, """{"Kind":"service-resolver","Name":"web","Failover":{"*":{"Datacenters":["dc2"]}}}"""] },
        { "peer exported service \"web\" uses protocol=\"tcp\" and cannot introduce new discovery chain targets like \"api.default.default.dc1\"", [Export, """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"api"}}"""] },
        { "", [Export, Http, HttpApi, Router] },
        { "", [Redirect, Export] },
        { "", ["""{"Kind":"service-resolver","Name":"web","Failover":{"*":{"Service":"api"}}}""", Export] },
        { "", [Redirect, Export, """{"Kind":"service-resolver","Name":"web"}"""] },
        {
            "peer exported service \"web\" uses protocol=\"tcp\" and cannot introduce new discovery chain targets like "
                + "\"db.default.default.dc1\"",
            [Redirect, Export, """{"Kind":"service-resolver","Name":"api","Redirect":{"Service":"db"}}"""]
        },
        { "", [Export, """{"Kind":"service-resolver","Name":"db","Redirect":{"Datacenter":"dc2"}}"""] },
    };

    [Theory]
    [MemberData(nameof(Writes))]
    public void An_entry_that_contradicts_others_is_refused(string refusal, string[] entries)
    {
        ConfigEntry written = TestEntries.Read(entries[^1]);
        Assert.Equal(refusal, new TestEntries(entries[..^1]).Refusal(written.Kind, written.Name, written));
    }

    /// <summary>A snapshot of Consul can bring these.</summary>
    [Theory]
    [InlineData(Redirect, Export)]
    [InlineData("""{"Kind":"service-resolver","Name":"web","Redirect":{"Datacenter":"dc2"}}""", Export)]
    [InlineData(Router)]
    [InlineData(Rules)]
    [InlineData(Ingress)]
    public void Stored_entries_that_break_a_rule_block_no_other_write(params string[] stored)
    {
        ConfigEntry written = TestEntries.Read("""{"Kind":"proxy-defaults","Name":"global","MeshGateway":{"Mode":"local"}}""");
        Assert.Equal("", new TestEntries(stored).Refusal(written.Kind, written.Name, written));
    }

    [Fact]
    public void A_stored_contradiction_does_not_hide_a_new_one()
    {
        ConfigEntry deleted = TestEntries.Read("""{"Kind":"proxy-defaults","Name":"global"}""");
        const string AllHttp = """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""";
        const string TcpApi = """{"Kind":"service-defaults","Name":"api","Protocol":"tcp"}""";
        string refusal = new TestEntries(AllHttp, TcpApi, Rules, Ingress).Refusal(deleted.Kind, deleted.Name, null);
        Assert.Contains("does not match defined listener protocol", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void Kept_links_follow_an_entry_that_leads_elsewhere()
    {
        var state = new State.StateHarness();
        state.Write(Router);
        Assert.Equal(["API", "web"], state.Root.ConfigEntries.Links.Reaching("API"));

        state.Write(Router.Replace("api", "db", StringComparison.Ordinal));
        Assert.Equal(["api"], state.Root.ConfigEntries.Links.Reaching("api"));
        Assert.Equal(["db", "web"], state.Root.ConfigEntries.Links.Reaching("db"));
    }

    /// <summary>The deleted entry comes last.</summary>
    public static TheoryData<string, string[]> Deletions => new()
    {
        { "discovery chain \"web\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior", ["""{"Kind":"service-router","Name":"web"}""", Http] },
        { "discovery chain \"web\" uses inconsistent protocols; service \"api\" has \"tcp\" which is not \"http\"", [Http, Router, HttpApi] },
        { "service \"api\" has protocol \"tcp\", which is incompatible with L7 intentions permissions", [Rules, HttpApi] },
        { "cannot delete jwt provider config entry referenced by an intention. Provider name: okta, intention name: api", [ProviderUse, Provider] },
        { "", [Http, HttpApi, Router] },
        { "", [Provider, ProviderUse] },
        { "", [Http, Ingress] },
    };

    [Theory]
    [MemberData(nameof(Deletions))]
    public void An_entry_that_others_need_is_not_deleted(string refusal, string[] entries)
    {
        ConfigEntry deleted = TestEntries.Read(entries[^1]);
        Assert.Equal(refusal, new TestEntries(entries).Refusal(deleted.Kind, deleted.Name, null));
    }
}
