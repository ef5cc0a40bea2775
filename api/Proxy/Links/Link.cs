using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Praetor.Core.Ports;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Links;

/// <summary>A connection, with or without TLS, and the bytes that were read from it but not yet used. One reader and one writer at a time.</summary>
internal sealed class Link(Socket socket, LoopStream? onLoop) : IDisposable
{
    private const int ReadsPerTurn = 16;

    private readonly LoopStream? _onLoop = onLoop;
    private Stream _stream = (Stream?)onLoop ?? new NetworkStream(socket, ownsSocket: true);
    private byte[]? _buffer;
    private int _start;
    private int _end;
    private int _reads;

    public Socket Socket => socket;

    /// <summary>The unused bytes. They stay valid until the next <see cref="FillAsync"/> or <see cref="ReleaseIfEmpty"/>.</summary>
    public ReadOnlyMemory<byte> Unread => _buffer.AsMemory(_start, _end - _start);

    /// <summary>Connects to the first address of a host that answers. With port 0, the host is the path of a Unix socket.</summary>
    public static async Task<Link> DialAsync(string host, int port, bool useLoops, CancellationToken cancellation)
    {
        if (port == 0)
            return await DialAsync(new UnixDomainSocketEndPoint(host), null, useLoops, cancellation).ConfigureAwait(false);
        if (SystemResolver.AddressOf(host) is { } literal)
            return await DialAsync(new IPEndPoint(literal, port), null, useLoops, cancellation).ConfigureAwait(false);
        IPAddress[] addresses = await SystemResolver.ResolveAsync(host, cancellation).ConfigureAwait(false);
        return await SystemResolver.Race
            .ConnectAsync(addresses, (address, lost) => DialAsync(new IPEndPoint(address, port), null, useLoops, lost), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Connects to an address. <paramref name="from"/> is the source address; if it is null, the kernel chooses.</summary>
    public static async Task<Link> DialAsync(EndPoint target, IPAddress? from, bool useLoops, CancellationToken cancellation)
    {
        if (useLoops && await LoopStream.ConnectAsync(target, cancellation, from).ConfigureAwait(false) is { } stream)
            return new Link(stream.Socket, stream);
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            UnsentBytes.Limit(socket, UnsentBytes.OfProxy);
            BoundSocket.SetSharedSource(socket, from);
            await socket.ConnectAsync(target, cancellation).ConfigureAwait(false);
            return new Link(socket, null);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>True for the errors that a peer or a time-out can cause.</summary>
    public static bool IsBreak(Exception error) => error is IOException or SocketException or OperationCanceledException or ObjectDisposedException or AuthenticationException;

    /// <summary>True if the connection is open, and nothing waits to be read. <see cref="DeadPeers"/> may close it at any time.</summary>
    public bool IsQuiet
    {
        get
        {
            try
            {
                return !socket.Poll(0, SelectMode.SelectRead);
            }
            catch (Exception error) when (IsBreak(error))
            {
                return false;
            }
        }
    }

    public void Consume(int count) => _start += count;

    /// <summary>Adds bytes to <see cref="Unread"/>. Returns false if the peer sends no more. Cancellation loses no bytes.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        ReleaseIfEmpty();
        // A fast sender never lets the reader wait, and would keep its thread from all other connections. A loop sees to that itself.
        if (_onLoop is null && ++_reads % ReadsPerTurn == 0)
            await Task.Yield();
        if (_buffer is null)
        {
            // A read of no bytes waits without a buffer, here and within TLS.
            ValueTask<int> arrival = _stream.ReadAsync(Memory<byte>.Empty, cancellation);
            _reads = arrival.IsCompleted ? _reads : 0;
            await arrival.ConfigureAwait(false);
            _buffer = ArrayPool<byte>.Shared.Rent(ProxyLimits.BufferBytes);
        }
        else if (_start > 0)
        {
            Unread.CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
        }

        try
        {
            int count = await _stream.ReadAsync(_buffer.AsMemory(_end), cancellation).ConfigureAwait(false);
            _end += count;
            return count > 0;
        }
        finally
        {
            // Also after a reset, or each one would cost the pool a buffer.
            ReleaseIfEmpty();
        }
    }

    /// <summary>Doubles the buffer if the unused bytes fill it. The caller limits how many it leaves unused.</summary>
    public void MakeRoom()
    {
        if (_end - _start == _buffer?.Length)
            _ = PooledBytes.Room(ref _buffer, _end, _end);
    }

    /// <summary>Gives the buffer back if all its bytes are used.</summary>
    public void ReleaseIfEmpty()
    {
        if (_start < _end || _buffer is null)
            return;
        ArrayPool<byte>.Shared.Return(_buffer);
        (_buffer, _start, _end) = (null, 0, 0);
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) => _stream.WriteAsync(bytes, cancellation);

    /// <summary>Tells the peer that no more bytes follow. Reading goes on.</summary>
    public async Task EndWritingAsync(CancellationToken cancellation)
    {
        try
        {
            if (_stream is SslStream secured)
                await CloseNotify.SendAsync(secured).WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not SystemException)
        {
            // .NET throws an internal exception if OpenSSL fails. The end of TCP then replaces the alert.
        }

        socket.Shutdown(SocketShutdown.Send);
    }

    /// <summary>What TLS has agreed on by ALPN; the default if nothing.</summary>
    public SslApplicationProtocol AgreedProtocol => (_stream as SslStream)?.NegotiatedApplicationProtocol ?? default;

    /// <summary>Puts TLS on top. Its handshake is long work, and so runs on the thread pool.</summary>
    public async Task<SslStream> SecureAsync(Func<SslStream, Task> handshake)
    {
        var secured = (SslStream)(_stream = new SslStream(AsStream()));
        _onLoop?.ReadsOnLoop = false;
        if (!Thread.CurrentThread.IsThreadPoolThread)
            await Task.Yield();
        await handshake(secured).ConfigureAwait(false);
        _onLoop?.ReadsOnLoop = true;
        return secured;
    }

    /// <summary>Hands the connection to another reader, the unused bytes included.</summary>
    public Stream AsStream()
    {
        Stream stream = Unread.IsEmpty ? _stream : new ReplayStream(Unread.ToArray(), _stream);
        Consume(Unread.Length);
        ReleaseIfEmpty();
        return stream;
    }

    /// <summary>Resets the connection, so that the peer cannot take what it received for complete. Any thread may call this.</summary>
    public void Abort()
    {
        if (_onLoop is null)
            socket.Close(0);
        else
            _onLoop.Abort();
    }

    /// <summary>Closes the connection. A buffer is left to the collector, because a write to another link may still use it.</summary>
    public void Dispose() => _stream.Dispose();
}
