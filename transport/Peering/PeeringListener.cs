using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Rpc;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Peering;

/// <summary>Accepts servers of other clusters. They name their protocol in the TLS handshake, so that gRPC can share the port. Start it once and stop it once.</summary>
/// <param name="certificate">Returns this server's certificate.</param>
/// <param name="serve">Serves a connection whose caller has proven nothing yet. The text of an exception is logged as the reason of a refusal.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class PeeringListener(Func<Task<SslStreamCertificateContext>> certificate, Func<IPeeringConnection, CancellationToken, Task> serve, TimeProvider time, ILogger log) : IAsyncDisposable
{
    // Many peers may come through one load balancer.
    private const int MaxPerAddress = 256;
    private const int MaxConnections = 1024;
    private const int KindsOfRefusals = 32;
    private const int BufferBytes = 64 * 1024;

    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(5);

    private readonly AddressLimit _limit = new(MaxPerAddress);
    private readonly LogPace _pace = new(KindsOfRefusals, pauseMs: 60_000);
    private readonly CancellationTokenSource _stopping = new();
    private IConnectionListener? _listener;
    private Task _accepting = Task.CompletedTask;
    private int _open;

    /// <summary>Binds the port and serves it until disposed.</summary>
    /// <exception cref="IOException">The address is in use or cannot be bound.</exception>
    public async Task StartAsync(IPEndPoint endPoint, CancellationToken cancellation)
    {
        _listener = await ConnectionListener.BindAsync(endPoint, new SocketTransportOptions { MaxReadBufferSize = BufferBytes }, cancellation).ConfigureAwait(false);
        _accepting = ConnectionListener.AcceptAllAsync(_listener, accepted => _ = AdmitAsync(accepted), fault => RpcLog.AcceptFailed(log, fault), time, log, _stopping.Token);
    }

    /// <summary>Stops listening and ends all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        if (_listener is not null)
            await _listener.DisposeAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
    }

    private async Task AdmitAsync(ConnectionContext accepted)
    {
        IPAddress source = (accepted.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        bool isAdmitted = Interlocked.Increment(ref _open) <= MaxConnections && _limit.TryEnter(source);
        string? refusal = isAdmitted ? await ServeAsync(accepted).ConfigureAwait(false) : "too many connections";
        // A refused dialer returns every few seconds without end. Reasons are paced by their length, so that one seldom hides another.
        if (refusal is not null && !_stopping.IsCancellationRequested && _pace.MayWrite(refusal.Length % KindsOfRefusals, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            RpcLog.Refused(log, accepted.RemoteEndPoint, refusal + LogPace.More(leftOut));
        // The last message should arrive, but a caller that does not read must not keep the connection.
        Task closing = accepted.DisposeAsync().AsTask();
        await closing.WaitAsync(s_handshakeTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!closing.IsCompleted)
            accepted.Abort();
        if (isAdmitted)
            _limit.Leave(source);
        Interlocked.Decrement(ref _open);
    }

    /// <summary>Returns the reason of a refusal, or null.</summary>
    private async Task<string?> ServeAsync(ConnectionContext accepted)
    {
        await Task.Yield();
        using var stream = new SslStream(new PipeStream(accepted.Transport));
        using var handshake = new CancellationTokenSource(s_handshakeTimeout, time);
        try
        {
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = await certificate().WaitAsync(handshake.Token).ConfigureAwait(false),
                ApplicationProtocols = [PeeringConnection.Protocol],
                AllowTlsResume = false,
            };
            await stream.AuthenticateAsServerAsync(options, handshake.Token).ConfigureAwait(false);
            if (stream.NegotiatedApplicationProtocol != PeeringConnection.Protocol)
                return "this port serves only peering among Praetor clusters; this version has no gRPC API";
            await serve(new PeeringConnection(stream, time), _stopping.Token).ConfigureAwait(false);
            return null;
        }
#pragma warning disable CA1031 // Whatever a caller causes ends only its own connection.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return failure is OperationCanceledException ? "no handshake in time" : failure.Message;
        }
    }
}
