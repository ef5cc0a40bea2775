using System.Text;
using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Mesh.Binding;

/// <summary>What already serves a port of a gateway keeps it (mesh 4.11). Documents have apostrophes for quotes.</summary>
public sealed class PortClaimsTests
{
    private const string Db = "{'Name':'db','Port':7000,'Protocol':'tcp'}", Pay = "{'Name':'pay','Port':7000,'Protocol':'tcp'}";
    private const string Web = "{'Name':'web','Port':80,'Protocol':'http'}";
    private const string Lost = "tcp-route \"billing\" does not get port 7000 of gateway \"edge\": \"orders\" had it first";

    private readonly MeshState _mesh = new("""{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""");

    public PortClaimsTests() => _mesh.Register(new ServiceRecord { Kind = ServiceKinds.ApiGateway, Id = "edge", Name = "edge", Port = 1 });

    private EntryTable Entries => _mesh.Root.ConfigEntries;

    /// <summary>The service that gets the first requests of each port.</summary>
    private string Served => string.Join(' ', _mesh.Plan("edge").Listeners.Select(static listener =>
        $"{listener.Port}:{listener.Entrances[0].Hosts?[0].Routes[0].Shares[0].Cluster.Split('.')[0] ?? listener.Id}"));

    [Fact]
    public void A_second_route_is_left_out_and_told_why()
    {
        Gateway(Db);
        Tcp("orders");
        Tcp("billing");

        Assert.Equal("7000:orders", Served);
        Assert.Equal(Lost, Assert.Single(_mesh.Plan("edge").Problems).Text);
        Assert.Equal(["orders"], GatewayServices.Of(_mesh.Root, "edge").Select(static row => row.Service));
        Assert.Equal([$"Bound False {Lost}", $"Conflicted True {Lost}"], StatusOf(TcpRoute.Description, "billing")[1..]);
    }

    [Fact]
    public void A_route_without_a_section_gets_only_the_free_ports()
    {
        Gateway(Db, Pay.Replace("7000", "7001", StringComparison.Ordinal));
        Tcp("orders", "db");
        Tcp("billing");

        Assert.Equal("7001:billing 7000:orders", Served);
        Assert.Equal(["Bound True successfully bound route", $"Conflicted True {Lost}"], StatusOf(TcpRoute.Description, "billing")[1..]);
    }

    [Fact]
    public void A_new_listener_at_the_same_port_takes_nothing()
    {
        Gateway(Db);
        Tcp("orders", "db");
        Tcp("billing", "pay");
        Gateway(Pay, Db);

        Assert.Equal("7000:orders", Served);
    }

    [Fact]
    public void An_older_route_that_is_edited_to_claim_the_port_is_the_newcomer_also_after_the_listener_was_away()
    {
        Gateway(Db);
        Tcp("billing", "none");
        Tcp("orders");
        Tcp("billing");
        Assert.Equal("7000:orders", Served);

        Gateway(Db.Replace("}", ",'TLS':{'Certificates':[{'Name':'missing'}]}}", StringComparison.Ordinal));
        Assert.Equal("", Served);
        Gateway(Pay);
        Assert.Equal("7000:orders", Served);
    }

    [Fact]
    public void Of_routes_that_waited_for_their_gateway_the_oldest_gets_the_port()
    {
        Tcp("orders");
        Tcp("billing");
        Tcp("orders", "db");
        Gateway(Db);

        Assert.Equal("7000:orders", Served);
    }

    [Fact]
    public void The_newcomer_gets_the_port_when_it_is_given_up()
    {
        Gateway(Db);
        Tcp("orders");
        Tcp("billing");
        Tcp("orders", "none");

        Assert.Equal(("7000:billing", 0), (Served, _mesh.Plan("edge").Problems.Count));
    }

    [Fact]
    public void An_upgrade_leaves_a_port_with_the_route_that_the_older_release_has_chosen()
    {
        Gateway(Db);
        Tcp("orders");
        Tcp("billing");
        _mesh.Write(Json("'Kind':'bound-api-gateway','Name':'edge','Listeners':[{'Name':'db',"
            + "'Routes':[{'Kind':'tcp-route','Name':'billing'},{'Kind':'tcp-route','Name':'orders'}]}]"));
        Assert.Equal("7000:billing", Served);

        Settle();

        Assert.Equal(["billing"], GatewayServices.Of(_mesh.Root, "edge").Select(static row => row.Service));
    }

