using System.Text;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Views of the mesh, of the list of services, of nodes, of config entries and of roots.</summary>
public sealed class KindTests(KindTests.Shared shared) : IClassFixture<KindTests.Shared>
{
    private const string Register = "/v1/catalog/register";
    private const string Config = "/v1/config";

    private const string AllRules = """
        node_prefix "" { policy = "read" }
        service_prefix "" { policy = "read" }
        """;

    private const string FewRules = """
        node "n0" { policy = "read" }
        node "n1" { policy = "read" }
        service "web" { policy = "read" }
        service "web-proxy" { policy = "read" }
        service "exit0" { policy = "read" }
        service "door0" { policy = "read" }
        """;

    private static readonly string[] s_reads =
    [
        "/v1/health/connect/web", "/v1/health/connect/WEB?passing", "/v1/health/connect/api?filter=Service.Port==81",
        "/v1/health/ingress/web", "/v1/health/ingress/api?node-meta=rack:1", "/v1/health/ingress/web?tag=a", "/v1/catalog/services",
        "/v1/health/node/n0", "/v1/health/node/N2?filter=Status==passing", "/v1/catalog/node/n1", "/v1/catalog/node-services/n0?pretty",
        "/v1/config/service-defaults", "/v1/config/terminating-gateway", "/v1/config/service-defaults/WEB",
        "/v1/config/service-defaults?filter=Name==api", "/v1/config/ingress-gateway?filter=Name==a", "/v1/connect/ca/roots?pem=true",
        "/v1/catalog/nodes", "/v1/catalog/nodes?node-meta=rack:1", "/v1/catalog/connect/web", "/v1/catalog/connect/API?node-meta=rack:0",
        "/v1/catalog/connect/web?tag=a&filter=ServicePort==81",
    ];

    private static readonly string[] s_services = ["web", "api", "Web", "web-proxy", "api-proxy", "exit0", "exit1", "door0", "door1"];
    private static readonly string[] s_links = ["web", "api", "*"];

    private ViewCluster Cluster => shared.Cluster;

    [Fact]
    public async Task After_random_changes_a_client_agent_answers_as_its_server_does()
    {
        string[] tokens = [(await Cluster.TokenAsync(AllRules)).Secret, (await Cluster.TokenAsync(FewRules)).Secret];
        var random = new Random(1);
        for (int i = 0; i < s_services.Length; i++)
            await Cluster.PutAsync(Register, Instance($"n{i % 3}", s_services[i], random));
        await Cluster.PutAsync(Config, Json("{'Kind':'service-defaults','Name':'web'}"));
        await Cluster.PutAsync(Config, Exit("exit0", "web"));
        await Cluster.PutAsync(Config, Door("door0", "web"));
        double before = await Cluster.MetricAsync("views_hits");

        for (int step = 0; step < 100; step++)
        {
            await WriteAsync(random);
            for (int i = 0; i < s_reads.Length; i++)
                await AssertSameAsync(s_reads[i], tokens[(step + i) % 2]);
        }

        Assert.True(await Cluster.MetricAsync("views_hits") - before > 100 * s_reads.Length / 2);
    }

    [Theory]
    [InlineData("/v1/health/connect/k1", Register,
        "{'Node':'k1','Address':'h','Service':{'Service':'p','Kind':'connect-proxy','Port':8#,'Proxy':{'DestinationServiceName':'k1'}}}")]
    [InlineData("/v1/catalog/connect/k0", Register,
        "{'Node':'k0','Address':'h','Service':{'Service':'p','Kind':'connect-proxy','Port':8#,'Proxy':{'DestinationServiceName':'k0'}}}")]
    [InlineData("/v1/catalog/nodes", Register, "{'Node':'k11','Address':'h#'}")]
    [InlineData("/v1/catalog/services", Register, "{'Node':'k2','Address':'h','Service':{'Service':'k2','Tags':['#']}}")]
    [InlineData("/v1/health/node/k3", Register, "{'Node':'k3','Address':'h','Check':{'Name':'c','Output':'#'}}")]
    [InlineData("/v1/catalog/node/k4", Register, "{'Node':'k4','Address':'h#'}")]
    [InlineData("/v1/catalog/node-services/k5", Register, "{'Node':'k5','Address':'h','Service':{'Service':'k5','Port':8#}}")]
    [InlineData("/v1/config/service-resolver/k6", Config, "{'Kind':'service-resolver','Name':'k6','ConnectTimeout':'#s'}")]
    [InlineData("/v1/config/service-resolver", Config, "{'Kind':'service-resolver','Name':'k7#'}")]
    public async Task A_wait_at_a_view_ends_with_the_change(string path, string target, string body)
    {
        await Cluster.PutAsync(target, Json(body).Replace('#', '1'));

        await AssertWakesAsync(path, target, Json(body).Replace('#', '2'));
    }

