using System.Globalization;

namespace Praetor.Core.Doctor;

/// <summary>What a member's clock is ahead of those of the servers, as it measures that and tells it in gossip. Pure.</summary>
public static class ClockSkew
{
    /// <summary>Whole seconds, negative for a clock that is behind. A member whose clock is right lacks the tag.</summary>
    public const string Tag = "clock_skew";

    /// <summary>Returns the skew that one answer proves. The time that it took never counts.</summary>
    /// <param name="asked">This agent's clock before the question.</param>
    /// <param name="told">The clock of the server.</param>
    /// <param name="answered">This agent's clock after the answer. It may have been set in between.</param>
    public static long MsOf(DateTimeOffset asked, DateTimeOffset told, DateTimeOffset answered)
    {
        long before = (long)(asked - told).TotalMilliseconds;
        long after = (long)(answered - told).TotalMilliseconds;
        return Math.Clamp(0, Math.Min(before, after), Math.Max(before, after));
    }

    /// <summary>Returns the skew that more than half of the servers show; 0 if it is too small for a finding.</summary>
    /// <param name="skewsMs">One for each asked server, and 0 for one without an answer.</param>
    public static long MsOfMost(long[] skewsMs)
    {
        if (skewsMs.Length == 0)
            return 0;
        long[] sorted = [.. skewsMs];
        Array.Sort(sorted);
        long skew = Math.Clamp(0, sorted[(sorted.Length - 1) / 2], sorted[sorted.Length / 2]);
        return Math.Abs(skew) < Thresholds.SkewWarningMs ? 0 : skew;
    }

    /// <summary>Returns the value of the tag; empty for none.</summary>
    public static string TagOf(long skewMs) => skewMs == 0 ? "" : Words.Number(Math.Clamp(skewMs / 1000, -int.MaxValue, int.MaxValue));

    /// <summary>Reads the tag; 0 if it is missing or malformed.</summary>
    public static long MsIn(IReadOnlyDictionary<string, string> tags) =>
        int.TryParse(tags.GetValueOrDefault(Tag), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int seconds)
            ? seconds * 1000L
            : 0;
}
