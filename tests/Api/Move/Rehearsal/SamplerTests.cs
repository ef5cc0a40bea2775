using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Hosting;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move.Rehearsal;
using Praetor.Core.Import;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move.Rehearsal;

/// <summary>What a rehearsal samples, counts and reports (move 3).</summary>
public sealed partial class SamplerTests
{
    private const long CopyIndex = 100;

    private static readonly byte[] s_question = AnswerPreview.Ask("web.service.consul", "A")!;

    private readonly ManualTime _time = new();
    private readonly List<DatacenterRequest> _asked = [];
    private readonly Sampler _sampler;
    private Func<DatacenterAnswer> _copy = static () => Answer(200, """[{"Value":"hidden-1"}]""");

    public SamplerTests()
    {
        var routes = new RouteTable();
        routes.Map("GET,PUT", "/v1/kv/", static _ => default, RouteRules.State);
        foreach (string path in (string[])["/v1/catalog/nodes", "/v1/status/leader", "/v1/acl/tokens"])
            routes.Map("GET", path, static _ => default, RouteRules.State);
        _sampler = new Sampler((request, _) =>
        {
            _asked.Add(request);
            return new(_copy());
        }, new FourInstances(), routes, _time);
        _sampler.Begin(CopyIndex, agents: 1);
    }

    [Theory]
    [InlineData("PUT", "/v1/kv/a")]
    [InlineData("GET", "/v1/kv/a?dc=elsewhere")]
    [InlineData("GET", "/v1/catalog/nodes?peer=other")]
    [InlineData("GET", "/v1/status/leader")]
    [InlineData("GET", "/v1/agent/services")]
    public void Only_reads_of_the_copied_state_are_sampled(string method, string target) =>
        Assert.False(_sampler.Wants(Request(target, method)));

    [Theory]
    [InlineData("/v1/kv/a?index=7&recurse&wait=5m&token=own", "/v1/kv/a?recurse", "own")]
    [InlineData("/v1/kv/a%20b?%69ndex=7", "/v1/kv/a%20b", "default")]
    public async Task The_copy_is_asked_with_the_token_of_the_caller_and_does_not_block(string target, string asked, string token)
    {
        await PassAsync(target, "[]");

        Assert.Equal((asked, token), (Assert.Single(_asked).Target, _asked[0].Token));
    }

