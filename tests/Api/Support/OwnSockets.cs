using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Praetor.Tests.Support;

/// <summary>
/// Looks at the sockets of this process. A second bind cannot prove that one is closed: another test may have taken its port, and a
/// starting child process holds a copy of each socket until its exec.
/// </summary>
internal static partial class OwnSockets
{
    // SOL_SOCKET, SO_TYPE and SO_ACCEPTCONN of Linux.
    private const int SocketLevel = 1, TypeOption = 3, ListensOption = 30;

    /// <summary>Counts the UDP sockets and TCP listeners at an IPv4 address.</summary>
    public static int ListeningAt(IPAddress address)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux only");
        return Directory.GetFileSystemEntries("/proc/self/fd")
            .Select(static path => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture))
            .Count(handle => Listens(handle) && IsAt(handle, address));
    }

    private static bool Listens(int handle) => Option(handle, TypeOption) == (int)SocketType.Dgram || Option(handle, ListensOption) == 1;

    private static bool IsAt(int handle, IPAddress address)
    {
        // In sockaddr_in, the address follows the family and the port.
        Span<byte> name = stackalloc byte[16];
        int length = name.Length;
        return GetName(handle, name, ref length) == 0 && name[4..8].SequenceEqual(address.GetAddressBytes());
    }

    private static int Option(int handle, int option)
    {
        int length = sizeof(int);
        return GetOption(handle, SocketLevel, option, out int value, ref length) == 0 ? value : -1;
    }

    [LibraryImport("libc", EntryPoint = "getsockname")]
    private static partial int GetName(int handle, Span<byte> name, ref int length);

    [LibraryImport("libc", EntryPoint = "getsockopt")]
    private static partial int GetOption(int handle, int level, int option, out int value, ref int length);
}
