using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Changes;

/// <summary>The memory of what changed recently (ui 2.3).</summary>
public sealed class RecentChangesTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new TestServerOptions { FeatureLevel = FeatureLevel.Supported });
        await _server.Runtime.ProposeAsync(new LimitHistory(1 << 20).Encode(), CancellationToken.None);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public void A_flapping_check_is_one_entry()
    {
        var changes = new RecentChanges(_server.Runtime, _time);
        foreach (string status in new[] { "critical", "passing", "critical" })
            changes.Take([new StateChange(ChangedThing.Service, "web", "n1: c", "", status, 1)]);
        changes.Take([new StateChange(ChangedThing.Service, "db", "n1: c", "", "critical", 1)]);

        Assert.Equal(["db critical 1", "web critical 3"], changes.After(0).Select(static each => $"{each.Change.Name} {each.Change.To} {each.Times}"));

        _time.Advance(TimeSpan.FromMinutes(11));
        changes.Take([new StateChange(ChangedThing.Service, "web", "n1: c", "", "passing", 1)]);
        Assert.Equal(["web passing 1", "db critical 1", "web critical 3"], changes.After(0).Select(static each => $"{each.Change.Name} {each.Change.To} {each.Times}"));
    }

    [Theory]
    [InlineData(-1, 11, 2)]
    [InlineData(1, 9, 1)]
    public void A_step_of_the_wall_clock_does_not_change_which_repetitions_are_one_entry(int stepHours, int passedMinutes, int entries)
    {
        var changes = new RecentChanges(_server.Runtime, _time);
        StateChange[] failure = [new(ChangedThing.Service, "web", "n1: c", "", "critical", 1)];
        changes.Take(failure);

        _time.StepWallClock(TimeSpan.FromHours(stepHours));
        _time.Advance(TimeSpan.FromMinutes(passedMinutes));
        changes.Take(failure);

        Assert.Equal(entries, changes.After(0).Count);
    }

    [Fact]
    public void Only_the_newest_are_kept()
    {
        var changes = new RecentChanges(_server.Runtime, _time);
        changes.Take(Enumerable.Range(0, RecentChanges.MaxCount + 10).Select(static i => new StateChange(ChangedThing.Key, $"key{i}", "", "", "written", i)));

        Assert.Equal(RecentChanges.MaxCount, changes.After(0).Count);
        Assert.Equal(3, changes.After(changes.LastId - 3).Count);
    }

    [Fact]
    public void Long_texts_do_not_take_more_than_four_megabytes()
    {
        var changes = new RecentChanges(_server.Runtime, _time);
        for (int i = 0; i < 5_000; i++)
            changes.Take([new StateChange(ChangedThing.Service, $"{i} {new string('a', 500)}", new string('b', 500), new string('c', 500), new string('d', 500), i)]);

        IReadOnlyList<RecentChange> kept = changes.After(0);
        Assert.InRange(kept.Sum(static each => 2L * (each.Change.Name + each.Change.Place + each.Change.From + each.Change.To).Length), 3 * 1024 * 1024, 4 * 1024 * 1024);
        Assert.StartsWith("4999 ", kept[0].Change.Name, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writes_are_noticed_in_the_background()
    {
        var changes = new RecentChanges(_server.Runtime, TimeProvider.System);
        using var stop = new CancellationTokenSource();
        await changes.CatchUpAsync(TestContext.Current.CancellationToken);
        Task running = changes.RunAsync(stop.Token);
        Task next = changes.Next;

        await _server.Runtime.ProposeAsync(new SetKey("a"u8, 0, null, "secret"u8).Encode(), CancellationToken.None);

        await next.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal("a", Assert.Single(changes.After(0)).Change.Name);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Old_and_new_writes_are_told_apart_when_clocks_differ(int days)
    {
        var changes = new RecentChanges(_server.Runtime, new Clock { Ahead = TimeSpan.FromDays(days) });
        await WriteAsync("old"u8);
        await changes.CatchUpAsync(TestContext.Current.CancellationToken);

        await WriteAsync("new"u8);
        changes.Follow(_server.Runtime.Root);

        Assert.Equal(["1 new", "-1 old"], changes.All().Select(static each => $"{each.Id} {each.Change.Name}"));
    }

    [Fact]
    public async Task The_past_is_collected_once_and_comparisons_go_on_meanwhile()
    {
        var clock = new Clock();
        var changes = new RecentChanges(_server.Runtime, clock);
        await WriteAsync("old"u8);
        await changes.CatchUpAsync(TestContext.Current.CancellationToken);
        await WriteAsync("new"u8);
        // The collection reads the clock, which lets this run in the middle of it.
        clock.OnRead = () =>
        {
            clock.OnRead = null;
            var comparison = new Thread(() => changes.Follow(_server.Runtime.Root));
            comparison.Start();
            Assert.True(comparison.Join(TimeSpan.FromSeconds(60)));
        };

        RecentChange old = Assert.Single(changes.All());

        Assert.Equal(1, changes.LastId);
        Assert.Same(old, changes.All().Last());
    }

    [Fact]
    public async Task A_status_from_before_the_server_caught_up_keeps_the_time_of_the_history()
    {
        await using TestServer late = await TestServer.StartAsync(new TestServerOptions { HasLeader = false });
        ServerRuntime server = late.Runtime;
        var changes = new RecentChanges(server, _time);
        using var stop = new CancellationTokenSource();
        // It finds no leader, and tries again only when the clock moves.
        Task running = changes.RunAsync(stop.Token);
        Assert.Null(await server.BootstrapAsync(new ClusterConfiguration(_server.Runtime.Status.Servers)));
        Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromSeconds(60), stop.Token));
        await server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), stop.Token);
        await server.ProposeAsync(new LimitHistory(1 << 20).Encode(), stop.Token);
        var check = new CheckRecord { Node = "n", CheckId = "c", Status = CheckStatus.Critical };
        await server.ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n", Address = "a" }, Checks = [check] }.EncodeFor(""), stop.Token);

        await changes.CatchUpAsync(stop.Token);
        changes.Follow(server.Root);

        Assert.Equal(new DateTimeOffset(server.Root.History.OfCheck("n", "c").Single().Writer.Time).ToUnixTimeMilliseconds(), changes.SinceOf(check));
        Assert.Equal(-1, Assert.Single(changes.All()).Id);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_restored_status_has_the_time_of_the_archive()
    {
        ServerRuntime server = _server.Runtime;
        var changes = new RecentChanges(server, _time);
        var check = new CheckRecord { Node = "n", CheckId = "c", Status = CheckStatus.Critical };
        var request = new RegisterRequest { Node = new NodeRecord { Name = "n", Address = "a" }, Checks = [check] };
        await server.ProposeAsync(request.EncodeFor(""), CancellationToken.None);
        await changes.CatchUpAsync(CancellationToken.None);
        long since = changes.SinceOf(check);
        using var archive = new MemoryStream();
        await server.WriteArchiveAsync(server.Root, archive, CancellationToken.None);
        await server.ProposeAsync((request with { Checks = [check with { Status = CheckStatus.Passing }] }).EncodeFor(""), CancellationToken.None);
        changes.Follow(server.Root);
        Assert.NotEqual(since, changes.SinceOf(check));

        await server.RestoreArchiveAsync(new MemoryStream(archive.ToArray()), "", CancellationToken.None);
        changes.Follow(server.Root);

        Assert.Equal(since, changes.SinceOf(check));
    }

    private ValueTask<CommandResult> WriteAsync(ReadOnlySpan<byte> key) => _server.Runtime.ProposeAsync(new SetKey(key, 0, null, "v"u8).EncodeFor(""), CancellationToken.None);

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Ahead { get; init; }

        public Action? OnRead { get; set; }

        public override DateTimeOffset GetUtcNow()
        {
            OnRead?.Invoke();
            return base.GetUtcNow() + Ahead;
        }
    }
}
