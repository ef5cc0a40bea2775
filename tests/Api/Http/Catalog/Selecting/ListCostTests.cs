using Praetor.Api.Http;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;
using Praetor.Tests.Acl;
using Praetor.Tests.State;
using Praetor.Tests.State.Rows;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Http.Catalog.Selecting;

/// <summary>How many rows a list reads and decodes. Each node has an instance of <c>web</c>, and one of a service of its own.</summary>
public class ListCostTests
{
    private const int Nodes = 100;
    private const string OfOneNode = """node "n7" { policy = "read" } | service_prefix "" { policy = "read" }""";
    private const string OfOneService = """node_prefix "" { policy = "read" } | service "s7" { policy = "read" }""";

    private WatchedRowHeap _heap = null!;
    private StateHarness _state = null!;
    private int _decoded;

    [Theory]
    [InlineData("any", "filter=CheckID==s7", "", 1)]
    [InlineData("any", "filter=t7 in ServiceTags or CheckID matches `^s8$`", "", 3)]
    [InlineData("any", "node-meta=rack:r7", "", 2)]
    [InlineData("passing", "", OfOneService, 1)]
    [InlineData("warning", "", "", 0)]
    [InlineData("checks", "", OfOneNode, 1)]
    [InlineData("checks", "filter=t7 in ServiceTags", "", 1)]
    [InlineData("nodes", "", OfOneNode, 1)]
    [InlineData("nodes", "filter=Meta.rack==r7", "", 1)]
    [InlineData("services", "node-meta=rack:r7", "", 0)]
    [InlineData("services", "filter=ServicePort==80 and NodeMeta.rack!=r7", "", 0)]
    [InlineData("services", "", OfOneNode, 3)]
    [InlineData("node", "filter=ID==web", "", 2)]
    [InlineData("instances", "tag=T7", "", 3)]
    [InlineData("instances", "node-meta=rack:r7", "", 3)]
    [InlineData("instances", "filter=t7 in Checks.ServiceTags and Service.Weights.Passing==1", "", 3)]
    public void Only_the_rows_of_the_answer_are_decoded(string list, string parameters, string rules, int rows)
    {
        Fill(Nodes);
        Ask(list, parameters, rules.Length == 0 ? Authorizer.Everything : TestRights.Of(rules, allowsByDefault: false));
        Assert.Equal(rows, _decoded);
    }

    [Theory]
    [InlineData("any", "filter=ServiceName==s7")]
    [InlineData("any", "filter=Status!=x and (Name!=x and Node==n7)")]
    [InlineData("critical", "filter=ServiceName==s7")]
    [InlineData("checks", "filter=Node==n7")]
    [InlineData("nodes", "filter=Node==n7")]
    [InlineData("services", "filter=ServiceName==s7")]
    [InlineData("services", "filter=Node==n7")]
    [InlineData("instances", "filter=Node.Node==n7")]
    public void An_equality_on_a_name_reads_as_many_rows_in_ten_times_the_catalog(string list, string parameters)
    {
        Assert.Equal(ReadsWith(Nodes / 10), ReadsWith(Nodes));

        int ReadsWith(int nodes)
        {
            Fill(nodes);
            return ReadsOf(() => Ask(list, parameters, Authorizer.Everything));
        }
    }

    [Fact]
    public void A_limited_token_from_which_nothing_is_hidden_also_uses_the_index()
    {
        const string Rules = """node_prefix "" { policy = "read" } service "absent" { policy = "deny" }""";
        Authorizer rights = TestRights.Of(Rules, allowsByDefault: true);
        Fill(Nodes);
        Assert.InRange(ReadsOf(() => Ask("any", "filter=ServiceName==s7", rights)), 1, 10);
    }

    [Fact]
    public void A_hidden_row_that_the_index_skips_is_reported_and_searched_for_only_once()
    {
        Fill(Nodes);
        Authorizer rights = TestRights.Of("""service "s99" { policy = "deny" }""", allowsByDefault: true);
        Assert.True(Ask("any", "filter=ServiceName==s7", rights).Viewer!.HasHidden);
        Assert.InRange(ReadsOf(() => Assert.True(Ask("any", "filter=ServiceName==s8", rights).Viewer!.HasHidden)), 1, 3);
    }

