using System.Runtime.InteropServices;

namespace Praetor.Api.Cli;

/// <summary>
/// The commands that cost least when they are killed. They often run in the container of an agent, as its health check, and the kernel
/// would take the larger process if memory runs out.
/// </summary>
internal static partial class ShortCommands
{
    /// <summary>O_WRONLY.</summary>
    private const int ForWriting = 1;

    /// <summary>
    /// The other commands, each with those below it. They serve or run programs, which would inherit the score, or they change a cluster
    /// in many steps.
    /// </summary>
    internal static string[] Others =>
    [
        "agent", "catalog sync", "connect envoy", "connect proxy", "connect redirect-traffic", "evict", "exec", "init", "lock", "migrate",
        "move", "rotate", "snapshot agent", "watch",
    ];

    /// <summary>True for the path of such a command.</summary>
    public static bool Has(string path) => !Array.Exists(Others,
        other => path.StartsWith(other, StringComparison.Ordinal) && (path.Length == other.Length || path[other.Length] == ' '));

    /// <summary>
    /// Asks Linux to kill this process first. That needs no right, and nothing depends on its success. The native binary has mostly done
    /// it already, in short_commands.c.
    /// </summary>
    public static void GiveWay()
    {
        if (!OperatingSystem.IsLinux() || Open("/proc/self/oom_score_adj\0"u8, ForWriting) is not (>= 0 and var file))
            return;
        ReadOnlySpan<byte> highest = "1000"u8;
        _ = Write(file, highest, highest.Length);
        _ = Close(file);
    }

    [LibraryImport("libc", EntryPoint = "open")]
    private static partial int Open(ReadOnlySpan<byte> path, int flags);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);
}
