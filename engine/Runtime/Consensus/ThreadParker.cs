using System.Runtime.InteropServices;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Lets one thread sleep until another wakes it. An early wake-up is remembered, and several count as one. On Linux it uses futex(2).
/// Waking costs one system call if the thread sleeps, and none if it does not. A monitor needs three calls and up to three thread switches.
/// </summary>
internal sealed unsafe partial class ThreadParker
{
    private const int Awake = 0;
    private const int Woken = 1;
    private const int Asleep = -1;

    private const int FutexWaitPrivate = 128;
    private const int FutexWakePrivate = 129;

    /// <summary>System call number of futex(2); 0 if it does not exist or is unknown.</summary>
    private static readonly long s_futex = !OperatingSystem.IsLinux() ? 0 : RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 202,
        Architecture.Arm64 => 98,
        _ => 0,
    };

    // Pinned, and alone in its cache lines.
    private readonly int[] _words = GC.AllocateArray<int>(32, pinned: true);

    /// <summary>True if the thread sleeps, and no wake-up is under way.</summary>
    public bool IsAsleep => Volatile.Read(ref State) == Asleep;

    private ref int State => ref _words[16];

    /// <summary>
    /// Sleeps until woken or for a number of milliseconds; <see cref="Timeout.Infinite"/> sets no limit. May return early. Call only on the
    /// owning thread.
    /// </summary>
    /// <returns>False if the time has passed without a wake-up.</returns>
    public bool Park(int milliseconds = Timeout.Infinite)
    {
        if (s_futex == 0)
            ParkOnMonitor(milliseconds);
        else if (Interlocked.CompareExchange(ref State, Asleep, Awake) != Woken)
        {
            var timeout = new TimeSpec { Seconds = milliseconds / 1000, Nanoseconds = milliseconds % 1000 * 1_000_000L };
            fixed (int* word = &State)
                Call(s_futex, word, FutexWaitPrivate, Asleep, milliseconds < 0 ? null : &timeout, null, 0);
        }

        return Interlocked.Exchange(ref State, Awake) == Woken;
    }

    /// <summary>Wakes the thread, or ends its next sleep at once. Any thread.</summary>
    public void Unpark()
    {
        if (Interlocked.Exchange(ref State, Woken) != Asleep)
            return;
        if (s_futex == 0)
        {
            lock (_words)
                Monitor.Pulse(_words);
            return;
        }

        fixed (int* word = &State)
            Call(s_futex, word, FutexWakePrivate, 1, null, null, 0);
    }

    private void ParkOnMonitor(int milliseconds)
    {
        // The waking thread pulses under the same lock, so no wake-up is missed between the check and the wait.
        lock (_words)
        {
            if (Interlocked.CompareExchange(ref State, Asleep, Awake) != Woken)
                Monitor.Wait(_words, milliseconds);
        }
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long Call(long number, int* word, long operation, long value, TimeSpec* timeout, int* second, long third);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
