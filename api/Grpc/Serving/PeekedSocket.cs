using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>A connection whose first bytes can be looked at before they are received.</summary>
internal sealed class PeekedSocket : AcceptedSocket
{
    private readonly AcceptedSocket _inner;

    public PeekedSocket(AcceptedSocket inner) => (_inner, Client) = (inner, inner.Client);

    /// <summary>What has arrived and was not yet received.</summary>
    public ReadOnlyMemory<byte> Seen { get; private set; }

    public override Socket? Socket => _inner.Socket;

    public override CancellationToken Gone => _inner.Gone;

    /// <summary>Waits for up to so many more bytes. False at the end of the input.</summary>
    public async Task<bool> PeekAsync(int maxBytes)
    {
        int count = Nothing;
        while (count == Nothing)
        {
            await _inner.WaitAsync(onLoop: false).ConfigureAwait(false);
            byte[] bytes = new byte[Seen.Length + maxBytes];
            Seen.CopyTo(bytes);
            count = await _inner.ReceiveAsync(bytes.AsMemory(Seen.Length)).ConfigureAwait(false);
            Seen = bytes.AsMemory(0, Seen.Length + Math.Max(count, 0));
        }

        return count > 0;
    }

    public override ValueTask WaitAsync(bool onLoop) => Seen.IsEmpty ? _inner.WaitAsync(onLoop) : default;

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        if (Seen.IsEmpty)
            return _inner.ReceiveAsync(buffer);
        int count = Math.Min(buffer.Length, Seen.Length);
        Seen[..count].CopyTo(buffer);
        Seen = count < Seen.Length ? Seen[count..] : default;
        return new(count);
    }

    public override ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default) =>
        _inner.SendAsync(first, second);

    public override void Shutdown(SocketShutdown directions) => _inner.Shutdown(directions);

    public override void Abort() => _inner.Abort();

    protected override void Close() => _inner.Dispose();
}
