using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

public class MessageTests
{
    [Fact]
    public async Task Messages_arrive_in_order_including_the_first()
    {
        const int count = 20_000;
        await using RpcPair pair = await RpcPair.StartAsync();
        int sent = 0;
        for (; sent < count; sent++)
        {
            byte[] message = new byte[4 + (sent % 97)];
            BitConverter.TryWriteBytes(message, sent);
            // TrySend returns false while the network is slower than the sender. Retry.
            await Wire.UntilAsync(() => pair.Client.TrySend(pair.To, ServerMethod.Raft, message));
        }

        for (int i = 0; i < count; i++)
        {
            await pair.Callee.Received.WaitAsync();
            Assert.True(pair.Callee.Messages.TryDequeue(out (string From, ServerMethod Method, byte[] Message) received));
            Assert.Equal(("id-2", ServerMethod.Raft, i), (received.From, received.Method, BitConverter.ToInt32(received.Message)));
        }
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(50_000, false)]
    [InlineData(50_000, true)]
    public async Task The_parts_of_a_message_arrive_as_one(int partBytes, bool isRandom)
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        // Only an open connection compresses.
        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        byte[] part = new byte[partBytes];
        new Random(1).NextBytes(part.AsSpan(0, isRandom ? partBytes : 10));

        pair.Client.Send(pair.To, ServerMethod.Raft, [7], [part, default, part]);

        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal([7, .. part, .. part], pair.Callee.Messages.Last().Message);
    }

    [Fact]
    public async Task The_queue_is_bounded_while_connecting()
    {
        using var mute = new TcpListener(IPAddress.Loopback, 0);
        mute.Start();
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Client = new RpcOptions { MaxQueuedWhileConnectingBytes = 1000 } });
        var to = new ServerAddress("id-5", mute.LocalEndpoint.ToString()!);
        int taken = 0;
        while (pair.Client.TrySend(to, ServerMethod.Raft, new byte[88]))
            taken++;
        Assert.Equal(10, taken);
        Assert.False(pair.Client.TrySend(to, ServerMethod.Raft, new byte[88]));
    }

    [Fact]
    public async Task A_message_that_is_longer_than_the_queue_goes_alone()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Client = new RpcOptions { MaxQueuedMessageBytes = 1000, Compress = false } });
        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);

        Assert.True(pair.Client.TrySend(pair.To, ServerMethod.Raft, new byte[2000]));

        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal([1, 2000], pair.Callee.Messages.Select(static each => each.Message.Length));
    }

    [Fact]
    public async Task The_queue_to_a_stalled_receiver_is_bounded_and_sending_never_blocks()
    {
        var gate = new ManualResetEventSlim();
        var callee = new ScriptedCallee { OnMessage = _ => gate.Wait() };
        // All servers of this process share the loop for messages.
        var options = new RpcOptions { MaxQueuedMessageBytes = 1024 * 1024, Compress = false, UseEventLoops = false };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Client = options, Server = options }, callee);
        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        byte[] message = new byte[64 * 1024];
        int taken = 0;
        int refused = 0;
        // The kernel and the pipes buffer several megabytes.
        for (int i = 0; i < 10_000 && refused < 100; i++)
        {
            if (pair.Client.TrySend(pair.To, ServerMethod.Raft, message))
                taken++;
            else
                refused++;
            if (refused > 0 && refused < 100)
                await Task.Delay(1);
        }

        gate.Set();
        Assert.Equal(100, refused);
        Assert.InRange(taken, 1, 1000);
    }

    [Fact]
    public async Task An_unreachable_server_is_reported_and_retried_after_a_pause()
    {
        var time = new ManualTime();
        var unreachable = new SemaphoreSlim(0);
        var ids = new ConcurrentQueue<string>();
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Time = time });
        pair.Client.Unreachable = id =>
        {
            ids.Enqueue(id);
            unreachable.Release();
        };
        var nobody = new ServerAddress("id-5", "127.0.0.1:1");

        // The pauses are 25, 50, 100, 200, 400, 400 ms, and never shorter.
        foreach (int pauseMs in new[] { 25, 50, 100, 200, 400, 400 })
        {
            // Only an attempt is reported. It may have failed before the message is queued, so TrySend would tell nothing.
            pair.Client.Send(nobody, ServerMethod.Raft, [1]);
            Assert.True(await unreachable.WaitAsync(TimeSpan.FromMinutes(1)));
            time.Advance(TimeSpan.FromMilliseconds(pauseMs - 1));
            Assert.False(pair.Client.TrySend(nobody, ServerMethod.Raft, [1]));
            time.Advance(TimeSpan.FromMilliseconds(1));
        }

        Assert.All(ids, id => Assert.Equal("id-5", id));
    }

    [Fact]
    public async Task The_next_message_after_a_lost_connection_reconnects_at_once()
    {
        var options = new RpcPairOptions { Time = new ManualTime() };
        await using RpcPair pair = await RpcPair.StartAsync(options);
        var lost = new SemaphoreSlim(0);
        pair.Client.Unreachable = _ => lost.Release();
        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        await pair.Callee.Received.WaitAsync();
        IPEndPoint endPoint = pair.Server.EndPoint;
        await pair.Server.DisposeAsync();
        await lost.WaitAsync();
        var callee = new ScriptedCallee();
        await using RpcServer restarted = RpcPair.NewServer(options, callee);
        restarted.Start(endPoint);
        Assert.True(pair.Client.TrySend(pair.To, ServerMethod.Raft, [2]));
        await callee.Received.WaitAsync();
        Assert.True(callee.Messages.TryDequeue(out (string From, ServerMethod Method, byte[] Message) message));
        Assert.Equal([2], message.Message);
    }

    [Fact]
    public async Task A_broken_connection_for_calls_is_reported_although_no_call_waits()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Time = new ManualTime() });
        var lost = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        pair.Client.CallsLost = id => lost.TrySetResult(id);
        await pair.Client.CallAsync(pair.To, ServerMethod.Propose, default, TimeSpan.FromSeconds(30), default);

        await pair.Server.DisposeAsync();

        Assert.Equal(pair.To.Id, await lost.Task);
    }

    [Fact]
    public async Task When_the_message_connection_breaks_the_call_connection_is_closed_too()
    {
        var started = new SemaphoreSlim(0);
        var callee = new ScriptedCallee
        {
            OnMessage = static _ => throw new InvalidDataException("ends the connection"),
            OnCall = async (request, cancellation) =>
            {
                if (request.Length == 0)
                {
                    started.Release();
                    await Task.Delay(Timeout.Infinite, cancellation);
                }

                return request;
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        Task waiting = pair.CallAsync([]);
        await started.WaitAsync();

        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);

        Assert.True((await Assert.ThrowsAsync<ServerCallException>(() => waiting)).MayHaveRun);
        Assert.Equal([1], await pair.CallAsync([1]));
    }

    [Fact]
    public async Task A_message_may_overtake_a_long_one()
    {
        var gate = new ManualResetEventSlim();
        var callee = new ScriptedCallee
        {
            OnMessage = message =>
            {
                if (message.Length > 1)
                    gate.Wait();
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(pair.Client.TrySend(pair.To, ServerMethod.Raft, new byte[8 << 20]));
        Assert.True(pair.Client.TrySend(pair.To, ServerMethod.Raft, [2]));

        pair.Client.SendAhead(pair.To, ServerMethod.Raft, [3]);

        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal([1, 3], pair.Callee.Messages.Select(static each => (int)each.Message[0]));
        gate.Set();
        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        await pair.Callee.Received.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal([1, 3, 0, 2], pair.Callee.Messages.Select(static each => (int)each.Message[0]));
    }

    [Fact]
    public async Task Messages_do_not_wait_for_calls()
    {
        var gate = new ManualResetEventSlim();
        var callee = new ScriptedCallee
        {
            OnCall = (_, cancellation) =>
            {
                gate.Wait(cancellation);
                return new(ReadOnlyMemory<byte>.Empty);
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        Task stuck = pair.CallAsync(new byte[100_000]);
        pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
        await pair.Callee.Received.WaitAsync();
        Assert.False(stuck.IsCompleted);
        gate.Set();
        await stuck;
    }
}
