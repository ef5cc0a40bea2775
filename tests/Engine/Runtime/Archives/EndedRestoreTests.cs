using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Archives;

/// <summary>A restore that ends without its commit frees what it has staged (http-core 8.4).</summary>
public sealed class EndedRestoreTests : IAsyncLifetime
{
    private readonly SmallServer _small = new();

    private ServerRuntime Server => _small.Runtime;

    public async ValueTask InitializeAsync() => await _small.StartAsync();

    public ValueTask DisposeAsync() => _small.DisposeAsync();

    [Fact]
    public async Task The_next_write_after_a_restore_that_was_too_large_is_admitted()
    {
        var refused = await Assert.ThrowsAsync<ArchiveException>(() => RestoreAsync(keys: 12, default));

        Assert.True(refused.IsForMemory);
        Assert.Null((await Server.ProposeAsync(new SetKey("new"u8, 0, null).Encode(), default)).Refusal);
        Assert.Null(Server.Root.Staged);
    }

    [Fact]
    public async Task A_restore_whose_client_has_gone_leaves_nothing()
    {
        using var client = new CancellationTokenSource();
        _small.OnLook = () =>
        {
            if (Server.Root.Staged is { Next: 2 })
                client.Cancel();
        };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RestoreAsync(keys: 5, client.Token));

        Assert.Equal((null, 0), (Server.Root.Staged, Server.Root.Kv.Count));
    }

    [Fact]
    public async Task A_restarted_server_aborts_the_restore_that_it_was_sending()
    {
        await StageAsync(Server);

        await _small.StartAsync();

        // No time passes.
        await AgentHarness.UntilAsync(() =>
        {
            _small.Time.Advance(TimeSpan.Zero);
            return Server.Root.Staged is null;
        }, "the restore stays");
    }

    [Fact]
    public async Task A_reader_keeps_nothing_of_a_running_restore_in_memory()
    {
        await using StagedArchive staged = await StageAsync(Server);

        Assert.Equal((staged.Commit.Pieces, 0), (Server.Root.Staged!.Next, Server.Root.Staged.Root.Kv.Count));
    }

    [Fact]
    public async Task A_staged_archive_waits_for_its_commit()
    {
        await using StagedArchive staged = await StageAsync(Server);

        _small.Time.Advance(TimeSpan.FromMinutes(11));

        Assert.True((await Server.ProposeAsync(staged.Commit.Encode(), default)).IsApplied);
    }

    [Fact]
    public async Task A_single_server_soon_aborts_what_an_older_release_has_left()
    {
        await Server.ProposeAsync(new BeginRestore(Guid.NewGuid().ToString(), 1).Encode(), default);
        using var duty = new AbandonedRestores(Server, _small.Time);

        _small.Time.Advance(AbandonedRestores.Silence);

        await AgentHarness.UntilAsync(() => Server.Root.Staged is null, "the restore stays");
    }

    [Fact]
    public async Task The_successor_aborts_the_restore_of_a_leader_that_is_gone()
    {
        await using var cluster = new SteeredCluster();
        await DeposeAsync(cluster, cluster.Old);
        await cluster.SkipAsync(1, (int)AbandonedRestores.Silence.TotalMilliseconds);
        var time = new ManualTime();
        using var duty = new AbandonedRestores(cluster.Next, time);

        time.Advance(AbandonedRestores.Silence);

        await AgentHarness.UntilAsync(() => cluster.Next.Root.Staged is null, "the restore stays");
    }

    [Fact]
    public async Task The_leader_waits_for_a_slow_follower_that_answers_its_heartbeats()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();
        // What was heard during the election is old now.
        await cluster.SkipAsync(0, 2 * (int)AbandonedRestores.Silence.TotalMilliseconds);
        await using StagedArchive staged = await StageAsync(cluster.Next);
        while ((await cluster.Old.ConfigurationAsync(isStale: true, default)).Servers[1].SinceContact >= AbandonedRestores.Silence)
            await Task.Yield();
        var time = new ManualTime();
        using var duty = new AbandonedRestores(cluster.Old, time);

        for (int look = 0; look < 10; look++)
        {
            time.Advance(AbandonedRestores.Silence);
            await cluster.SkipAsync(0, 0);
        }

        Assert.True((await cluster.Next.ProposeAsync(staged.Commit.Encode(), default)).IsApplied);
    }

    [Fact]
    public async Task The_leader_aborts_the_restore_of_a_follower_that_has_died()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();
        await StageAsync(cluster.Next);
        await cluster.Next.DisposeAsync();
        var time = new ManualTime();
        long begun = time.GetTimestamp();
        using var duty = new AbandonedRestores(cluster.Old, time);

        // Its last answer may still be under way.
        await AgentHarness.UntilAsync(() =>
        {
            _ = cluster.SkipAsync(0, (int)AbandonedRestores.Silence.TotalMilliseconds);
            // Short of the ten minutes after which any restore ends.
            time.Advance(TimeSpan.FromSeconds(time.GetElapsedTime(begun).TotalMinutes < 9 ? 1 : 0));
            return cluster.Old.Root.Staged is null;
        }, "the restore stays");
    }

    [Fact]
    public async Task A_deposed_leader_aborts_its_restore_through_the_successor()
    {
        await using var cluster = new SteeredCluster();
        StagedArchive staged = await DeposeAsync(cluster, cluster.Old);
        await cluster.HealAsync();

        await staged.DisposeAsync();

        Assert.Null(cluster.Next.Root.Staged);
    }

    [Fact]
    public async Task The_restore_of_a_follower_survives_a_change_of_leader()
    {
        await using var cluster = new SteeredCluster();
        await using StagedArchive staged = await DeposeAsync(cluster, cluster.Next);

        Assert.True((await cluster.Next.ProposeAsync(staged.Commit.Encode(), default)).IsApplied);
    }

    private Task<ImportReport?> RestoreAsync(int keys, CancellationToken cancellation) =>
        _small.Archives.RestoreAsync(Server, SmallServer.Archive(keys), new ImportOptions(), condition: null, cancellation);

    private Task<StagedArchive> StageAsync(ServerRuntime sender) =>
        _small.Archives.StageAsync(sender, SmallServer.Archive(keys: 2), new ImportOptions(), default);

    /// <summary>Lets a server stage an archive, and then replaces the leader.</summary>
    private async Task<StagedArchive> DeposeAsync(SteeredCluster cluster, ServerRuntime sender)
    {
        await cluster.StartAsync();
        StagedArchive staged = await StageAsync(sender);
        await cluster.CutAsync();
        await cluster.ElectNextAsync();
        return staged;
    }
}
