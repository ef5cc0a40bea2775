using System.Text;
using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;

namespace Praetor.Tests.Mesh.Binding;

/// <summary>Routes, API gateways and their statuses (mesh 4.11).</summary>
public class GatewayBindingTests
{
    private const string Gateway = """{"Kind":"api-gateway","Name":"gw","Listeners":[{"Name":"web","Port":80,"Protocol":"http"},{"Name":"raw","Port":81,"Protocol":"tcp"}]}""";
    private const string Route = """{"Kind":"http-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"gw"}],"Rules":[{"Services":[{"Name":"api"}]}]}""";
    private const string HttpApi = """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""";

    private static readonly DateTimeOffset s_now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public void A_route_is_bound_to_the_listeners_of_its_protocol()
    {
        Entries entries = Bound(Gateway, Route, HttpApi, """{"Kind":"tcp-route","Name":"t","Parents":[{"Kind":"api-gateway","Name":"gw","SectionName":"raw"}],"Services":[{"Name":"db"}]}""");
        BoundApiGateway bound = entries.Find(BoundApiGateway.Description, "gw")!;
        Assert.Equal(["web: http-route/r", "raw: tcp-route/t"], bound.Listeners!.Select(static listener => $"{listener.Name}: {string.Join(' ', listener.Routes!.Select(static route => $"{route.Kind}/{route.Name}"))}"));
        Assert.Equal(["api", "db"], bound.Services!.Keys);
        Assert.Equal("""
            Accepted True Accepted: gateway is valid
            ResolvedRefs True ResolvedRefs web: resolved refs
            Conflicted False NoConflict web: listener has no route conflicts
            ResolvedRefs True ResolvedRefs raw: resolved refs
            Conflicted False NoConflict raw: listener has no route conflicts
            """.ReplaceLineEndings("\n"), StatusOf(entries.Find(ApiGateway.Description, "gw")!.Status));
        Assert.Equal("Accepted True Accepted: route is valid\nBound True Bound: successfully bound route", StatusOf(entries.Find(HttpRoute.Description, "r")!.Status));
    }

    [Theory]
    [InlineData("""{"Kind":"http-route","Name":"r"}""", "Accepted False NoUpstreamServicesTargeted: route must target at least one upstream service")]
    [InlineData("""{"Kind":"http-route","Name":"r","Rules":[{"Services":[{"Name":"db"}]}]}""", "Accepted False InvalidDiscoveryChain: service \"db\" has protocol \"tcp\", which has no HTTP requests")]
    [InlineData("""{"Kind":"http-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"x"}],"Rules":[{"Services":[{"Name":"api"}]}]}""", "Accepted True Accepted: route is valid\nBound False GatewayNotFound: gateway was not found")]
    [InlineData("""{"Kind":"http-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"gw","SectionName":"x"}],"Rules":[{"Services":[{"Name":"api"}]}]}""",
        "Accepted True Accepted: route is valid\nBound False FailedToBind x: gateway \"gw\" has no listener \"x\"")]
    [InlineData("""{"Kind":"http-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"gw","SectionName":"raw"}],"Rules":[{"Services":[{"Name":"api"}]}]}""",
        "Accepted True Accepted: route is valid\nBound False FailedToBind raw: listener \"raw\" of gateway \"gw\" cannot take the route: its protocol is tcp")]
    public void The_status_of_a_route_tells_why_it_is_not_bound(string route, string status) => Assert.Equal(status, StatusOf(Bound(Gateway, HttpApi, route).Find(HttpRoute.Description, "r")!.Status));

