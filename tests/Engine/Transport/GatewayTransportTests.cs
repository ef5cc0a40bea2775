using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Transport.Gateways;
using Praetor.Transport.Gossip;

namespace Praetor.Tests.Transport;

/// <summary>Calls and gossip through mesh gateways (datacenters 5). A gateway passes bytes on, so the server itself can stand for it.</summary>
public sealed class GatewayTransportTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly ServerAddress s_far = new("id-1", "unreachable", "dc1");

    private readonly TlsFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("ca server", "ca hostname", 2, null)]
    [InlineData("ca server", "ca hostname", 0, "Remote DC has no server currently reachable")]
    [InlineData("ca client", "ca hostname", 2, "certificate")]
    [InlineData("", "", 2, "cannot dial via a mesh gateway when outgoing TLS is disabled")]
    public async Task A_call_passes_the_first_living_gateway_if_tls_proves_the_server(string server, string caller, int gateways, string? error)
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf(server, "s"), ClientTls = _files.ContextOf(caller, "c"), Client = new() { DialTimeout = s_patience, SourceAddress = IPAddress.Parse("192.0.2.1") } });
        var routes = new Routes([.. new[] { "127.0.0.1:1", pair.To.Address }.Take(gateways)]);
        pair.Client.UseGateways(routes);

        Exception? failure = await Record.ExceptionAsync(async () => await pair.Client.CallAsync(s_far, ServerMethod.Http, default, s_patience, default));

        Assert.Contains(error ?? "answered", failure?.Message ?? "answered", StringComparison.Ordinal);
        Assert.Equal(error is null ? pair.To.Address : null, routes.Used);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 0)]
    public async Task Gossip_in_calls_needs_the_key_of_the_pool(byte key, int arrived)
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await using GossipPort near = Port(key), far = Port(1);
        var pool = new Pool();
        var self = IPEndPoint.Parse("10.0.0.1:8302");
        GatewayPackets sender = new(near, self, pool, pair.Client, _ => pair.To), receiver = new(far, far.EndPoint, pool, pair.Client, static _ => null);

        pair.Callee.OnCall = receiver.AnswerAsync;
        Exception? refusal = await Record.ExceptionAsync(async () => await sender.ExchangeAsync(far.EndPoint, new byte[9], s_patience, isSecret: false, default));
        var sent = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        pair.Callee.OnCall = (call, _) =>
        {
            sent.SetResult(call);
            return default;
        };
        sender.TrySend(far.EndPoint, "ping"u8);
        await receiver.TakePacketAsync(await sent.Task.WaitAsync(s_patience), default);

        Assert.Equal(Enumerable.Repeat(self, arrived), pool.Senders);
        Assert.Equal(arrived == 0 ? typeof(PacketExchangeException) : null, refusal?.GetType());
    }

    private static GossipPort Port(byte key)
    {
        var ring = new KeyRing();
        ring.Install([key, .. new byte[31]]);
        return GossipPort.Bind("wan", new IPEndPoint(IPAddress.Loopback, 0), new PacketCipher("wan", ring),
            new GossipOptions(), TimeProvider.System, NullLogger.Instance);
    }

    private sealed class Routes(string[] gateways) : IGatewayRoutes
    {
        public string? Used { get; private set; }

        public IReadOnlyList<GatewayRoute> To(ServerAddress server) => [.. gateways.Select(static gateway => new GatewayRoute(gateway, "n1.server.dc1.consul", IsLocal: true))];

        public void OnConnected(ServerAddress server, GatewayRoute route) => Used = route.Gateway;
    }

    private sealed class Pool : IPacketReceiver
    {
        public List<IPEndPoint> Senders { get; } = [];

        public void OnPacket(IPEndPoint from, ReadOnlySpan<byte> packet) => Senders.Add(from);

        public ValueTask<ReadOnlyMemory<byte>> OnExchangeAsync(IPEndPoint from, ReadOnlyMemory<byte> request, bool isSealed, CancellationToken cancellation)
        {
            Senders.Add(from);
            return new(request);
        }
    }
}
