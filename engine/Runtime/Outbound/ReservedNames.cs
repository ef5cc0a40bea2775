using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Praetor.Runtime.Outbound;

/// <summary>
/// Looks up names under <c>invalid</c> and <c>localhost</c> with the C library of Linux. .NET answers those itself (RFC 6761): it ignores
/// the hosts file for the first domain, and invents a loopback address in the second.
/// </summary>
internal static unsafe partial class ReservedNames
{
    private const int StreamSocket = 1;
    private const int TryAgain = -3;

    /// <summary>True for a name that .NET would not leave to the system.</summary>
    public static bool Includes(string name) => OperatingSystem.IsLinux()
        && name.TrimEnd('.').ToLowerInvariant().Split('.') is [.., "invalid"] or [_, .., "localhost"];

    /// <summary>Returns the addresses of a name. It blocks.</summary>
    /// <exception cref="SocketException">It has none.</exception>
    public static IPAddress[] LookUp(string name)
    {
        var hints = new AddressInfo { SocketType = StreamSocket };
        int error = GetAddressInfo(name, service: null, &hints, out AddressInfo* first);
        if (error != 0)
            throw new SocketException((int)(error == TryAgain ? SocketError.TryAgain : SocketError.HostNotFound));
        try
        {
            List<IPAddress> addresses = [];
            for (AddressInfo* each = first; each is not null; each = each->Next)
                addresses.Add(AddressOf(new ReadOnlySpan<byte>(each->Address, each->AddressBytes)));
            return [.. addresses];
        }
        finally
        {
            FreeAddressInfo(first);
        }
    }

    /// <summary>A <see cref="SocketAddress"/> has the layout of the system, so its bytes can be copied.</summary>
    private static IPAddress AddressOf(ReadOnlySpan<byte> native)
    {
        var address = new SocketAddress(AddressFamily.InterNetwork, native.Length);
        native.CopyTo(address.Buffer.Span);
        return ((IPEndPoint)new IPEndPoint(IPAddress.Any, 0).Create(address)).Address;
    }

    [LibraryImport("libc", EntryPoint = "getaddrinfo", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetAddressInfo(string name, string? service, AddressInfo* hints, out AddressInfo* first);

    [LibraryImport("libc", EntryPoint = "freeaddrinfo")]
    private static partial void FreeAddressInfo(AddressInfo* first);

    /// <summary>The <c>addrinfo</c> of Linux.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct AddressInfo
    {
        public int Flags;
        public int Family;
        public int SocketType;
        public int Protocol;
        public int AddressBytes;
        public byte* Address;
        public byte* CanonicalName;
        public AddressInfo* Next;
    }
}
