using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Praetor.Core.Background;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Hosting.Shortages;

/// <summary>
/// Finds a lack of threads or memory that reaches no caller. The runtime starts threads for its pool, timers, sockets and signals from any
/// thread, and aborts or hangs if it gets none, so those failures are seen when they are thrown. With a full heap, it aborts without an
/// event.
/// </summary>
internal static unsafe partial class ShortageWatch
{
    /// <summary>Outside a start, throws are watched for so many runs of the collector.</summary>
    private const int WatchedCollections = 100;

    /// <summary>A heap that has no room for this is full.</summary>
    private const int ProbeBytes = 1 << 20;

    private const int AbortSignal = 6;

    /// <summary>In <c>struct sigaction</c>, the flags follow the handler and a mask of 128 bytes.</summary>
    private const int FlagsAt = 17, ActionWords = 19;

    /// <summary>SA_RESETHAND: an abort inside the handler ends the process.</summary>
    private const uint OnlyOnce = 0x80000000;

    private static volatile bool s_needsAllThreads;

    /// <summary>
    /// True while any refused thread but a <see cref="SpareThread"/> ends the process at once. Otherwise its caller gets the exception.
    /// </summary>
    public static bool NeedsAllThreads
    {
        get => s_needsAllThreads;
        set => s_needsAllThreads = value;
    }

    /// <summary>Call it once, before the first thread is started.</summary>
    public static void Begin()
    {
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable(Shortage.TraceVariable) is { Length: > 0 })
            return;
        ShortageExit.IsOn = true;
        AppDomain.CurrentDomain.FirstChanceException += OnThrown;
        AppDomain.CurrentDomain.UnhandledException += static (_, thrown) => ShortageExit.EndIfShort(thrown.ExceptionObject as Exception);
        // Unlike the event, this needs no memory. But it is not called for the main thread.
        ExceptionHandling.SetUnhandledExceptionHandler(static failure =>
        {
            ShortageExit.EndIfShort(failure);
            return false;
        });
        _ = new Bait();
    }

    private static void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (!Shortage.MayBeOfThread(thrown.Exception) || SpareThread.IsStarting || Shortage.StackOf(null) is not { } stack)
            return;
        if (Shortage.StartsThread(stack) && (NeedsAllThreads || BreaksRuntime(stack)))
            ShortageExit.End(ShortageKind.Threads);
    }

    /// <summary>True where the runtime would print the stack and abort, or would never open a socket again.</summary>
    private static bool BreaksRuntime(string stack) => stack.Contains("CreateGateThread", StringComparison.Ordinal)
        || stack.Contains("SocketAsyncEngine.EventLoop", StringComparison.Ordinal)
        || stack.Contains("SocketAsyncEngine..ctor", StringComparison.Ordinal);

    /// <summary>Returns false when there is nothing more to do.</summary>
    private static bool LookAtHeap()
    {
        var heap = new ProcessHeap();
        bool hasRoom = heap.UsedBytes < heap.LimitBytes / 2;
        // The runtime allocates for each throw that is watched. With a full heap, that would throw again without end.
        if (!hasRoom || (!NeedsAllThreads && GC.CollectionCount(0) > WatchedCollections))
            AppDomain.CurrentDomain.FirstChanceException -= OnThrown;
        if (hasRoom)
            return true;
        TakeAbort();
        ShortageExit.PrepareForFullHeap();
        return false;
    }

    /// <summary>Leaves the signal to another handler, if it has one.</summary>
    private static void TakeAbort()
    {
        nint* action = stackalloc nint[ActionWords];
        if (SetAction(AbortSignal, null, action) != 0 || action[0] != 0)
            return;
        new Span<nint>(action, ActionWords).Clear();
        action[0] = (nint)(delegate* unmanaged<int, void>)&OnAbort;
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
