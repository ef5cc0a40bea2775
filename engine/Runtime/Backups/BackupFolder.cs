using Praetor.Runtime.Archives;
using Praetor.Storage;

namespace Praetor.Runtime.Backups;

/// <summary>The directory of the backups.</summary>
internal sealed class BackupFolder(BackupPlan plan) : BackupStore(plan)
{
    /// <summary>The archives of the last listing by name, so that each is opened once.</summary>
    private Dictionary<string, BackupFile> _known = [];

    protected override BackupFile[] Find(CancellationToken cancellation)
    {
        if (Plan.IsInData)
            DurableFile.CreateDirectory(Plan.Directory);
        Dictionary<string, BackupFile> found = [];
        foreach (string path in Directory.GetFiles(Plan.Directory, BackupFile.Prefix + "*"))
        {
            string name = Path.GetFileName(path);
            if ((_known.GetValueOrDefault(name) ?? Read(name)) is { } file)
                found[name] = file;
        }

        _known = found;
        return [.. found.Values];
    }

    protected override void Keep(BackupDraft draft, BackupFile file, CancellationToken cancellation) => draft.KeepAs(PathOf(file.Name));

    protected override void Remove(BackupFile file, CancellationToken cancellation) => File.Delete(PathOf(file.Name));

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
}
