using Praetor.Api.Http;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Catalog.Selecting;
using Praetor.Tests.Simulation;

namespace Praetor.Tests.Http.Catalog.Selecting;

/// <summary>Lists that decide on bytes and use indexes have the rows of <see cref="PlainLists"/>, and report hidden rows alike.</summary>
[Seeded]
public class RandomListTests
{
    [Fact]
    public void Selected_lists_equal_those_of_the_plain_way()
    {
        int first = TestRun.Setting("PRAETOR_SIM_FROM", 1);
        foreach (int seed in Enumerable.Range(first, TestRun.Setting("PRAETOR_SIM_SEEDS", 5)))
        {
            var random = new Random(seed);
            var catalog = new RandomCatalog(random);
            Authorizer[] tokens = [catalog.AnyRights(), catalog.AnyRights(), catalog.AnyRights(), catalog.AnyRights()];
            for (int round = 0; round < 5; round++)
            {
                for (int i = 0; i < 15; i++)
                    catalog.Change();
                StateRoot root = catalog.AnyForm();
                for (int i = 0; i < 20; i++)
                    new Questions(seed, random, root, random.Of(tokens)).AskAll();
            }
        }
    }

    private sealed class Questions
    {
        private readonly int _seed;
        private readonly StateRoot _root;
        private readonly Authorizer _rights;
        private readonly RandomFilters _filters;
        private readonly QueryParameters _query = new();
        private readonly string _name, _state, _near;
        private readonly string? _meta;
        private readonly string[] _tags;

        public Questions(int seed, Random random, StateRoot root, Authorizer rights)
        {
            (_seed, _root, _rights, _filters) = (seed, root, rights, new RandomFilters(random));
            _name = random.Of(RandomCatalog.Names);
            _state = random.Of("any", "any", "passing", "CRITICAL");
            _near = random.Of("", "", "a", "b");
            _meta = random.Next(4) == 0 ? random.Of("a", "a", "") : null;
            _tags = random.GetItems(RandomCatalog.Texts, random.Of(0, 0, 0, 1, 2));
            _query.TryParse((_meta is null ? "filter=any" : $"node-meta=a:{_meta}").AsMemory());
        }

        private NodeMetaFilter Meta => NodeMetaFilter.Read(_query);

        private NearOrder? Near => _near.Length == 0 ? null : new NearOrder(_near);

        public void AskAll()
        {
            AskForNodes();
            AskForServices();
            AskForChecks();
            Filter<ServiceInstance> health = _filters.Next(CatalogSelectors.CheckServiceNode);
            AskForInstances(RowSelection.Of(health), health.Matches);
            Filter<ServiceNodeRow> flat = _filters.Next(CatalogSelectors.ServiceNode);
            AskForInstances(RowSelection.Of(flat), each => flat.Matches(new(each.Node, each.Service)));
        }

        private static string Json<T>(IEnumerable<T> rows, Action<GoJsonWriter, T> write) where T : class =>
            CompactJson.Of(json => RowList.Of(rows, write).Render(json));

        private static Func<StateRoot, string> Answer(BlockingQuery query) => root => CompactJson.Of(json => query.Render(root, json));

        private IEnumerable<ServiceRecord> ServicesOnNode(StateRoot root, RowSelection selection) =>
            new CatalogScan(root.Catalog, RowKind.Service) { Node = _name }.Rows(selection)
                .Where(selection.Keeps).Select(static row => row.Decode<ServiceRecord>());

        private PlainLists Plain(StateRoot root) => new(root, _meta, _near);

        private void AskForNodes()
        {
            Filter<NodeRecord> filter = _filters.Next(CatalogSelectors.Node);
            Compare("nodes", Answer(new NodeListQuery(Meta, filter, "") { Near = Near }),
                root => Json(Plain(root).Nodes(filter), CatalogJson.Node));

            Filter<NodeView> whole = _filters.Next(CatalogSelectors.NodeInfo);
            Compare("whole nodes", root => Json(RowSelection.Of(whole).WholeNodes(root.Catalog)
                    .Where(RowSelection.Of(whole).Keeps).Select(static row => row.Decode<NodeRecord>()), CatalogJson.Node),
                root => Json(Plain(root).AllNodes.Where(node => whole.Matches(ViewOf(Plain(root), node))), CatalogJson.Node));

            static NodeView ViewOf(PlainLists plain, NodeRecord node) =>
                new(node, [.. plain.ServicesOn(node.Name)], [.. plain.ChecksOn(node.Name)]);
        }