    [Fact]
    public void A_listener_without_its_certificate_takes_no_route()
    {
        Entries entries = Bound("""{"Kind":"api-gateway","Name":"gw","Listeners":[{"Name":"web","Port":80,"Protocol":"http","TLS":{"Certificates":[{"Name":"c"}]}}]}""", Route, HttpApi);
        Assert.Null(entries.Find(BoundApiGateway.Description, "gw")!.Listeners![0].Routes);
        Assert.StartsWith("Accepted False InvalidCertificates: gateway references invalid certificates\nResolvedRefs False InvalidCertificateRef web: inline-certificate \"c\" was not found\n",
            StatusOf(entries.Find(ApiGateway.Description, "gw")!.Status), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_routes_on_one_tcp_listener_are_a_conflict()
    {
        static string Tcp(string name) => $$"""{"Kind":"tcp-route","Name":"{{name}}","Parents":[{"Kind":"api-gateway","Name":"gw"}],"Services":[{"Name":"db"}]}""";
        Assert.Contains("Conflicted True RouteConflict raw: TCP-based listeners currently only support binding a single route",
            StatusOf(Bound(Gateway, Tcp("a"), Tcp("b")).Find(ApiGateway.Description, "gw")!.Status), StringComparison.Ordinal);
    }

    [Fact]
    public void A_condition_keeps_its_time_while_it_holds_and_a_deleted_gateway_leaves_nothing_bound()
    {
        Entries entries = Bound(Gateway, Route, HttpApi);
        Assert.Empty(GatewayBinding.Changes(entries, "dc1", s_now.AddHours(1)));
        entries.Remove(ApiGateway.Description, "gw");
        entries.Settle(s_now.AddHours(1));
        Assert.Null(entries.Find(BoundApiGateway.Description, "gw"));
        EntryCondition[] conditions = [.. entries.Find(HttpRoute.Description, "r")!.Status!.Conditions!];
        Assert.Equal(["2026-01-02T03:04:05Z", "2026-01-02T04:04:05Z"], conditions.Select(static condition => condition.LastTransitionTime));
    }

    [Fact]
    public void One_judgement_finds_the_changes_of_all_routes_and_notes_what_it_depends_on()
    {
        IEnumerable<string> routes =
            Enumerable.Range(0, 50).Select(static i => Route.Replace("\"r\"", $"\"r{i}\"", StringComparison.Ordinal));
        var inputs = new BindingInputs(new Entries([Gateway, HttpApi, .. routes]));

        Assert.Equal(52, GatewayBinding.Changes(inputs, "dc1", s_now).Count());
        Assert.True(inputs.Contains("http-route", "new") && inputs.Contains("service-resolver", "API"));
        Assert.False(inputs.Contains("service-defaults", "other") || inputs.Contains("service-intentions", "api"));
    }

    private static Entries Bound(params string[] documents)
    {
        var entries = new Entries(documents);
        entries.Settle(s_now);
        return entries;
    }

    private static string StatusOf(EntryStatus? status) => string.Join('\n', (status?.Conditions ?? []).Select(static condition =>
        $"{condition.Type} {condition.Status} {condition.Reason}{(condition.Resource?.SectionName is { Length: > 0 } section ? $" {section}" : "")}: {condition.Message}"));

    /// <summary>Entries that change as the leader would change them.</summary>
    private sealed class Entries(string[] documents) : IConfigEntries
    {
        private readonly Dictionary<(string, string), ConfigEntry> _entries = documents.Select(TestEntries.Read).ToDictionary(static entry => (entry.Kind.Name, entry.Name));

        public ConfigEntry? FindAny(EntryKind kind, string name) => _entries.GetValueOrDefault((kind.Name, name));

        public IEnumerable<ConfigEntry> AllOf(EntryKind kind) => [.. _entries.Values.Where(entry => entry.Kind == kind).OrderBy(static entry => entry.Name, StringComparer.Ordinal)];

        public void Remove(EntryKind kind, string name) => _entries.Remove((kind.Name, name));

        /// <summary>Each entry is stored as a document, and must then be as wanted.</summary>
        public void Settle(DateTimeOffset now)
        {
            foreach (WantedEntry change in GatewayBinding.Changes(this, "dc1", now).ToList())
            {
                if (change.Entry is null)
                    Remove(change.Kind, change.Name);
                else
                    _entries[(change.Kind.Name, change.Name)] = TestEntries.Read(Encoding.UTF8.GetString(change.Kind.Encode(change.Entry)));
            }

            Assert.Empty(GatewayBinding.Changes(this, "dc1", now));
        }
    }
}
