using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Praetor.Runtime.Telemetry;

/// <summary>
/// The memory and the file handles that this process uses now. On Linux it asks the kernel for just these figures: <see cref="Process"/>
/// would read a file for each thread, and <see cref="Directory"/> would follow the link of each handle. Thread-safe.
/// </summary>
public static partial class ProcessUsage
{
    /// <summary>Begins with the virtual and the resident size, in pages (proc_pid_statm(5)).</summary>
    private const string Sizes = "/proc/self/statm";

    private static readonly bool s_hasProc = OperatingSystem.IsLinux() && File.Exists(Sizes);

    /// <summary>Returns the bytes in memory, and those of the address space.</summary>
    public static (long Resident, long Virtual) MemoryBytes()
    {
        if (!s_hasProc)
        {
            using var process = Process.GetCurrentProcess();
            return (process.WorkingSet64, process.VirtualMemorySize64);
        }

        using SafeFileHandle file = File.OpenHandle(Sizes);
        Span<byte> text = stackalloc byte[128];
        text = text[..RandomAccess.Read(file, text, 0)];
        long all = TakePages(ref text);
        return (TakePages(ref text) * Environment.SystemPageSize, all * Environment.SystemPageSize);
    }

    /// <summary>Returns the number of open handles, with the one that lists them; null where the system does not tell.</summary>
    public static long? OpenHandles()
    {
        const int OwnAndParentFolder = 2;
        nint folder = s_hasProc ? OpenFolder("/proc/self/fd") : 0;
        if (folder == 0)
            return null;
        long entries = 0;
        while (NextEntry(folder) != 0)
            entries++;
        _ = CloseFolder(folder);
        return entries - OwnAndParentFolder;
    }

    private static long TakePages(ref Span<byte> text)
    {
        int end = text.IndexOf((byte)' ');
        long pages = long.Parse(text[..end], CultureInfo.InvariantCulture);
        text = text[(end + 1)..];
        return pages;
    }

    [LibraryImport("libc", EntryPoint = "opendir", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint OpenFolder(string path);

    [LibraryImport("libc", EntryPoint = "readdir")]
    private static partial nint NextEntry(nint folder);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int CloseFolder(nint folder);
}
