namespace Praetor.Api.Config.Sources;

/// <summary>
/// What files looked like at a moment: a file that was written, replaced, added to a directory or taken away makes another value.
/// It follows symbolic links, and hashes the content, because builds with fixed times make files of equal date and length.
/// </summary>
internal sealed class FileStamps : IEquatable<FileStamps>
{
    /// <summary>Larger files are compared by date and length alone.</summary>
    private const int MaxHashedBytes = 1 << 20;

    private readonly List<Stamp> _files = [];

    private FileStamps()
    {
    }

    /// <summary>Looks at files, and at the files of directories; what is not there counts as such.</summary>
    public static FileStamps Of(IEnumerable<string> paths)
    {
        var stamps = new FileStamps();
        foreach (string path in paths)
            stamps.Look(path);
        return stamps;
    }

    /// <inheritdoc/>
    public bool Equals(FileStamps? other) => other is not null && _files.SequenceEqual(other._files);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as FileStamps);

    /// <inheritdoc/>
    public override int GetHashCode() => _files.Count;

    private void Look(string path)
    {
        try
        {
            if (!Directory.Exists(path))
            {
                Add(path);
                return;
            }

            foreach (string file in Directory.GetFiles(path).Order(StringComparer.Ordinal))
                Add(file);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            _files.Add(new Stamp(path, 0, -1, 0));
        }
    }

    private void Add(string path)
    {
        FileSystemInfo seen = new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true) ?? new FileInfo(path);
        long length = seen is FileInfo { Exists: true } file ? file.Length : -1;
        // A pipe has the length 0, and reading it would block.
        int hash = length is > 0 and <= MaxHashedBytes ? HashOf(path) : 0;
        _files.Add(new Stamp(path, seen.Exists ? seen.LastWriteTimeUtc.Ticks : 0, length, hash));
    }

    private static int HashOf(string path)
    {
        if (GoFile.TryReadBytes(path, out byte[] content) is not null)
            return 0;
        var hash = new HashCode();
        hash.AddBytes(content);
        return hash.ToHashCode();
    }

    private sealed record Stamp(string Path, long WrittenTicks, long Length, int Hash);
}
