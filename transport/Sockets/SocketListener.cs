using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Transport.Sockets;

/// <summary>A listening socket, for TCP or a Unix socket. Thread-safe.</summary>
public sealed class SocketListener : IDisposable
{
    private const int KeepAliveSeconds = 30;

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_releaseLimit = TimeSpan.FromSeconds(2);

    private readonly Socket _socket;
    private readonly Duties _duties = new(TimeProvider.System);
    private LoopSocket? _onLoop;

    /// <summary>Takes over a socket that listens.</summary>
    public SocketListener(Socket socket) => (_socket, EndPoint) = (socket, BoundSocket.PlaceOf(socket));

    /// <summary>The address, with the actual port.</summary>
    public EndPoint EndPoint { get; }

    /// <summary>Awaited before each accept. Clients wait in the kernel's queue meanwhile. Optional.</summary>
    public Func<CancellationToken, Task>? WhenRoom { get; set; }

    /// <summary>Binds and listens. A file in the place of a Unix socket is replaced.</summary>
    /// <param name="endPoint">An <see cref="IPEndPoint"/> or a <see cref="UnixDomainSocketEndPoint"/>.</param>
    /// <param name="prepareFile">Sets the rights to the file of a Unix socket, before a client can connect.</param>
    /// <exception cref="IOException">The address is in use or cannot be bound.</exception>
    public static SocketListener Open(EndPoint endPoint, Action<string>? prepareFile = null)
    {
        string? path = (endPoint as UnixDomainSocketEndPoint)?.ToString();
        Socket? socket = null;
        try
        {
            if (path is not null)
                File.Delete(path);
            socket = BoundSocket.Open(endPoint, SocketType.Stream, path is null ? SetInheritedOptions : null);
            if (path is not null)
                prepareFile?.Invoke(path);
            socket.Listen();
            return new SocketListener(socket);
        }
        catch (Exception failure)
        {
            socket?.Dispose();
            if (failure is SocketException)
                throw new IOException($"Failed to bind to address {endPoint}: {failure.Message}", failure);
            throw;
        }
    }

    /// <summary>
    /// Accepts connections until it is disposed, and keeps a reserve of file handles (<see cref="HandleReserve"/>). A failure is logged and
    /// costs one connection. If even that fails, the process ends.
    /// </summary>
    /// <param name="serve">Takes a connection, and disposes it. It may be called on a loop, and must return at once.</param>
    /// <param name="useLoops">False for the sockets of the runtime also where there are event loops.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    public void Start(Action<AcceptedSocket> serve, bool useLoops, TimeProvider time, ILogger log) =>
        _duties.Loop("listener", _ => AcceptAllAsync(serve, useLoops, time, log), beginsHere: true);

    /// <summary>Stops listening, and removes the file of a Unix socket. May be called twice.</summary>
    public void Dispose()
    {
        _duties.Dispose();
        try
        {
            // Closing alone may leave the port taken. A loop that is just looking at the socket holds it until it next wakes, and a child
            // process holds it while it starts.
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception refused) when (refused is SocketException or ObjectDisposedException)
        {
            // It is closed already, or the platform shuts down only connections.
        }

        _onLoop?.Dispose();
        _socket.Dispose();
    }

    private async Task AcceptAllAsync(Action<AcceptedSocket> serve, bool useLoops, TimeProvider time, ILogger log)
    {
        var failures = new LogPace(1);
        // On the thread pool, a new client would wait behind all the work there.
        if (useLoops)
            _onLoop ??= EpollLoop.LeastUsed()?.TryAdd(new LoopSocket(_socket));
        while (!_duties.Stopping.IsCancellationRequested)
        {
            IDisposable? unserved = null;
            try
            {
                await (WhenRoom?.Invoke(_duties.Stopping) ?? Task.CompletedTask).ConfigureAwait(false);
                Socket socket = _onLoop is null
                    ? await _socket.AcceptAsync(CancellationToken.None).ConfigureAwait(false)
                    : await _onLoop.AcceptAsync().ConfigureAwait(false);
                unserved = socket;
                if (HandleReserve.Refuses(socket, log, out Task? release))
                {
                    socket.Close(0);
                }
                else if (Adopt(socket, useLoops, time) is { } accepted)
                {
                    unserved = accepted;
                    serve(accepted);
                }

                unserved = null;
                // Further clients wait in the kernel's queue, where they need no handle.
                if (release is not null)
                    await release.WithinAsync(s_releaseLimit, time, _duties.Stopping)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (SocketException left) when (left.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client has left the queue.
            }
#pragma warning disable CA1031 // Logged and retried: a port that listens but does not accept looks healthy.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                unserved?.Dispose();
                if (!_duties.Stopping.IsCancellationRequested && failures.MayWrite(0, Environment.TickCount64, out long leftOut))
                {
                    SocketLog.AcceptFailed(log, EndPoint.ToString() ?? "", failure.Message, LogPace.More(leftOut));
                    _duties.Report("listener", failure, DutyOutcome.Handled);
                }

                await time.Delay(s_retryPause, _duties.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Puts a connection on a loop, or on the sockets of the runtime. Null if it has already ended.</summary>
    public static AcceptedSocket? Adopt(Socket socket, bool useLoops, TimeProvider time)
    {
        try
        {
            IPEndPoint? client = socket.AddressFamily == AddressFamily.Unix ? null : BoundSocket.PeerOf(socket);
            if (useLoops && EpollLoop.LeastUsed()?.TryAdd(new LoopSocket(socket) { Client = client, IsLoad = true }) is { } onLoop)
                return onLoop;
            // Not every platform passes it on from the listener.
            if (client is not null)
                socket.NoDelay = true;
            return new RuntimeSocket(socket, time) { Client = client };
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private static void SetInheritedOptions(Socket socket)
    {
        socket.NoDelay = true;
        KeepAlive.Set(socket, KeepAliveSeconds, KeepAliveSeconds);
    }
}
