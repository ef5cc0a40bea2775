using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Rpc;

namespace Praetor.Transport.Peering;

/// <summary>Connects to servers of other clusters. Thread-safe.</summary>
/// <param name="time">Clock.</param>
/// <param name="lookUp">Finds the servers that are known by a name. Null: only addresses can be dialed.</param>
public sealed class PeeringDialer(TimeProvider time, NameLookup? lookUp = null)
{
    /// <inheritdoc cref="DialPeer"/>
    public async Task<IPeeringConnection> DialAsync(string address, string serverName, IReadOnlyList<string> roots, CancellationToken cancellation)
    {
        SslStream? stream = null;
        try
        {
            // A root may be followed by its chain. The CAs above it do not vouch for the peer.
            SslClientAuthenticationOptions options =
                OfflineTrust.ClientOptions([.. roots.Select(static root => X509Certificate2.CreateFromPem(root))]);
            options.TargetHost = serverName;
            options.ApplicationProtocols = [PeeringConnection.Protocol];
            (options.AllowRenegotiation, options.AllowTlsResume) = (false, false);
            var endPoint = await Dialer.ResolveAsync(address, lookUp, cancellation).ConfigureAwait(false);
            stream = new SslStream(await Dialer.ConnectAsync(endPoint, source: null, cancellation).ConfigureAwait(false));
            await stream.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            // Every service of the peer has a certificate of the same root. Only servers get this exact name.
            if (stream.RemoteCertificate is not X509Certificate2 shown || !shown.MatchesHostname(serverName, allowWildcards: false, allowCommonName: false))
                throw new IOException($"the certificate is not valid for {serverName}");
            var connection = new PeeringConnection(stream, time);
            stream = null;
            return connection;
        }
        catch (Exception cause) when (cause is SocketException or AuthenticationException or CryptographicException or FormatException or ArgumentException)
        {
            string advice = cause is AuthenticationException ? " (check the address and the clocks; if the peer has a new root certificate, establish the peering with a new token)" : "";
            throw new IOException(cause.GetBaseException().Message + advice, cause);
        }
        finally
        {
            if (stream is not null)
                await stream.DisposeAsync().ConfigureAwait(false);
        }
    }
}
