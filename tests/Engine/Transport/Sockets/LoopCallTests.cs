using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

/// <summary>Which thread a call runs on, and which connection it takes. The loops belong to the whole process.</summary>
[Collection(Alone.Name)]
public class LoopCallTests
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);

    public LoopCallTests() => Assert.SkipUnless(EpollLoop.IsSupported, "needs epoll");

    [Theory]
    [InlineData(0, 10, true)]
    [InlineData(1, 10, true)]
    [InlineData(0, 100_000, false)]
    public async Task A_caller_continues_on_its_loop_unless_the_answer_is_long(int number, int bytes, bool isOnLoop)
    {
        EventLoop loop = Loop(number);
        var callee = new ScriptedCallee
        {
            OnCall = async (_, _) =>
            {
                // A caller whose answer comes before it waits would simply stay on its thread.
                await loop.NextTurn();
                return new byte[bytes];
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        await pair.CallAsync([]);

        Assert.Same(isOnLoop ? loop : null, await CallOnAsync(loop, pair));
    }

    [Fact]
    public async Task A_request_that_is_long_after_decompression_is_handled_off_the_loops()
    {
        var callee = new ScriptedCallee { OnCall = static (_, _) => new(BitConverter.GetBytes(EventLoop.Current is null)) };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        await pair.CallAsync([]);

        Assert.Equal([1], await pair.CallAsync(new byte[1 << 20]));
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(PeerLink.BusyCalls + 1, 4)]
    public async Task Six_loops_of_an_agent_share_one_connection_or_four_under_load(int calls, int connections)
    {
        var agent = new NodeIdentity("id-2", "n2", "dc1", IsServer: false);
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ClientIdentity = agent, Time = new ManualTime() });

        await Task.WhenAll(Enumerable.Range(0, 6 * calls).Select(i => CallOnAsync(Loop(i % 6), pair)));

        await Wire.UntilAsync(() => pair.Server.ConnectionCount >= connections);
        Assert.Equal(connections, pair.Server.ConnectionCount);
    }

    [Fact]
    public async Task Raft_connects_and_is_heard_while_all_loops_are_busy()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        var free = new ManualResetEventSlim();
        Loop(Environment.ProcessorCount - 1);
        foreach (EventLoop loop in EpollLoop.Running)
            loop.Post(_ => free.Wait(), null);

        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        bool isHeard = await pair.Callee.Received.WaitAsync(s_long);
        free.Set();

        Assert.True(isHeard);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Parts_go_both_ways_until_the_answer(bool useLoops)
    {
        var echoed = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        IOpenCall? served = null;
        var callee = new ScriptedCallee
        {
            OnOpenCall = (call, _) =>
            {
                (served = call).Receiver = (part, _) => echoed.SetResult(part.ToArray());
                call.TrySend(new byte[9000]);
                return new(echoed.Task);
            },
        };
        var options = new RpcOptions { UseEventLoops = useLoops };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Client = options, Server = options }, callee);

        ReadOnlyMemory<byte> answer =
            await pair.Client.CallAsync(pair.To, ServerMethod.Views, default, static (part, call) => call.TrySend(part), s_long, default);

        Assert.Equal((9000, useLoops, false), (answer.Length, served!.Loop is not null, served.TrySend([1])));
    }

    [Fact]
    public async Task Parts_for_a_caller_that_reads_nothing_are_bounded_and_counted()
    {
        var served = new TaskCompletionSource<IOpenCall>(TaskCreationOptions.RunContinuationsAsynchronously);
        var callee = new ScriptedCallee
        {
            OnOpenCall = (call, _) =>
            {
                served.SetResult(call);
                return new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task);
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        await using Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Wire.Opening(Wire.NewHello()));
        await raw.WriteAsync(Wire.Frame(FrameType.Call, (byte)ServerMethod.Views, 1, [], FrameFlags.Parts));
        IOpenCall open = await served.Task;

        Assert.InRange(Enumerable.Range(0, 2000).Count(_ => open.TrySend(new byte[50_000])), 1, 1000);
        Assert.Equal(1, pair.Server.Drops[RpcDrop.NotRead]);
    }

    [Fact]
    public async Task A_cut_frame_is_counted()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await using System.Net.Sockets.NetworkStream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync((byte[])[.. Wire.Opening(Wire.NewHello()), .. Wire.Frame(FrameType.Call, 11, 1, [1, 2])[..^1]]);
        await Wire.ReadFrameAsync(raw);
        raw.Socket.Shutdown(System.Net.Sockets.SocketShutdown.Send);

        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[RpcDrop.FrameCut]);
    }

    private static EventLoop Loop(int number)
    {
        while (EpollLoop.Running.Count <= number)
            Assert.NotNull(EpollLoop.TryStart(static thread => thread.UnsafeStart()));
        return EpollLoop.Running[number];
    }

    /// <summary>Returns the loop on which the caller has continued.</summary>
    private static async Task<EventLoop?> CallOnAsync(EventLoop loop, RpcPair pair)
    {
        await loop.NextTurn();
        await pair.Client.CallAsync(pair.To, ServerMethod.Http, default, s_long, default).ConfigureAwait(false);
        EventLoop? continued = EventLoop.Current;
        await Task.Yield();
        return continued;
    }
}
