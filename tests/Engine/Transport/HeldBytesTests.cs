using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

/// <summary>The memory that callers occupy is limited per address and in total, and is returned.</summary>
public sealed class HeldBytesTests
{
    private readonly TaskCompletionSource _gate = new();
    private readonly SemaphoreSlim _started = new(0);

    private ScriptedCallee WaitingCallee => new()
    {
        OnCall = async (request, _) =>
        {
            _started.Release();
            await _gate.Task;
            return request[..1];
        },
    };

    [Fact]
    public async Task A_request_beyond_the_budget_of_its_address_is_rejected_until_another_finishes()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytesPerAddress = 1000 } }, WaitingCallee);
        Task<byte[]> running = pair.CallAsync(new byte[600]);
        await _started.WaitAsync();

        ServerCallException rejected = await Assert.ThrowsAsync<ServerCallException>(() => pair.CallAsync(new byte[600]));
        _gate.SetResult();
        await running;

        Assert.False(rejected.MayHaveRun);
        Assert.Equal("the server holds as many bytes of requests as it may", rejected.Message);
        Assert.Equal(1, pair.Server.Drops[RpcDrop.TooManyBytes]);
        Assert.Single(await pair.CallAsync(new byte[1000]));
    }

    [Fact]
    public async Task A_long_request_beyond_the_budget_is_rejected_and_its_connection_stays_open()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytesPerAddress = 1_000_000 } }, WaitingCallee);
        byte[] request = Random(600_000);
        Task<byte[]> running = pair.CallAsync(request);
        await _started.WaitAsync();

        Assert.False((await Assert.ThrowsAsync<ServerCallException>(() => pair.CallAsync(request))).MayHaveRun);
        _gate.SetResult();

        Assert.Single(await running);
    }

    [Fact]
    public async Task Client_agents_cannot_use_the_memory_budget_of_servers()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytes = 1000 } }, WaitingCallee);
        await using RpcClient first = Client("id-3");
        await using RpcClient second = Client("id-4");
        Task running = CallAsync(first, pair);
        await _started.WaitAsync();

        await Assert.ThrowsAsync<ServerCallException>(() => CallAsync(second, pair));
        Task<byte[]> ofServer = pair.CallAsync(new byte[600]);
        await _started.WaitAsync();
        _gate.SetResult();

        await running;
        await ofServer;
        await CallAsync(second, pair);
    }

    [Fact]
    public async Task A_frame_too_long_for_its_method_ends_the_connection_before_it_arrives()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync(HeadOf(ServerMethod.ReadNode, 1_000_000));

        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[RpcDrop.FrameTooLong]);
    }

    [Fact]
    public async Task A_body_too_long_for_its_method_is_not_decompressed()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync(Wire.Frame(FrameType.Call, (byte)ServerMethod.ReadNode, 1, [0, 0, 0, 2, 1, 2, 3, 4], FrameFlags.Compressed));

        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[RpcDrop.FrameTooLong]);
    }

    [Fact]
    public async Task All_connections_of_one_address_share_one_budget()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytesPerAddress = 1000 } }, WaitingCallee);
        await using RpcClient first = Client("id-3");
        await using RpcClient second = Client("id-4");
        Task running = CallAsync(first, pair);
        await _started.WaitAsync();

        await Assert.ThrowsAsync<ServerCallException>(() => CallAsync(second, pair));
        _gate.SetResult();

        await running;
        await CallAsync(second, pair);
    }

    [Fact]
    public void An_address_at_its_limit_leaves_room_for_the_longest_request_of_another()
    {
        var options = new RpcOptions();
        var held = new HeldBytes(options);
        HeldShare greedy = held.Of(CallerRole.Client, IPAddress.Loopback);
        HeldShare other = Enumerable.Range(2, 250).Select(last => held.Of(CallerRole.Client, IPAddress.Parse($"127.0.0.{last}"))).First(share => share != greedy);

        while (greedy.Requests.TryTake(1024 * 1024))
        {
            // Read to the end.
        }

        Assert.True(other.Requests.TryTake(options.MaxHeldBytesPerAddress));
    }

    [Fact]
    public async Task A_length_in_a_frame_header_reserves_no_memory()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytes = 150_000 } });
        await using Stream first = await OpenAsync(pair);
        await using Stream second = await OpenAsync(pair);
        await first.WriteAsync((byte[])[.. HeadOf(ServerMethod.Http, 140_000), 1]);
        await second.WriteAsync((byte[])[.. HeadOf(ServerMethod.Http, 140_000), 1]);

        Assert.Equal(100_000, (await pair.CallAsync(Random(100_000))).Length);
        Assert.Equal(0, pair.Server.Drops[RpcDrop.TooManyBytes]);
    }

    [Fact]
    public async Task The_received_part_of_a_long_frame_counts_until_its_connection_ends()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytes = 150_000 } });
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync((byte[])[.. HeadOf(ServerMethod.Http, 200_000), .. new byte[160_000]]);

        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[RpcDrop.TooManyBytes]);
        await Wire.UntilAsync(() => pair.Server.ConnectionCount == 0);

        Assert.Equal(140_000, (await pair.CallAsync(Random(140_000))).Length);
    }

    [Fact]
    public async Task A_stalled_long_frame_ends_its_connection_despite_a_pending_call()
    {
        var time = new ManualTime();
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Time = time }, WaitingCallee);
        await using Stream raw = await OpenAsync(pair);
        await raw.WriteAsync((byte[])[.. Wire.Frame(FrameType.Call, (byte)ServerMethod.Http, 1, [1]), .. HeadOf(ServerMethod.Http, 100_000), 1]);
        await _started.WaitAsync();

        await Wire.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(5));
            return pair.Server.Drops[RpcDrop.FrameTooSlow] == 1;
        });

        Assert.True(await Wire.IsClosedAsync(raw));
        _gate.SetResult();
    }

    [Fact]
    public void A_long_frame_may_arrive_slowly_while_it_makes_progress()
    {
        var arriving = new ArrivingFrame(new ByteBudget(1_600_000));
        for (int here = 1; here < 1_600_000; here += 100_000)
        {
            Assert.True(arriving.TryGrow(1_600_000, here));
            Assert.False(arriving.IsStalled());
        }

        Assert.True(arriving.IsStalled());
        arriving.End();
        Assert.True(arriving.TryGrow(1_600_000, 1));
        Assert.False(arriving.IsStalled());
    }

    [Fact]
    public async Task A_caller_that_does_not_read_its_answers_gets_errors_instead()
    {
        const int calls = 64;
        byte[] answer = new byte[1_000_000];
        var callee = new ScriptedCallee { OnCall = (_, _) => new(answer) };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxUnsentBytesPerAddress = 2_000_000, MaxQueuedCallBytes = int.MaxValue } }, callee);
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync((byte[])[.. Enumerable.Range(1, calls).SelectMany(static id => Wire.Frame(FrameType.Call, (byte)ServerMethod.Http, (uint)id, []))]);
        await Wire.UntilAsync(() => pair.Server.Drops[RpcDrop.TooManyBytes] > 0);

        var frames = new WholeFrames(raw);
        int errors = 0;
        for (int i = 0; i < calls; i++)
            errors += await frames.NextAsync() == FrameType.Error ? 1 : 0;
        Assert.InRange(errors, 1, calls - 1);
        // The server counts bytes as unsent until its write has returned, which can be after they were read here.
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        do
            await raw.WriteAsync(Wire.Frame(FrameType.Call, (byte)ServerMethod.Http, 1, []), limit.Token);
        while (await frames.NextAsync() != FrameType.Answer);
    }

    private static byte[] Random(int length)
    {
        byte[] bytes = new byte[length];
        new Random(1).NextBytes(bytes);
        return bytes;
    }

    private static RpcClient Client(string id) => new(new NodeIdentity(id, id, "dc1", IsServer: false), new RpcOptions(), null, TimeProvider.System, NullLogger.Instance);

    private static Task CallAsync(RpcClient client, RpcPair pair) =>
        client.CallAsync(pair.To, ServerMethod.Http, new byte[600], TimeSpan.FromSeconds(30), default).AsTask();

    private static byte[] HeadOf(ServerMethod method, int length) => Wire.Frame(FrameType.Call, (byte)method, 1, new byte[length])[..FrameHeader.SizeBytes];

    private static async Task<Stream> OpenAsync(RpcPair pair)
    {
        Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Wire.Opening(Wire.NewHello()));
        Assert.Equal(FrameType.Welcome, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
        return raw;
    }
}
