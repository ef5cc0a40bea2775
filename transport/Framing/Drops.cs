using System.Runtime.CompilerServices;
using Praetor.Core;

namespace Praetor.Transport.Framing;

/// <summary>Counts refused and dropped items by reason. Thread-safe.</summary>
public sealed class Drops<TReason>(TimeProvider time) where TReason : struct, Enum
{
    private readonly long[] _counts = new long[Enum.GetValues<TReason>().Length];
    private readonly LogPace _pace = new(Enum.GetValues<TReason>().Length);

    /// <summary>Number of drops since the start.</summary>
    public long this[TReason reason] => Volatile.Read(ref _counts[Unsafe.BitCast<TReason, int>(reason)]);

    /// <summary>Counts one more drop and returns the new total.</summary>
    internal long Count(TReason reason) => Interlocked.Increment(ref _counts[Unsafe.BitCast<TReason, int>(reason)]);

    /// <summary>Counts, too. True if it should be logged, with <paramref name="more"/> at the end: any host can cause thousands.</summary>
    internal bool CountToTell(TReason reason, out string more)
    {
        Count(reason);
        long nowMs = (long)time.GetElapsedTime(0).TotalMilliseconds;
        bool mayTell = _pace.MayWrite(Unsafe.BitCast<TReason, int>(reason), nowMs, out long leftOut);
        more = LogPace.More(leftOut);
        return mayTell;
    }
}
