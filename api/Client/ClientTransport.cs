using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Tls;

namespace Praetor.Api.Client;

/// <summary>Connections of the command line's client: TCP or unix socket, with the TLS material flags and environment name.</summary>
internal static class ClientTransport
{
    /// <summary>Reads the files, and returns a way to make clients, with watched connections or ordinary ones.</summary>
    /// <returns>Null, or the refusal text.</returns>
    public static string? Create(ClientEndpoint endpoint, ClientSettings settings, out Func<WatchedConnections?, HttpClient> make)
    {
        make = null!;
        SslClientAuthenticationOptions? tls = null;
        if (endpoint.BaseUri.Scheme == Uri.UriSchemeHttps)
        {
            if (LoadTrust(settings, out var trust) is { } trustError)
                return trustError;
            tls = OfflineTrust.ClientOptions(trust);
            if (settings.GrpcPort is { CaPem.Length: > 0 })
                tls.RemoteCertificateValidationCallback = HasTrustedChain;
            if (LoadClientCertificate(settings, tls) is { } certificateError)
                return certificateError;
        }

        Func<CancellationToken, Task<Socket>>? dialLocal =
            endpoint.SocketPath is { } path ? cancellation => ConnectUnixAsync(path, cancellation) : null;
        // Blocking queries and graceful leave have no time-out: the caller's cancellation is the only limit.
        make = watched => new HttpClientFactory(ProxyUse.Never)
        {
            Tls = tls,
            SkipsVerification = settings.SkipVerify,
            KeepsCookies = true,
            Connect = dialLocal is null ? null : async (_, cancellation) =>
                new NetworkStream(await dialLocal(cancellation).ConfigureAwait(false), ownsSocket: true),
            Tune = watched is null ? null : handler =>
            {
                // Blocking queries can take all streams of a connection.
                handler.EnableMultipleHttp2Connections = true;
                handler.KeepAlivePingDelay = WatchedConnections.PingDelay;
                // Never reached: each connection judges its silence itself.
                handler.KeepAlivePingTimeout = TimeSpan.FromDays(1);
                handler.ConnectCallback = (context, cancellation) => watched.ConnectAsync(context, dialLocal, cancellation);
                handler.PlaintextStreamFilter = (context, _) => new(watched.Establish(context));
            },
        }.CreateClient(Timeout.InfiniteTimeSpan);
        return null;
    }

    private static bool HasTrustedChain(object stream, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        OfflineTrust.FaultOf(chain, out _) is { } fault ? throw fault.ToException() : true;

    private static async Task<Socket> ConnectUnixAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static string? LoadTrust(ClientSettings settings, out X509Certificate2Collection? trust)
    {
        trust = null;
        if (settings.GrpcPort is { CaPem: { Length: > 0 } pem })
        {
            trust = [];
            return TryImport(pem, trust) ? null : "no certificate found in the CA of the gRPC port";
        }

        if (settings.CaFile is { } file)
        {
            trust = [];
            return AddPem(file, trust) is { } error ? $"Error loading CA File: {error}" : null;
        }

        try
        {
            trust = settings.CaPath is { } path ? AuthorityFiles.ReadPath(path) : null;
            return null;
        }
        catch (IOException unreadable)
        {
            return $"Error loading CA Path: {unreadable.Message}";
        }
    }

    private static string? AddPem(string path, X509Certificate2Collection trust) =>
        GoFile.TryReadText(path, out var pem) ?? (TryImport(pem, trust) ? null : $"no certificate found in {path}");

    private static bool TryImport(string pem, X509Certificate2Collection trust)
    {
        try
        {
            trust.ImportFromPem(pem);
            return trust.Count > 0;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static string? LoadClientCertificate(ClientSettings settings, SslClientAuthenticationOptions options)
    {
        if (settings.ClientCertificate is not { } certificate)
            return null;
        if (GoFile.TryReadText(certificate, out var chain) is { } chainError)
            return chainError;
        if (GoFile.TryReadText(settings.ClientKey ?? certificate, out var key) is { } keyError)
            return keyError;
        try
        {
            options.ClientCertificateContext = KeyPair.Read(chain, key, KeyPair.RootsIn(options.CertificateChainPolicy!.CustomTrustStore));
            return null;
        }
        catch (CryptographicException unusable)
        {
            return PemEncoding.TryFind(chain, out _) ? unusable.Message : "tls: failed to find any PEM data in certificate input";
        }
    }
}
