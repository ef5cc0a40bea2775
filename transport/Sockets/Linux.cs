using System.Net;
using System.Runtime.InteropServices;

namespace Praetor.Transport.Sockets;

/// <summary>The system calls of the event loops. Values are those of Linux on x64 and arm64.</summary>
internal static unsafe partial class Linux
{
    public const int Interrupted = 4, WouldBlock = 11, BrokenPipe = 32, Cancelled = 125;
    public const int CloseOnExec = 0x80000, NonBlocking = 0x800;
    public const int DontWait = 0x40, NoSignal = 0x4000;
    public const uint Readable = 1, Urgent = 2, Writable = 4, Failed = 8, HungUp = 0x10, PeerClosed = 0x2000, EdgeTriggered = 1u << 31;

    private const int Add = 1, Delete = 2, InProgress = 115;

    /// <summary>Size of struct epoll_event, which is packed on x86 only. Its last eight bytes are the caller's.</summary>
    public static int EventBytes => RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 12 : 16;

    /// <summary>
    /// Follows a failed receive or send at once. Those calls do not save the error, because that costs each success, too.
    /// </summary>
    public static bool WouldHaveBlocked() => Marshal.GetLastSystemError() == WouldBlock;

    /// <summary>Adds a descriptor to an epoll set; false if the kernel refuses.</summary>
    public static bool TryWatch(int epoll, int descriptor, uint events, long data)
    {
        byte* wanted = stackalloc byte[16];
        *(uint*)wanted = events;
        *(long*)(wanted + EventBytes - sizeof(long)) = data;
        return EpollControl(epoll, Add, descriptor, wanted) == 0;
    }

    public static void Unwatch(int epoll, int descriptor) => _ = EpollControl(epoll, Delete, descriptor, null);

    /// <summary>For a socket that does not block; false if the kernel refuses at once.</summary>
    public static bool TryBeginConnect(SafeHandle socket, SocketAddress to) =>
        Connect(socket, to.Buffer.Span, to.Size) == 0 || Marshal.GetLastPInvokeError() == InProgress;

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    public static partial int EpollCreate(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    public static partial int EpollWait(int epoll, byte* events, int count, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventDescriptor(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write")]
    public static partial int AddToEvent(int descriptor, ulong value);

    [LibraryImport("libc", EntryPoint = "close")]
    public static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "recv")]
    public static partial nint Receive(SafeHandle socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "send")]
    public static partial nint Send(SafeHandle socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "sendmsg")]
    public static partial nint Send(SafeHandle socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int EpollControl(int epoll, int operation, int descriptor, byte* wanted);

    [LibraryImport("libc", EntryPoint = "connect", SetLastError = true)]
    private static partial int Connect(SafeHandle socket, ReadOnlySpan<byte> address, int length);

    /// <summary>struct msghdr. Each part is an address and a length.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Message
    {
        public nint Name;
        public int NameLength;
        public nint* Parts;
        public nint PartCount;
        public nint Control;
        public nint ControlLength;
        public int Flags;
    }
}
