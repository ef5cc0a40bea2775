using System.Net;
using System.Net.Sockets;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Outbound;

/// <summary>
/// Gives hosts to the resolver of the system, except those that it would misread (<see cref="GoAddress.Ambiguity"/>). Every lookup of the
/// product passes here, because .NET would make it on a thread of the shared pool.
/// </summary>
public static class SystemResolver
{
    /// <summary>Each of the two wide lanes may take this part of the tasks that the process is allowed.</summary>
    private const int ShareOfTasks = 8;

    /// <summary>The lookups of this process.</summary>
    public static NameLookups Lookups { get; } = Create(new SystemFiles());

    /// <summary>Chooses among the addresses of a name, in real time.</summary>
    public static AddressRace Race { get; } = new(TimeProvider.System);

    /// <summary>Returns the addresses of a host. One that is an address never waits.</summary>
    /// <exception cref="SocketException">It has none.</exception>
    public static Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        AddressOf(host) is { } address ? Task.FromResult<IPAddress[]>([address]) : Lookups.ResolveAsync(host, cancellation);

    /// <summary>Returns the address that a host is; null for a name.</summary>
    /// <exception cref="SocketException">The host would be misread.</exception>
    public static IPAddress? AddressOf(string host)
    {
        if (GoAddress.TryParse(host, out IPAddress? address))
            return address;
        return GoAddress.Ambiguity(host) is { } reason ? throw new SocketException((int)SocketError.HostNotFound, reason) : null;
    }

    /// <summary>Connects by TCP or UDP to the first address of a host that accepts. An address may be in brackets.</summary>
    /// <exception cref="SocketException">None does.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, SocketType type, CancellationToken cancellation)
    {
        IPAddress[] addresses = await ResolveAsync(host.Trim('[', ']'), cancellation).ConfigureAwait(false);
        return await Race.ConnectAsync(addresses, (address, lost) => ConnectAsync(address, port, type, lost), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Connects to one address.</summary>
    /// <exception cref="SocketException">It does not accept.</exception>
    public static async Task<Socket> ConnectAsync(IPAddress address, int port, SocketType type, CancellationToken cancellation)
    {
        var target = new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
        var socket = new Socket(target.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        try
        {
            if (type == SocketType.Stream)
                socket.NoDelay = true;
            UnsentBytes.Limit(socket);
            await socket.ConnectAsync(target, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

#pragma warning disable RS0030 // The one place that gives host names to .NET.
    private static IPAddress[] LookUp(string name) =>
        ReservedNames.Includes(name) ? ReservedNames.LookUp(name) : Dns.GetHostAddresses(name);
#pragma warning restore RS0030

    private static NameLookups Create(SystemFiles files)
    {
        int threads = Math.Clamp(files.MaxTasks() / ShareOfTasks, 1, HostShape.Current.LookupThreads);
        return new NameLookups(LookUp, files.ListsHost, threads, TimeProvider.System);
    }
}
