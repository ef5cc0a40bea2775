using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Text;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Runtime.Sessions;
using Praetor.Runtime.Tracing;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Three servers in one process with real loops and threads, over a network of method calls.</summary>
public sealed class ClusterRuntimeTests : IAsyncDisposable
{
    private static readonly string[] s_ids = ["s1", "s2", "s3"];
    private static readonly ClusterConfiguration s_three = new([.. s_ids.Select(id => new ServerMember(id, $"{id}:8300", IsVoter: true))]);

    private readonly MemoryNetwork _network = new();
    private readonly Dictionary<string, ServerRuntime> _servers = [];
    private readonly Dictionary<string, ServerStores> _stores = [];
    private readonly Dictionary<string, HeldHeap> _heaps = [];
    private readonly LogLines _log = new();
    private readonly LockstepTime _time = new();

    public async ValueTask DisposeAsync()
    {
        await _time.DisposeAsync();
        _log.Dispose();
        foreach (ServerRuntime server in _servers.Values)
            await server.DisposeAsync();
    }

    [Fact]
    public async Task Three_servers_elect_one_leader_and_all_accept_writes_and_reads()
    {
        await StartThreeAsync();
        for (int i = 0; i < 30; i++)
            Assert.True((await PutAsync(_servers[s_ids[i % 3]], $"k{i}", "v")).IsApplied);
        foreach (ServerRuntime server in _servers.Values)
        {
            StateRoot root = await server.ReadAsync(ReadConsistency.Default, CancellationToken.None);
            Assert.Equal(30, root.Kv.Count);
            Assert.Equal(30, (await server.ReadAsync(ReadConsistency.Consistent, CancellationToken.None)).Kv.Count);
        }

        Assert.Single(_servers.Values, server => server.IsReadyLeader);
    }

    [Fact]
    public async Task A_write_acknowledged_by_one_server_is_visible_to_the_next_read_on_another()
    {
        await StartThreeAsync();
        for (int i = 0; i < 200; i++)
        {
            await PutAsync(_servers[s_ids[i % 3]], "k", $"{i}");
            StateRoot root = await _servers[s_ids[(i + 1) % 3]].ReadAsync(ReadConsistency.Default, CancellationToken.None);
            Assert.True(root.Kv.TryGet("k"u8, out var entry));
            Assert.True(root.Index >= entry.ModifyIndex);
            Assert.Equal(i == 0 ? entry.CreateIndex : entry.ModifyIndex, entry.ModifyIndex);
        }
    }

    [Fact]
    public async Task A_default_read_on_the_leader_is_no_older_than_an_earlier_read_on_a_follower()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        ServerRuntime follower = _servers.Values.First(server => server != leader);

        (long shown, StateRoot root) = await ReadBehindAsync(leader, follower, slow: [leader]);

