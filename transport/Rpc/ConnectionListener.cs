using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Rpc;

/// <summary>Uses Kestrel's connection layer without its HTTP server.</summary>
internal static class ConnectionListener
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    /// <summary>Binds and listens. Returns the listener, and its address with the actual port.</summary>
    /// <exception cref="IOException">The address is in use or cannot be bound.</exception>
    public static async ValueTask<(IConnectionListener Listener, IPEndPoint Place)> BindAsync(
        IPEndPoint endPoint, SocketTransportOptions options, Action<Socket>? prepare, CancellationToken cancellation)
    {
        options.CreateBoundListenSocket = place => BoundSocket.Open(place, SocketType.Stream, prepare);
        try
        {
            // Kestrel's log names connections by numbers that appear in no other log line.
            var transport = new SocketTransportFactory(Options.Create(options), NullLoggerFactory.Instance);
            IConnectionListener listener = await transport.BindAsync(endPoint, cancellation).ConfigureAwait(false);
            return (listener, new IPEndPoint(endPoint.Address, ((IPEndPoint)listener.EndPoint).Port));
        }
        catch (Exception failure) when (failure is AddressInUseException or SocketException)
        {
            throw new IOException($"Failed to bind to address tcp://{endPoint}: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Accepts connections until <paramref name="stopping"/>. Keeps a reserve of file handles (<see cref="HandleReserve"/>).
    /// </summary>
    public static Task AcceptAllAsync(IConnectionListener listener, Action<ConnectionContext> serve, Action<Exception> onFailure, TimeProvider time, ILogger log, CancellationToken stopping) =>
        KeepReceivingAsync(async () =>
        {
            while (await listener.AcceptAsync(stopping).ConfigureAwait(false) is { } connection)
            {
                connection.RemoteEndPoint = BoundSocket.Plain(connection.RemoteEndPoint);
                if (HandleReserve.Refuses(connection.Features.Get<IConnectionSocketFeature>()?.Socket, log))
                    Abort(connection);
                else
                    serve(connection);
            }
        }, onFailure, time, stopping);

    /// <summary>
    /// Receives until <paramref name="stopping"/>. If the socket fails (no buffers, no file handles), pauses and tries again: a node that
    /// stops receiving is lost to its cluster.
    /// </summary>
    public static async Task KeepReceivingAsync(Func<Task> receive, Action<Exception> onFailure, TimeProvider time, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await receive().ConfigureAwait(false);
            }
#pragma warning disable CA1031 // Reported and retried: a failing socket must not end the agent.
            catch (Exception fault)
#pragma warning restore CA1031
            {
                if (!stopping.IsCancellationRequested)
                    onFailure(fault);
            }

            await Task.Delay(s_retryPause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Closes a connection at once.</summary>
    public static void Abort(ConnectionContext connection)
    {
        connection.Abort();
        connection.DisposeAsync().AsTask().Detach("refused connection");
    }
}
