using Microsoft.Extensions.Logging;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Data;

/// <summary>Restricts the permissions of files that an older release, or the mount of a volume, has left readable for others.</summary>
internal static class DataRights
{
    /// <summary>The agent's own files in the data directory. Other files belong to operators and keep their permissions.</summary>
    private static readonly string[] s_own = ["raft", "serf", "services", "checks", "node-id", "server_metadata.json", DataLock.Name];

    // Skip links, because their targets may belong to others.
    private static readonly EnumerationOptions s_withoutLinks = new() { AttributesToSkip = FileAttributes.ReparsePoint };

    /// <summary>Restricts permissions that are too wide. Logs one warning, because the files may already have been read.</summary>
    public static void Narrow(string dataDirectory, ILogger log)
    {
        if (OperatingSystem.IsWindows())
            return;
        bool isChanged = false;
        string? refusal = null;
        foreach (string name in s_own)
            Visit(Path.Join(dataDirectory, name));
        if (refusal is not null)
            HostLog.RightsNotNarrowed(log, dataDirectory, refusal);
        else if (isChanged)
            HostLog.RightsNarrowed(log, dataDirectory);

        // A folder of another user may have files of this one.
        void Visit(string path)
        {
            Attempt(() => isChanged |= NarrowOne(path));
            if (Directory.Exists(path))
                Attempt(() => Array.ForEach(Directory.GetFileSystemEntries(path, "*", s_withoutLinks), Visit));
        }

        void Attempt(Action step)
        {
            try
            {
                step();
            }
            catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
            {
                refusal ??= refused.Message;
            }
        }
    }

    private static bool NarrowOne(string path)
    {
        if (OperatingSystem.IsWindows() || !Path.Exists(path))
            return false;
        UnixFileMode wanted = Directory.Exists(path) ? DurableFile.DirectoryRights : DurableFile.FileRights;
        if ((File.GetUnixFileMode(path) & ~wanted) == 0)
            return false;
        File.SetUnixFileMode(path, wanted);
        return true;
    }
}
