using System.Buffers;
using System.Net.Sockets;
using System.Text;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;
using Praetor.Api.Http.Connections;
using Praetor.Core.Ports;
using Praetor.Runtime.Telemetry;
using Praetor.Storage.Heap;
using Praetor.Tests.Dns;
using Praetor.Tests.Host.Views;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Host.Sharing;

/// <summary>Reads on different cores take no common lock and write no common object, with access control and metrics on.</summary>
[Collection(Alone.Name)]
public sealed class SharedMemoryTests(SharedMemoryTests.Agents agents) : IClassFixture<SharedMemoryTests.Agents>
{
    private static readonly DnsQuery[] s_questions =
        [new("web.service.consul", "SRV"), new("db.service.consul"), new("web.service.consul"), new("n1.node.consul")];

    [Theory]
    [InlineData(true, "/v1/kv/app/key")]
    [InlineData(true, "/v1/health/service/web?passing")]
    [InlineData(false, "/v1/kv/app/key?stale")]
    [InlineData(false, "/v1/health/service/web?passing&stale")]
    public async Task A_read_shares_nothing(bool atServer, string path)
    {
        if (!atServer)
            await agents.Cluster.FollowAsync(path, agents.Token);
        HostedAgent agent = atServer ? agents.Cluster.Server : agents.Cluster.Client;

        Assert.Empty(await SharedMemory.FindAsync(RootsOf(agent), loop => Get(agent, path, loop)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_DNS_query_shares_nothing(bool atServer)
    {
        HostedAgent agent = atServer ? agents.Cluster.Server : agents.Cluster.Client;

        Assert.Empty(await SharedMemory.FindAsync(RootsOf(agent), _ => Query(agent)));
    }

    [Fact]
    public void DNS_queries_for_several_views_in_turn_allocate_only_their_ServiceView()
    {
        const int ViewBytes = 64;
        Action query = Query(agents.Cluster.Client);

        // Views begin, and questions are noted once a second.
        Assert.True(SpinWait.SpinUntil(() => AllocatedBytes.Once(query) <= ViewBytes * s_questions.Length, TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task Locks_and_counters_that_are_planted_in_an_agent_are_found()
    {
        HostedAgent agent = agents.Cluster.Server;
        (MetricStore store, Planted planted) = (PartOf<MetricStore>(agent), new Planted());
        store.Measured += planted.Touch;

        List<string> found = await SharedMemory.FindAsync([agent.Host, typeof(Planted)], loop => Get(agent, "/v1/kv/app/key", loop));

        store.Measured -= planted.Touch;
        Assert.Equal(["lock Planted._gate", "lock Planted._monitor", "write Planted", "write Planted._counts"], found.Order());
    }

    private static object[] RootsOf(HostedAgent agent) =>
    [
        agent.Host,
        .. new[] { typeof(HttpServer), typeof(EventLoop), typeof(MetricStore), typeof(FasterRecordHeap), typeof(MemorySocket) }
            .SelectMany(static each => each.Assembly.GetTypes())
            .Where(static type => !type.ContainsGenericParameters && type.FullName!.StartsWith("Praetor.", StringComparison.Ordinal)),
    ];

    private static T PartOf<T>(HostedAgent agent) => ObjectGraph.From([agent.Host], static _ => false).Keys.OfType<T>().First();

    /// <summary>Answers as a UDP loop of the agent does.</summary>
    private static Action Query(HostedAgent agent)
    {
        using var unused = new Socket(SocketType.Dgram, ProtocolType.Udp);
        UdpLoop loop = PartOf<DnsListeners>(agent).NewLoop(unused);
        byte[][] packets = Array.ConvertAll(s_questions, static each => each.ToBytes());
        byte[] reply = new byte[DnsLimits.MessageBytes];
        return () =>
        {
            foreach (byte[] packet in packets)
            {
                // The first questions begin the views.
                for (int left = 60_000; loop.Answer(packet, [], reply) <= 0; left--)
                {
                    Assert.NotEqual(0, left);
                    (EventLoop.Current as ReadingLoop)?.RunUntil(static () => true);
                    Thread.Sleep(1);
                }

                Assert.True(reply[7] == 1, "not one answer");
            }
        };
    }

    private Action Get(HostedAgent agent, string path, ReadingLoop loop)
    {
        loop.BecomeCurrent();
        var socket = new MemorySocket();
        PartOf<HttpServer>(agent).Accept(socket);
        byte[] request = Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: a\r\nX-Consul-Token: {agents.Token}\r\n\r\n");
        var answer = new ArrayBufferWriter<byte>();
        return () =>
        {
            answer.ResetWrittenCount();
            socket.Deliver(request);
            loop.RunUntil(() => socket.TakeSent(answer) > 0);
            Assert.True(answer.WrittenSpan.StartsWith("HTTP/1.1 200"u8) && answer.WrittenSpan.IndexOf("ModifyIndex"u8) > 0);
        };
    }

    public sealed class Agents : IAsyncLifetime
    {
        internal ViewCluster Cluster { get; private set; } = null!;

        internal string Token { get; private set; } = "";

        public async ValueTask InitializeAsync()
        {
            Cluster = await ViewCluster.StartAsync();
            (Token, _, _) = await Cluster.TokenAsync("""
                key_prefix "app/" { policy = "read" }
                node "n1" { policy = "read" }
                service_prefix "" { policy = "read" }
                """);
            await Cluster.PutAsync("/v1/kv/app/key", new string('x', 1000));
            foreach (string name in (string[])["web", "db"])
            {
                await Cluster.PutAsync("/v1/catalog/register", $$$"""
                    {"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "{{{name}}}", "Port": 80}}
                    """);
            }

            foreach (HostedAgent agent in (HostedAgent[])[Cluster.Server, Cluster.Client])
                await agent.SendAsync("PUT", "/v1/agent/token/dns", $$"""{"Token": "{{Token}}"}""");
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }

    private sealed class Planted
    {
        private static int s_count;

        private readonly Lock _gate = new();
        private readonly object _monitor = new();
        private readonly long[] _counts = new long[1];

        public void Touch(MetricSeries series, double value)
        {
            // A lock that a background task holds could be overlooked.
            if (EventLoop.Current is not ReadingLoop)
                return;
            lock (_gate)
            {
                lock (_monitor)
                    _counts[0]++;
            }

            Interlocked.Increment(ref s_count);
        }
    }
}
