using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Net;
using System.Text.RegularExpressions;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Watch;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Coordinates;
using Praetor.Runtime.Admission;
using Praetor.Tests.Host;
using Praetor.Tests.Http.Catalog;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Lists that are sent in pieces (http-core 1.9).</summary>
[Slow]
public sealed class LongListTests(LongListTests.Twins twins) : IClassFixture<LongListTests.Twins>
{
    private const int Nodes = 40;
    private const string Filtered = "X-Consul-Results-Filtered-By-ACLs";

    private static readonly string s_text = new('x', 4000);
    private static readonly HttpOptions s_inPieces = new() { WholeListBytes = 1, SharedListBytes = 1 };

    [Theory]
    [InlineData("health/state/any?")]
    [InlineData("health/state/passing?pretty")]
    [InlineData("health/state/any?index=1&filter=Node!=n7")]
    [InlineData("health/state/any?filter=Node+not+matches+%227%22")]
    [InlineData("health/state/any?near=n20")]
    [InlineData("health/checks/web?near=n20")]
    [InlineData("health/service/web?passing")]
    [InlineData("health/services?")]
    [InlineData("catalog/nodes?near=n20")]
    [InlineData("catalog/service/web?")]
    [InlineData("catalog/node/n0?pretty")]
    [InlineData("catalog/node-services/n0?")]
    [InlineData("internal/ui/nodes?")]
    [InlineData("internal/ui/nodes?filter=Services.Service==s9")]
    [InlineData("internal/ui/node/n0?")]
    [InlineData("internal/ui/services?")]
    [InlineData("internal/ui/services?filter=Node.Node+not+matches+%227%22")]
    [InlineData("session/list?")]
    public async Task A_long_list_arrives_in_pieces_with_the_body_and_headers_of_a_whole_one(string target)
    {
        foreach (string token in new[] { "root", "all-but-last", "all-but-none" })
        {
            Reply whole = await twins.Whole.GetAsync($"/v1/{target}&token={token}");
            Reply plain = await twins.InPieces.GetAsync($"/v1/{target}&token={token}");
            Reply compressed = await twins.InPieces.GetAsync($"/v1/{target}&token={token}", ("Accept-Encoding", "gzip"));

            using var text = new StreamReader(new GZipStream(new MemoryStream(compressed.Bytes), CompressionMode.Decompress));
            Assert.Equal((200, null, "chunked"), (whole.Status, whole.Header("Transfer-Encoding"), plain.Header("Transfer-Encoding")));
            Assert.Equal([whole.Body, whole.Body], [plain.Body, await text.ReadToEndAsync()]);
            Assert.Equal((whole.Index, whole.Header(Filtered)), (plain.Index, plain.Header(Filtered)));
        }
    }

    [Theory]
    [InlineData("all-but-last", "true")]
    [InlineData("all-but-none", null)]
    public async Task The_header_tells_of_a_hidden_row_at_the_very_end(string token, string? header) =>
        Assert.Equal(header, (await twins.InPieces.GetAsync($"/v1/health/state/any?token={token}")).Header(Filtered));

    [Theory]
    [InlineData("warning?near=n20", null)]
    [InlineData("warning?", null)]
    [InlineData("passing?near=n20", "true")]
    public async Task The_header_tells_only_of_hidden_checks_in_the_asked_state(string target, string? header)
    {
        foreach (TestServer server in new[] { twins.Whole, twins.InPieces })
        {
            Reply reply = await server.GetAsync($"/v1/health/state/{target}&token=no-web");
            Assert.Equal((200, header), (reply.Status, reply.Header(Filtered)));
        }
    }

    [Theory]
    [InlineData("catalog/gateway-services/out?")]
    [InlineData("internal/ui/service-topology/s1?kind=ingress-gateway")]
    public async Task The_header_tells_of_a_hidden_instance_behind_a_summary(string target)
    {
        Assert.Equal("true", (await twins.Whole.GetAsync($"/v1/{target}&token=all-but-last")).Header(Filtered));
        Assert.Null((await twins.Whole.GetAsync($"/v1/{target}&token=all-but-none")).Header(Filtered));
    }