    [Theory]
    [InlineData("web")]
    [InlineData("early")]
    public void A_rule_for_the_same_requests_does_not_take_them(string listener)
    {
        Gateway(Web.Replace("web", "early", StringComparison.Ordinal), Web);
        Http("shop", "web", "'Method':'GET'");
        Http("cart", listener, "'Method':'get'");

        Assert.Equal("80:shop", Served);
        Assert.Equal(
            "http-route \"cart\" does not get some requests at port 80 of gateway \"edge\": \"shop\" had a rule for them first",
            Assert.Single(_mesh.Plan("edge").Problems).Text);
    }

    [Fact]
    public void The_end_of_the_first_of_equal_rules_changes_the_status_of_only_the_next()
    {
        Gateway(Web);
        Array.ForEach(["a", "b", "c", "d"], name => Http(name, "web", ""));
        long before = Entries.Find("http-route", "d")!.ModifyIndex;
        Http("a", "none", "");

        Assert.Equal(("80:b", before), (Served, Entries.Find("http-route", "d")!.ModifyIndex));
    }

    [Fact]
    public void Different_rules_of_equal_rank_go_by_the_names_of_their_routes()
    {
        Gateway(Web);
        Http("shop", "web", "");
        Http("cart", "web", "'Method':'GET'");

        Assert.Equal(("80:cart", 0), (Served, _mesh.Plan("edge").Problems.Count));
    }

    [Theory]
    [InlineData(Pay + "," + Db, "listener \"pay\" would take port 7000 from listener \"db\"")]
    [InlineData(Db + "," + Pay, null)]
    public void A_listener_cannot_move_in_front_of_the_one_that_has_a_port(string listeners, string? refusal)
    {
        Gateway(Db, Pay.Replace("7000", "7001", StringComparison.Ordinal));
        ConfigEntry moved = TestEntries.Read(Json($"'Kind':'api-gateway','Name':'edge','Listeners':[{listeners}]"));
        Assert.Equal(refusal, moved.NewlyUnusable(Entries.Find(ApiGateway.Description, "edge")));
    }

    private static string Json(string members) => $"{{{members}}}".Replace('\'', '"');

    private string[] StatusOf(EntryKind kind, string name) => [.. ((JudgedEntry)Entries.FindAny(kind, name)!).Status!.Conditions!
        .Select(static each => $"{each.Type} {each.Status} {each.Message}")];

    private void Gateway(params string[] listeners) => Write("api-gateway", "edge", $"'Listeners':[{string.Join(',', listeners)}]");

    private void Tcp(string name, string listener = "") =>
        Write("tcp-route", name, $"'Parents':[{{'Name':'edge','SectionName':'{listener}'}}],'Services':[{{'Name':'{name}'}}]");

    private void Http(string name, string listener, string match) => Write("http-route", name,
        $"'Parents':[{{'Name':'edge','SectionName':'{listener}'}}],'Rules':[{{'Matches':[{{{match}}}],'Services':[{{'Name':'{name}'}}]}}]");

    /// <summary>Writes as a client does, and then as the leader does.</summary>
    private void Write(string kind, string name, string members)
    {
        var entry = (JudgedEntry)TestEntries.Read(Json($"'Kind':'{kind}','Name':'{name}',{members}"));
        entry.KeepStatusOf(Entries.Find(kind, name)?.Entry);
        Store(entry);
        Settle();
    }

    private void Store(ConfigEntry entry) => _mesh.Write(Encoding.UTF8.GetString(entry.Kind.Encode(entry)));

    private void Settle()
    {
        List<WantedEntry> Changes() => [.. GatewayBinding.Changes(
            Entries, "dc1", DateTimeOffset.UnixEpoch, route => Entries.Find(route.Kind.Name, route.Name)!.CreateIndex)];
        Changes().ForEach(change => Store(change.Entry!));
        Assert.Empty(Changes());
    }
}
