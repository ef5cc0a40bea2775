namespace Praetor.Storage;

/// <summary>Private files that are gone when they are closed, for archives on their way.</summary>
public static class SpoolFile
{
    /// <summary>Creates a temporary file in the data directory or, without one, in that of the system.</summary>
    public static FileStream Create(string dataDirectory = "")
    {
        string path = Path.Combine(dataDirectory.Length > 0 ? dataDirectory : Path.GetTempPath(), $"restore-{Guid.NewGuid():N}.tmp");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete, BufferSize = 64 * 1024, Options = FileOptions.Asynchronous | FileOptions.DeleteOnClose };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var spool = new FileStream(path, options);
        // Delete the open file at once where possible, so that not even a killed agent leaves it behind.
        if (!OperatingSystem.IsWindows())
            File.Delete(path);
        return spool;
    }
}
