using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Sessions end by time, never too early, and so do the delays of lost keys (http-core 7.2, 7.3).</summary>
public sealed class SessionTimersTests : IAsyncLifetime
{
    private const string Id = "aaaaaaaa-0000-0000-0000-000000000000";

    private readonly ManualTime _time = new();
    private readonly MemoryLog _log = new();
    private readonly MemorySnapshotStore _snapshots = new();
    private ServerRuntime _server = null!;

    public async ValueTask InitializeAsync()
    {
        await StartAsync();
        await ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n1", Address = "10.0.0.1" } }.Encode());
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task An_unrenewed_session_ends_after_twice_its_TTL()
    {
        await CreateAsync(ttlSeconds: 10);

        Pass(19.8);
        await SettledAsync();
        Assert.NotNull(Session);

        Pass(0.4);
        await UntilAsync(() => Session is null);
    }

    [Fact]
    public async Task A_renewal_restarts_the_time_of_a_session()
    {
        await CreateAsync(ttlSeconds: 10);
        for (int i = 0; i < 5; i++)
        {
            Pass(15);
            Assert.Equal(Id, (await _server.RenewSessionAsync(Id, CancellationToken.None))!.Id);
        }

        Pass(19.8);
        await SettledAsync();
        Assert.NotNull(Session);
        Pass(0.4);
        await UntilAsync(() => Session is null);
    }

    [Fact]
    public async Task A_session_without_a_TTL_does_not_expire()
    {
        await CreateAsync(ttlSeconds: 0);

        Pass(100_000);
        await SettledAsync();

        Assert.NotNull(Session);
        Assert.NotNull(await _server.RenewSessionAsync(Id, CancellationToken.None));
    }

    [Fact]
    public async Task A_new_leader_gives_every_session_its_full_time()
    {
        await CreateAsync(ttlSeconds: 10);
        Pass(19);

        await _server.DisposeAsync();
        await StartAsync();
        Pass(0.2);
        Pass(19.5);
        await SettledAsync();

        Assert.NotNull(Session);
        Pass(1);
        await UntilAsync(() => Session is null);
    }

    [Fact]
    public async Task A_missing_session_cannot_be_renewed() => Assert.Null(await _server.RenewSessionAsync("nothing", CancellationToken.None));

    [Fact]
    public async Task A_lost_key_can_be_acquired_after_its_lock_delay()
    {
        await CreateAsync(ttlSeconds: 0, delaySeconds: 15);
        await ProposeAsync(new AcquireKey(new LockFields("k"u8, 0, Id)).Encode());
        await ProposeAsync(new DestroySession(Id).Encode());
        await CreateAsync(ttlSeconds: 0);

        Pass(14.8);
        Assert.Equal(CommandOutcome.NotApplied, (await ProposeAsync(new AcquireKey(new LockFields("k"u8, 0, Id)).Encode())).Outcome);

        Pass(0.4);
        await UntilAsync(() => !_server.Root.Sessions.LockDelays().Any());
        Assert.Equal(CommandOutcome.Applied, (await ProposeAsync(new AcquireKey(new LockFields("k"u8, 0, Id)).Encode())).Outcome);
    }

    [Fact]
    public async Task A_lock_delay_survives_a_change_of_leader()
    {
        await CreateAsync(ttlSeconds: 0, delaySeconds: 15);
        await ProposeAsync(new AcquireKey(new LockFields("k"u8, 0, Id)).Encode());
        await ProposeAsync(new DestroySession(Id).Encode());
        Pass(14);

        await _server.DisposeAsync();
        await StartAsync();
        Pass(0.2);
        Pass(14.5);
        await SettledAsync();
        Assert.Single(_server.Root.Sessions.LockDelays());

        Pass(1);
        await UntilAsync(() => !_server.Root.Sessions.LockDelays().Any());
    }

    [Slow]
    [Fact]
    public async Task Thousands_of_short_sessions_leave_no_timers_behind()
    {
        for (int i = 0; i < 3000; i++)
        {
            string id = $"{i:00000000}-0000-0000-0000-000000000000";
            await CreateAsync(ttlSeconds: 86_400, id: id);
            await ProposeAsync(new DestroySession(id).Encode());
        }

        Assert.Equal(0, _server.Root.Sessions.Count);
        Assert.InRange(_server.Timers.Queued, 0, 2000);
    }

    [Fact]
    public async Task A_short_session_ends_in_time_while_the_timer_waits_for_a_long_one()
    {
        await CreateAsync(ttlSeconds: 86_400, id: Guid.NewGuid().ToString());
        Pass(1);
        await CreateAsync(ttlSeconds: 10);

        Pass(20.1);

        await UntilAsync(() => Session is null);
    }

    [Fact]
    public async Task A_leader_with_nothing_due_fires_fewer_timers_than_one_a_second()
    {
        await CreateAsync(ttlSeconds: 600);
        int before = _time.Firings;

        Pass(60);

        Assert.InRange(_time.Firings - before, 0, 59);
    }

    private SessionRecord? Session => _server.Root.Sessions.Find(Id);

    private void Pass(double seconds)
    {
        // In steps, as time passes: timers that are due look at the clock of their own step.
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _time.Advance(TimeSpan.FromMilliseconds(1));
    }

    private async Task StartAsync()
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        _server = ServerRuntime.Start(options, new ServerStores(_log, new MemoryRecordHeap(), _snapshots), _time, NullLogger.Instance);
        await UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            return _server.IsReadyLeader;
        });
        await SettledAsync();
        // The first look of a new leader begins all timers.
        _time.Advance(TimeSpan.FromMilliseconds(100));
    }

    private Task CreateAsync(double ttlSeconds, double delaySeconds = 0, string id = Id) => ProposeAsync(new CreateSession(new SessionRecord
    {
        Id = id,
        Node = "n1",
        TtlNs = (long)(ttlSeconds * 1e9),
        LockDelayNs = (long)(delaySeconds * 1e9),
    }).Encode());

    private async Task<CommandResult> ProposeAsync(CommandBuffer command)
    {
        CommandResult result = await _server.ProposeAsync(command, CancellationToken.None);
        Assert.NotEqual(CommandOutcome.Refused, result.Outcome);
        return result;
    }

    /// <summary>Whatever was proposed before has been applied.</summary>
    private Task SettledAsync()
    {
        CommandBuffer command = new SetKey(Encoding.UTF8.GetBytes("settled"), 0, null).Encode();
        return ProposeAsync(command);
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        for (DateTime end = DateTime.UtcNow.AddSeconds(30); !holds();)
        {
            Assert.True(DateTime.UtcNow < end, "it does not come about");
            await Task.Delay(1);
        }
    }
}
