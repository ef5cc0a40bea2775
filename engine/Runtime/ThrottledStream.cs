using System.Diagnostics;
using Praetor.Core;

namespace Praetor.Runtime;

/// <summary>
/// Sleeps as long as it worked, so a snapshot uses at most half a core and requests are served meanwhile. It blocks, so do not use it on a
/// pool thread.
/// </summary>
/// <param name="inner">Receives the bytes; stays open.</param>
/// <param name="cancellation">Ends writing with an <see cref="OperationCanceledException"/>.</param>
internal sealed class ThrottledStream(Stream inner, CancellationToken cancellation) : SequentialStream
{
    /// <summary>Time to work before each pause.</summary>
    private static readonly TimeSpan s_stretch = TimeSpan.FromMilliseconds(3);

    /// <summary>Longest pause. Waiting for the output is no work, so longer times need no longer pause.</summary>
    private static readonly TimeSpan s_longestRest = TimeSpan.FromMilliseconds(10);

    private long _begun = Stopwatch.GetTimestamp();

    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        cancellation.ThrowIfCancellationRequested();
        inner.Write(buffer);
        TimeSpan worked = Stopwatch.GetElapsedTime(_begun);
        if (worked < s_stretch)
            return;
        cancellation.WaitHandle.WaitOne(worked < s_longestRest ? worked : s_longestRest);
        _begun = Stopwatch.GetTimestamp();
    }

    public override void Flush() => inner.Flush();
}
