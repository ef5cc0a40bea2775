using Praetor.Core.Ports;

namespace Praetor.Storage.Snapshots;

/// <summary>An empty file <c>set-aside</c> and archives, in a directory that is created on first use.</summary>
public sealed class FileAsideStore(string directory) : IAsideStore
{
    private readonly string _mark = Path.Combine(directory, "set-aside");

    /// <inheritdoc/>
    public bool IsSetAside
    {
        get => DurableFile.Exists(_mark);
        set
        {
            if (value)
                DurableFile.Replace(_mark, []);
            else
                DurableFile.Delete(_mark);
        }
    }

    /// <inheritdoc/>
    public string Keep(string name, Action<Stream> write)
    {
        DurableFile.RecoverDirectory(directory);
        string path = Path.GetFullPath(Path.Combine(directory, name));
        string draft = path + ".new";
        try
        {
            using (var file = new FileStream(draft, FileMode.Create, FileAccess.Write, FileShare.None))
            {
                DurableFile.MakePrivate(file.SafeFileHandle);
                write(file);
                file.Flush();
                DurableFile.Sync(file.SafeFileHandle, draft);
            }

            DurableFile.Rename(draft, path);
            return path;
        }
        finally
        {
            DurableFile.Discard(draft);
        }
    }
}
