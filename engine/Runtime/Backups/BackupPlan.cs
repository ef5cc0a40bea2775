namespace Praetor.Runtime.Backups;

/// <summary>Where backups go, and how often.</summary>
/// <param name="Directory">Full path of the directory. With a bucket, it holds only the draft.</param>
/// <param name="Interval">Time from one backup to the next.</param>
/// <param name="Retain">Archives of this cluster that stay in the directory; 0 keeps all.</param>
/// <param name="IsStale">The state may be read without confirming the leader.</param>
public sealed record BackupPlan(string Directory, TimeSpan Interval, int Retain, bool IsStale)
{
    /// <summary>The data directory of the server that takes the backups. Optional.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Only then is a missing directory created. Elsewhere it may be a volume that is not mounted.</summary>
    public bool IsInData => DataDirectory is { } data && Directory.StartsWith(data + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>Takes the backups in place of the directory. Optional.</summary>
    public IObjectStore? Bucket { get; init; }

    /// <summary>In the bucket: a prefix that is empty or ends with a slash, or else the one key that each backup replaces.</summary>
    public string Key { get; init; } = "";

    /// <summary>The directory, or the address in the bucket.</summary>
    public string Place => Bucket is null ? Directory : Bucket.Address + Key;
}
