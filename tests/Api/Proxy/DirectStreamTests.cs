using System.Net;
using System.Net.Sockets;
using Praetor.Api.Proxy.Links;

namespace Praetor.Tests.Proxy;

public sealed class DirectStreamTests : IDisposable
{
    private readonly Socket _peer = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly DirectStream _stream;

    public DirectStreamTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _peer.Connect(listener.LocalEndpoint);
        _stream = new DirectStream(listener.AcceptSocket());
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
}
