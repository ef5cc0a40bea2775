using System.Net;
using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

public sealed class LoopStreamTests : IDisposable
{
    private readonly Socket _peer = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly LoopStream _stream;

    public LoopStreamTests()
    {
        Assert.SkipUnless(EpollLoop.IsSupported, "needs epoll");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _peer.Connect(listener.LocalEndpoint);
        _stream = LoopStream.Of(listener.AcceptSocket())!;
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _stream.Dispose();
        _peer.Dispose();
    }

    [Fact]
    public async Task Writes_that_the_kernel_takes_in_part_arrive_whole()
    {
        byte[] sent = new byte[2 << 20], received = new byte[sent.Length];
        new Random(1).NextBytes(sent);
        _stream.Socket.SendBufferSize = 128 * 1024;
        Task writing = _stream.WriteAsync(sent, Cancellation).AsTask();
        using var reader = new NetworkStream(_peer);
        await reader.ReadExactlyAsync(received, Cancellation);
        await writing;
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task A_cancelled_read_loses_no_bytes()
    {
        byte[] buffer = new byte[2];
        await _peer.SendAsync("a"u8.ToArray(), Cancellation);
        Assert.Equal(0, await _stream.ReadAsync(Memory<byte>.Empty, Cancellation));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _stream.ReadAsync(buffer, new CancellationToken(true)).AsTask());
        Assert.Equal(1, await _stream.ReadAsync(buffer, Cancellation));
    }

    [Fact]
    public async Task A_reset_is_not_taken_for_the_end()
    {
        ValueTask<int> waiting = _stream.ReadAsync(Memory<byte>.Empty, Cancellation);
        _peer.Close(0);
        await Assert.ThrowsAsync<IOException>(async () => _ = await waiting + await _stream.ReadAsync(new byte[1], Cancellation));
    }

    [Fact]
    public async Task A_wait_can_be_cancelled_and_begun_again()
    {
        using var source = new CancellationTokenSource();
        Task waiting = _stream.ReadAsync(Memory<byte>.Empty, source.Token).AsTask();
        await source.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        Task<int> next = _stream.ReadAsync(Memory<byte>.Empty, Cancellation).AsTask();
        Assert.False(next.IsCompleted);
        _peer.Send("a"u8);
        await next;
    }

    [Fact]
    public async Task A_write_to_a_full_window_can_be_cancelled()
    {
        using var source = new CancellationTokenSource();
        _stream.Socket.SendBufferSize = _peer.ReceiveBufferSize = 64 * 1024;
        Task writing = _stream.WriteAsync(new byte[4 << 20], source.Token).AsTask();
        await source.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
    }

    [Fact]
    public async Task An_abort_ends_the_wait_and_resets_the_peer()
    {
        Task reading = _stream.ReadAsync(new byte[1], Cancellation).AsTask();
        _stream.Abort();
        await Assert.ThrowsAsync<IOException>(() => reading);
        await Assert.ThrowsAsync<SocketException>(() => _peer.ReceiveAsync(new byte[1], Cancellation).AsTask());
    }

    [Fact]
    public async Task A_peer_that_has_ended_sending_still_gets_bytes()
    {
        _peer.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await _stream.ReadAsync(new byte[1], Cancellation));
        await _stream.WriteAsync(new byte[1], Cancellation);
        Assert.Equal(1, await _peer.ReceiveAsync(new byte[2], Cancellation));
    }

    [Fact]
    public async Task A_dialed_connection_knows_both_addresses()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using LoopStream dialed = (await LoopStream.ConnectAsync(listener.LocalEndpoint, Cancellation))!;
        using Socket far = await listener.AcceptSocketAsync(Cancellation);
        Assert.Equal((far.RemoteEndPoint, far.LocalEndPoint), (dialed.Socket.LocalEndPoint, dialed.Socket.RemoteEndPoint));
    }
}
