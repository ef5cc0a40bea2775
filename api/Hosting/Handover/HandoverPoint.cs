using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Hosting.Handover;

/// <summary>
/// Where the next process asks for the parcel: a Unix socket with an abstract name. That leaves no file behind, and belongs to one
/// network namespace as the ports do. Such a name has no permissions, so each side checks the user of the other.
/// </summary>
internal static class HandoverPoint
{
    /// <exception cref="SocketException">The name is taken.</exception>
    public static Socket Open(byte[] owner)
    {
        Socket point = BoundSocket.Open(AddressOf(owner), SocketType.Stream);
        try
        {
            point.Listen();
            return point;
        }
        catch
        {
            point.Dispose();
            throw;
        }
    }

    /// <summary>Waits for a process of this user. Null after the cancellation.</summary>
    public static async Task<Socket?> AcceptAsync(Socket point, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                Socket next = await point.AcceptAsync(cancellation).ConfigureAwait(false);
                if (Descriptors.LeadsToSameUser(next))
                    return next;
                next.Dispose();
            }
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException)
        {
            return null;
        }
    }

    /// <summary>False if the process that asked has gone.</summary>
    public static bool TryGive(Socket next, SafeHandle parcel)
    {
        try
        {
            Descriptors.Send(next.SafeHandle, "p"u8, [Descriptors.NumberOf(parcel)]);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Returns the parcel. An agent gives it when its other parts have stopped. Null if there is none.</summary>
    public static async Task<SafeFileHandle?> AskAsync(byte[] owner, CancellationToken cancellation)
    {
        using Socket asking = NewSocket();
        byte[] text = new byte[1];
        try
        {
            // This returns at once, unless the backlog is full. A refused ConnectAsync formats a stack trace, whose tables keep 1.4 MB.
            asking.SendTimeout = 1000;
            asking.Connect(AddressOf(owner));
            if (!Descriptors.LeadsToSameUser(asking))
                return null;
            await asking.ReceiveAsync(text, SocketFlags.Peek, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException)
        {
            return null;
        }

        return Descriptors.Receive(asking.SafeHandle, text) is [int parcel] ? new SafeFileHandle(parcel, ownsHandle: true) : null;
    }

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static UnixDomainSocketEndPoint AddressOf(byte[] owner) => new("\0praetor-handover-" + Convert.ToHexStringLower(owner));
}
