using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

/// <summary>The stream below TLS.</summary>
public class SocketStreamTests
{
    [Fact]
    public async Task A_reader_that_never_has_to_wait_does_not_keep_its_thread()
    {
        using var socket = new FloodedSocket();
        await using var stream = new SocketStream(socket);

        await await Task.Factory.StartNew(
            () => stream.ReadExactlyAsync(new byte[100]).AsTask(), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        Assert.True(socket.WasReadOnPool);
    }

    /// <summary>Always has one more byte.</summary>
    private sealed class FloodedSocket : AcceptedSocket
    {
        public bool WasReadOnPool { get; private set; }

        public override Socket? Socket => null;

        public override CancellationToken Gone => default;

        public override ValueTask WaitAsync(bool onLoop) => default;

        public override ValueTask<int> ReceiveAsync(Memory<byte> buffer)
        {
            WasReadOnPool |= Thread.CurrentThread.IsThreadPoolThread;
            return new(1);
        }

        public override ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default) => new(false);

        public override void Shutdown(SocketShutdown directions)
        {
        }

        public override void Abort()
        {
        }

        protected override void Close()
        {
        }
    }
}
