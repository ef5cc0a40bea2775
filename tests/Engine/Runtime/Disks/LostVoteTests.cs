using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>A server that has forgotten its vote might vote twice in one term: it recovers first, unless it is the only voter.</summary>
public sealed class LostVoteTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly RecordedLog _log = new();

    private string VoteFile => Path.Combine(_directory.Path, "vote");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("missing")]
    [InlineData("empty")]
    [InlineData("zeros")]
    [InlineData("older than the log")]
    public async Task A_server_with_a_log_but_no_vote_file_is_recovering_until_a_leader_catches_it_up(string damage)
    {
        Write(new ServerMember("s1", "a:1", IsVoter: true), new ServerMember("s2", "b:1", IsVoter: true));
        Damage(damage);

        Assert.True(await StartAsync());

        Assert.True(_log.Contains($"until a leader has caught it up: vote file {VoteFile} is empty, missing or older than the log"));
        Assert.True(await StartAsync());
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("empty")]
    public async Task A_single_voter_without_a_vote_file_starts_with_one_warning(string damage)
    {
        Write(new ServerMember("s1", "a:1", IsVoter: true), new ServerMember("s2", "b:1", IsVoter: false));
        Damage(damage);

        await StartAsync();

        Assert.True(_log.Contains($"this server is the only voter and goes on: path={VoteFile}"));
        _log.Clear();
        await StartAsync();
        Assert.False(_log.Contains("the only voter"));
    }

    [Fact]
    public async Task An_intact_vote_lets_the_server_start()
    {
        Write(new ServerMember("s1", "a:1", IsVoter: true), new ServerMember("s2", "b:1", IsVoter: true));

        await StartAsync();

        Assert.DoesNotContain(_log.Lines, static line => line.Level >= Microsoft.Extensions.Logging.LogLevel.Warning);
    }

    private void Damage(string damage)
    {
        if (damage == "missing")
            File.Delete(VoteFile);
        else if (damage == "older than the log")
            SaveVote(new HardState(1, "s2"));
        else
            File.WriteAllBytes(VoteFile, new byte[damage == "zeros" ? 1024 : 0]);
    }

    private void SaveVote(HardState vote)
    {
        using WriteAheadLog log = Open();
        log.SaveHardState(vote);
    }

    private void Write(params ServerMember[] servers)
    {
        using WriteAheadLog log = Open();
        log.SaveHardState(new HardState(3, "s2"));
        log.Append([new LogEntry(1, 1, LogEntryKind.Configuration, new ClusterConfiguration(servers).Encode()), new LogEntry(2, 3, LogEntryKind.NoOp, default)]);
    }

    private WriteAheadLog Open() => WriteAheadLog.Open(_directory.Path, new WriteAheadLogOptions(64 * 1024), _log);

    /// <summary>Starts the server and stops it again. Returns true if it was recovering.</summary>
    private async Task<bool> StartAsync()
    {
        using WriteAheadLog log = Open();
        var stores = new ServerStores(log, new MemoryRecordHeap(), new MemorySnapshotStore());
        await using ServerRuntime server = ServerRuntime.Start(new ServerOptions { ServerId = "s1", RpcAddress = "a:1" }, stores, TimeProvider.System, _log);
        return server.IsRecovering;
    }
}
