using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Praetor.Core.Background;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Hosting.Shortages;

/// <summary>
/// Finds a lack of threads or memory that reaches no caller, mainly while an agent starts. The runtime starts threads for its pool, timers,
/// sockets and signals from any thread, and aborts or hangs if it gets none, so those failures are seen when they are thrown. With a full
/// heap, it aborts without an event. Thread-safe.
/// </summary>
internal static unsafe partial class ShortageWatch
{
    /// <summary>A heap that has no room for this is full.</summary>
    private const int ProbeBytes = 1 << 20;

    private const int AbortSignal = 6;

    /// <summary>In <c>struct sigaction</c>, the flags follow the handler and a mask of 128 bytes.</summary>
    private const int FlagsAt = 17, ActionWords = 19;

    /// <summary>SA_RESETHAND: an abort inside the handler ends the process.</summary>
    private const uint OnlyOnce = 0x80000000;

    private static readonly Lock s_lock = new();
    private static bool s_hasAbort;

    /// <summary>Call it once, before the first thread is started.</summary>
    public static void Begin()
    {
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable(Shortage.TraceVariable) is { Length: > 0 })
            return;
        ShortageExit.IsOn = true;
        AppDomain.CurrentDomain.FirstChanceException += OnThrown;
        AppDomain.CurrentDomain.UnhandledException += static (_, thrown) => OnUnhandled(thrown.ExceptionObject as Exception);
        // Unlike the event, this needs no memory. But it is not called for the main thread.
        ExceptionHandling.SetUnhandledExceptionHandler(static failure =>
        {
            OnUnhandled(failure);
            return false;
        });
        _ = new Bait();
    }

    /// <summary>From now on, the caller of a refused thread gets the exception.</summary>
    public static void EndForThreads() => AppDomain.CurrentDomain.FirstChanceException -= OnThrown;

    /// <summary>Call it when the state is loaded. From now on, a full heap and an abort are failures like any other.</summary>
    public static void EndForMemory()
    {
        lock (s_lock)
        {
            ShortageExit.IsOn = false;
            if (s_hasAbort)
                SetAbortHandler(null);
            s_hasAbort = false;
        }
    }

    /// <summary>The runtime aborts next. Its pool still grows after the start, so a refused thread gets the line at any time.</summary>
    private static void OnUnhandled(Exception? failure)
    {
        if (Shortage.KindOf(failure) is { } kind && (ShortageExit.IsOn || kind == ShortageKind.Threads))
            ShortageExit.End(kind);
    }

    private static void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (!Shortage.MayBeOfThread(thrown.Exception) || SpareThread.IsStarting)
            return;
        if (Shortage.StackOf(null) is { } stack && Shortage.StartsThread(stack))
            ShortageExit.End(ShortageKind.Threads);
    }

    /// <summary>Prepares for a full heap once half of it is used. Returns false when there is nothing more to do.</summary>
    private static bool LookAtHeap()
    {
        var heap = new ProcessHeap();
        if (heap.UsedBytes < heap.LimitBytes / 2)
            return ShortageExit.IsOn;
        // The runtime allocates for each throw that is watched. With a full heap, that would throw again without end.
        EndForThreads();
        ShortageExit.PrepareForFullHeap();
        lock (s_lock)
        {
            s_hasAbort = ShortageExit.IsOn;
            if (s_hasAbort)
                SetAbortHandler(&OnAbort);
        }

        return false;
    }

    /// <summary>Null restores the default.</summary>
    private static void SetAbortHandler(delegate* unmanaged<int, void> handler)
    {
        nint* action = stackalloc nint[ActionWords];
        new Span<nint>(action, ActionWords).Clear();
        action[0] = (nint)handler;
        action[FlagsAt] = unchecked((nint)OnlyOnce);
        _ = SetAction(AbortSignal, action, null);
    }

    /// <summary>An abort with room in the heap is a crash, and must look like one.</summary>
    [UnmanagedCallersOnly]
    private static void OnAbort(int signal)
    {
        ShortageExit.AwaitEndByOther();
        try
        {
            GC.KeepAlive(new byte[ProbeBytes]);
        }
        catch (OutOfMemoryException)
        {
            ShortageExit.End(ShortageKind.Memory);
        }

        Abort();
    }

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial int SetAction(int signal, nint* action, nint* before);

    [LibraryImport("libc", EntryPoint = "abort")]
    private static partial void Abort();

    /// <summary>The runtime finalizes a new object without references in the next run of its collector.</summary>
    private sealed class Bait
    {
        ~Bait()
        {
            try
            {
                if (LookAtHeap())
                    _ = new Bait();
            }
            catch (OutOfMemoryException)
            {
                // An exception that leaves a finalizer ends the process.
                GC.ReRegisterForFinalize(this);
            }
        }
    }
}
