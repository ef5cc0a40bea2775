using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Gossip;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

/// <summary>How an agent finds out that its clock is off. The servers answer at once.</summary>
public sealed class ClockWatchTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<string> _published = [];

    /// <summary>What the clock of each server is ahead of the agent's, in seconds; null for one that does not tell.</summary>
    private int?[] _ahead = [0, 0, 0];
    private TimeSpan _delay;
    private int _members = 10;
    private int _questions;
    private Task _running = Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
        _stop.Dispose();
    }

    [Theory]
    [InlineData(0, 1, -1, "")]
    [InlineData(-600, -600, -600, "600")]
    [InlineData(600, 0, 601, "-600")]
    [InlineData(86_400, 0, 0, "")]
    [InlineData(600, -600, 0, "")]
    [InlineData(86_400, null, null, "")]
    [InlineData(600, 600, null, "-600")]
    public async Task It_tells_only_a_skew_that_most_servers_show(int? first, int? second, int? third, string expected)
    {
        _ahead = [first, second, third];

        await PassAsync(5);

        Assert.Equal(expected, string.Concat(_published));
    }

    [Fact]
    public async Task A_server_does_not_blame_itself_for_the_only_other_one()
    {
        _ahead = [0, 600];

        await PassAsync(5, ownName: "s0");

        Assert.Empty(_published);
    }

    [Fact]
    public async Task A_slow_answer_is_no_skew()
    {
        _delay = TimeSpan.FromSeconds(20);

        await PassAsync(5);

        Assert.Empty(_published);
    }

    [Fact]
    public async Task A_clock_that_is_set_and_corrected_is_noticed_within_five_seconds()
    {
        await PassAsync(5);
        _time.StepWallClock(TimeSpan.FromSeconds(600));
        _ahead = [-600, -600, -600];
        await PassAsync(5);
        _time.StepWallClock(TimeSpan.FromSeconds(-600));
        _ahead = [0, 0, 0];
        await PassAsync(5);

        Assert.Equal(["600", ""], _published);
    }

    [Fact]
    public async Task A_lasting_skew_is_one_rumour()
    {
        _ahead = [600, 600, 600];

        await PassAsync(300);

        Assert.Single(_published);
    }

    [Theory]
    [InlineData(10, 0, 295)]
    [InlineData(16_000, 600, 995)]
    public async Task The_servers_are_asked_seldom(int members, int ahead, int seconds)
    {
        _members = members;
        _ahead = [ahead, ahead, ahead];

        await PassAsync(seconds);

        Assert.Equal(3, _questions);
    }

    private async Task PassAsync(int seconds, string ownName = "c1")
    {
        if (_running.IsCompleted)
        {
            Member[] servers = [.. _ahead.Select(static (_, i) => OwnMember.Lan(
                new AgentOptions { NodeName = $"s{i}", NodeId = $"s{i}", Address = "127.0.0.1", Datacenter = "dc1" }, new ServerFacts()))];
            _running = new ClockWatch(ownName, () => servers, AskAsync, _published.Add, _time) { CountMembers = () => _members }
                .RunAsync(_stop.Token);
        }

        for (int passed = 0; passed < seconds; passed += 5)
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            while (_time.ActiveTimers == 0 && !_running.IsCompleted)
                await Task.Yield();
        }
    }

    private Task<DateTimeOffset?> AskAsync(Member server, CancellationToken cancellation)
    {
        _questions++;
        _time.Advance(_delay);
        DateTimeOffset? told = _ahead[server.Name[1] - '0'] is { } seconds ? _time.GetUtcNow().AddSeconds(seconds) : null;
        _time.Advance(_delay);
        return Task.FromResult(told);
    }
}
