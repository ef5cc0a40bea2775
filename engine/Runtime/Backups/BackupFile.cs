using System.Globalization;

namespace Praetor.Runtime.Backups;

/// <summary>An archive in a backup directory, named <c>consul-ID.snap</c> as by Consul's snapshot agent.</summary>
/// <param name="Id">When it was begun, in nanoseconds since 1970.</param>
/// <param name="ClusterId">The cluster whose state it holds. "Consul" if Consul wrote it, and empty if an older release did.</param>
/// <param name="IsUnrestored">Its cluster has started empty, and archives or client agents tell of an earlier one.</param>
public sealed record BackupFile(long Id, string ClusterId, bool IsUnrestored)
{
    /// <summary>How an address in a bucket begins.</summary>
    public const string Scheme = "s3://";

    internal const string Prefix = "consul-";
    internal const string Ending = ".snap";
    internal const string UnrestoredEnding = ".snap.unrestored";
    internal const string DraftEnding = ".snap.partial";

    /// <summary>The name of the file.</summary>
    public string Name => NameOf(Id, IsUnrestored ? UnrestoredEnding : Ending);

    /// <summary>The time that an id stands for.</summary>
    public static DateTimeOffset TimeOf(long id) => DateTimeOffset.UnixEpoch.AddTicks(id / TimeSpan.NanosecondsPerTick);

    /// <summary>The id of a backup that begins at a time.</summary>
    public static long IdOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>True for an address in a bucket.</summary>
    public static bool IsInBucket(string place) => place.StartsWith(Scheme, StringComparison.Ordinal);

    /// <summary>The path or address of an archive, given <see cref="BackupPlan.Place"/>.</summary>
    internal static string PathIn(string place, long id, bool isUnrestored = false)
    {
        string ending = isUnrestored ? UnrestoredEnding : Ending;
        return !IsInBucket(place) ? Path.Join(place, NameOf(id, ending))
            : place + (place.EndsWith('/') ? NameOf(id, ending) : ending[Ending.Length..]);
    }

    internal static string NameOf(long id, string ending) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{id:D19}{ending}");

    /// <summary>The id in a name with this ending; 0 for any other name, such as that of a copy with a date.</summary>
    internal static long IdIn(string name, string ending) =>
        name.Length > Prefix.Length + ending.Length
        && long.TryParse(name.AsSpan()[Prefix.Length..^ending.Length], NumberStyles.None, CultureInfo.InvariantCulture, out long id)
        && name == NameOf(id, ending) ? id : 0;
}
