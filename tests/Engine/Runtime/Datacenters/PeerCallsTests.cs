using System.Text;
using Praetor.Core.Ports;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Peering;
using Praetor.Tests.Agent;
using Praetor.Tests.Mesh;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>A dialer waits for its own mesh gateway, however slowly that learns the way (datacenters 6.7).</summary>
public sealed class PeerCallsTests
{
    private const string Gateway = "10.0.0.1:8443", Direct = "10.9.0.1:8503";

    private static readonly PeeringRecord s_peering =
        new() { Id = "1", Name = "east", PeerId = "2", Remote = new() { Addresses = [Direct] } };

    private readonly ManualTime _time = new();
    private readonly StateHarness _state = new();

    public PeerCallsTests()
    {
        _state.Write("""{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""");
        ServiceRecord gateway = StateHarness.Service("gate", port: 8443) with { Kind = ServiceKinds.MeshGateway };
        _state.Register(StateHarness.Node("n1") with { Service = gateway });
    }

    private double Seconds => _time.GetElapsedTime(Began).TotalSeconds;

    private long Began { get; set; }

    [Theory]
    [InlineData(3)]
    [InlineData(35)]
    public async Task In_a_closed_network_the_secret_is_exchanged_as_soon_as_the_gateway_knows_the_way(int seconds)
    {
        PeerCalls calls = Calls(address => address == Gateway && Seconds >= seconds ? PeeringMessage.Accepted : null);
        Assert.Equal(Gateway, await PassAsync(calls.ExchangeAsync(s_peering, "secret", default)));
        Assert.Equal(seconds, Seconds);
    }

    [Theory]
    [InlineData(5, Gateway)]
    [InlineData(1000, Direct)]
    public async Task In_an_open_network_the_stream_goes_past_the_gateway_only_if_that_is_very_late(int seconds, string used)
    {
        PeerCalls calls = Calls(address => address == Direct || Seconds >= seconds ? PeeringMessage.Accepted : null);
        Assert.Equal(used, ((Acceptor)(await PassAsync(calls.OpenAsync(s_peering, default)))!).Address);
    }

    [Fact]
    public async Task A_refusal_of_the_peer_is_reported_at_once()
    {
        await Assert.ThrowsAsync<IOException>(() => PassAsync(Calls(_ => PeeringMessage.Refused).OpenAsync(s_peering, default)));
        Assert.Equal(0, Seconds);
    }

    [Fact]
    public async Task A_peer_that_cannot_be_reached_is_given_up_with_one_error_for_each_address()
    {
        Task<string> exchange = Calls(_ => null).ExchangeAsync(s_peering, "secret", default);
        PeeringException failure = await Assert.ThrowsAsync<PeeringException>(() => PassAsync(exchange));
        Assert.StartsWith("2 errors occurred", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Addresses_whose_dials_time_out_do_not_prolong_the_wait()
    {
        PeeringRecord peering = s_peering with { Remote = new() { Addresses = ["a:1", "b:1", "c:1", "d:1", "e:1"] } };
        Began = _time.GetTimestamp();
        var calls = new PeerCalls(() => _state.Root, async (address, _, _, cancellation) =>
        {
            for (int step = 0; address != Gateway && step < 18; step++)
                await Task.Delay(TimeSpan.FromMilliseconds(250), _time, cancellation);
            throw new IOException("Connection timed out");
        }, _time);

        await Assert.ThrowsAsync<PeeringException>(() => PassAsync(calls.ExchangeAsync(peering, "secret", default)));

        Assert.InRange(Seconds, 40, 45);
    }

    private PeerCalls Calls(Func<string, PeeringMessage?> answerOf)
    {
        Began = _time.GetTimestamp();
        return new(() => _state.Root, (address, _, _, _) => answerOf(address) is { } kind
            ? Task.FromResult<IPeeringConnection>(new Acceptor(address, kind))
            : throw new IOException("Connection reset by peer"), _time);
    }

    /// <summary>Ends each pause between two rounds.</summary>
    private async Task<T> PassAsync<T>(Task<T> call)
    {
        TimeSpan pause = TimeSpan.FromMilliseconds(250);
        while (true)
        {
            await AgentHarness.UntilAsync(() => call.IsCompleted || _time.TimesLeft.Contains(pause), "the call hangs");
            if (call.IsCompleted)
                return await call;
            _time.Advance(pause);
        }
    }

    private sealed record Acceptor(string Address, PeeringMessage Answer) : IPeeringConnection
    {
        public Task SendAsync(PeeringMessage kind, ReadOnlyMemory<byte> body, CancellationToken cancellation) => Task.CompletedTask;

        public Task<ReceivedMessage> ReceiveAsync(int maxBytes, CancellationToken cancellation) =>
            Task.FromResult(new ReceivedMessage(Answer, Encoding.UTF8.GetBytes(Address)));

        public ValueTask DisposeAsync() => default;
    }
}
