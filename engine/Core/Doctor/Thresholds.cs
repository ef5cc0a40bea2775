namespace Praetor.Core.Doctor;

/// <summary>Where a fact becomes a finding. For certificates from files, each agent brings the days that also govern its log.</summary>
public static class Thresholds
{
    /// <summary>A leader hears from each follower many times a second, so no pause of a busy machine is this long.</summary>
    public const int UnheardSeconds = 5;

    /// <summary>Damage that a server has survived stays a finding this long, so that a daily look sees it.</summary>
    public const int DamageHours = 24;

    /// <summary>Time to hand a new token to its users, also across a holiday.</summary>
    public const int TokenDays = 14;

    /// <summary>Enough to see a pattern, and few enough for a line.</summary>
    public const int NamedTokens = 5;

    /// <summary>The same for nodes. Findings about many of them have their number in the text.</summary>
    public const int NamedNodes = 50;

    /// <summary>Servers compare their states every hour, so two comparisons have failed by then.</summary>
    internal const long UncomparedMs = 3 * Comparison.ComparisonSchedule.PeriodMs;

    /// <summary>NTP keeps clocks within milliseconds. A clock that is seconds off has none, and drifts on.</summary>
    internal const long SkewWarningMs = 2_000;

    /// <summary>New certificates of the mesh begin a minute early. Beyond that they are refused as not yet valid.</summary>
    internal const long SkewCriticalMs = 60_000;

    /// <summary>A disk must be below both marks. The share alone would alarm on large disks, the size on small ones.</summary>
    internal const int DiskWarningPercent = 10;

    /// <inheritdoc cref="DiskWarningPercent"/>
    internal const long DiskWarningBytes = 5L << 30;

    /// <summary>A few segments of the log. A server stops when it cannot write one.</summary>
    internal const long DiskCriticalBytes = 256L << 20;

    /// <summary>For the median, which a burst of other work does not move. Autopilot calls a server unhealthy at this delay.</summary>
    internal const long SyncWarningMs = 200;

    /// <summary>Writes queue up, and requests begin to time out.</summary>
    internal const long SyncCriticalMs = 1_000;

    /// <summary>For each of the last writes to the log. Half of an election timeout, which three in a row do not take by chance.</summary>
    internal const long SlowWritesMs = 300;

    /// <summary>For a single write that has not ended. A leader hands over at this delay.</summary>
    internal const long HungWriteMs = 2_000;

    /// <summary>A server stands aside from this age of its state on.</summary>
    internal const long BehindMs = 5_000;

    /// <summary>Of the memory at which a server refuses writes. The rest is time to act.</summary>
    internal const int MemoryWarningPercent = 80;

    /// <summary>Of a client agent's heap. Its views and tokens give way just above that.</summary>
    internal const int ClientMemoryWarningPercent = 75;

    /// <summary>Of the election timeout. Pauses grow with the state, and a busy moment doubles one.</summary>
    internal const int PauseWarningPercent = 50;

    /// <summary>Renewal happens between 60 and 90 percent of a lifetime. With this little left, it has failed for a while.</summary>
    internal const int RenewalOverduePercent = 5;

    /// <summary>A token that is made for a day or less is meant to end.</summary>
    internal const int ShortTokenHours = 24;

    /// <summary>Tokens that a program renews live for days or weeks. They count only in this last part of their life.</summary>
    internal const int TokenLastPercent = 25;

    /// <summary>
    /// The least notice for the token of a proxy, which cannot replace it. A person needs this long to act, so a token of ten minutes is a
    /// finding from its start. A longer one counts by <see cref="TokenLastPercent"/> and <see cref="TokenDays"/>.
    /// </summary>
    internal const int ProxyTokenMinutes = 60;

    /// <summary>One backup may be late, because it takes time or the leader has changed.</summary>
    internal const int BackupLateIntervals = 2;

    /// <summary>Keeps a very short interval from alarming while a large archive is written.</summary>
    internal const long BackupGraceMs = 60_000;
}
