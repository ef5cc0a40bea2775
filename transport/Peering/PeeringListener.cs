using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Rpc;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Peering;

/// <summary>Takes the connections of other clusters from the port that they share with gRPC. Thread-safe.</summary>
/// <param name="certificate">Returns this server's certificate.</param>
/// <param name="serve">Serves a connection whose caller has proven nothing yet. The text of an exception is logged as the reason of a refusal.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class PeeringListener(
    Func<Task<SslStreamCertificateContext>> certificate, Func<IPeeringConnection, CancellationToken, Task> serve,
    TimeProvider time, ILogger log)
{
    // Many peers may come through one load balancer.
    private const int MaxPerAddress = 256;
    private const int MaxConnections = 1024;
    private const int KindsOfRefusals = 32;

    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(5);

    private readonly AddressLimit _limit = new(MaxPerAddress, MaxConnections);
    private readonly LogPace _pace = new(KindsOfRefusals, pauseMs: 60_000);

    /// <summary>The protocol that peers name in their TLS handshake.</summary>
    public static ReadOnlySpan<byte> Protocol => PeeringConnection.Protocol.Protocol.Span;

    /// <summary>Serves a connection from its first byte to its end. The caller closes it.</summary>
    public async Task ServeAsync(Stream connection, IPEndPoint? client, CancellationToken stopping)
    {
        IPAddress source = client?.Address ?? IPAddress.None;
        bool isAdmitted = _limit.TryEnter(source);
        string? refusal = isAdmitted ? await SecureAsync(connection, stopping).ConfigureAwait(false) : "too many connections";
        // A refused dialer returns every few seconds without end. Reasons are paced by their length, so that one seldom hides another.
        long nowMs = (long)time.GetElapsedTime(0).TotalMilliseconds;
        if (refusal is not null && !stopping.IsCancellationRequested
            && _pace.MayWrite(refusal.Length % KindsOfRefusals, nowMs, out long leftOut))
            RpcLog.Refused(log, client, refusal + LogPace.More(leftOut));
        if (isAdmitted)
            _limit.Leave(source);
    }

    /// <summary>Returns the reason of a refusal, or null.</summary>
    private async Task<string?> SecureAsync(Stream connection, CancellationToken stopping)
    {
        using var stream = new SslStream(connection, leaveInnerStreamOpen: true);
        using var handshake = time.Deadline(s_handshakeTimeout);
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
                return "under this server name, only peering among Praetor clusters is served";
            await serve(new PeeringConnection(stream, time), stopping).ConfigureAwait(false);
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