    [Theory]
    [InlineData("/v1/kv/a", "hidden-1", CopyIndex, "Equal", "ready")]
    [InlineData("/v1/kv/a", "hidden-2", CopyIndex, "Different", "not ready")]
    [InlineData("/v1/kv/a?raw", "hidden-2", CopyIndex, "Different", "not ready")]
    [InlineData("/v1/kv/a", "hidden-2", CopyIndex + 1, "Newer", "ready")]
    [InlineData("/v1/kv/a?cached", "hidden-2", CopyIndex, "Undated", "ready")]
    public async Task Answers_must_be_equal_where_the_copy_is_as_new(string target, string value, long index, string kind, string verdict)
    {
        await PassAsync(target, $$"""[{"Value":"{{value}}"}]""", index);

        JsonNode report = Report();
        Assert.Equal((1, verdict), ((int)report["Routes"]![0]![kind]!, (string?)report["Verdict"]));
        Assert.DoesNotContain("hidden", report.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_row_that_was_written_again_is_no_proof_of_a_difference()
    {
        _copy = static () => Answer(200, """[{"ModifyIndex":7}]""");

        await PassAsync("/v1/kv/a", """[{"ModifyIndex":8}]""");

        Assert.Equal(1, (int)Report()["Routes"]![0]!["Undated"]!);
    }

    [Fact]
    public async Task A_token_that_the_copy_does_not_know_is_newer()
    {
        _copy = static () => Answer(403, "ACL not found");

        await PassAsync("/v1/kv/a", "[]");

        Assert.Equal([new("GET /v1/kv/", Outcome.Newer)], Findings());
    }

    [Fact]
    public async Task A_copy_that_does_not_answer_is_not_ready()
    {
        _copy = static () => throw new IOException();

        await PassAsync("/v1/kv/a", "[]");

        Assert.Contains("the copy often gave no answer", (string?)Report()["Reasons"]![0], StringComparison.Ordinal);
    }

    [Slow]
    [Theory]
    [InlineData(1, 25)]
    [InlineData(100, 5)]
    public void The_samples_of_all_agents_are_bounded(int agents, int perSecond)
    {
        _sampler.Begin(CopyIndex, agents);
        (int busy, int rare) = (0, 0);

        for (int ms = 0; ms < 10_000; ms++, _time.Advance(TimeSpan.FromMilliseconds(1)))
        {
            busy += _sampler.Wants(Request("/v1/kv/a")) ? 1 : 0;
            rare += ms % 1000 == 500 && _sampler.Wants(Request("/v1/catalog/nodes")) ? 1 : 0;
        }

        Assert.InRange(busy + rare, perSecond * 5, perSecond * 10);
        Assert.Equal(10, rare);
    }

    [Fact]
    public async Task A_large_answer_delays_the_next_sample()
    {
        await PassAsync("/v1/kv/a", new string(' ', 1 << 20));
        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.False(_sampler.Wants(Request("/v1/kv/a")));
    }

    [Theory]
    [InlineData("GET", "/v1/acl/info/secret", 200, "GET /v1/acl/info/: 1", "not ready")]
    [InlineData("POST", "/v1/kv/secret", 200, "POST /v1/kv/: 1", "not ready")]
    [InlineData("PUT", "/v1/kv/secret?ns=secret", 200, "PUT /v1/kv/  ?ns: 1", "not ready")]
    [InlineData("PUT", "/v1/kv/secret?cas=1&later=secret", 200, "PUT /v1/kv/  ?later: 1", "ready")]
    [InlineData("GET", "/v1/nothing", 404, "saw no reads", "ready")]
    [InlineData("PUT", "/v1/agent/check/pass/secret", 200, "saw no reads", "ready")]
    public void What_Consul_accepts_and_Praetor_lacks_is_reported(string method, string target, int status, string line, string verdict)
    {
        _sampler.NoteStatus(Request(target, method), status);

        string text = (string)Report()["Text"]!;
        Assert.Contains(line, text, StringComparison.Ordinal);
        Assert.EndsWith($"Verdict: {verdict}\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_parameter_that_a_route_reads_is_known()
    {
        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("api/Http"), "*.cs", SearchOption.AllDirectories))
        {
            foreach (string name in ReadParameter().Matches(File.ReadAllText(file)).Select(static read => read.Groups[1].Value))
                _sampler.NoteStatus(Request($"/v1/kv/a?{name}"), 200);
        }

        Assert.Empty(Findings());
    }

    [Fact]
    public void The_counts_of_an_agent_are_bounded()
    {
        var tally = new Tally();

        for (int i = 0; i < 5000; i++)
            tally.Add($"{i / 10}{new string('r', 200)}", (Outcome)(i % 7), $"{i}{new string('d', 200)}");

        Assert.InRange(tally.Encode().Length, 1, 60_000);
    }

    [Theory]
    [InlineData(DnsTransport.Udp, new byte[] { 4, 2, 3 }, true)]
    [InlineData(DnsTransport.Tcp, new byte[] { 4, 2, 3, 1 }, true)]
    [InlineData(DnsTransport.Udp, new byte[] { 1, 2, 5 }, false)]
    [InlineData(DnsTransport.Udp, new byte[0], false)]
    [InlineData(DnsTransport.Tcp, new byte[] { 1, 2, 3 }, false)]
    public async Task DNS_records_may_be_shuffled_and_cut(DnsTransport transport, byte[] hosts, bool isEqual)
    {
        _sampler.CompareDns(s_question, Reply(hosts), transport, null);
        await _sampler.Settled;

        Assert.Contains(new Finding("DNS A", isEqual ? Outcome.Equal : Outcome.Undated), Findings());
    }

    [Fact]
    public async Task DNS_records_of_a_type_that_was_not_asked_are_not_compared()
    {
        _sampler.CompareDns(AnswerPreview.Ask("web.service.consul", "TXT")!, Reply(9), DnsTransport.Udp, null);
        await _sampler.Settled;

        Assert.Contains(new Finding("DNS others", Outcome.Equal), Findings());
    }

    [Theory]
    [InlineData(0, "not ready")]
    [InlineData(1, "ready")]
    public async Task DNS_decides_only_if_it_never_agrees(int equal, string verdict)
    {
        for (int i = 0; i < 10 + equal; i++, _time.Advance(TimeSpan.FromSeconds(1)))
        {
            _sampler.CompareDns(s_question, i < equal ? Reply(1, 2, 3) : Reply(9), DnsTransport.Udp, null);
            await _sampler.Settled;
        }

        Assert.Equal(verdict, (string?)Report()["Verdict"]);
    }

    [Theory]
    [InlineData("""{"web":{"ID":"web","Port":80},"db":{"Port":5}}""", "")]
    [InlineData("""
        {"web":{"TaggedAddresses":{"lan_ipv4":{"Address":"10.0.0.1","Port":80},"wan_ipv4":{"Address":"10.0.0.1","Port":80}}}}
        """, "")]
    [InlineData("""{"web":{"ID":"web","Port":81}}""", "Port")]
    [InlineData("""{"unsaved":{"ID":"unsaved"}}""", "would be lost")]
    public async Task Services_are_compared_with_the_files_by_their_own_tokens(string ofChild, string difference)
    {
        using var data = new TemporaryDirectory();
        CancellationToken stop = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(Path.Join(Directory.CreateDirectory(Path.Join(data.Path, "services")).FullName, "any"),
            """{"Token":"of-web","Service":{"ID":"web","Service":"web","Address":"10.0.0.1","Port":80},"Source":"remote"}""", stop);
        AgentConfig config = ConfigHarness.Good("""{"services":[{"name":"db","port":5}]}""");

        await _sampler.CompareFilesAsync(data.Path, new(LocalServices.IdentityOf(config), new(), LocalServices.DefinitionsOf(config)),
            (request, _) => new(Answer(200, request is { Token: "of-web", Target: "/v1/agent/services" } ? ofChild : "{}")),
            "agent", stop);

        Assert.Equal(difference, string.Concat(Findings().Select(static finding => finding.Detail)));
    }

    [Theory]
    [InlineData(200, "", "{}", "")]
    [InlineData(200, "calls to \"db\" fail", "{}", "edge: calls to \"db\" fail")]
    [InlineData(200, "", """{"envoy_cluster_json":"{}"}""", "edge: invalid envoy_cluster_json: name is required")]
    [InlineData(403, "Permission denied", "", "edge: the token of its registration is refused: Permission denied")]
    [InlineData(404, "no proxy", "", "")]
    public async Task The_plan_of_each_local_proxy_is_made_with_its_token(int status, string problem, string settings, string listed)
    {
        using var data = new TemporaryDirectory();
        AgentConfig config =
            ConfigHarness.Good("""{"services":[{"name":"db"},{"name":"edge","kind":"mesh-gateway","port":5,"token":"own"}]}""");
        var plan = new ProxyPlan
        {
            Node = "n1",
            Id = "edge",
            Kind = "mesh-gateway",
            Service = "edge",
            Datacenter = "dc1",
            TrustDomain = "",
            Identity = "",
            Roots = [],
            Listeners = [],
            Clusters = [],
            Problems = problem.Length > 0 ? [new(problem)] : [],
            Envoy = new() { ConfigJson = settings },
        };
        _copy = () => status == 200 ? new DatacenterAnswer<ProxyPlan>(plan) : Answer(status, problem);

        await _sampler.CompareFilesAsync(data.Path, new(LocalServices.IdentityOf(config), new(), LocalServices.DefinitionsOf(config)),
            static (_, _) => new(Answer(200, "{}")), "agent", TestContext.Current.CancellationToken);

        Assert.Equal("own", Assert.Single(_asked).Token);
        Assert.Equal(listed, string.Concat(Findings().Select(static finding => finding.Detail)));
    }

    [Theory]
    [InlineData(200, "local proxies: 1 not tried")]
    [InlineData(403, "edge: the token of its registration does not exist")]
    public async Task A_proxy_that_the_copy_lacks_does_not_count_as_ready(int statusOfItsToken, string said)
    {
        using var data = new TemporaryDirectory();
        AgentConfig config = ConfigHarness.Good("""{"services":[{"name":"edge","kind":"mesh-gateway","port":5,"token":"own"}]}""");
        _copy = static () => Answer(404, "no proxy");

        await _sampler.CompareFilesAsync(data.Path, new(LocalServices.IdentityOf(config), new(), LocalServices.DefinitionsOf(config)),
            (request, _) => new(Answer(request.Target == "/v1/acl/token/self" ? statusOfItsToken : 200, "{}")), "agent",
            TestContext.Current.CancellationToken);

        JsonNode report = Report();
        Assert.Equal("not ready", (string?)report["Verdict"]);
        Assert.Contains(said, (string?)report["Text"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("services")]
    [InlineData("checks")]
    public async Task A_file_that_cannot_be_loaded_would_be_lost_even_if_Consul_lists_nothing(string folder)
    {
        using var data = new TemporaryDirectory();
        CancellationToken stop = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(Path.Join(Directory.CreateDirectory(Path.Join(data.Path, folder)).FullName, "any"), "{", stop);
        AgentConfig config = ConfigHarness.Good("{}");

        await _sampler.CompareFilesAsync(data.Path, new(LocalServices.IdentityOf(config), new(), LocalServices.DefinitionsOf(config)),
            static (_, _) => new(Answer(200, "{}")), "agent", stop);

        Assert.Contains(new Finding($"local {folder}", Outcome.Different, "would be lost"), Findings());
    }

    [Fact]
    public void Obstacles_lost_meanings_and_unreadable_counts_stand_against_a_switch()
    {
        var import = new ImportReport();
        import.MeaningLost.Add("feature gates that are on", "gate");

        JsonNode report = JsonNode.Parse(RehearsalReport.Write([("n1", [200])], import, ["n2 has not moved."], 1200))!;

        Assert.Equal(("not ready", 3), ((string?)report["Verdict"], report["Reasons"]!.AsArray().Count));
        Assert.Contains("feature gates that are on: 1 (gate)", (string?)report["Text"], StringComparison.Ordinal);
    }

    [GeneratedRegex("""[qQ]uery\.(?:Has|Get|TryGet|HasValue|All)\("([^"]+)""")]
    private static partial Regex ReadParameter();

    private static DatacenterAnswer Answer(int status, string body) => new(status, 0, Encoding.UTF8.GetBytes(body));

    /// <summary>Returns an authoritative reply with addresses in 10.0.0.0/24.</summary>
    private static byte[] Reply(params byte[] hosts)
    {
        List<byte> reply = [0, 0, 0x84, 0, 0, 0, 0, (byte)hosts.Length, 0, 0, 0, 0];
        foreach (byte host in hosts)
            reply.AddRange([0, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 10, 0, 0, host]);
        return [.. reply];
    }

    private ApiRequest Request(string target, string method = "GET")
    {
        var services = new ApiServices(null, new HttpOptions(), _time, NullLoggerFactory.Instance) { DefaultToken = () => "default" };
        var request = new ApiRequest(services);
        request.Begin(new TestExchange(method, target, Stream.Null));
        return request;
    }

    private Task PassAsync(string target, string body, long index = CopyIndex)
    {
        ApiRequest request = Request(target);
        Assert.True(_sampler.Wants(request));
        _sampler.Compare(request, 200, index, Encoding.UTF8.GetBytes(body));
        return _sampler.Settled;
    }

    private List<Finding> Findings() => [.. Tally.Decode(_sampler.End()).Keys];

    private JsonNode Report() => JsonNode.Parse(RehearsalReport.Write([("n1", _sampler.End())], null, [], 0))!;

    private sealed class FourInstances : IDnsListener
    {
        public ValueTask<byte[]?> QueryAsync(
            ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation) =>
            new(transport == DnsTransport.Udp ? Reply(1, 2, 3) : Reply(1, 2, 3, 4));

        public ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public void Reload(DnsOptions options) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => default;
    }
}
