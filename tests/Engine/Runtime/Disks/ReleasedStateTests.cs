using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;
using Praetor.Tests.State;
using Praetor.Tests.Support;
using PublishedState = Praetor.Runtime.Consensus.PublishedState;
using SnapshotHeader = Praetor.Runtime.Consensus.SnapshotHeader;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>A follower that gets its leader's snapshot, and has no memory for two states.</summary>
public sealed class ReleasedStateTests : IAsyncDisposable
{
    private static readonly ClusterConfiguration s_servers = new([new("s1", "a:1", IsVoter: true), new("s2", "a:2", IsVoter: false)]);

    private readonly StateHarness _leader = new();
    private readonly ManualTime _time = new();
    private readonly Memory _memory = new();
    private readonly ServerRuntime _follower;

    public ReleasedStateTests()
    {
        WriteAdmission admission = TestMemory.AdmissionOf(_memory, _time);
        var options = new ServerOptions { ServerId = "s2", RpcAddress = "a:2", Admission = admission };
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        _follower = ServerRuntime.Start(options, stores, _time, NullLogger.Instance, new MemoryNetwork().Of("s2"));
    }

    public ValueTask DisposeAsync()
    {
        _memory.MayCollect.TrySetResult();
        return _follower.DisposeAsync();
    }

    [Fact]
    public async Task The_old_state_and_its_values_are_gone_before_the_new_one_is_loaded()
    {
        await LoadFirstAsync();
        WeakReference old = WeakKeys();

        await BeginSecondAsync();

        GC.Collect();
        Assert.Equal((false, 0), (old.IsAlive, _follower.Heap.Count));
        await FinishSecondAsync();
        Assert.Equal(2, _follower.Root.Kv.Count);
    }

    [Fact]
    public async Task A_follower_with_room_for_both_keeps_its_state_meanwhile()
    {
        await LoadFirstAsync();
        await SendAsync("b");
        await FinishSecondAsync();
        Assert.False(_memory.Collecting.Task.IsCompleted);
    }

    [Theory]
    [InlineData(1, 500_000, false)]
    [InlineData(500, 1000, false)]
    [InlineData(100_000, 400_000, true)]
    public async Task Values_count_far_less_than_keys_for_the_room_that_a_state_needs(int keyBytes, int valueBytes, bool isReleased)
    {
        await LoadFirstAsync();
        for (int i = 0; i < 40; i++)
            _leader.Put(i + new string('k', keyBytes), new string('v', valueBytes));
        _memory.UsedBytes = valueBytes > 1000 ? 20 << 20 : 74 << 20;
        Hold();

        await SendAsync("b");

        await AgentHarness.UntilAsync(() => _follower.IsLoading || _follower.AppliedIndex == _leader.Root.Index, "nothing is loaded");
        Assert.Equal(isReleased, _follower.IsLoading);
        _memory.Held = null;
    }

    [Fact]
    public void A_root_may_be_published_after_another_loop_has_died()
    {
        var published = new PublishedState(StateRoot.Empty);
        published.Release();
        published.Fail(new IOException("disk"));

        published.Publish(StateRoot.Empty);

        Assert.Same(StateRoot.Empty, published.Root);
    }

    [Fact]
    public async Task Meanwhile_readers_wait_for_the_new_state_and_the_index_stays()
    {
        await LoadFirstAsync();
        long index = _follower.AppliedIndex;
        await BeginSecondAsync();

        Task loaded = _follower.WaitUntilLoadedAsync(CancellationToken.None);
        Task<int> keys =
            Task.Factory.StartNew(() => _follower.Root.Kv.Count, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        Assert.Equal((false, false, index), (loaded.IsCompleted, _follower.HasHadLeader, _follower.Status.AppliedIndex));
        await FinishSecondAsync();
        await loaded;
        Assert.Equal(2, await keys);
    }

    [Fact]
    public async Task A_request_that_waits_too_long_fails_as_without_a_leader_and_no_timer_blocks()
    {
        await LoadFirstAsync();
        await BeginSecondAsync();
        Task loaded = _follower.WaitUntilLoadedAsync(CancellationToken.None);

        _time.Advance(TimeSpan.FromMinutes(2));

        await Assert.ThrowsAsync<NoLeaderException>(() => loaded);
    }

    [Theory]
    [InlineData(ServerMethod.ResolveToken)]
    [InlineData(ServerMethod.ReadNode)]
    public async Task Meanwhile_client_agents_are_sent_to_another_server(ServerMethod method)
    {
        await LoadFirstAsync();
        await BeginSecondAsync();

        ServerErrorException refusal = await Assert.ThrowsAsync<ServerErrorException>(async () =>
            await new ServerRpcHandler(_follower).AnswerAsync(new Caller("c1", ""), method, default, CancellationToken.None));

        Assert.Equal(((byte)ServerError.NotLeader, "the server is loading a snapshot"), (refusal.Code, refusal.Message));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference WeakKeys() => new(_follower.Root.Kv);

    private async Task LoadFirstAsync()
    {
        await SendAsync("a");
        await AgentHarness.UntilAsync(() => _follower.AppliedIndex == _leader.Root.Index, "the first snapshot is not loaded");
    }

    /// <summary>The follower stays between its two states until the test lets it collect. A held root makes it ask.</summary>
    private async Task BeginSecondAsync()
    {
        _memory.UsedBytes = _memory.LimitBytes / 4 * 3;
        Hold();
        await SendAsync("b");
        await _memory.Collecting.Task;
        _memory.Held = null;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Hold() => _memory.Held = _follower.Root;

    private Task FinishSecondAsync()
    {
        _memory.MayCollect.SetResult();
        return AgentHarness.UntilAsync(() => _follower.AppliedIndex == _leader.Root.Index, "the second snapshot is not loaded");
    }

    private async Task SendAsync(string key)
    {
        _leader.Put(key, "v");
        using var body = new MemoryStream();
        StateMachine.WriteSnapshot(_leader.Root, _leader.Heap, body);
        body.Position = 0;
        byte[] header = SnapshotHeader.Encode(1, new SnapshotMeta(_leader.Root.Index, 1, s_servers.Encode()));
        await _follower.TakeStreamAsync(new Caller("s1", ""), ServerMethod.Snapshot, header, body, Stream.Null, CancellationToken.None);
    }

    private sealed class Memory : IManagedHeap
    {
        public long LimitBytes => 100 << 20;

        public long UsedBytes { get; set; }

        public StateRoot? Held { get; set; }

        public TaskCompletionSource Collecting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayCollect { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<long> CollectAsync()
        {
            Collecting.TrySetResult();
            await MayCollect.Task;
            GC.Collect();
            return UsedBytes;
        }
    }
}
