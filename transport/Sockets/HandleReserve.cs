using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Numerics;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;

namespace Praetor.Transport.Sockets;

/// <summary>
/// Keeps file handles free for the log, snapshots and outgoing calls. When few are left, new connections are closed at once. The kernel
/// always assigns the lowest free number. The number of an accepted socket therefore shows how many handles are open, and nothing needs to
/// be counted. Thread-safe.
/// </summary>
public static partial class HandleReserve
{
    private const int LinuxOpenFiles = 7;

    private static readonly DutyState s_shortage = DutyState.Lapsing("open files");
    private static readonly long s_limit = LimitOfProcess();
    private static readonly long s_bound = BoundOf(s_limit);

    /// <summary>While other connections are being closed, new ones may use a quarter of the reserve.</summary>
    private static readonly long s_boundDuringRelease = s_bound + (s_limit - s_bound) / 4;

    private static readonly ConcurrentDictionary<object, Func<Task?>> s_holders = new();
    private static long s_refused;

    /// <summary>Number of connections that were closed because few handles were left.</summary>
    public static long Refused => Volatile.Read(ref s_refused);

    /// <summary>Adds a server that can close connections when few handles are left.</summary>
    /// <param name="holder">The server.</param>
    /// <param name="release">Begins to close them, and returns a task for their end; null if it has none to close.</param>
    public static void AddHolder(object holder, Func<Task?> release) => s_holders[holder] = release;

    /// <summary>Undoes <see cref="AddHolder"/>.</summary>
    public static void RemoveHolder(object holder) => s_holders.TryRemove(holder, out _);

    /// <summary>True if an accepted connection must be closed at once. Logs the 1st, 2nd, 4th, 8th ... time.</summary>
    /// <param name="accepted">Socket of the connection; without one the connection may stay.</param>
    /// <param name="log">Log of the caller.</param>
    public static bool Refuses(Socket? accepted, ILogger log) => Refuses(accepted, log, out _);

    /// <summary>The same. If handles are about to be free, <paramref name="release"/> completes when they are.</summary>
    internal static bool Refuses(Socket? accepted, ILogger log, out Task? release)
    {
        release = null;
        long handle = accepted?.SafeHandle.DangerousGetHandle() ?? 0;
        if (handle < s_bound)
            return false;
        foreach ((_, Func<Task?> begin) in s_holders)
            release = begin() ?? release;
        if (release is not null && handle < s_boundDuringRelease)
            return false;
        long count = Interlocked.Increment(ref s_refused);
        s_shortage.Set("connections are closed at once, because the limit of open files is nearly reached");
        if (BitOperations.IsPow2(count))
            SocketLog.FewHandlesLeft(log, s_bound, count);
        return true;
    }

    /// <summary>Number of handles that connections may use: three quarters of the limit, or all but 1,024 if that is more.</summary>
    internal static long BoundOf(long limit) => limit - Math.Min(limit / 4, 1024);

    /// <summary>Returns the soft limit as it is now; <see cref="int.MaxValue"/> where the system does not tell, or sets none.</summary>
    public static long LimitOfProcess() =>
        OperatingSystem.IsLinux() && GetLimit(LinuxOpenFiles, out Limit limit) == 0 && limit.Current <= int.MaxValue ? (long)limit.Current : int.MaxValue;

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private struct Limit
    {
        public nuint Current;
        public nuint Maximum;
    }
}
