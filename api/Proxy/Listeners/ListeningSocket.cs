using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>Binds the address of a listener.</summary>
internal static class ListeningSocket
{
    /// <summary>ENXIO, with which Linux refuses to open a socket as a file.</summary>
    private const int NoSuchDevice = 6;

    /// <summary>IP_FREEBIND of Linux, for sockets of both families.</summary>
    private const int FreeBind = 15;

    /// <summary>Takes the socket of a listener from those of the last process. Null if there is none.</summary>
    public static Socket? Inherit(PlanListener plan, List<Socket> inherited)
    {
        bool isUnix = plan.SocketPath.Length > 0;
        lock (inherited)
        {
            EndPoint place = PlaceOf(plan);
            int at = inherited.FindIndex(each => isUnix ? $"{each.LocalEndPoint}" == plan.SocketPath : place.Equals(each.LocalEndPoint));
            // A directory below /run may have been emptied between the two processes.
            if (at < 0 || (isUnix && !File.Exists(plan.SocketPath)))
                return null;
            Socket found = inherited[at];
            inherited.RemoveAt(at);
            UnsentBytes.Limit(found, UnsentBytes.OfProxy);
            return found;
        }
    }

    /// <summary>Closes a socket that goes on in another process. During an accept, the runtime would shut it down for both.</summary>
    [SuppressMessage("Usage", "CA1816", Justification = "Disposing or finalizing a Unix socket deletes its file.")]
    public static void Forget(Socket socket)
    {
        if (socket.AddressFamily == AddressFamily.Unix)
        {
            GC.SuppressFinalize(socket);
            socket.SafeHandle.Dispose();
        }
        else
        {
            socket.Dispose();
        }
    }

    /// <summary>Removes the file of a closed Unix socket. The runtime does so only for one that it has bound.</summary>
    public static void RemoveFile(PlanListener plan)
    {
        try
        {
            if (plan.SocketPath.Length > 0 && IsSocketFile(plan.SocketPath) && IsAbandoned(PlaceOf(plan)))
                File.Delete(plan.SocketPath);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The file stays, and a bind reports that the address is in use.
        }
    }

    public static Socket Open(PlanListener plan, ILogger log)
    {
        bool isUnix = plan.SocketPath.Length > 0;
        RemoveFile(plan);
        // A machine may lack one of the two loopback addresses, and that is no fault.
        Action<Socket>? prepare = plan.SecondAddress.Length > 0 && OperatingSystem.IsLinux()
            ? static socket => socket.SetRawSocketOption((int)SocketOptionLevel.IP, FreeBind, BitConverter.GetBytes(1))
            : null;
        Socket socket = BoundSocket.Open(PlaceOf(plan), SocketType.Stream, prepare, isLikeEnvoy: true);
        try
        {
            if (isUnix)
                new UnixSocketFile("", "", plan.SocketMode).Apply(plan.SocketPath, log);
            UnsentBytes.Limit(socket, UnsentBytes.OfProxy);
            socket.Listen();
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static EndPoint PlaceOf(PlanListener plan) => plan.SocketPath.Length > 0 ? new UnixDomainSocketEndPoint(plan.SocketPath)
        : new IPEndPoint(plan.Address == "localhost" ? IPAddress.Loopback : GoAddress.Parse(plan.Address), plan.Port);

    /// <summary>A registration chooses the path, so it must not make the proxy delete any other file.</summary>
    private static bool IsSocketFile(string path)
    {
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (IOException error)
        {
            return error.HResult == NoSuchDevice;
        }
    }

    /// <summary>True if the process that listened there has ended without removing the file.</summary>
    private static bool IsAbandoned(EndPoint place)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            probe.Connect(place);
            return false;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode == SocketError.ConnectionRefused;
        }
    }
}