    [Fact]
    public async Task Summaries_count_only_the_instances_that_a_regular_expression_selects()
    {
        const string Target = "/v1/internal/ui/services?token=root&filter=Node.Node+not+matches+%227%22";
        Assert.Contains("\"InstanceCount\":36", (await twins.InPieces.GetAsync(Target)).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("health/state/passing")]
    [InlineData("catalog/nodes")]
    public async Task Near_nodes_come_first_and_those_without_a_coordinate_keep_their_order(string path) => Assert.StartsWith(
        "n20 n19 n21 n18 n22 n23 n0 n1 n10 ",
        CatalogServer.Pluck(await twins.InPieces.GetAsync($"/v1/{path}?near=n20&token=root"), "Node"), StringComparison.Ordinal);

    [Theory]
    [InlineData("type=nodes")]
    [InlineData("type=checks&pretty")]
    [InlineData("type=service&service=web&filter=Node.Node+not+matches+%227%22")]
    public async Task An_event_with_a_long_list_is_the_same_as_with_a_whole_one(string query)
    {
        string whole = await FirstEventAsync(twins.Whole), inPieces = await FirstEventAsync(twins.InPieces);

        Assert.Contains("\"n9\"", whole, StringComparison.Ordinal);
        Assert.Equal(whole, inPieces);

        async Task<string> FirstEventAsync(TestServer server)
        {
            using var events = new StreamReader(await server.Client.GetStreamAsync($"/v1/watch?token=root&{query}"));
            List<string> lines = [];
            while (await events.ReadLineAsync() is { } line && (line.Length > 0 || lines.Count < 2))
                lines.Add(line);
            return string.Join('\n', lines);
        }
    }

    [Theory]
    [InlineData(60, true)]
    [InlineData(3600, false)]
    public async Task A_slow_client_gets_its_list_unless_it_pauses_for_five_minutes(int secondsForEachPiece, bool isComplete)
    {
        var time = new ManualTime();
        await using TestServer server = await StartAsync(time, static _ => true);
        await using var client = new SlowClient(time, TimeSpan.FromSeconds(secondsForEachPiece));

        Exception? fault = await Record.ExceptionAsync(() => StreamAsync(server, new Numbers(static _ => true), client));

        Assert.True(isComplete ? fault is null : fault is OperationCanceledException, $"{fault}");
    }

    [Fact]
    public async Task A_list_that_finds_no_room_is_streamed_instead_of_waiting()
    {
        var options = new HttpOptions { UnreadAnswerBytes = 4 << 20, WholeListBytes = 64 << 20 };
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = options,
            Map = static (routes, _) => routes.Map("GET", "/v1/list", new Numbers(static _ => true).AnswerAsync, RouteRules.Read),
        });
        Reply whole = await server.GetAsync("/v1/list");
        var stalled = new Pipe(new PipeOptions(useSynchronizationContext: false));
        Task served = StreamAsync(server, new Numbers(static _ => true), stalled.Writer.AsStream());
        await stalled.Reader.ReadAsync();

        Reply streamed = await server.GetAsync("/v1/list");

