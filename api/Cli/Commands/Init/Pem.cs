using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Certificates as text.</summary>
internal static class Pem
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    public static List<X509Certificate2> Read(string text)
    {
        X509Certificate2Collection all = [];
        all.ImportFromPem(text);
        return [.. all];
    }

    public static string Write(IEnumerable<X509Certificate2> certificates) =>
        string.Concat(certificates.Select(static each => each.ExportCertificatePem() + "\n").Distinct());

    /// <summary>Returns a bundle without some certificates, and with others at its end.</summary>
    public static string Edit(string bundle, List<X509Certificate2> removed, List<X509Certificate2> added) =>
        Write(Read(bundle).Except(removed).Except(added).Concat(added));

    /// <summary>Returns what follows the certificate of a pair.</summary>
    public static string KeyIn(string pair) => pair[Write(Read(pair)).Length..];

    /// <summary>Returns the certificate that a port presents; null if it gives none in time. Nothing is sent to it, or trusted.</summary>
    public static async Task<X509Certificate2?> FetchAsync(string address, int port, TimeProvider time, CancellationToken cancellation)
    {
        X509Certificate2? presented = null;
        using var timer = time.Deadline(s_patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            var endPoint = new IPEndPoint(GoAddress.Parse(address), port);
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endPoint, either.Token);
            await using var secured = new SslStream(new NetworkStream(socket));
            await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = address,
                CertificateChainPolicy = OfflineTrust.Policy([]),
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                    (presented = certificate is null ? null : new X509Certificate2(certificate)) is not null,
            }, either.Token);
        }
        catch (Exception failed) when (failed is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        return presented;
    }
}
