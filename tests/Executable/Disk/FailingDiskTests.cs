using System.Runtime.Versioning;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Disk;

/// <summary>
/// The executable on a disk that fails each call in turn. The log names the file, and what was acknowledged is there after a restart. With
/// PRAETOR_BINARY every fault is tried, otherwise a representative part.
/// </summary>
public sealed class FailingDiskTests : IAsyncLifetime
{
    private static readonly bool s_triesAll = Environment.GetEnvironmentVariable("PRAETOR_BINARY") is { Length: > 0 };

    /// <summary>Files whose deletion must survive a power loss.</summary>
    private static readonly string[] s_deletedForGood = ["raft/wal/*.log", "raft/peers.json", "services/*", "checks/*"];

    private FailingDisk _disk = null!;

    public async ValueTask InitializeAsync() => _disk = await FailingDisk.CreateAsync();

    public ValueTask DisposeAsync()
    {
        _disk?.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_first_start_that_fails_leaves_a_directory_that_the_next_one_can_use()
    {
        using var server = new DiskServer(_disk);
        await SweepAsync(server, DiskFaults.FirstStart);
    }

    [Fact]
    public async Task A_server_loses_nothing_whichever_call_fails_in_a_request_in_the_background_or_at_a_restart()
    {
        using var server = new DiskServer(_disk);
        server.Launch(takesSnapshots: true);
        await server.UntilReadyAsync();
        Assert.True(await server.PutKeyAsync() && await server.RegisterAsync() && await server.PassCheckAsync());
        Assert.True(await server.SetTokenAsync("replication") && await server.InstallGossipKeyAsync());
        await server.Agent.WaitAsync(async () => await server.PutKeyAsync() && Says(server, "snapshot complete"), "snapshot");

        await SweepAsync(server, [.. DiskFaults.Requests, .. DiskFaults.Background, .. DiskFaults.Restart]);
    }

    [Fact]
    public async Task A_server_with_a_large_state_loses_nothing_when_its_heap_or_a_further_segment_fails()
    {
        using var server = new DiskServer(_disk) { HasLittleMemory = true };
        await SweepAsync(server, [.. DiskFaults.LargeState, .. DiskFaults.Compaction]);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task A_server_works_on_a_volume_that_refuses_chmod_and_warns_once()
    {
        string shared = Path.Join(_disk.Path, "agent.lock");
        await File.WriteAllTextAsync(shared, "");
        File.SetUnixFileMode(shared, (UnixFileMode)0b110_110_000);
        _disk.Fail("chmod");
        using var server = new DiskServer(_disk);
        server.Launch(takesSnapshots: true);
        await server.UntilReadyAsync();
        Assert.True(await server.RegisterAsync() && await server.SetTokenAsync("replication") && await server.InstallGossipKeyAsync());
        await server.Agent.WaitAsync(async () => await server.PutKeyAsync() && Says(server, "snapshot complete"), "snapshot");

        server.Kill();
        server.Launch();
        await server.UntilReadyAsync();

        await server.AssertNothingIsLostAsync();
        await server.Agent.WaitAsync(() => Task.FromResult(Says(server, "Consul agent running")), "the log of the start");
        Assert.Single(server.Agent.Output.Split('\n'), static line => line.Contains("read by other users", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Snapshot_save_fails_and_keeps_the_previous_archive_when_the_new_one_is_not_on_disk()
    {
        using var server = new DiskServer(_disk);
        server.Launch();
        await server.UntilReadyAsync();
        string archive = Path.Join(_disk.Path, "state.snap");
        await File.WriteAllTextAsync(archive, "previous");
        string[] rules = [.. DiskFaults.Replacing("state.snap", ".unverified").Select(static fault => fault.Rule)];
        foreach (string rule in rules.Prepend("read state.snap.unverified").Where(static rule => s_triesAll || rule[0] == 's'))
        {
            _disk.Fail(rule);
            (int code, string errors) =
                await FailingDisk.RunAsync(Repository.Program, ["snapshot", "save", .. server.ClientFlags, archive], _disk.Environment);

            Assert.True(code == 1 && errors.Contains(archive, StringComparison.Ordinal), $"{rule}: exit code {code}, {errors}");
            Assert.Equal(rule != rules[^1], await File.ReadAllTextAsync(archive) == "previous");
            Assert.False(File.Exists(archive + ".unverified"), rule);
        }
    }

    [Fact]
    public async Task A_request_whose_sync_fails_is_an_error_in_the_log()
    {
        using var server = new DiskServer(_disk);
        server.Launch();
        await server.UntilReadyAsync();
        _disk.Fail("sync acl-tokens.json.tmp");

        Assert.False(await server.SetTokenAsync("replication"));

        string? Line() => Array.Find(server.Agent.Output.Split('\n'), static line => line.Contains("sync of", StringComparison.Ordinal));
        await server.Agent.WaitAsync(() => Task.FromResult(Line() is not null), "line about the sync");
        Assert.Contains("[ERROR]", Line(), StringComparison.Ordinal);
    }

    private static bool Says(DiskServer server, string text) => server.Agent.Output.Contains(text, StringComparison.Ordinal);

    private async Task SweepAsync(DiskServer server, DiskFault[] faults)
    {
        foreach (DiskFault fault in faults.Where(static fault => s_triesAll || fault.IsAlwaysTried))
            await TryAsync(server, fault);
        server.Kill();
        _disk.Heal();
        server.Launch();
        await server.UntilReadyAsync();
        await server.AssertNothingIsLostAsync();
        Assert.True(await server.PutKeyAsync());
        server.Kill();

        AssertEachKindOfCallHasAFault();
        AssertDirectoriesAreSynced();
    }

    private async Task TryAsync(DiskServer server, DiskFault fault)
    {
        // Otherwise one fault replaces the other at once, so that no background work finishes between them.
        if (!server.IsRunning || fault.Before is not null)
            _disk.Heal();
        if (fault.IsFromStart)
        {
            server.Kill();
        }
        else if (!server.IsRunning)
        {
            server.Launch();
            await server.UntilReadyAsync();
        }

        await (fault.Before?.Invoke(server) ?? Task.CompletedTask);
        int calls = _disk.Calls().Length;
        int logged = server.IsRunning ? server.Agent.Output.Length : 0;
        _disk.Fail(fault.Rule);
        if (fault.IsFromStart)
            server.Launch(fault.TakesSnapshots);
        if (fault.IsFromStart && fault.Reaction != Reaction.Stops)
            await server.UntilReadyAsync();

        string Story() => $"with '{fault.Rule}' failing:\n{server.Agent.Output[logged..]}";
        bool NamesFile() => _disk.Calls()[calls..].Any(call =>
            call.HasFailed && call.Sort == fault.Sort && IsReported(call.Path, server.Agent.Output[logged..]));
        if (fault is { Reaction: not Reaction.Continues, Request: { } refused })
            Assert.False(await refused(server), $"the request is acknowledged {Story()}");
        if (fault.Reaction == Reaction.Stops)
        {
            Assert.True(await server.Agent.ExitAsync() == 1, $"the exit code is not 1 {Story()}");
            Assert.True(NamesFile(), $"the log does not name the file {Story()}");
            server.Kill();
        }
        else
        {
            await server.Agent.WaitAsync(async () =>
            {
                if (fault is { Reaction: Reaction.Continues, Request: { } request })
                    Assert.True(await request(server), $"the request is refused {Story()}");
                return NamesFile();
            }, $"line that names the file of '{fault.Rule}'");
        }
    }

    private static bool IsReported(string path, string log) => log.Split('\n').Any(line =>
        line.Contains(path, StringComparison.Ordinal) && !line.Contains("[INFO]", StringComparison.Ordinal));

    /// <summary>Fails when the product has a new kind of file, or a new call on one.</summary>
    private void AssertEachKindOfCallHasAFault()
    {
        HashSet<string> known = [.. DiskFaults.All.Select(static fault => fault.Sort)];
        // A temporary file is only deleted after another fault.
        IEnumerable<DiskCall> calls = _disk.Calls().Where(static call =>
            call.Name != "mkdir" && !(call.Name == "unlink" && Path.GetExtension(call.Kind) is ".tmp" or ".new"));
        Assert.Empty(calls.Select(static call => call.Sort).Except(known));
    }

    /// <summary>A power loss undoes no change to a directory, if the next thing that its thread does is to sync that directory.</summary>
    private void AssertDirectoriesAreSynced()
    {
        foreach (DiskCall[] calls in _disk.Calls().GroupBy(static call => call.Thread).Select(static thread => thread.ToArray()))
        {
            foreach ((DiskCall change, DiskCall next) in calls.Zip(calls.Skip(1)))
            {
                bool mustLast = change.Name == "unlink" ? s_deletedForGood.Contains(change.Kind) : change.Name is "mkdir" or "rename";
                if (mustLast && !change.HasFailed && change.Kind != "checks/state/*")
                    Assert.True(next.Name == "sync" && next.Path == Path.GetDirectoryName(change.Path), $"{change} is followed by {next}");
            }
        }
    }
}
