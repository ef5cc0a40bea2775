using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Data;

/// <summary>
/// Locks the data directory while an agent runs. Two agents with the same files would have the same node id, and overwrite each other's registrations.
/// </summary>
internal static class DataLock
{
    public const string Name = "agent.lock";

    /// <summary>Locks a directory until the result is disposed.</summary>
    /// <exception cref="AgentStartException">Another agent uses it, or the file cannot be created.</exception>
    public static IDisposable Take(string dataDirectory)
    {
        string path = Path.GetFullPath(Path.Join(dataDirectory, Name));
        try
        {
            DurableFile.CreateDirectory(dataDirectory);
            SafeFileHandle file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            DurableFile.MakePrivate(file);
            return file;
        }
        catch (IOException) when (HolderOf(path) is { } process)
        {
            throw new AgentStartException(string.Create(CultureInfo.InvariantCulture,
                $"the data directory {dataDirectory} is in use by process {process}: stop that agent, or start this one with another data_dir"));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"cannot lock the data directory {dataDirectory}, which another agent may use: {cause.Message}", cause);
        }
    }

    /// <summary>Returns the process that has a file open. Null if there is none, it belongs to another user, or the system has no <c>/proc</c>.</summary>
    private static int? HolderOf(string path)
    {
        if (!OperatingSystem.IsLinux())
            return null;
        foreach (string process in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (int.TryParse(Path.GetFileName(process), CultureInfo.InvariantCulture, out int id)
                    && Directory.EnumerateFileSystemEntries(Path.Join(process, "fd")).Any(open => new FileInfo(open).LinkTarget == path))
                    return id;
            }
            catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
            {
                // The process has ended, or belongs to another user.
            }
        }

        return null;
    }
}
