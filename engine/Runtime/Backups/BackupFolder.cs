using Praetor.Runtime.Archives;
using Praetor.Storage;

namespace Praetor.Runtime.Backups;

/// <summary>The directory of the backups. All calls block, so do not use it on a pool thread. One call at a time.</summary>
internal sealed class BackupFolder(BackupPlan plan)
{
    /// <summary>Space that stays free on the disk of the data directory, because a server stops if its log cannot grow.</summary>
    private const long ReserveBytes = 256L << 20;

    /// <summary>The archives of the last listing by name, so that each is opened once.</summary>
    private Dictionary<string, BackupFile> _known = [];

    /// <summary>The archives that are ours by name and can be read, the oldest first.</summary>
    /// <exception cref="IOException">The directory is missing or unusable.</exception>
    public BackupFile[] List()
    {
        // Elsewhere, a missing directory may be a volume that is not mounted.
        if (plan.DataDirectory is { } data && plan.Directory.StartsWith(data + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            DurableFile.CreateDirectory(plan.Directory);
        Dictionary<string, BackupFile> found = [];
        foreach (string path in Directory.GetFiles(plan.Directory, BackupFile.Prefix + "*"))
        {
            string name = Path.GetFileName(path);
            if ((_known.GetValueOrDefault(name) ?? Read(name)) is { } file)
                found[name] = file;
        }

        _known = found;
        BackupFile[] files = [.. found.Values];
        Array.Sort(files, static (one, other) => one.Id.CompareTo(other.Id));
        return files;
    }

    /// <summary>Writes, syncs and verifies an archive, and only then gives it a name that counts.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="write">Writes the archive.</param>
    /// <param name="isUnrestored">Tells whether the archive of a cluster that was never restored must not pass for a good one.</param>
    /// <param name="pace">Slows the verification down. Optional.</param>
    /// <param name="cancellation">Ends it.</param>
    public BackupFile Save(long id, Action<Stream> write, Func<string, bool, bool> isUnrestored, Pace? pace, CancellationToken cancellation)
    {
        RemoveDrafts();
        CheckRoom();
        using var draft = new BackupDraft(PathOf(BackupFile.NameOf(id, BackupFile.DraftEnding)), CheckRoom);
        write(draft);
        ArchiveSummary summary = draft.Verify(pace, cancellation);
        var file = new BackupFile(id, ClusterOf(summary), !summary.WasRestored && isUnrestored(ClusterOf(summary), summary.IsUnused));
        draft.KeepAs(PathOf(file.Name));
        return file;
    }

    /// <summary>Removes the oldest archives of the cluster that has just saved one. Those of other clusters stay.</summary>
    public void Prune(BackupFile saved)
    {
        // The new one stays even if the clock has gone back.
        BackupFile[] others = Array.FindAll(List(), file => file.ClusterId == saved.ClusterId && file != saved);
        for (int i = 0; plan.Retain > 0 && i <= others.Length - plan.Retain; i++)
            File.Delete(PathOf(others[i].Name));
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

    private static string ClusterOf(ArchiveSummary archive) => archive.IsOfConsul ? "Consul" : archive.ClusterId;

    private string PathOf(string name) => Path.Join(plan.Directory, name);

    private BackupFile? Read(string name)
    {
        long unrestored = BackupFile.IdIn(name, BackupFile.UnrestoredEnding);
        long id = Math.Max(unrestored, BackupFile.IdIn(name, BackupFile.Ending));
        if (id == 0)
            return null;
        try
        {
            using FileStream file = File.OpenRead(PathOf(name));
            return new BackupFile(id, ClusterOf(ArchiveReader.ReadMeta(file)), unrestored > 0);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // It is no backup, and it is not removed either.
            return null;
        }
    }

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
