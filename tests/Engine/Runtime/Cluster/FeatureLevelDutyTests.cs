using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>Servers of two releases in one datacenter: what the newer release brings waits until all servers have it.</summary>
public sealed class FeatureLevelDutyTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ServerRuntime _leader;
    private IReadOnlyList<Member> _members = [];

    public FeatureLevelDutyTests()
    {
        var options = new ServerOptions
        {
            ServerId = "new",
            RpcAddress = "127.0.0.1:8300",
            Bootstrap = true,
            RecoveredServers = new ClusterConfiguration([new ServerMember("new", "127.0.0.1:8300", IsVoter: true), new ServerMember("old", "127.0.0.2:8300", IsVoter: false)]),
            LevelOf = static kind => kind == CommandKind.KvDeleteTree ? 1 : 0,
        };
        _leader = ServerRuntime.Start(options, new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore()), TimeProvider.System, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _leader.DisposeAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task The_feature_level_rises_when_the_last_server_supports_it()
    {
        _members = [Server("old", level: null)];
        FeatureLevelDuty duty = await RunAsync();
        Assert.Equal(0, _leader.Root.FeatureLevel);

        _members = [Server("old", level: "1")];
        duty.OnServerChanged();
        await AgentHarness.UntilAsync(() => _leader.Root.FeatureLevel == 1, "the level does not rise");
    }

    [Fact]
    public async Task A_server_unknown_to_gossip_keeps_the_feature_level_down()
    {
        await RunAsync();
        Assert.Equal(0, _leader.Root.FeatureLevel);
    }

    [Fact]
    public async Task The_feature_level_rises_when_the_last_old_server_is_removed()
    {
        await RunAsync();

        Assert.Null(await _leader.RemoveServerAsync("old", CancellationToken.None));

        await AgentHarness.UntilAsync(() => _leader.Root.FeatureLevel == FeatureLevel.Supported, "the level does not rise");
    }

    [Slow]
    [Fact]
    public async Task A_command_that_needs_a_higher_level_is_refused_with_the_reason()
    {
        CommandResult refused = await _leader.ProposeAsync(new DeleteTree("k"u8).Encode(), CancellationToken.None);
        Assert.Equal((CommandOutcome.Refused, "not all servers of this datacenter support this yet: it needs feature level 1, and 0 is in force. Install the newest release on all servers"),
            (refused.Outcome, refused.Refusal));
    }

    [Fact]
    public async Task A_command_waits_briefly_for_a_feature_level_that_is_about_to_rise()
    {
        ValueTask<CommandResult> deleted = _leader.ProposeAsync(new DeleteTree("k"u8).Encode(), CancellationToken.None);
        await _leader.ProposeAsync(new SetFeatureLevel(1).Encode(), CancellationToken.None);
        Assert.True((await deleted).IsApplied);
    }

    /// <summary>Starts the duty and lets it look once. Its clock stands still.</summary>
    private async Task<FeatureLevelDuty> RunAsync()
    {
        await AgentHarness.UntilAsync(() => _leader.IsReadyLeader, "no leader");
        var duty = new FeatureLevelDuty(_leader, new ServerDirectory(() => _members), "new", _time, NullLogger.Instance) { Floor = 0 };
        _ = duty.RunAsync(_stop.Token);
        await duty.RaiseAsync();
        return duty;
    }

    private static Member Server(string id, string? level)
    {
        var tags = new SortedList<string, string>(StringComparer.Ordinal) { ["role"] = "consul", ["id"] = id, ["port"] = "8300", ["vsn"] = "2", ["build"] = "1.21.4:" };
        if (level is not null)
            tags[FeatureLevel.Tag] = level;
        return new Member { Name = id, Addr = "127.0.0.2", Port = 8301, Tags = tags, Status = MemberStatus.Alive };
    }
}
