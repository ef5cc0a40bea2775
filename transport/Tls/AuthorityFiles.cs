using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Transport.Tls;

/// <summary>Reads the CAs that an operator names by a file or a directory.</summary>
public static class AuthorityFiles
{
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

    /// <summary>Reads a file, or a directory with its subdirectories. Only those may have other files, such as keys.</summary>
    /// <exception cref="IOException">As for <see cref="ReadFile"/>, or the path does not exist.</exception>
    public static X509Certificate2Collection ReadPath(string path)
    {
        if (File.Exists(path))
            return ReadFile(path);
        if (!Directory.Exists(path))
            throw new IOException($"{path}: no such file or directory");
        var authorities = new X509Certificate2Collection();
        try
        {
            Add(authorities, new DirectoryInfo(path), isTop: true);
        }
        catch (UnauthorizedAccessException cause)
        {
            throw new IOException(cause.Message, cause);
        }

        return authorities;
    }

    /// <summary>Pipes have no length, and reading them might never end.</summary>
    private static bool HasContent(FileSystemInfo file) =>
        (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Length: > 0 };

    private static void Add(X509Certificate2Collection authorities, DirectoryInfo directory, bool isTop)
    {
        foreach (FileSystemInfo entry in directory.EnumerateFileSystemInfos().OrderBy(static each => each.Name, StringComparer.Ordinal))
        {
            try
            {
                // Links to directories can form a loop.
                if (entry is DirectoryInfo { LinkTarget: null } below)
                    Add(authorities, below, isTop: false);
                else if (entry is FileInfo && (isTop || HasContent(entry)))
                    authorities.AddRange(ReadFile(entry.FullName));
            }
            catch (Exception other) when (other is IOException or UnauthorizedAccessException && (!isTop || entry is DirectoryInfo))
            {
                // Not a certificate that this process may read.
            }
        }
    }
}
