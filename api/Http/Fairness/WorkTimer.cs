using System.Runtime.InteropServices;

namespace Praetor.Api.Http.Fairness;

/// <summary>
/// Adds the processor time of the current thread to a bill, until it is disposed. A timer inside another does nothing. It costs two system calls, and measures only
/// on Linux.
/// </summary>
internal readonly ref partial struct WorkTimer
{
    private const int ThreadClock = 3;

    [ThreadStatic]
    private static bool s_isRunning;

    private readonly RequestBill? _bill;
    private readonly long _startUs;

    public WorkTimer(RequestBill bill)
    {
        if (s_isRunning || !OperatingSystem.IsLinux())
            return;
        s_isRunning = true;
        (_bill, _startUs) = (bill, UsedUs());
    }

    public void Dispose()
    {
        if (_bill is null)
            return;
        s_isRunning = false;
        _bill.AddMeasured(UsedUs() - _startUs);
    }

    /// <summary>The processor time of this thread.</summary>
    public static long UsedUs()
    {
        Span<nint> time = stackalloc nint[2];
        return ReadClock(ThreadClock, time) == 0 ? time[0] * 1_000_000L + time[1] / 1000 : 0;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, Span<nint> secondsAndNanoseconds);
}
