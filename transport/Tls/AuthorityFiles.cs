using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Transport.Tls;

/// <summary>Reads the CAs that an operator names by a file or a directory.</summary>
public static class AuthorityFiles
{
    /// <summary>Limits the walk through a directory, because a client of the API may choose it.</summary>
    internal const int MaxEntries = 10_000;

    private const int MaxFileBytes = 5 * 1024 * 1024;

    /// <summary>Reads a PEM file.</summary>
    /// <exception cref="IOException">It cannot be read, or has no certificate. The text names it.</exception>
    public static X509Certificate2Collection ReadFile(string file)
    {
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new IOException($"{file}: {cause.Message}", cause);
        }

        return authorities.Count > 0 ? authorities : throw new IOException($"{file}: no certificates in it");
    }

    /// <summary>Reads a file, or a directory with its subdirectories. In those, other files such as keys are skipped.</summary>
    /// <param name="path">The file or directory.</param>
    /// <param name="skipsOthers">True to skip other files everywhere.</param>
    /// <exception cref="IOException">As for <see cref="ReadFile"/>, or the path does not exist or has too many entries.</exception>
    public static X509Certificate2Collection ReadPath(string path, bool skipsOthers = false)
    {
        if (File.Exists(path))
            return skipsOthers ? TryRead(new FileInfo(path)) : ReadFile(path);
        if (!Directory.Exists(path))
            throw new IOException($"{path}: no such file or directory");
        var authorities = new X509Certificate2Collection();
        int left = MaxEntries;
        try
        {
            Add(new DirectoryInfo(path), isTop: true);
        }
        catch (UnauthorizedAccessException cause)
        {
            throw new IOException(cause.Message, cause);
        }

        return authorities;

        void Add(DirectoryInfo directory, bool isTop)
        {
            var options = new EnumerationOptions { AttributesToSkip = FileAttributes.None, IgnoreInaccessible = !isTop };
            FileSystemInfo[] entries = [.. directory.EnumerateFileSystemInfos("*", options).Take(left + 1)];
            if ((left -= entries.Length) < 0)
                throw new IOException(FormattableString.Invariant($"{path}: more than {MaxEntries} files and directories"));
            foreach (FileSystemInfo entry in entries.OrderBy(static each => each.Name, StringComparer.Ordinal))
            {
                // Links to directories can form a loop.
                if (entry is DirectoryInfo { LinkTarget: null } below)
                    Add(below, isTop: false);
                else if (entry is FileInfo file)
                    authorities.AddRange(isTop && !skipsOthers ? ReadFile(file.FullName) : TryRead(file));
            }
        }
    }

    /// <summary>Returns nothing for a file without certificates that this process may read.</summary>
    private static X509Certificate2Collection TryRead(FileInfo file)
    {
        try
        {
            // Pipes have no length, and reading them might never end.
            return (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Length: > 0 and <= MaxFileBytes }
                ? ReadFile(file.FullName)
                : [];
        }
        catch (Exception other) when (other is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
