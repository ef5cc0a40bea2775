using System.Runtime.InteropServices;
using System.Text;

namespace Praetor.Api.Hosting.Shortages;

/// <summary>
/// Ends the process at once, with the line of a <see cref="Shortage"/> on standard error. An orderly stop needs threads and memory itself,
/// and so do the streams of the console. Only for Linux. Thread-safe.
/// </summary>
internal static partial class ShortageExit
{
    private const int StandardError = 2;

    /// <summary>Longer than the log waits for its readers.</summary>
    private const uint PatienceSeconds = 6;

    private static volatile Line? s_ofMemory;
    private static bool s_isEnding;

    [ThreadStatic]
    private static bool s_endsHere;

    /// <summary>True while <see cref="ShortageWatch"/> watches a start. A running agent stops in order, as for any other failure.</summary>
    public static bool IsOn { get; set; }

    /// <summary>Gets the line first, and does what of a stop is worth trying. It may fail.</summary>
    public static Action<string>? CleanUp { get; set; }

    /// <summary>Ends the process if a failure is a lack of threads or memory.</summary>
    public static void EndIfShort(Exception? failure)
    {
        if (IsOn && Shortage.KindOf(failure) is { } kind)
            End(kind);
    }

    /// <summary>Words the line for a full heap while there is room for that.</summary>
    public static void PrepareForFullHeap() => s_ofMemory = new Line(Shortage.Describe(ShortageKind.Memory));

    /// <summary>Returns only to a thread that is ending the process already, and has failed again.</summary>
    public static void End(ShortageKind kind)
    {
        if (s_endsHere)
            return;
        bool isFirst = !Interlocked.Exchange(ref s_isEnding, true);
        if (!isFirst)
            AwaitEndByOther();
        s_endsHere = true;
        ReadOnlySpan<byte> bytes = "Error: out of memory. Raise the limit of this process\n"u8;
        try
        {
            Line line = (kind == ShortageKind.Memory ? s_ofMemory : null) ?? new Line(Shortage.Describe(kind));
            bytes = line.Bytes;
            if (isFirst)
                CleanUp?.Invoke(line.Text);
        }
        catch (Exception)
        {
            // The line below is all that can still be done.
        }

        _ = Write(StandardError, bytes, bytes.Length);
        Exit(1);
    }

    /// <summary>
    /// Waits if another thread is ending the process, so that there is one line. The wait is limited, because that thread may need a lock
    /// of this one.
    /// </summary>
    public static void AwaitEndByOther()
    {
        uint seconds = Volatile.Read(ref s_isEnding) && !s_endsHere ? PatienceSeconds : 0;
        while (seconds > 0)
            seconds = Sleep(seconds);
    }

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "sleep")]
    private static partial uint Sleep(uint seconds);

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);

    private sealed class Line(string text)
    {
        public string Text { get; } = text;

        public byte[] Bytes { get; } = Encoding.UTF8.GetBytes($"Error: {text}\n");
    }
}
