using Praetor.Runtime.Archives;

namespace Praetor.Runtime.Backups;

/// <summary>Chooses the archive to restore from a bucket. It blocks, so do not use it on a pool thread.</summary>
public static class NewestBackup
{
    /// <summary>Downloads the newest archive below a prefix that is neither unrestored nor damaged, and returns its key.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="prefix">Empty, or ends with a slash.</param>
    /// <param name="output">Can seek and be read.</param>
    /// <param name="warn">Called for each damaged archive.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <exception cref="IOException">There is none, or the store fails. An older archive never hides such a failure.</exception>
    public static string Download(IObjectStore bucket, string prefix, Stream output, Action<string> warn, CancellationToken cancellation)
    {
        List<string> keys = bucket.List(prefix + BackupFile.Prefix, cancellation).ConvertAll(static stored => stored.Key);
        keys.Sort(static (one, other) => string.CompareOrdinal(other, one));
        foreach (string key in keys.FindAll(key => BackupFile.IdIn(key[prefix.Length..], BackupFile.Ending) > 0))
        {
            output.SetLength(0);
            bucket.Download(key, output, headBytes: 0, cancellation);
            try
            {
                // The records are left to the servers, which may be of a later release.
                ArchiveReader.Check(output, checksRecords: false, cancellation);
                return key;
            }
            catch (ArchiveException damaged)
            {
                warn($"Skipped the damaged {bucket.Address}{key}: {damaged.Message}");
            }
        }

        string? unrestored = keys.Find(key => BackupFile.IdIn(key[prefix.Length..], BackupFile.UnrestoredEnding) > 0);
        throw new IOException($"{bucket.Address}{prefix} has no good snapshot named consul-ID.snap. " + (unrestored is null
            ? "Check the prefix, which is consul-snapshot/ by default"
            : $"{bucket.Address}{unrestored} is of a cluster that started empty; give its address if you want it"));
    }
}
