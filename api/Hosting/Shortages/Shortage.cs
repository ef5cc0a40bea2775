using System.ComponentModel;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Hosting.Shortages;

/// <summary>What a process can lack.</summary>
internal enum ShortageKind
{
    Threads,
    Memory,
}

/// <summary>Recognises a lack of threads or memory, and words it as one line that names the limit and the remedy.</summary>
internal static class Shortage
{
    /// <summary>With this variable, failures show their stack in place of one line.</summary>
    public const string TraceVariable = "PRAETOR_STACK_TRACE";

    private const string HeapVariable = "DOTNET_GCHeapHardLimit";

    /// <summary>EAGAIN of Linux. The runtime throws it if it gets no thread for signals.</summary>
    private const int TryAgain = 11;

    [ThreadStatic]
    private static bool s_readsStack;

    /// <summary>Returns what a failure or one of its causes lacks; null for other failures. It works with a full heap.</summary>
    public static ShortageKind? KindOf(Exception? failure)
    {
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (MayBeOfThread(cause) && StackOf(cause) is { } stack && StartsThread(stack))
                return ShortageKind.Threads;
            if (cause is OutOfMemoryException)
                return ShortageKind.Memory;
        }

        return null;
    }

    /// <summary>Returns the line for this process.</summary>
    public static string Describe(ShortageKind kind) => kind == ShortageKind.Threads
        ? OfThreads(new ProcessLimits())
        : OfMemory(new ProcessLimits(), new ProcessHeap().LimitBytes, Environment.GetEnvironmentVariable(HeapVariable));

    /// <summary>Returns the stack of a failure, or else the present one; null without the memory for it.</summary>
    public static string? StackOf(Exception? failure)
    {
        // A throw in here is watched like any other.
        if (s_readsStack)
            return null;
        s_readsStack = true;
        try
        {
            return failure is null ? Environment.StackTrace : failure.StackTrace;
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
        finally
        {
            s_readsStack = false;
        }
    }

    /// <summary>True for the exceptions with which the runtime reports a refused thread.</summary>
    public static bool MayBeOfThread(Exception failure) => failure is OutOfMemoryException or ThreadStartException
        or Win32Exception { NativeErrorCode: TryAgain } or IOException { HResult: TryAgain };

    /// <summary>Only the stack of such an exception tells a refused thread from a full heap or a locked file.</summary>
    public static bool StartsThread(string stack) => stack.Contains("System.Threading.Thread.StartCore", StringComparison.Ordinal)
        || stack.Contains("PosixSignalRegistration.Initialize", StringComparison.Ordinal)
        || stack.Contains("ConsolePal.EnsureInitializedCore", StringComparison.Ordinal);

    /// <summary>The line for a refused thread.</summary>
    public static string OfThreads(ProcessLimits limits)
    {
        const string Refused = "cannot start a thread";
        if (limits.ReachedOfGroup() is { } ofGroup)
        {
            return $"{Refused}: the cgroup's limit of {ofGroup} threads and processes (pids.max) is reached. "
                + "Raise it, with --pids-limit of Docker or TasksMax of systemd";
        }

        if (limits.ReachedOfUser() is { } ofUser)
        {
            return $"{Refused}: the user's limit of {ofUser} threads and processes (RLIMIT_NPROC) is reached. "
                + "Raise it, with ulimit -u, --ulimit nproc of Docker or LimitNPROC of systemd";
        }

        return $"{Refused}: the system refuses it. Raise the limit of the pod or of a cgroup above this one (pids.max), "
            + "that of the host (kernel.threads-max, kernel.pid_max), or that of the address space (ulimit -v)";
    }

    /// <summary>The line for a full heap.</summary>
    /// <param name="limits">Those of the process.</param>
    /// <param name="heapBytes">The limit of the heap.</param>
    /// <param name="heapSetting">The variable that sets that limit; null without it.</param>
    public static string OfMemory(ProcessLimits limits, long heapBytes, string? heapSetting)
    {
        string full = $"out of memory: the heap may use {heapBytes >> 20} MiB";
        if (heapSetting is { Length: > 0 })
            return $"{full}, as {HeapVariable} says. Raise or unset that variable";
        if (limits.MemoryOfGroup() is { } ofGroup && ofGroup >= heapBytes)
        {
            return $"{full}, under the cgroup's limit of {ofGroup >> 20} MiB. "
                + "Raise that limit, with --memory of Docker, limits.memory of Kubernetes or MemoryMax of systemd";
        }

        return $"{full}, which follows from the memory of the host. Give the host more memory";
    }
}
