using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>A connection whose first bytes can be looked at before they are received.</summary>
internal sealed class PeekedSocket : AcceptedSocket
{
    private readonly AcceptedSocket _inner;
    private readonly int _maxBytes;
    private byte[]? _buffer;

    /// <summary>Lets up to <paramref name="maxBytes"/> be looked at.</summary>
    public PeekedSocket(AcceptedSocket inner, int maxBytes) => (_inner, _maxBytes, Client) = (inner, maxBytes, inner.Client);

    /// <summary>What has arrived and was not yet received.</summary>
    public ReadOnlyMemory<byte> Seen { get; private set; }

    public override Socket? Socket => _inner.Socket;

    public override CancellationToken Gone => _inner.Gone;

    /// <summary>Waits for more bytes. False at the end of the input, and if there is no room for more.</summary>
    public async Task<bool> PeekAsync()
    {
        int count = Seen.Length < _maxBytes ? Nothing : 0;
        while (count == Nothing)
        {
            await _inner.WaitAsync(onLoop: false).ConfigureAwait(false);
            _buffer ??= new byte[_maxBytes];
            count = await _inner.ReceiveAsync(_buffer.AsMemory(Seen.Length)).ConfigureAwait(false);
            Seen = _buffer.AsMemory(0, Seen.Length + Math.Max(count, 0));
        }

        return count > 0;
    }

    /// <summary>Returns the connection as a stream whose waits can be cancelled. Only for a socket that is on no event loop.</summary>
    public Stream ToStream() => new Cancellable(this, new NetworkStream(Socket!, ownsSocket: false));

    public override ValueTask WaitAsync(bool onLoop) => Seen.IsEmpty ? _inner.WaitAsync(onLoop) : default;

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        if (Seen.IsEmpty)
            return _inner.ReceiveAsync(buffer);
        int count = Math.Min(buffer.Length, Seen.Length);
        Seen[..count].CopyTo(buffer);
        (Seen, _buffer) = (count < Seen.Length ? Seen[count..] : default, null);
        return new(count);
    }

    public override ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default) =>
        _inner.SendAsync(first, second);

    public override void Shutdown(SocketShutdown directions) => _inner.Shutdown(directions);

    public override ValueTask EndSendingAsync() => _inner.EndSendingAsync();

    public override void Abort() => _inner.Abort();

    protected override void Close() => _inner.Dispose();

    private sealed class Cancellable(PeekedSocket socket, NetworkStream rest) : AsyncStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            socket.Seen.IsEmpty ? rest.ReadAsync(buffer, cancellationToken) : socket.ReceiveAsync(buffer);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            rest.WriteAsync(buffer, cancellationToken);
    }
}
