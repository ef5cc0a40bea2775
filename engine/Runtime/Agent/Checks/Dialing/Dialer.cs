using System.Net;
using System.Net.Sockets;
using Praetor.Core.Codec;
using Praetor.Runtime.Outbound;

namespace Praetor.Runtime.Agent.Checks.Dialing;

/// <summary>Connects TCP sockets for checks, to any address of a name. Failures are <see cref="DialException"/>s.</summary>
internal sealed class Dialer(TimeProvider time)
{
    private const int MaxAddresses = 16;

    private readonly AddressRace _race = new(time) { ThrowsFirstFailure = true };

    /// <summary>A port that is tried at 127.0.0.1 if the target refuses it. Optional.</summary>
    public int? PortAlsoOnLoopback { get; init; }

    /// <summary>Connects to "host:port". At the deadline it fails with "i/o timeout".</summary>
    public Task<Socket> ConnectAsync(string address, CancellationToken deadline) => ConnectAsync(HostPort.Parse("tcp", address), deadline);

    /// <summary>Connects to a parsed address.</summary>
    public async Task<Socket> ConnectAsync(HostPort target, CancellationToken deadline)
    {
        var addresses = await ResolveAsync("tcp", target.Host, deadline).ConfigureAwait(false);
        try
        {
            return await _race.ConnectAsync(addresses, (address, lost) => ConnectOneAsync(new(address, target.Port), lost), deadline)
                .ConfigureAwait(false);
        }
        catch (DialException failure) when (failure.Kind == DialFailure.Refused && target.Port == PortAlsoOnLoopback)
        {
            return await ConnectOneAsync(new IPEndPoint(IPAddress.Loopback, target.Port), deadline).ConfigureAwait(false);
        }
    }

    /// <summary>The addresses of a name, at least one.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string network, string host, CancellationToken deadline)
    {
        if (host.Length == 0)
            return [IPAddress.Loopback];
        if (GoAddress.TryParse(host, out var literal))
            return AddressesOf(literal);
        if (GoAddress.Ambiguity(host) is { } reason)
            throw new DialException($"dial {network}: {reason}");
        try
        {
            var addresses = await SystemResolver.ResolveAsync(AsInHostsFile(host), deadline).ConfigureAwait(false);
            if (addresses.Length > 0)
                return addresses.Length <= MaxAddresses ? addresses : addresses[..MaxAddresses];
        }
        catch (OperationCanceledException)
        {
            throw new DialException($"dial {network}: lookup {host}: i/o timeout");
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            var isTransient = error is SocketException { SocketErrorCode: SocketError.TryAgain };
            throw new DialException($"dial {network}: lookup {host}: {(isTransient ? "server misbehaving" : "no such host")}");
        }

        throw new DialException($"dial {network}: lookup {host}: no such host");
    }

    /// <summary>As in Go, the unspecified address of IPv6 means this machine in either family.</summary>
    private static IPAddress[] AddressesOf(IPAddress literal) =>
        literal.Equals(IPAddress.IPv6Any) ? [literal, IPAddress.Any] : [literal.IsIPv4MappedToIPv6 ? literal.MapToIPv4() : literal];

    /// <summary>Go finds a name with a final dot in the hosts file, and the system does not. Other names keep their dot.</summary>
    private static string AsInHostsFile(string host) => host is [.. var name, '.'] && new SystemFiles().ListsHost(name) ? name : host;

    private static async Task<Socket> ConnectOneAsync(IPEndPoint target, CancellationToken deadline)
    {
        Socket? socket = null;
        try
        {
            // This fails on a machine without the family.
            socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(target, deadline).ConfigureAwait(false);
            return socket;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            socket?.Dispose();
            throw error is not SocketException failed ? new DialException($"dial tcp {target}: i/o timeout")
                : new DialException(SocketErrors.Dial("tcp", target.ToString(), failed),
                    failed.SocketErrorCode == SocketError.ConnectionRefused ? DialFailure.Refused : DialFailure.Other);
        }
    }
}
