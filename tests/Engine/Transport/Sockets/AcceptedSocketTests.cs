using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

/// <summary>What both kinds of socket promise.</summary>
public abstract class AcceptedSocketTests(bool useLoops) : IAsyncLifetime
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly Socket _client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private AcceptedSocket _socket = null!;

    public async ValueTask InitializeAsync()
    {
        using SocketListener listener = SocketListener.Open(new IPEndPoint(IPAddress.Loopback, 0), static _ => { });
        var accepted = new TaskCompletionSource<AcceptedSocket>(TaskCreationOptions.RunContinuationsAsynchronously);
        listener.Start(accepted.SetResult, useLoops, _time, NullLogger.Instance);
        _client.ReceiveBufferSize = 64 * 1024;
        await _client.ConnectAsync(listener.EndPoint);
        _socket = await accepted.Task.WaitAsync(s_patience);
        _socket.Socket!.SendBufferSize = 64 * 1024;
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        _socket.Dispose();
        GC.SuppressFinalize(this);
        return default;
    }

    [Fact]
    public async Task Two_runs_that_are_longer_than_all_buffers_arrive_in_order()
    {
        byte[] sent = new byte[2_000_000], received = new byte[sent.Length];
        new Random(1).NextBytes(sent);
        Task<bool> sending = _socket.SendAsync(sent.AsMemory(0, 700_001), sent.AsMemory(700_001)).AsTask();
        await using var stream = new NetworkStream(_client);
        await stream.ReadExactlyAsync(received).AsTask().WaitAsync(s_patience);
        Assert.True(await sending.WaitAsync(s_patience));
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task No_byte_and_no_end_is_missed_while_they_race_with_the_reads()
    {
        Task<int> counting = Task.Run(async () =>
        {
            await using var stream = new SocketStream(_socket);
            byte[] buffer = new byte[7];
            int total = 0;
            while (await stream.ReadAsync(buffer) is > 0 and int count)
                total += count;
            return total;
        });
        for (int i = 0; i < 3000; i++)
            await _client.SendAsync(new byte[3]);
        _client.Shutdown(SocketShutdown.Send);
        Assert.Equal(9000, await counting.WaitAsync(s_patience));
    }

    [Fact]
    public async Task The_bytes_behind_an_urgent_one_arrive()
    {
        _client.Send("ab"u8);
        _client.Send("!"u8, SocketFlags.OutOfBand);
        _client.Send("cd"u8);
        await using var stream = new SocketStream(_socket);
        byte[] received = new byte[100];
        Assert.Equal(4, await stream.ReadAtLeastAsync(received, 4).AsTask().WaitAsync(s_patience));
        Assert.Equal("abcd"u8, received.AsSpan(0, 4));
    }

    [Theory]
    [InlineData("abort")]
    [InlineData("close")]
    [InlineData("reset by the client")]
    public async Task The_end_of_a_connection_ends_its_sender_and_its_receiver(string end)
    {
        CancellationToken gone = _socket.Gone;
        Task waiting = _socket.WaitAsync(onLoop: true).AsTask();
        Task<bool> sending = _socket.SendAsync(new byte[4_000_000]).AsTask();
        Assert.False(waiting.IsCompleted || sending.IsCompleted || gone.IsCancellationRequested);

        if (end == "abort")
            _socket.Abort();
        else if (end == "close")
            _socket.Dispose();
        else
            _client.Close(0);

        await waiting.WaitAsync(s_patience);
        Assert.False(await sending.WaitAsync(s_patience));
        Assert.Equal(0, await _socket.ReceiveAsync(new byte[1]));
        await AgentHarness.UntilAsync(() => gone.IsCancellationRequested, "the client has not gone");
    }

    [Fact]
    public async Task Lingering_ends_at_its_limit_though_the_client_keeps_sending()
    {
        Task lingering = _socket.LingerAsync(_time);
        byte[] noise = new byte[1024];
        await _client.SendAsync(noise);
        Task<SocketException> flooding = Assert.ThrowsAsync<SocketException>(() => Task.Run(async () =>
        {
            while (true)
                await _client.SendAsync(noise);
        }));

        _time.Advance(TimeSpan.FromSeconds(1));

        await lingering.WaitAsync(s_patience);
        _socket.Dispose();
        await flooding.WaitAsync(s_patience);
    }
}

public sealed class LoopSocketTests() : AcceptedSocketTests(useLoops: true);

public sealed class RuntimeSocketTests() : AcceptedSocketTests(useLoops: false);