        Assert.True(root.Index >= shown, $"the follower has shown {shown}, the leader then answers from {root.Index}");
    }

    [Fact]
    public async Task A_default_read_on_a_follower_is_no_older_than_an_earlier_read_on_another_follower()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        ServerRuntime[] followers = [.. _servers.Values.Where(server => server != leader)];

        (long shown, StateRoot root) = await ReadBehindAsync(followers[1], followers[0], slow: [leader, followers[1]]);

        Assert.True(root.Index >= shown, $"one follower has shown {shown}, the other then answers from {root.Index}");
    }

    [Fact]
    public async Task A_session_visible_on_a_follower_can_be_renewed_on_the_leader()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        ServerRuntime follower = _servers.Values.First(server => server != leader);
        await leader.ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n" } }.Encode(), CancellationToken.None);
        string id = Guid.NewGuid().ToString();

        Task<SessionRecord?> renewed;
        using (_heaps[IdOf(leader)].Hold())
        {
            _ = PutAsync(leader, "k", "v");
            _ = leader.ProposeAsync(new CreateSession(new SessionRecord { Id = id, Node = "n", TtlNs = 10_000_000_000 }).Encode(), CancellationToken.None).AsTask();
            await EventuallyAsync(() => follower.Root.Sessions.Find(id) is not null);
            renewed = leader.RenewSessionAsync(id, CancellationToken.None);
        }

        Assert.Equal(id, (await renewed)?.Id);
    }

    [Fact]
    public async Task A_write_whose_answer_is_lost_is_retried_and_applied_once()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        ServerRuntime follower = _servers.Values.First(server => server != leader);
        _network.LoseAnswers(3);
        CommandBuffer create = new SetKey("k"u8, 0, casIndex: 0).Encode(1);
        create.Write("v"u8);
        CommandResult result = await follower.ProposeAsync(create, CancellationToken.None);
        // Applied a second time, "create if missing" would have found the key.
        Assert.Equal(CommandOutcome.Applied, result.Outcome);
        Assert.True(leader.Root.Kv.TryGet("k"u8, out var entry));
        Assert.Equal(result.Index, entry.ModifyIndex);
    }

    [Fact]
    public async Task Concurrent_renewals_through_a_follower_share_one_call_and_each_returns_its_session()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        ServerRuntime follower = _servers.Values.First(server => server != leader);
        await leader.ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n" } }.Encode(), CancellationToken.None);
        string[] ids = [.. Enumerable.Range(0, 50).Select(static number => new Guid(number, 0, 0, new byte[8]).ToString())];
        foreach (string id in ids.Where(static (_, place) => place % 2 == 0))
            await leader.ProposeAsync(new CreateSession(new SessionRecord { Id = id, Node = "n", TtlNs = 10_000_000_000 }).Encode(), CancellationToken.None);

        SessionRecord?[] renewed = await Task.WhenAll(ids.Select(id => follower.RenewSessionAsync(id, CancellationToken.None)));

        Assert.Equal(ids.Select(static (id, place) => place % 2 == 0 ? id : null), renewed.Select(static session => session?.Id));
    }

    [Fact]
    public async Task When_the_leader_is_isolated_the_others_continue_and_it_catches_up_later()
    {
        await StartThreeAsync();
        ServerRuntime old = await LeaderAsync();
        string oldId = IdOf(old);
        await PutAsync(old, "before", "1");
        _network.Isolate(oldId);
        ServerRuntime other = _servers[s_ids.First(id => id != oldId)];
        Assert.True((await PutAsync(other, "after", "1")).IsApplied);
        // A leader without a majority holds a read that would miss what the others wrote.
        Task<StateRoot> held = old.ReadAsync(ReadConsistency.Default, CancellationToken.None).AsTask();
        await Task.Delay(200, CancellationToken.None);
        Assert.False(held.IsCompleted);
        _network.Heal();
        Assert.True((await held).Kv.TryGet("after"u8, out _));
    }

    [Fact]
    public async Task A_server_that_returns_far_behind_gets_a_snapshot()
    {
        await StartThreeAsync(new RaftOptions(TrailingEntries: 5), new SnapshotOptions(MinEntries: 50, IntervalMs: 0));
        ServerRuntime leader = await LeaderAsync();
        string lagging = s_ids.First(id => id != IdOf(leader));
        _network.Isolate(lagging);
        for (int i = 0; i < 400; i++)
            await PutAsync(leader, $"k{i}", "v");
        await EventuallyAsync(() => _stores[IdOf(leader)].Log.FirstIndex > 300);
        _network.Heal();
        await EventuallyAsync(() => _servers[lagging].Root.Kv.Count == 400);
        Assert.True(_servers[lagging].Status.AppliedIndex >= 400);
    }

    [Fact]
    public async Task Leadership_is_transferred_on_request()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        string target = s_ids.First(id => id != IdOf(leader));
        // A transfer that does not succeed within an election timeout is given up: on a busy machine it is asked for again.
        long asked = 0;
        await EventuallyAsync(() =>
        {
            if (!_servers[target].IsReadyLeader && (asked == 0 || Stopwatch.GetElapsedTime(asked) > TimeSpan.FromSeconds(1)))
            {
                asked = Stopwatch.GetTimestamp();
                _ = leader.TransferLeadershipAsync(target, CancellationToken.None);
            }

            return _servers[target].IsReadyLeader;
        });
        Assert.True((await PutAsync(leader, "k", "v")).IsApplied);
    }

    [Fact]
    public async Task A_server_can_be_removed_through_any_other_and_the_rest_keep_working()
    {
        await StartThreeAsync();
        string leader = IdOf(await LeaderAsync());
        string[] others = [.. s_ids.Where(id => id != leader)];
        Assert.Equal("id \"x\" was not found in the Raft configuration", await _servers[others[0]].RemoveServerAsync("x", CancellationToken.None));
        Assert.Null(await _servers[others[0]].RemoveServerAsync(others[1], CancellationToken.None));
        RaftConfiguration configuration = await _servers[others[0]].ConfigurationAsync(isStale: false, CancellationToken.None);
        Assert.Equal(s_ids.Where(id => id != others[1]), configuration.Servers.Select(server => server.Server.Id));
        Assert.Equal(leader, Assert.Single(configuration.Servers, server => server.IsLeader).Server.Id);
        Assert.True((await PutAsync(_servers[others[0]], "k", "v")).IsApplied);
    }

    [Fact]
    public async Task A_leaving_server_does_not_log_a_warning_about_losing_its_leader()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync();
        string leaving = s_ids.First(id => id != IdOf(leader));
        string[] LinesOf(string text) => [.. _log.All.Where(line => line.Contains($" {leaving}: {text}", StringComparison.Ordinal))];
        _servers[leaving].IsLeaving = true;
        int before = LinesOf("heartbeat timeout reached").Length;
        int elections = LinesOf("entering PreCandidate state").Length;

        Assert.Null(await leader.RemoveServerAsync(leaving, CancellationToken.None));

        await EventuallyAsync(() => LinesOf("entering PreCandidate state").Length > elections);
        Assert.Equal(before, LinesOf("heartbeat timeout reached").Length);
    }

    [Fact]
    public async Task Acknowledged_writes_survive_many_leadership_changes()
    {
        await StartThreeAsync();
        var acknowledged = new List<string>();
        using var over = new CancellationTokenSource();
        Task[] writers = [.. Enumerable.Range(0, 8).Select(writer => WriteUntilAsync(writer, acknowledged, over.Token))];
        for (int round = 0; round < 6; round++)
        {
            ServerRuntime leader = await LeaderAsync();
            if (round % 2 == 0)
                await leader.TransferLeadershipAsync(null, CancellationToken.None);
            else
                _network.Isolate(IdOf(leader));
            await Task.Delay(300, CancellationToken.None);
            _network.Heal();
        }

        await over.CancelAsync();
        await Task.WhenAll(writers);
        StateRoot root = await _servers["s2"].ReadAsync(ReadConsistency.Default, CancellationToken.None);
        Assert.NotEmpty(acknowledged);
        Assert.All(acknowledged, key => Assert.True(root.Kv.TryGet(Encoding.UTF8.GetBytes(key), out _), key));
    }

    [Fact]
    public async Task A_traced_write_reaches_a_leader_without_traces()
    {
        await StartThreeAsync();
        using TraceSpan request = new Tracer(1, 1, static _ => { }, Random.Shared, TimeProvider.System).Begin("request", default)!;
        request.MakeCurrent();
        _network.Called.Clear();

        foreach (ServerRuntime server in _servers.Values)
            Assert.True((await PutAsync(server, IdOf(server), "v")).IsApplied);

        Assert.Equal([ServerMethod.ProposeTraced], _network.Called.Distinct());
    }

    [Fact]
    public async Task A_value_in_pieces_survives_the_death_of_the_leader_and_lost_answers()
    {
        await StartThreeAsync();
        ServerRuntime leader = await LeaderAsync(), sender = _servers.Values.First(server => server != leader);
        await sender.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        byte[] value = Storage.RandomBytes.Of(400_000, 1);
        var body = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        Task<CommandResult> write = sender.ProposeWithValueAsync(new SetKey("k"u8, 0, 0).Encode(), body.Reader.AsStream(), value.Length, CancellationToken.None).AsTask();
        await body.Writer.WriteAsync(value.AsMemory(0, 200_000), CancellationToken.None);
        await EventuallyAsync(() => sender.Root.Uploads is [{ Pieces: 3 }]);

        _network.Leave(IdOf(leader));
        await leader.DisposeAsync();
        _network.LoseAnswers(2);
        body.Writer.Write(value.AsSpan(200_000));
        await body.Writer.CompleteAsync();

        Assert.True((await write).IsApplied);
        Assert.True((await sender.ReadAsync(ReadConsistency.Default, CancellationToken.None)).Kv.TryGet("k"u8, out KvEntry? entry) && sender.Heap.Holds(entry.Version, value));
    }

    [Fact]
    public async Task A_deposed_leader_does_not_end_a_session_at_its_successor()
    {
        await StartThreeAsync();
        ServerRuntime old = await LeaderAsync();
        var session = new SessionRecord { Id = Guid.NewGuid().ToString(), Node = "n1", TtlNs = 100_000_000_000 };
        await old.ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n1", Address = "10.0.0.1" } }.Encode(), CancellationToken.None);
        await old.ProposeAsync(new CreateSession(session).Encode(), CancellationToken.None);
        var time = new ManualTime();
        using var timers = new SessionTimers(old, time);
        time.Advance(TimeSpan.FromSeconds(199));

        _network.Isolate(IdOf(old));
        time.Advance(TimeSpan.FromSeconds(2));
        await EventuallyAsync(() => _servers.Values.Any(server => server != old && server.IsReadyLeader));
        _network.Heal();
        await old.ReadAsync(ReadConsistency.Consistent, CancellationToken.None);
        await PutAsync(old, "later", "v");

        Assert.NotNull(await old.RenewSessionAsync(session.Id, CancellationToken.None));
    }

    private async Task WriteUntilAsync(int writer, List<string> acknowledged, CancellationToken over)
    {
        for (int i = 0; !over.IsCancellationRequested; i++)
        {
            try
            {
                string key = $"w{writer}/{i}";
                await PutAsync(_servers[s_ids[i % 3]], key, "v");
                lock (acknowledged)
                    acknowledged.Add(key);
            }
            catch (Exception unknown) when (unknown is LeadershipLostException or NoLeaderException)
            {
                // Not acknowledged.
            }
        }
    }

    private async Task StartThreeAsync(RaftOptions? raft = null, SnapshotOptions? snapshots = null)
    {
        foreach (string id in s_ids)
        {
            _heaps[id] = new HeldHeap();
            _stores[id] = new ServerStores(new MemoryLog(), _heaps[id], new MemorySnapshotStore());
            var options = new ServerOptions
            {
                ServerId = id,
                RpcAddress = $"{id}:8300",
                Raft = (raft ?? new RaftOptions()) with { ElectionTimeoutMs = 150, LeaseMs = 120, HeartbeatMs = 25 },
                Snapshots = snapshots ?? new SnapshotOptions(),
                Seed = id.GetHashCode(StringComparison.Ordinal),
            };
            ServerRuntime server = ServerRuntime.Start(options, _stores[id], _time, _log.CreateLogger(id), _network.Of(id));
            _servers[id] = server;
            _network.Join(id, server);
        }

        foreach (ServerRuntime server in _servers.Values)
        {
            // Two of them are a majority: on a busy machine the third hears of it from whom they elect before this test tells it.
            string? refusal = await server.BootstrapAsync(s_three);
            Assert.True(refusal is null or "bootstrap only works on new clusters", refusal);
        }

        _time.Start([.. _servers.Values]);
        // Until the third is caught up, it counts for no majority.
        await EventuallyAsync(() => _servers.Values.All(static server => !server.IsRecovering));
        await LeaderAsync();
    }

    /// <summary>Begins a read at one server after another has shown a write that the slow ones have not applied yet.</summary>
    private async Task<(long Shown, StateRoot Root)> ReadBehindAsync(ServerRuntime reader, ServerRuntime shows, ServerRuntime[] slow)
    {
        IDisposable[] held = [.. slow.Select(server => _heaps[IdOf(server)].Hold())];
        Task<CommandResult> write = PutAsync(reader, "k", "v");
        await EventuallyAsync(() => shows.Root.Kv.TryGet("k"u8, out _));
        long shown = shows.Root.Index;
        // One read must ask the leader, if it is another server, before the slow ones go on.
        Task<StateRoot> read = reader.ReadAsync(ReadConsistency.Default, CancellationToken.None).AsTask();
        await Task.WhenAny(read, Task.Delay(200, CancellationToken.None));
        foreach (IDisposable each in held)
            each.Dispose();
        await write;
        return (shown, await read);
    }

    private string IdOf(ServerRuntime server) => _servers.Single(pair => pair.Value == server).Key;

    private async Task<ServerRuntime> LeaderAsync()
    {
        await EventuallyAsync(() => _servers.Values.Any(server => server.IsReadyLeader));
        return _servers.Values.FirstOrDefault(server => server.IsReadyLeader) ?? await LeaderAsync();
    }

    private static async Task EventuallyAsync(Func<bool> condition)
    {
        long start = Stopwatch.GetTimestamp();
        while (!condition())
        {
            Assert.True(Stopwatch.GetElapsedTime(start) < TimeSpan.FromSeconds(30), "it did not happen");
            await Task.Delay(10, CancellationToken.None);
        }
    }

    private static async Task<CommandResult> PutAsync(ServerRuntime server, string key, string value)
    {
        CommandBuffer command = new SetKey(Encoding.UTF8.GetBytes(key), 0, null).Encode(value.Length);
        command.Write(Encoding.UTF8.GetBytes(value));
        return await server.ProposeAsync(command, CancellationToken.None);
    }
}
