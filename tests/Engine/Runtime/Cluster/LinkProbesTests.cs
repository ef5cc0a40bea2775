using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

public sealed class LinkProbesTests
{
    private readonly ManualTime _time = new();
    private readonly MemoryNetwork _network = new();
    private readonly LinkProbes _probes;

    public LinkProbesTests()
    {
        _probes = ProbesOf("follower");
        _network.Join("witness", new Probed(ProbesOf("witness").AnswerAsync));
        _network.Join("leader", new Probed(ProbesOf("leader").AnswerAsync));
    }

    [Fact]
    public async Task A_witness_that_reaches_the_suspect_confirms_nothing() =>
        Assert.False(await _probes.ConfirmsAsync("witness", "leader", default));

    [Fact]
    public async Task A_witness_confirms_when_its_own_probe_has_failed()
    {
        _network.Leave("leader");

        Task<bool> confirms = _probes.ConfirmsAsync("witness", "leader", default);
        await PassAsync(CallRule.ProbeMs, timers: 3);

        Assert.True(await confirms);
    }

    [Fact]
    public async Task A_witness_that_cannot_be_called_confirms_nothing()
    {
        _network.Leave("leader");
        _network.Leave("witness");

        Task<bool> confirms = _probes.ConfirmsAsync("witness", "leader", default);
        await PassAsync(CallRule.WitnessMs, timers: 2);

        Assert.False(await confirms);
    }

    [Fact]
    public async Task One_failed_connection_does_not_fail_a_probe()
    {
        Task<bool> reaches = _probes.ReachesAsync("late", default);
        _network.Join("late", new Probed(ProbesOf("late").AnswerAsync));
        await PassAsync(CallRule.ProbeMs / 2, timers: 2);

        Assert.True(await reaches);
    }

    [Fact]
    public async Task A_server_that_refuses_the_probe_can_be_called_and_is_no_witness()
    {
        _network.Join("old", new Probed(static (_, _, _) => throw new ServerErrorException("the method is not known")));

        Assert.True(await _probes.ReachesAsync("old", default));
        Assert.False(await _probes.ConfirmsAsync("old", "gone", default));
    }

    private LinkProbes ProbesOf(string id) => new(_network.Of(id), static other => new ServerAddress(other, ""), _time);

    /// <summary>Each probe has a timer for its limit, and a failed one another for its pause.</summary>
    private async Task PassAsync(int ms, int timers)
    {
        await AgentHarness.UntilAsync(() => _time.ActiveTimers == timers, "the probe does not pause");
        _time.Advance(TimeSpan.FromMilliseconds(ms));
    }

    private sealed class Probed(Func<ReadOnlyMemory<byte>, Stream, CancellationToken, Task> answer) : IRpcHandler
    {
        public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message) => throw new NotSupportedException();

        public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
            Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task TakeStreamAsync(
            Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) =>
            answer(header, reply, cancellation);
    }
}
