using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Praetor.Transport.Sockets;

/// <summary>Distinguishes a client that has gone from one that has only stopped sending. No state.</summary>
public static unsafe partial class SocketHangUp
{
    /// <summary>POLLERR and POLLHUP: reset, or closed by both sides. The kernel reports them unasked.</summary>
    private const short Gone = 0x08 | 0x10;

    /// <summary>True if nothing can be sent on the socket any more. Never waits.</summary>
    public static bool HasOccurred(Socket socket) =>
        OperatingSystem.IsWindows() ? socket.Poll(0, SelectMode.SelectError) : Has(socket, Gone);

    /// <summary>True if the client has closed its sending side. Only Linux tells that behind unread bytes. Never waits.</summary>
    public static bool HasEndedSending(Socket socket)
    {
        try
        {
            return OperatingSystem.IsLinux()
                ? Has(socket, (short)Linux.PeerClosed)
                : socket.Available == 0 && socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return true;
        }
    }

    /// <summary>True if a receive would not wait. Not on Windows.</summary>
    internal static bool IsReadable(Socket socket) => Has(socket, (short)Linux.Readable | Gone);

    private static bool Has(Socket socket, short events)
    {
        SafeSocketHandle handle = socket.SafeHandle;
        bool isHeld = false;
        try
        {
            handle.DangerousAddRef(ref isHeld);
            var asked = new PollDescriptor { Socket = (int)handle.DangerousGetHandle(), Asked = (short)(events & ~Gone) };
            return Poll(&asked, 1, 0) > 0 && (asked.Found & events) != 0;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
        finally
        {
            if (isHeld)
                handle.DangerousRelease();
        }
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(PollDescriptor* descriptors, nuint count, int timeoutMs);

    /// <summary>struct pollfd.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct PollDescriptor
    {
        public int Socket;
        public short Asked;
        public short Found;
    }
}
