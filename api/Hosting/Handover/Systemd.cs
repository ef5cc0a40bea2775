using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Praetor.Api.Hosting.Handover;

/// <summary>Readiness (cli 7.4) and the store of descriptors (mesh 14), as in sd_notify(3) and sd_listen_fds(3).</summary>
/// <param name="environment">Looks up a variable of the process.</param>
internal sealed class Systemd(Func<string, string?> environment)
{
    private const int FirstDescriptor = 3;

    private volatile bool _isReady;

    /// <summary>Sends READY=1. Does nothing outside systemd.</summary>
    public void Ready()
    {
        _isReady = true;
        _ = TryNotify("READY=1"u8, null);
    }

    /// <summary>Gives the start at least 90 s from now, which is systemd's default. They cover the 45 s that a join may take.</summary>
    public void ExtendStart()
    {
        // Later, the message would extend other time-outs.
        if (!_isReady)
            _ = TryNotify("EXTEND_TIMEOUT_USEC=90000000"u8, null);
    }

    /// <summary>False unless the unit has a store. Without one, systemd would close the parcel and report nothing.</summary>
    public bool TryStore(SafeHandle parcel) => Number("FDSTORE") > 0 && TryNotify("FDSTORE=1\nFDNAME=proxies\nFDPOLL=0"u8, parcel);

    /// <summary>Returns the parcel of the last process, and frees its place in the store. Null if there is none. Call it once.</summary>
    public SafeFileHandle? TakeStored()
    {
        int at = Array.IndexOf(environment("LISTEN_FDNAMES")?.Split(':') ?? [], "proxies");
        if (at < 0 || at >= Number("LISTEN_FDS") || Number("LISTEN_PID") != Environment.ProcessId)
            return null;
        _ = TryNotify("FDSTOREREMOVE=1\nFDNAME=proxies"u8, null);
        return new SafeFileHandle(FirstDescriptor + at, ownsHandle: true);
    }

    private int Number(string variable) => int.TryParse(environment(variable), CultureInfo.InvariantCulture, out int number) ? number : 0;

    private bool TryNotify(ReadOnlySpan<byte> text, SafeHandle? attached)
    {
        if (environment("NOTIFY_SOCKET") is not { Length: > 0 } path)
            return false;
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.Connect(new UnixDomainSocketEndPoint(path[0] == '@' ? '\0' + path[1..] : path));
            if (attached is null)
                socket.Send(text);
            else
                Descriptors.Send(socket.SafeHandle, text, [Descriptors.NumberOf(attached)]);
            return true;
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            // The manager does not listen any more. The agent goes on without it.
            return false;
        }
    }
}
