using System.IO.Pipelines;
using System.Net.Security;
using System.Reflection;
using Praetor.Core;
using Praetor.Runtime.Mesh;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport.Sockets;

/// <summary>The end of one direction of TLS. It relies on a private lock of the runtime.</summary>
public class CloseNotifyTests
{
    [Fact]
    public async Task The_alert_is_made_under_the_lock_of_reads_and_leaves_the_other_direction_open()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        var root = TestCertificate.Root("root");
        TestCertificate leaf = root.Leaf("web");
        (Pipe there, Pipe back) = (new(), new());
        await using PipeEnd near = new(back, there), far = new(there, back);
        await using SslStream client = new(near), server = new(far);
        SslClientAuthenticationOptions options = OfflineTrust.ClientOptions([root.Certificate]);
        (options.TargetHost, options.AllowTlsResume) = ("web", false);
        await Task.WhenAll(client.AuthenticateAsClientAsync(options, cancellation),
            server.AuthenticateAsServerAsync(
                new() { ServerCertificateContext = KeyPair.Read(leaf.Pem, leaf.KeyPem, null) }, cancellation));
        near.Gate = typeof(SslStream).GetProperty("_handshakeLock", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(client);
        Task<int> reading = client.ReadAsync(new byte[8], cancellation).AsTask();

        await CloseNotify.SendAsync(client);

        Assert.True(near.WroteUnderGate);
        Assert.Equal(0, await server.ReadAsync(new byte[8], cancellation));
        await server.WriteAsync("late"u8.ToArray(), cancellation);
        Assert.Equal(4, await reading);
    }

    private sealed class PipeEnd(Pipe input, Pipe output) : AsyncStream
    {
        public object? Gate { get; set; }

        public bool WroteUnderGate { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.Reader.AsStream().ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            WroteUnderGate = Gate is not null && Monitor.IsEntered(Gate);
            return output.Writer.AsStream().WriteAsync(buffer, cancellationToken);
        }
    }
}