        Assert.Equal((null, "chunked"), (whole.Header("Transfer-Encoding"), streamed.Header("Transfer-Encoding")));
        Assert.Equal(whole.Body, streamed.Body);
        Assert.False(served.IsCompleted);
    }

    [Fact]
    public async Task An_agent_gives_up_a_list_of_which_nothing_arrives_for_five_minutes()
    {
        var time = new ManualTime();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var forwarder = new RequestForwarder(static (_, _, _, _) =>
            new(ForwardedCodec.EncodeAnswer(StreamNeededException.Status, new HeaderList(), [])), static _ => { })
        {
            Large = (_, _, _, aborted) =>
            {
                started.SetResult();
                return Task.Delay(Timeout.Infinite, aborted);
            },
        };
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Time = time,
            Map = (routes, _) => routes.Map("GET", "/v1/far", forwarder.ForwardAsync, RouteRules.Public),
        });
        using RawConnection client = await server.ConnectAsync();
        await client.SendAsync("GET /v1/far HTTP/1.1\r\nHost: h\r\n\r\n");
        await started.Task;

        time.Advance(TimeSpan.FromMinutes(5));

        Assert.True(await client.IsClosedAsync());
    }

    [Fact]
    public async Task A_client_that_reads_nothing_stops_the_list_and_is_disconnected_after_five_minutes()
    {
        var time = new ManualTime();
        int rows = 0;
        await using TestServer server = await StartAsync(time, static _ => true);
        var pipe = new Pipe(new PipeOptions(useSynchronizationContext: false));

        Task served = StreamAsync(server, new Numbers(_ => Interlocked.Increment(ref rows) > 0), pipe.Writer.AsStream());
        await pipe.Reader.ReadAsync();
        await Wire.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromMinutes(1));
            return served.IsCompleted;
        });

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => served);
        Assert.InRange(rows, 1, Numbers.Count / 10);
    }

    [Fact]
    public async Task A_server_that_is_short_of_memory_can_cut_off_a_client_that_reads_nothing()
    {
        var time = new ManualTime();
        WriteAdmission admission = TestMemory.AdmissionOf(new ProcessHeap(), time);
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Http = s_inPieces, Admission = admission });
        var pipe = new Pipe(new PipeOptions(useSynchronizationContext: false));

        Task served = StreamAsync(server, new Numbers(static _ => true), pipe.Writer.AsStream());
        await Wire.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(2));
            return admission.Memory.Readers.CutOff(all: true);
        });

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => served);
    }

    [Fact]
    public async Task An_error_after_the_first_byte_breaks_the_connection()
    {
        await using TestServer server = await StartAsync(TimeProvider.System, static row => row != "900" ? true : throw new IOException());
        await Assert.ThrowsAsync<HttpRequestException>(() => server.GetAsync("/v1/list"));
    }

    [Fact]
    public async Task A_regular_expression_that_is_too_slow_for_a_late_row_is_refused_with_a_status()
    {
        await using TestServer server =
            await StartAsync(TimeProvider.System, static row => row != "900" ? true : throw new RegexMatchTimeoutException());
        await server.AssertAsync("GET /v1/list?filter=matches||500|The filter took longer");
    }

    [Fact]
    public async Task A_client_agent_passes_a_shared_list_on_whole_and_long_ones_in_pieces()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        await server.SendAsync("PUT", "/v1/catalog/register", """{"Node":"n","Address":"a"}""");
        foreach (int[] numbers in Enumerable.Range(0, 1100).Chunk(50))
        {
            IEnumerable<string> writes = numbers.Select(static n =>
                $$$$"""{"KV":{"Verb":"set","Key":"k/{{{{n}}}}{{{{s_text}}}}"}},"""
                + $$$$"""{"Check":{"Verb":"set","Check":{"Node":"n","CheckID":"c{{{{n}}}}","Notes":"{{{{s_text}}}}"}}}""");
            Assert.Equal(200, (await server.SendAsync("PUT", "/v1/txn", $"[{string.Join(',', writes)}]")).Status);
        }

        const string Unshared = "/v1/health/state/critical?near=n";
        Reply shared = await client.GetAsync("/v1/health/state/critical");
        Assert.Equal((null, (await server.GetAsync(Unshared)).Body), (shared.Header("Transfer-Encoding"), shared.Body));
        foreach (string target in new[] { Unshared, $"{Unshared}&index=1", "/v1/kv/k/?keys" })
        {
            Reply passed = await client.GetAsync(target);
            Assert.Equal(("chunked", (await server.GetAsync(target)).Body), (passed.Header("Transfer-Encoding"), passed.Body));
        }
    }

    private static Task StreamAsync(TestServer server, Numbers list, Stream client)
    {
        var routes = new RouteTable();
        routes.Map("GET", "/v1/list", list.AnswerAsync, RouteRules.Read);
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "n2", IPAddress.Loopback, "GET", "/v1/list", null, []);
        return new ForwardedHttp(new ApiApplication(server.Services, routes))
            .StreamAsync(request.WrittenMemory, Stream.Null, client, CancellationToken.None);
    }

    private static Task<TestServer> StartAsync(TimeProvider time, Predicate<string> isWanted) => TestServer.StartAsync(new TestServerOptions
    {
        Time = time,
        Http = new HttpOptions { WholeListBytes = 1 },
        Map = (routes, _) => routes.Map("GET", "/v1/list", new Numbers(isWanted).AnswerAsync, RouteRules.Read),
    });

    /// <summary>Takes so long for each 64 KiB.</summary>
    private sealed class SlowClient(ManualTime time, TimeSpan pause) : AsyncStream
    {
        public override bool CanRead => false;

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            time.Advance(pause * buffer.Length / 65536);
            cancellationToken.ThrowIfCancellationRequested();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Numbers(Predicate<string> isWanted) : BlockingQuery
    {
        public const int Count = 1000;

        public override WatchTopic Topic => WatchTopic.Table(WatchTable.Nodes);

        public override long IndexOf(StateRoot root) => 1;

        public override RowList Rows(StateRoot root) =>
            RowList.Of(Enumerable.Range(0, Count).Select(static n => $"{n}"), isWanted, static (json, _) => json.String(s_text));
    }

    /// <summary>Two servers with the same state. One holds no list whole.</summary>
    public sealed class Twins : IAsyncLifetime
    {
        private static readonly Dictionary<string, string> s_rules = new()
        {
            ["root"] = Rules("none", "write"),
            ["all-but-last"] = Rules("n9", "deny"),
            ["all-but-none"] = Rules("none", "deny"),
            ["no-web"] = Rules("none", "deny") + """ service "web" { policy = "deny" }""",
        };

        public TestServer Whole { get; private set; } = null!;

        public TestServer InPieces { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            (Whole, InPieces) = (await StartAsync(new HttpOptions()), await StartAsync(s_inPieces));

        public async ValueTask DisposeAsync()
        {
            await Whole.DisposeAsync();
            await InPieces.DisposeAsync();
        }

        private static string Rules(string node, string policy) => $$"""
            node_prefix "" { policy = "write" } service_prefix "" { policy = "write" } session_prefix "" { policy = "write" }
            node "{{node}}" { policy = "{{policy}}" } session "{{node}}" { policy = "{{policy}}" }
            """;

        private static async Task<TestServer> StartAsync(HttpOptions http)
        {
            int sessions = 0;
            TestServer server = await TestServer.StartAsync(new TestServerOptions
            {
                Http = http,
                Callers = new RuledCallers(s_rules),
                Map = (routes, _) =>
                {
                    CatalogEndpoints.Map(routes);
                    HealthEndpoints.Map(routes);
                    WatchEndpoints.Map(routes);
                    UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: false), []);
                    new SessionEndpoints(TimeSpan.FromSeconds(10), () => new Guid(++sessions, 0, 0, new byte[8])).Map(routes);
                },
            });
            for (int n = 0; n < Nodes; n++)
            {
                await PutAsync("catalog/register", $$$"""
                    {"Node":"n{{{n}}}","Address":"a","TaggedAddresses":{"a":"{{{s_text}}}"},"Service":{"Service":"web"},
                     "Check":{"CheckID":"c","ServiceID":"web","Status":"passing","Notes":"{{{s_text}}}"}}
                    """);
                await PutAsync("catalog/register",
                    $$$"""{"Node":"n0","SkipNodeUpdate":true,"Service":{"Service":"s{{{n}}}","Tags":["{{{s_text}}}"]}}""");
                await PutAsync("session/create", $$"""{"Node":"n{{n}}","Name":"{{s_text}}","NodeChecks":[]}""");
            }

            await PutAsync("catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Check":{"CheckID":"w","Status":"warning"}}""");
            NodeCoordinate[] line = [.. Enumerable.Range(18, 6).Select(static n => new NodeCoordinate($"n{n}", CoordinateLine.At(n * n)))];
            await server.Runtime.ProposeAsync(new UpdateCoordinates(line).Encode(), CancellationToken.None);
            var gateway = new TerminatingGateway { Name = "out", Services = [new LinkedService { Name = "web" }] };
            await server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
            await server.Runtime.ProposeAsync(new SetEntry(EntryRecord.Of(gateway), 0).Encode(), CancellationToken.None);
            return server;

            Task PutAsync(string path, string body) => server.AssertAsync($"PUT /v1/{path}?token=root|{body}|200|");
        }
    }
}
