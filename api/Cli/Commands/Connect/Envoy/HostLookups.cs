using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Praetor.Api.Config;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>Reads CA files, resolves names and dials the agent for <c>connect envoy</c>. Errors are texts for the user.</summary>
internal static class HostLookups
{
    private static readonly TimeSpan s_dialTime = TimeSpan.FromSeconds(3);

    /// <summary>Returns the certificates of a file and a directory, and nothing else that these hold. Both are optional.</summary>
    public static string Authorities(CliIo io, string? file, string? path)
    {
        var all = new X509Certificate2Collection();
        try
        {
            if (!string.IsNullOrEmpty(file))
                all.AddRange(AuthorityFiles.ReadFile(io.PathOf(file)));
            if (!string.IsNullOrEmpty(path))
                all.AddRange(AuthorityFiles.ReadPath(io.PathOf(path), skipsOthers: true));
        }
        catch (IOException error)
        {
            throw new FormatException($"Error loading CA: {error.Message}");
        }

        var pem = new StringBuilder();
        foreach (X509Certificate2 authority in all)
        {
            using (authority)
                pem.Append(authority.ExportCertificatePem()).Append('\n');
        }

        return pem.Length > 0 ? pem.ToString() : throw new FormatException($"Error loading CA: {path}: no certificates in it");
    }

    /// <summary>Prefers IPv4, on which agents listen by default.</summary>
    public static async Task<IPEndPoint> ResolveAsync(string what, string host, int port, CancellationToken cancellation)
    {
        // Small images may have no file of hosts.
        if (GoAddress.TryParse(host == "localhost" ? OwnAddresses.Loopback() : host, out IPAddress? ip))
            return new IPEndPoint(ip, port);
        try
        {
            IPAddress[] found = await SystemResolver.ResolveAsync(host, cancellation).ConfigureAwait(false);
            ip = Array.Find(found, static each => each.AddressFamily == AddressFamily.InterNetwork) ?? found.FirstOrDefault();
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            ip = null;
        }

        return new IPEndPoint(ip ?? throw new FormatException($"Failed to resolve {what}: no such host {GoQuote.Quote(host)}"), port);
    }

    /// <summary>Tries to connect. Returns the error, or null.</summary>
    public static async Task<string?> DialAsync(ListenAddress address, TimeProvider time)
    {
        EndPoint target = address.ToEndPoint();
        using var limit = time.Deadline(s_dialTime);
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(target, limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            return error is SocketException ? error.Message : "no answer";
        }
    }
}
