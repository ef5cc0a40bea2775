using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Move;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Archives;
using Praetor.Tests.Config;
using Praetor.Tests.State;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>Imports of a move at a server that has no room for two copies (move 6).</summary>
public sealed class ScarceMemoryTests : IAsyncLifetime
{
    private readonly SmallServer _small = new();
    private readonly TemporaryDirectory _directory = new();
    private Copies _copies = null!;
    private MoveLeader _leader = null!;

    public async ValueTask InitializeAsync()
    {
        await _small.StartAsync();
        AgentConfig config = ConfigHarness.Good("{}") with { DataDirectory = _directory.Path };
        // Closed, so that a request does not wait for a Consul.
        var connections = new ChildConnections(Path.Join(_directory.Path, "no-consul"), null, useLoops: false, _small.Time);
        connections.Dispose();
        var consul = new ConsulApi(connections);
        _copies = new Copies(_small.Runtime, _small.Archives, config, _small.Time);
        var hosts = new HostTable(_small.Runtime, null, _small.Time);
        _leader = new MoveLeader(new LeaderParts(
            _small.Runtime, config, consul, Single: null!, _copies, hosts, new OtherMoves(null!, _small.Time), _small.Time,
            NullLogger.Instance, default));
    }

    public async ValueTask DisposeAsync()
    {
        await _small.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Keys_that_fit_only_once_can_be_imported_again()
    {
        await ImportAsync(keys: 6);

        await ImportAsync(keys: 7);

        Assert.Equal((7, ""), (_small.Runtime.Root.Kv.Count, await ShortageAsync()));
    }

    [Fact]
    public async Task A_copy_that_makes_room_keeps_its_catalog_its_indexes_and_what_tells_of_lock_delays()
    {
        const string session = "aaaaaaaa-0000-0000-0000-000000000000";
        MoveState before = await ImportAsync(keys: 3, nodes: 1, static consul =>
        {
            consul.Apply(new CreateSession(new SessionRecord { Id = session, Node = "n0" }).Encode());
            consul.Apply(new AcquireKey(new LockFields("lock"u8, 0, session)).Encode());
            consul.Put("deleted", "x");
            consul.Delete("deleted");
        });
        long offset = _small.Runtime.Root.IndexOffset;

        MoveState after = await _copies.MakeRoomAsync(default);

        StateRoot root = _small.Runtime.Root;
        Assert.Equal((1, 1, offset, before.CopyIndex), (root.Kv.Count, root.Catalog.NodeCount, root.IndexOffset, after.CopyIndex));
        Assert.Equal([StateHarness.Bytes("lock")], root.Kv.HeldBy(session));
        Assert.Equal([StateHarness.Bytes("lock"), StateHarness.Bytes("deleted")], DelayImport.Candidates(root, 10));
    }

    [Fact]
    public async Task A_copy_with_room_beside_it_keeps_its_keys()
    {
        MoveState before = await ImportAsync(keys: 3);

        Assert.Equal((before.Revision, false), ((await _copies.MakeRoomAsync(default)).Revision, _copies.IsUntried));
    }

    [Fact]
    public async Task A_large_first_copy_is_untried_until_a_second_import()
    {
        await ImportAsync(keys: 6);
        Assert.True(_copies.IsUntried);

        await ImportAsync(keys: 6);
        Assert.False(_copies.IsUntried);
    }

    [Fact]
    public async Task A_catalog_that_fits_only_once_is_an_obstacle_until_an_import_fits()
    {
        await ImportAsync(keys: 0, nodes: 6);

        await Assert.ThrowsAsync<ArchiveException>(() => ImportAsync(keys: 0, nodes: 6));
        Assert.Contains("does not fit beside the copy", await ShortageAsync(), StringComparison.Ordinal);
        Assert.Null(_small.Runtime.Root.Staged);

        await ImportAsync(keys: 0, nodes: 1);
        Assert.Equal("", await ShortageAsync());
    }

    [Fact]
    public async Task A_copy_that_leaves_no_room_for_writes_is_an_obstacle()
    {
        await ImportAsync(keys: 8);

        Assert.Contains("would refuse new data", await ShortageAsync(), StringComparison.Ordinal);
    }

    private async Task<MoveState> ImportAsync(int keys, int nodes = 0, Action<StateHarness>? add = null)
    {
        using MemoryStream archive = SmallServer.Archive(keys, nodes, add);
        return await _copies.ReplaceAsync(archive.CopyToAsync, static next => next, default);
    }

    private async Task<string> ShortageAsync() =>
        (await _leader.StatusAsync(default)).Obstacles.Find(static each => each.Subject == "memory")?.Text ?? "";
}
