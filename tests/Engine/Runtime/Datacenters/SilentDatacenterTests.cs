using System.Threading.Channels;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Runtime.Cluster;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>Requests to a datacenter that answers nothing, while the WAN pool still calls it alive (datacenters 2.2).</summary>
public sealed class SilentDatacenterTests : IAsyncDisposable
{
    private static readonly TimeSpan s_round = TimeSpan.FromMilliseconds(GossipProfile.Wan.ProbeIntervalMs);

    private readonly ManualTime _time = new();
    private readonly ScriptedCalls _calls = new();
    private readonly Channel<TaskCompletionSource> _probes = Channel.CreateUnbounded<TaskCompletionSource>();
    private readonly Duties _duties;
    private readonly Federation _federation;

    public SilentDatacenterTests()
    {
        Member[] members = [FederationTests.Server("a1", "dc1"), FederationTests.Server("b1", "dc2")];
        var wan = new WanView(() => members, static () => new Dictionary<string, double>());
        _duties = new Duties(_time);
        _federation = new Federation("dc1", wan, _calls, TimeSpan.Zero, seed: 1, _time, new RecordedLog())
        {
            Probing = new WanProbing(GossipProfile.Wan, () => members, Reach, static () => true, _duties),
        };
    }

    public ValueTask DisposeAsync() => _duties.DisposeAsync();

    [Theory]
    [InlineData(6, true, FailureKind.Unspecified)]
    [InlineData(7, true, FailureKind.DatacenterFailed)]
    [InlineData(7, false, FailureKind.Unspecified)]
    public async Task After_35_s_a_failed_read_says_that_the_datacenter_has_failed(int rounds, bool isRead, FailureKind kind)
    {
        await StaySilentAsync(rounds);

        Assert.Equal(kind, await FailAsync(isRead));
    }

    [Fact]
    public async Task A_silent_datacenter_is_still_asked_and_its_answer_ends_the_silence()
    {
        await StaySilentAsync(7);

        Task<ReadOnlyMemory<byte>> asked = AskAsync(isRead: true);
        (await _calls.NextAsync()).Answer.SetResult(new byte[] { 1 });

        Assert.Equal(1, (await asked).Length);
        Assert.Equal(FailureKind.Unspecified, await FailAsync(isRead: true));
    }

    [Fact]
    public async Task An_answer_to_a_probe_ends_it_too()
    {
        TaskCompletionSource probe = await StaySilentAsync(7);

        probe.SetResult();

        // The loop takes the answer on another thread.
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await FailAsync(isRead: true) == FailureKind.DatacenterFailed)
            Assert.False(limit.IsCancellationRequested);
    }

    [Fact]
    public async Task A_suspicion_begins_the_count_at_a_server_that_has_made_no_call()
    {
        _federation.OnSuspect(FederationTests.Server("b1", "dc2"));
        await PassRoundsAsync(7);

        Assert.False(_federation.IsHeard("dc2"));
    }

    private Task Reach(string name)
    {
        var answer = new TaskCompletionSource();
        _probes.Writer.TryWrite(answer);
        return answer.Task;
    }

    private async Task<TaskCompletionSource> StaySilentAsync(int rounds)
    {
        await FailAsync(isRead: true);
        return await PassRoundsAsync(rounds);
    }

    /// <summary>Lets whole rounds pass, and returns the probe of the next one.</summary>
    private async Task<TaskCompletionSource> PassRoundsAsync(int rounds)
    {
        for (int i = 0; i < rounds; i++)
        {
            await NextProbeAsync();
            _time.Advance(s_round);
        }

        return await NextProbeAsync();
    }

    private Task<TaskCompletionSource> NextProbeAsync() => _probes.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

    private Task<ReadOnlyMemory<byte>> AskAsync(bool isRead) =>
        _federation.AskAsync("dc2", ServerMethod.Http, default, isRead, TimeSpan.Zero, s_round, CancellationToken.None).AsTask();

    private async Task<FailureKind> FailAsync(bool isRead)
    {
        Task asked = AskAsync(isRead);
        (await _calls.NextAsync()).Answer.SetException(new ServerCallException("no answer", mayHaveRun: true));
        return (await Assert.ThrowsAsync<IOException>(() => asked)).ToFailure().Kind;
    }
}