    [Theory]
    [InlineData("connect", "terminating")]
    [InlineData("ingress", "ingress")]
    public async Task A_wait_for_the_gateways_of_a_service_ends_when_one_gets_an_instance(string route, string kind)
    {
        await Cluster.PutAsync(Config, route == "connect" ? Exit(kind, "far") : Door(kind, "far"));

        await AssertWakesAsync($"/v1/health/{route}/far", Register,
            Json($"{{'Node':'k8','Address':'h','Service':{{'Service':'{kind}','Kind':'{kind}-gateway','Port':80}} }}"));
    }

    [Fact]
    public Task A_wait_for_the_roots_ends_with_a_rotation() => AssertWakesAsync("/v1/connect/ca/roots", "/v1/connect/ca/configuration",
        Json("{'Provider':'consul','Config':{'PrivateKeyType':'ec','PrivateKeyBits':384}}"));

    [Fact]
    public async Task A_wait_for_an_entry_ends_when_it_is_deleted()
    {
        const string Path = "/v1/config/service-resolver/k9";
        await Cluster.PutAsync(Config, Json("{'Kind':'service-resolver','Name':'k9'}"));
        Task<Reply> waiting = Cluster.Client.GetAsync($"{Path}?wait=5m&index={(await Cluster.FollowAsync(Path)).Index}");

        await Cluster.PutAsync(Path, "", "DELETE");

        Assert.Equal(Shown(await Cluster.Server.GetAsync(Path)), Shown(await waiting));
    }

    [Fact]
    public async Task A_spelling_that_the_token_may_not_read_has_no_hidden_rows()
    {
        string token = (await Cluster.TokenAsync("""service "k12" { policy = "read" }""")).Secret;
        await Cluster.PutAsync(Register, Json(
            "{'Node':'k12','Address':'h','Service':{'Service':'p','Kind':'connect-proxy','Port':1,"
            + "'Proxy':{'DestinationServiceName':'k12'}}}"));
        await Cluster.FollowAsync("/v1/catalog/connect/k12", token);

        await AssertSameAsync("/v1/catalog/connect/K12", token);
        await AssertSameAsync("/v1/health/connect/K12", token);
    }

    [Fact]
    public async Task A_node_is_found_by_a_prefix_of_its_id_every_time()
    {
        await Cluster.PutAsync(Register, Json("{'Node':'k10','Address':'h','ID':'abcdef01-2345-0000-0000-000000000000'}"));

        for (int i = 0; i < 3; i++)
            Assert.Contains("k10", (await Cluster.Client.GetAsync("/v1/catalog/node/abcdef01")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ViewKind.Endpoints, "web", "web-proxy")]
    [InlineData(ViewKind.Ingress, "web", "door0")]
    [InlineData(ViewKind.ServiceTags, "", "web-proxy")]
    [InlineData(ViewKind.Nodes, "", "n0")]
    [InlineData(ViewKind.NodeServices, "n0", "web-proxy")]
    [InlineData(ViewKind.NodeChecks, "n0", "web-proxy")]
    [InlineData(ViewKind.ConfigEntries, "ingress-gateway", "door0")]
    public async Task A_server_sends_no_name_that_the_token_may_not_read(ViewKind kind, string name, string shown)
    {
        await using TestServer server = await TestServer.StartAsync(new()
        {
            FeatureLevel = FeatureLevel.Floor,
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                ConfigEntryEndpoints.Map(routes);
            },
        });
        var random = new Random(1);
        foreach (string service in s_services)
        {
            await server.PutAsync(Register, Instance("n0", service, random));
            await server.PutAsync(Register, Instance("hidden", service, random));
        }

        foreach (string entry in new[] { Exit("exit1", "web"), Door("door0", "web"), Door("door1", "web") })
            Assert.Equal("true", (await server.PutAsync(Config, entry)).Body.Trim());
        var rights = new ViewRights(new RuledCallers(new Dictionary<string, string> { ["t"] = FewRules }).CallerOf("t")!, default);
        var topic = (TableTopic)TopicKind.Of(kind)!;
        StateRoot root = server.Runtime.Root;
        List<KeyValuePair<string, object>> found = [];
        var rows = new RowList(topic.RightsFor(name, rights)!, (key, row) =>
        {
            found.Add(new(key, row));
            return ViewEnd.None;
        });

        topic.AddRows(root, name, part: null, rows);

        string sent = string.Concat(found.Select(row =>
            row.Key + Encoding.Latin1.GetString(FieldWriter.ToBytes(to => topic.Write(to, row.Value, null!)))));
        Assert.Contains(shown, sent, StringComparison.Ordinal);
        Assert.DoesNotMatch("hidden|api|exit1|door1", sent);
        Assert.NotEqual(0, rows.Hidden);
    }

