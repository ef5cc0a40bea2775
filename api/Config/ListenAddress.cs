using System.Net;
using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Config;

/// <summary>Where a listener binds: a TCP endpoint or a unix socket.</summary>
/// <param name="EndPoint">Address and port; null for a socket.</param>
/// <param name="SocketPath">Path of the unix socket; null for TCP.</param>
public sealed record ListenAddress(IPEndPoint? EndPoint, string? SocketPath)
{
    /// <summary>The network as Go names it.</summary>
    public string Network => EndPoint is null ? "unix" : "tcp";

    /// <summary>Returns the listeners of one port to bind. A wildcard takes both families, and so leaves no other address.</summary>
    public static List<ListenAddress> ToBind(List<ListenAddress> given)
    {
        ListenAddress? wildcard = given.Find(static each => BoundSocket.IsWildcard(each.EndPoint?.Address));
        return [.. given.Where(each => wildcard is null || each.EndPoint is null || each == wildcard).Distinct()];
    }

    /// <summary>The end point to bind or to dial.</summary>
    public EndPoint ToEndPoint() => SocketPath is null ? EndPoint! : new UnixDomainSocketEndPoint(SocketPath);

    /// <summary>host:port or path.</summary>
    public override string ToString() => EndPoint?.ToString() ?? SocketPath!;

    /// <summary>As DebugConfig shows it: tcp://host:port or unix://path.</summary>
    public string ToUri(string scheme = "tcp") => EndPoint is null ? $"unix://{SocketPath}" : $"{scheme}://{EndPoint}";
}
