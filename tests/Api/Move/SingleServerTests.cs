using System.Formats.Tar;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Move.Copy;
using Praetor.Storage.Heap;
using Praetor.Tests.Config;
using Praetor.Tests.Import;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move;

/// <summary>The last snapshot of a killed server. A script stands in for Consul's recovery, with its data directory in $4.</summary>
public sealed class SingleServerTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public SingleServerTests()
    {
        Directory.CreateDirectory(In("raft/snapshots/old"));
        File.WriteAllText(In("raft/snapshots/old/state.bin"), "old");
        File.WriteAllText(In("raft/raft.db"), "log");
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_new_snapshot_is_packed_and_the_files_of_the_server_stay()
    {
        foreach (TarEntry file in ConsulArchives.Files(ConsulArchives.Key("a", [1])))
            File.WriteAllBytes(In(file.Name), ((MemoryStream)file.DataStream!).ToArray());

        byte[] archive = await SaveAsync($"""
            cd "$4/raft"; test -s peers.json; echo more >>raft.db; rm -r snapshots/old
            mkdir snapshots/new.tmp; cp {In("meta.json")} {In("state.bin")} snapshots/new.tmp; mv snapshots/new.tmp snapshots/new
            exec tail -f /dev/null
            """);

        Assert.Equal(1, ConsulArchives.Read(archive).Load(new MemoryRecordHeap()).Kv.Count);
        Assert.Equal(("log", "old"), (File.ReadAllText(In("raft/raft.db")), File.ReadAllText(In("raft/snapshots/old/state.bin"))));
        Assert.False(Directory.Exists(In("scratch")));
    }

    [Theory]
    [InlineData("echo Starting; echo the disk is full", "the disk is full")]
    [InlineData("echo panic: cannot apply a secret", "it has crashed. Try again while no large values are written")]
    public async Task An_old_snapshot_never_stands_in_for_a_failed_recovery(string script, string reason) =>
        Assert.EndsWith($"has not replayed the log: {reason}", (await Assert.ThrowsAsync<IOException>(() => SaveAsync(script))).Message);

    [Fact]
    public async Task A_directory_without_a_log_of_Consul_is_refused()
    {
        File.Delete(In("raft/raft.db"));

        Assert.EndsWith("no log that Consul has written", (await Assert.ThrowsAsync<IOException>(() => SaveAsync(""))).Message);
    }

    private string In(string name) => Path.Join(_directory.Path, name);

    private async Task<byte[]> SaveAsync(string script)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(In("consul"), $"#!/bin/sh -e\n{script}\n", cancellation);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(In("consul"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { Fragments = [$"data_dir = \"{_directory.Path}\""] }, ConfigHarness.Host);
        using var archive = new MemoryStream();
        await SingleServer.SaveAsync(In("consul"), load.Config!, In("scratch"), archive, TimeProvider.System, cancellation);
        return archive.ToArray();
    }
}