    private static string Json(string text) => text.Replace('\'', '"');

    private static string Exit(string name, string service) =>
        Json($"{{'Kind':'terminating-gateway','Name':'{name}','Services':[{{'Name':'{service}'}}]}}");

    private static string Door(string name, string service, string protocol = "tcp") => Json(
        $"{{'Kind':'ingress-gateway','Name':'{name}',"
        + $"'Listeners':[{{'Port':80,'Protocol':'{protocol}','Services':[{{'Name':'{service}'}}]}}]}}");

    private static string Instance(string node, string service, Random random)
    {
        string kind = service[0] == 'e' ? "'Kind':'terminating-gateway',"
            : service[0] == 'd' ? "'Kind':'ingress-gateway',"
            : service.Length > 3 ? $"'Kind':'connect-proxy','Proxy':{{'DestinationServiceName':'{service[..3]}'}},"
            : "";
        return Json($$$"""
            {'Node':'{{{node}}}','Address':'h','NodeMeta':{'rack':'{{{random.Next(2)}}}'},
             'Service':{ {{{kind}}} 'Service':'{{{service}}}','Port':{{{random.Next(80, 82)}}},'Tags':['{{{"abc"[random.Next(3)]}}}','b']},
             'Check':{'Name':'{{{service}}}','ServiceID':'{{{service}}}','Status':'{{{(random.Next(3) == 0 ? "critical" : "passing")}}}'}}
            """);
    }

    private static string Shown(Reply reply) => string.Join(' ', reply.Status, reply.Header("X-Consul-Index"), reply.ContentType,
        reply.Header("X-Consul-Results-Filtered-By-ACLs"), reply.Body);

    /// <summary>Some of these writes are refused, because their protocols do not fit.</summary>
    private Task<Reply> WriteAsync(Random random)
    {
        (string node, string service) = ($"n{random.Next(3)}", s_services[random.Next(s_services.Length)]);
        (string link, string protocol, int gateway) = (s_links[random.Next(3)], random.Next(3) == 0 ? "tcp" : "http", random.Next(2));
        (string target, string? body) = random.Next(16) switch
        {
            0 or 1 => ("/v1/catalog/deregister", Json($"{{'Node':'{node}','ServiceID':'{service}'}}")),
            2 => ("/v1/catalog/deregister", Json($"{{'Node':'{node}'}}")),
            3 => (Register, Json($"{{'Node':'{node.ToUpperInvariant()}','Address':'h','Check':{{'Name':'own','Output':'{link}'}} }}")),
            4 or 5 => (Config, Exit($"exit{gateway}", link)),
            6 or 7 => (Config, Door($"door{gateway}", link, protocol)),
            8 or 9 => (Config, Json($"{{'Kind':'service-defaults','Name':'{s_links[gateway]}','Protocol':'{protocol}'}}")),
            10 => ($"{Config}/terminating-gateway/exit{gateway}", null),
            11 => ($"{Config}/ingress-gateway/door{gateway}", (string?)null),
            _ => (Register, Instance(node, service, random)),
        };
        return Cluster.Server.SendAsync(body is null ? "DELETE" : "PUT", target, body);
    }

    /// <summary>The agents write their own nodes at any time, so an answer counts only between two equal ones of the server.</summary>
    private async Task AssertSameAsync(string path, string token)
    {
        string expected = Shown(await ViewCluster.GetAsync(Cluster.Server, path, token));
        string atAgent = Shown(await ViewCluster.GetAsync(Cluster.Client, path, token));
        if (atAgent != expected && expected == Shown(await ViewCluster.GetAsync(Cluster.Server, path, token)))
            Assert.Fail($"{path}\nserver: {expected}\nagent: {atAgent}");
    }

    private async Task AssertWakesAsync(string path, string target, string body)
    {
        Reply first = await Cluster.FollowAsync(path);
        Task<Reply> waiting = Cluster.Client.GetAsync($"{path}?index={first.Index}&wait=5m");

        await Cluster.PutAsync(target, body);

        Assert.True((await waiting).Index > first.Index);
        Assert.NotEqual(first.Body, (await Cluster.FollowAsync(path)).Body);
        await AssertSameAsync(path, "");
    }

    /// <summary>The cluster of all tests of this class.</summary>
    public sealed class Shared : IAsyncLifetime
    {
        internal ViewCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await ViewCluster.StartAsync();

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