        private void AskForServices()
        {
            Filter<ServiceRecord> own = _filters.Next(CatalogSelectors.NodeService);
            Compare("services of a node",
                root => Json(ServicesOnNode(root, RowSelection.Of(own)), CatalogJson.NodeService),
                root => Json(Plain(root).ServicesOn(_name).Where(own.Matches), CatalogJson.NodeService));

            Filter<ServiceNodeRow> filter = _filters.Next(CatalogSelectors.ServiceNode);
            Func<StateRoot, string> names = Answer(new ServiceNamesQuery(_query, filter, ""));
            Compare("services", names, root => names(root with { ComputedTags = TagsOf(Plain(root).Services(filter)) }));

            static SortedList<string, List<string>> TagsOf(IEnumerable<ServiceRecord> services) =>
                new(CatalogSummaries.TagsOf(services.Select(ServiceVariant.Of)), StringComparer.Ordinal);
        }

        private void AskForChecks()
        {
            Filter<CheckRecord> filter = _filters.Next(CatalogSelectors.HealthCheck);
            Ask(new NodeChecksQuery(_name, filter), plain => plain.ChecksOn(_name));
            Ask(new ServiceChecksQuery(_name, Meta, filter, "") { Near = Near }, plain => plain.ChecksOf(_name));
            Ask(new StateChecksQuery(_state, Meta, filter, "") { Near = Near }, plain => plain.ChecksIn(_state));

            void Ask(BlockingQuery query, Func<PlainLists, IEnumerable<CheckRecord>> checks) => Compare(
                query.GetType().Name, Answer(query), root => Json(checks(Plain(root)).Where(filter.Matches), CatalogJson.HealthCheck));
        }

        private void AskForInstances(RowSelection filter, Func<ServiceInstance, bool> matches)
        {
            bool onlyPassing = _state == "passing";
            var selection = new InstanceSelection(_tags, Meta, filter, onlyPassing);
            Ask("instances", catalog => catalog.Service(_name));
            Ask("endpoints", catalog => catalog.EndpointsOf(_name));
            Ask("computed instances", catalog => new ServiceView(1, 1, [.. catalog.Service(_name).Instances]));
            Compare("all instances", root => Selected(selection.ServiceNames(root.Catalog).Select(root.Catalog.Service)),
                root => Expected(root, root.Catalog.ServiceNames().Select(root.Catalog.Service)));

            void Ask(string list, Func<CatalogTables, ServiceView> find) =>
                Compare(list, root => Selected([find(root.Catalog)]), root => Expected(root, [find(root.Catalog)]));

            string Selected(IEnumerable<ServiceView> views) => Json(
                from view in views
                from entry in selection.Candidates(view)
                where selection.Keeps(view, entry)
                select view.InstanceOf(entry),
                CatalogJson.CheckServiceNode);

            string Expected(StateRoot root, IEnumerable<ServiceView> views) => Json(
                views.SelectMany(view => Plain(root).Instances(view, _tags)).Where(matches).Where(each => !onlyPassing || each.AllPassing),
                CatalogJson.CheckServiceNode);
        }

        private void Compare(string list, Func<StateRoot, string> fast, Func<StateRoot, string> plain)
        {
            (string found, string expected) = (WithHidden(fast), WithHidden(plain));
            if (found != expected)
                Assert.Fail($"seed {_seed}, {list} ({_name}, {_state}, near {_near}, meta {_meta}): {_filters.Last}\n{expected}\n{found}");
        }

        private string WithHidden(Func<StateRoot, string> ask)
        {
            StateRoot visible = _root.VisibleTo(_rights);
            string body = ask(visible);
            return $"hidden: {visible.Viewer?.HasHidden} {body}";
        }
    }
}
