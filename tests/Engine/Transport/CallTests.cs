using System.Net;
using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

public class CallTests
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    private static byte[] Text(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    [Fact]
    public async Task A_call_returns_its_answer()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        Assert.Equal(Text("hello"), await pair.CallAsync(Text("hello")));
        Assert.Empty(await pair.CallAsync([]));
    }

    [Fact]
    public async Task Calls_are_answered_out_of_order_on_one_connection()
    {
        var gates = new Dictionary<byte, TaskCompletionSource>();
        for (byte i = 0; i < 10; i++)
            gates[i] = new TaskCompletionSource();
        var callee = new ScriptedCallee
        {
            OnCall = async (request, _) =>
            {
                byte[] own = request.ToArray();
                await gates[own[0]].Task;
                return own;
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        Task<byte[]>[] calls = [.. Enumerable.Range(0, 10).Select(i => pair.CallAsync([(byte)i]))];
        foreach (int i in Enumerable.Range(0, 10).Reverse())
        {
            Assert.All(calls[..i], call => Assert.False(call.IsCompleted));
            gates[(byte)i].SetResult();
            Assert.Equal([(byte)i], await calls[i]);
        }

        Assert.Equal(1, pair.Server.ConnectionCount);
    }

    [Fact]
    public async Task Many_concurrent_calls_of_different_sizes_each_get_their_own_answer()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await Parallel.ForEachAsync(Enumerable.Range(0, 2000), new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, cancellation) =>
        {
            byte[] request = new byte[i % 50 == 0 ? 100_000 : i % 300];
            new Random(i).NextBytes(request);
            Assert.Equal(request, await pair.CallAsync(request, cancellation));
        });
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Large_bodies_arrive_intact_with_and_without_compression(bool serverCompresses, bool clientCompresses)
    {
        byte[] body = new byte[1_000_000];
        for (int i = 0; i < body.Length; i++)
            body[i] = (byte)(i / 1000);
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions
        {
            Server = new RpcOptions { Compress = serverCompresses },
            Client = new RpcOptions { Compress = clientCompresses },
        });
        Assert.Equal(body, await pair.CallAsync(body));
    }

    [Fact]
    public async Task Large_bodies_are_compressed_only_if_the_other_side_supports_it()
    {
        await using RpcPair pair = await RpcPair.StartAsync(callee: new ScriptedCallee { OnCall = static (_, _) => new(new byte[8192]) });
        foreach (Features features in new[] { Features.None, Features.Compression })
        {
            await using Stream raw = await pair.ConnectRawAsync();
            await raw.WriteAsync(Wire.Opening(Wire.NewHello() with { Features = Features.Required | features }));
            Assert.Equal(FrameType.Welcome, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
            await raw.WriteAsync(Wire.Frame(FrameType.Call, 2, 1, []));
            FrameHeader answer = (await Wire.ReadFrameAsync(raw))!.Value.Header;
            Assert.Equal(features == Features.Compression ? FrameFlags.Compressed : FrameFlags.None, answer.Flags);
            Assert.Equal(features == Features.Compression, answer.Length < 8192);
        }
    }

    [Fact]
    public async Task An_error_of_the_server_keeps_its_code_and_text()
    {
        var callee = new ScriptedCallee { OnCall = static (_, _) => throw new ServerErrorException(7, "no such thing") };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        ServerErrorException error = await Assert.ThrowsAsync<ServerErrorException>(() => pair.CallAsync([1]));
        Assert.Equal((7, "no such thing"), (error.Code, error.Message));
    }

    [Fact]
    public async Task An_exception_in_the_handler_becomes_an_error_and_the_connection_stays_open()
    {
        var callee = new ScriptedCallee { OnCall = static (_, _) => throw new InvalidOperationException("broken") };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        ServerErrorException error = await Assert.ThrowsAsync<ServerErrorException>(() => pair.CallAsync([1]));
        Assert.Equal((0, "broken"), (error.Code, error.Message));
        callee.OnCall = static (request, _) => new(request);
        Assert.Equal([2], await pair.CallAsync([2]));
        Assert.Equal(1, pair.Server.ConnectionCount);
    }

    [Fact]
    public async Task A_call_that_times_out_may_have_run_and_is_cancelled_on_the_server()
    {
        var time = new ManualTime();
        var started = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        var callee = new ScriptedCallee
        {
            OnCall = async (_, cancellation) =>
            {
                cancellation.Register(cancelled.SetResult);
                started.SetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
                return default;
            },
        };
        // No ping can be answered within a jump of the clock, so the server would count as silent.
        var client = new RpcOptions { SilenceTick = TimeSpan.FromHours(1) };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Time = time, Client = client }, callee);
        Task call = pair.CallAsync([1]);
        await started.Task;
        time.Advance(TimeSpan.FromSeconds(29));
        Assert.False(call.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(2));
        ServerCallException late = await Assert.ThrowsAsync<ServerCallException>(() => call);
        Assert.True(late.MayHaveRun);
        await cancelled.Task;
    }

    [Fact]
    public async Task A_cancelled_call_is_cancelled_on_the_server()
    {
        var started = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        var callee = new ScriptedCallee
        {
            OnCall = async (_, cancellation) =>
            {
                cancellation.Register(cancelled.SetResult);
                started.SetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
                return default;
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        using var caller = new CancellationTokenSource();
        Task call = pair.CallAsync([1], caller.Token);
        await started.Task;
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await cancelled.Task;
    }

    [Fact]
    public async Task Calls_on_a_broken_connection_may_have_run()
    {
        var started = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        var callee = new ScriptedCallee
        {
            OnCall = async (_, cancellation) =>
            {
                cancellation.Register(cancelled.SetResult);
                started.SetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
                return default;
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);
        Task call = pair.CallAsync([1]);
        await started.Task;
        await pair.Server.DisposeAsync();
        ServerCallException lost = await Assert.ThrowsAsync<ServerCallException>(() => call);
        Assert.True(lost.MayHaveRun);
        Assert.StartsWith($"connection to server id-1 at {pair.To.Address} was lost: ", lost.Message, StringComparison.Ordinal);
        await cancelled.Task;
    }

    [Theory]
    [InlineData("", "no address is known")]
    [InlineData("nonsense", "the address is not host:port")]
    [InlineData("127.0.0.1:1", "Connection refused")]
    public async Task A_call_that_cannot_be_sent_has_not_run(string address, string reason)
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        ServerCallException failed = await Assert.ThrowsAsync<ServerCallException>(async () =>
            await pair.Client.CallAsync(new ServerAddress("id-5", address), ServerMethod.Propose, default, s_long, default));
        Assert.False(failed.MayHaveRun);
        Assert.Contains($"server id-5 at {address}: {reason}", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_next_call_reconnects_after_the_server_restarts()
    {
        var options = new RpcPairOptions();
        await using RpcPair pair = await RpcPair.StartAsync(options);
        await pair.CallAsync([1]);
        IPEndPoint endPoint = pair.Server.EndPoint;
        await pair.Server.DisposeAsync();
        await using RpcServer restarted = RpcPair.NewServer(options, new ScriptedCallee());
        restarted.Start(endPoint);

        // The client may notice the end of the old connection only through a call.
        byte[]? answer = null;
        while (answer is null)
        {
            try
            {
                answer = await pair.CallAsync([2]);
            }
            catch (ServerCallException lost) when (lost.MayHaveRun)
            {
            }
        }

        Assert.Equal([2], answer);
    }

    [Fact]
    public async Task A_malformed_request_gets_an_error_and_is_counted()
    {
        var callee = new ScriptedCallee { OnCall = static (_, _) => throw new InvalidDataException("no request") };
        await using RpcPair pair = await RpcPair.StartAsync(callee: callee);

        Assert.Equal("no request", (await Assert.ThrowsAsync<ServerErrorException>(() => pair.CallAsync([1]))).Message);

        Assert.Equal(1, pair.Server.Drops[RpcDrop.MalformedMessage]);
    }

    [Fact]
    public async Task A_request_longer_than_a_frame_is_refused_before_it_is_sent()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Client = new RpcOptions { MaxFrameBytes = 1000 } });
        ServerCallException failed = await Assert.ThrowsAsync<ServerCallException>(() => pair.CallAsync(new byte[1001]));
        Assert.False(failed.MayHaveRun);
        Assert.Equal("the request has 1001 bytes, more than 1000", failed.Message);
    }

    [Fact]
    public async Task An_answer_longer_than_a_frame_is_an_error()
    {
        var callee = new ScriptedCallee { OnCall = static (_, _) => new(new byte[1001]) };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxFrameBytes = 1000 } }, callee);
        ServerErrorException error = await Assert.ThrowsAsync<ServerErrorException>(() => pair.CallAsync([1]));
        Assert.Equal("the answer has 1001 bytes, more than 1000", error.Message);
    }

    [Fact]
    public async Task Calls_beyond_the_limit_of_a_connection_are_rejected_and_have_not_run()
    {
        var gate = new TaskCompletionSource();
        var started = new SemaphoreSlim(0);
        var callee = new ScriptedCallee
        {
            OnCall = async (_, _) =>
            {
                started.Release();
                await gate.Task;
                return default;
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxCallsPerConnection = 2 } }, callee);
        Task first = pair.CallAsync([1]);
        Task second = pair.CallAsync([2]);
        await started.WaitAsync();
        await started.WaitAsync();
        ServerCallException rejected = await Assert.ThrowsAsync<ServerCallException>(() => pair.CallAsync([3]));
        Assert.False(rejected.MayHaveRun);
        Assert.Equal("too many calls run on this connection", rejected.Message);
        Assert.Equal(1, pair.Server.Drops[RpcDrop.TooManyCalls]);
        gate.SetResult();
        await first;
        await second;
    }

    [Fact]
    public async Task A_server_stops_reading_calls_while_its_answers_are_not_read()
    {
        const int asked = 1000;
        int unread = 0;
        int mostUnread = 0;
        var callee = new ScriptedCallee
        {
            OnCall = (request, _) =>
            {
                if (request.Length > 0)
                    return new(request);
                mostUnread = Math.Max(mostUnread, Interlocked.Increment(ref unread));
                return new(new byte[LongFrames.ShortBodyBytes]);
            },
        };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxQueuedCallBytes = 512 * 1024 } }, callee);
        await using Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Wire.Opening(Wire.NewHello()));
        Assert.Equal(FrameType.Welcome, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
        for (uint id = 1; id <= asked; id++)
        {
            await raw.WriteAsync(Wire.Frame(FrameType.Call, 2, id, []));
            // A long answer is queued by the thread pool, and counts only from then on. Another caller's answer comes behind it there.
            await pair.CallAsync([1]);
        }

        for (int i = 0; i < asked; i++)
        {
            Assert.Equal(FrameType.Answer, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
            Interlocked.Decrement(ref unread);
        }

        // 64 MB of answers exceed every network buffer.
        Assert.InRange(mostUnread, 1, asked / 2);
    }

    [Fact]
    public async Task Idle_connections_are_closed()
    {
        var time = new ManualTime();
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Time = time });
        await pair.CallAsync([1]);
        await using Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Wire.Opening(Wire.NewHello()));
        Assert.Equal(FrameType.Welcome, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
        // The server sends its welcome before it waits for calls. An answer proves that it has reached that point.
        await raw.WriteAsync(Wire.Frame(FrameType.Call, 2, 1, []));
        Assert.Equal(FrameType.Answer, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
        Assert.Equal(2, pair.Server.ConnectionCount);
        time.Advance(TimeSpan.FromSeconds(100));
        Assert.Equal(0, pair.Server.Drops[RpcDrop.Idle]);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.InRange(pair.Server.Drops[RpcDrop.Idle], 1, 2);
        Assert.Equal([2], await pair.CallAsync([2]));
    }
}