    [Fact]
    public void The_checks_of_one_node_report_a_hidden_instance_without_checks()
    {
        Fill(Nodes / 10);
        _state.Register(Node("bare") with { Service = Service("web") });
        Authorizer rights = TestRights.Of("""node "bare" { policy = "deny" }""", allowsByDefault: true);
        Assert.True(Ask("checks", "filter=Node==n7", rights).Viewer!.HasHidden);
    }

    [Fact]
    public void Further_filters_on_a_large_service_do_not_go_to_the_heap()
    {
        Fill(Nodes);
        Ask("instances", "filter=Service.Port==1", Authorizer.Everything);
        Assert.Equal(0, ReadsOf(() => Ask("instances", "filter=Service.Port==2", Authorizer.Everything)));
    }

    [Slow]
    [Fact]
    public void Kept_bytes_go_with_their_row()
    {
        Fill(Nodes);
        for (int port = 1; port <= 5; port++)
        {
            _state.Register(Node("n7") with { Service = Service("web", port: port), SkipNodeUpdate = true });
            Assert.Equal(1, CountWithPort(port));
            WatchedRowHeap.Collect(_state.Machine);
        }
    }

    private int CountWithPort(int port)
    {
        var selection = RowSelection.Of(RandomFilters.Compile($"ServicePort=={port}", CatalogSelectors.ServiceNode));
        ServiceView view = _state.Catalog.Service("web");
        return selection.Candidates(view).Count(entry => selection.Keeps(view, entry));
    }

    private void Fill(int nodes)
    {
        _state = new StateHarness(WatchedRowHeap.Settings(8 << 20, heap => _heap = heap) with { Decoding = () => _decoded++ });
        for (int n = 0; n < nodes; n++)
        {
            var node = new NodeRecord { Name = $"n{n}", Meta = new SortedList<string, string> { ["rack"] = $"r{n}" } };
            foreach ((string name, string status) in new[] { ("web", "critical"), ($"s{n}", "passing") })
            {
                ServiceRecord service = Service(name) with { Tags = [$"t{n}"] };
                _state.Register(new() { Node = node, Service = service, Checks = [Check(name, status, name)] });
            }
        }

        Assert.Equal(nodes, _state.Catalog.Service("web").Count);
        _decoded = 0;
    }

    private StateRoot Ask(string list, string parameters, Authorizer rights)
    {
        var given = new QueryParameters();
        Assert.True(given.TryParse(parameters.AsMemory()));
        var meta = NodeMetaFilter.Read(given);
        BlockingQuery query = list switch
        {
            "nodes" => new NodeListQuery(meta, FilterOf(CatalogSelectors.Node), ""),
            "node" => new NodeServicesQuery("n7", asList: false, FilterOf(CatalogSelectors.NodeService)),
            "services" => new ServiceNamesQuery(given, FilterOf(CatalogSelectors.ServiceNode), ""),
            "checks" => new ServiceChecksQuery("web", meta, FilterOf(CatalogSelectors.HealthCheck), ""),
            "instances" => new WebQuery(new(given.All("tag"), meta, RowSelection.Of(FilterOf(CatalogSelectors.CheckServiceNode)), false)),
            _ => new StateChecksQuery(list, meta, FilterOf(CatalogSelectors.HealthCheck), ""),
        };
        StateRoot root = _state.Root.VisibleTo(rights);
        query.Shared(root);
        CompactJson.Of(json => query.Render(root, json));
        return root;

        Filter<T> FilterOf<T>(SelectorSchema<T> schema) => RandomFilters.Compile(given.Get("filter"), schema);
    }

    private int ReadsOf(Action question)
    {
        int before = _heap.Reads;
        question();
        return _heap.Reads - before;
    }

    /// <summary>Decodes the selected instances of <c>web</c>.</summary>
    private sealed class WebQuery(InstanceSelection selection) : BlockingQuery
    {
        public override WatchTopic Topic => WatchTopic.Service("web");

        public override long IndexOf(StateRoot root) => 0;

        public override RowList Rows(StateRoot root)
        {
            ServiceView view = root.Catalog.Service("web");
            return RowList.Of(
                from entry in selection.Candidates(view) where selection.Keeps(view, entry) select view.InstanceOf(entry),
                static (json, _) => json.Null());
        }
    }
}
