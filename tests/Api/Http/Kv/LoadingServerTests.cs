using System.Buffers;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Admission;
using Praetor.Tests.Agent;
using Praetor.Tests.Dns;
using Praetor.Tests.Host.Sharing;
using Praetor.Tests.State;
using Praetor.Tests.Support;
using SnapshotHeader = Praetor.Runtime.Consensus.SnapshotHeader;

namespace Praetor.Tests.Http.Kv;

/// <summary>Readers that have begun when a follower releases its state, to load its leader's snapshot.</summary>
public sealed class LoadingServerTests : IAsyncLifetime
{
    private static readonly ClusterConfiguration s_servers = new([new("s0", "a:1", IsVoter: true), new("s1", "a:2", IsVoter: false)]);
    private static readonly Caller s_leader = new("s0", "");

    private readonly StateHarness _leader = new();
    private readonly FullMemory _memory = new();
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        var time = new ManualTime();
        WriteAdmission admission = TestMemory.AdmissionOf(_memory, time);
        _server = await TestServer.StartAsync(new TestServerOptions { HasLeader = false, Admission = admission, Time = time });
    }

    public ValueTask DisposeAsync()
    {
        _memory.Held = null;
        _memory.MayCollect.TrySetResult();
        return _server.DisposeAsync();
    }

    [Slow]
    [Fact]
    public async Task A_list_that_is_being_sent_is_cut_off()
    {
        // More than the sockets hold.
        for (int i = 0; i < 100; i++)
            _leader.Put($"key/{i}", new string('v', 200_000));
        await LoadAsync();
        using HttpResponseMessage list = await _server.Client.GetAsync("/v1/kv/?recurse&stale", HttpCompletionOption.ResponseHeadersRead);
        list.EnsureSuccessStatusCode();

        await ReleaseAsync();

        await Assert.ThrowsAsync<HttpRequestException>(() => list.Content.CopyToAsync(Stream.Null).WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task An_event_loop_is_refused_the_state_and_does_not_wait()
    {
        await LoadAsync();
        await ReleaseAsync();
        using var loop = new ReadingLoop(own =>
        {
            own.BecomeCurrent();
            return () => _ = _server.Runtime.Root;
        });

        await Assert.ThrowsAsync<NoLeaderException>(() => loop.ReadAsync(times: 1));
    }

    [Fact]
    public async Task A_DNS_query_that_has_missed_the_release_fails_and_does_not_wait()
    {
        await LoadAsync();
        await ReleaseAsync();
        var world = new DnsWorld { RootOverride = () => _server.Runtime.Root };

        Assert.Equal("SERVFAIL", world.Ask("web.service.consul").Code);
    }

    private async Task LoadAsync()
    {
        await SendSnapshotAsync();
        await AgentHarness.UntilAsync(() => _server.Runtime.AppliedIndex == _leader.Root.Index, "the snapshot is not loaded");
        var heartbeat = new ArrayBufferWriter<byte>();
        RaftMessageCodec.EncodeHead(heartbeat, new RaftMessage(RaftMessageKind.Append, "s0", "s1", 1), []);
        _server.Runtime.Receive(s_leader, ServerMethod.Raft, heartbeat.WrittenMemory);
        await AgentHarness.UntilAsync(() => _server.Runtime.HasHadLeader, "no leader");
    }

    /// <summary>The follower stays between its two states until the test ends. A held root makes it ask for a collection.</summary>
    private async Task ReleaseAsync()
    {
        _memory.Held = _server.Runtime.Root;
        await SendSnapshotAsync();
        await _memory.Collecting.Task;
    }

    private async Task SendSnapshotAsync()
    {
        _leader.Put("last", "v");
        using var body = new MemoryStream();
        StateMachine.WriteSnapshot(_leader.Root, _leader.Heap, body);
        body.Position = 0;
        byte[] header = SnapshotHeader.Encode(1, new SnapshotMeta(_leader.Root.Index, 1, s_servers.Encode()));
        await _server.Runtime.TakeStreamAsync(s_leader, ServerMethod.Snapshot, header, body, Stream.Null, CancellationToken.None);
    }

    /// <summary>It is full while a root is held.</summary>
    private sealed class FullMemory : IManagedHeap
    {
        public long LimitBytes => 1L << 30;

        public long UsedBytes => Held is null ? 0 : LimitBytes;

        public StateRoot? Held { get; set; }

        public TaskCompletionSource Collecting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayCollect { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<long> CollectAsync()
        {
            Collecting.TrySetResult();
            await MayCollect.Task;
            return UsedBytes;
        }
    }
}
