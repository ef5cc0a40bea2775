using Praetor.Runtime.Archives;

namespace Praetor.Runtime.Backups;

/// <summary>Where backups are kept. All calls block, so do not use it on a pool thread. One call at a time.</summary>
internal abstract class BackupStore(BackupPlan plan)
{
    /// <summary>Space that stays free on the disk of the data directory, because a server stops if its log cannot grow.</summary>
    private const long ReserveBytes = 256L << 20;

    protected BackupPlan Plan => plan;

    /// <summary>The archives that are ours by name and can be read, the oldest first.</summary>
    /// <exception cref="IOException">The place is missing or unusable.</exception>
    public BackupFile[] List(CancellationToken cancellation)
    {
        BackupFile[] files = Find(cancellation);
        Array.Sort(files, static (one, other) => one.Id.CompareTo(other.Id));
        return files;
    }

    /// <summary>Writes, syncs and verifies an archive, and only then gives it a name that counts.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="write">Writes the archive.</param>
    /// <param name="followsOther">Tells for the id of a cluster whether there are archives of an earlier one.</param>
    /// <param name="pace">Slows the verification down. Optional.</param>
    /// <param name="cancellation">Ends it.</param>
    public BackupFile Save(long id, Action<Stream> write, Predicate<string> followsOther, Pace? pace, CancellationToken cancellation)
    {
        RemoveDrafts();
        CheckRoom();
        using var draft = new BackupDraft(PathOf(BackupFile.NameOf(id, BackupFile.DraftEnding)), CheckRoom);
        write(draft);
        ArchiveSummary summary = draft.Verify(pace, cancellation);
        bool isUnrestored = !summary.WasRestored && ((summary.IsUnused && summary.IsReplacement) || followsOther(ClusterOf(summary)));
        var file = new BackupFile(id, ClusterOf(summary), isUnrestored);
        Keep(draft, file, cancellation);
        return file;
    }

    /// <summary>Removes the oldest archives of the cluster that has just saved one. Those of other clusters stay.</summary>
    public void Prune(BackupFile saved, CancellationToken cancellation)
    {
        // The new one stays even if the clock has gone back. Unrestored ones go first, and never take the place of a good one.
        BackupFile[] own = Array.FindAll(List(cancellation), file => file.ClusterId == saved.ClusterId && file != saved);
        BackupFile[] good = saved.IsUnrestored ? [] : Array.FindAll(own, static file => !file.IsUnrestored);
        BackupFile[] others = [.. Array.FindAll(own, static file => file.IsUnrestored), .. good];
        for (int i = 0; plan.Retain > 0 && i <= others.Length - plan.Retain; i++)
            Remove(others[i], cancellation);
    }

    /// <summary>The cause of a failure and the way out.</summary>
    public string Explain(Exception failure) => failure switch
    {
        DirectoryNotFoundException => $"the directory {plan.Directory} does not exist. Create it, or mount its volume",
        UnauthorizedAccessException => $"permission denied in {plan.Directory}. Let the user of this process own that directory",
        ArchiveException => $"the new archive in {plan.Directory} is damaged: {failure.Message}. Check that disk",
        // ENOSPC and EDQUOT, and Windows' ERROR_DISK_FULL.
        IOException { HResult: 28 or 122 or unchecked((int)0x80070070) } =>
            $"no space left in {plan.Directory}. Free space there: old archives are removed only after a good new one",
        _ => failure.Message,
    };

    protected static string ClusterOf(ArchiveSummary archive) => archive.IsOfConsul ? "Consul" : archive.ClusterId;

    protected string PathOf(string name) => Path.Join(plan.Directory, name);

    protected abstract BackupFile[] Find(CancellationToken cancellation);

    /// <summary>Stores a verified draft.</summary>
    protected abstract void Keep(BackupDraft draft, BackupFile file, CancellationToken cancellation);

    protected abstract void Remove(BackupFile file, CancellationToken cancellation);

    /// <summary>Removes what a killed process has left.</summary>
    private void RemoveDrafts()
    {
        foreach (string path in Directory.GetFiles(plan.Directory, BackupFile.Prefix + "*"))
        {
            if (BackupFile.IdIn(Path.GetFileName(path), BackupFile.DraftEnding) == 0)
                continue;
            try
            {
                File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose).Dispose();
            }
            catch (Exception inUse) when (inUse is IOException or UnauthorizedAccessException)
            {
                // Another process writes to the same directory.
            }
        }
    }

    private void CheckRoom()
    {
        if (plan.DataDirectory is not { } data)
            return;
        // The runtime does not tell the device of a path. Two disks of exactly the same size are treated as one.
        var disk = new DriveInfo(plan.Directory);
        if (disk.TotalSize == new DriveInfo(data).TotalSize && disk.AvailableFreeSpace < ReserveBytes)
        {
            throw new IOException($"less than {ReserveBytes >> 20} MB are free in {plan.Directory}, and the server's log needs them."
                + " Free space there, or put the backups on another disk");
        }
    }
}
