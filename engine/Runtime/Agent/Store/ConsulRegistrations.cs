using Praetor.Storage;

namespace Praetor.Runtime.Agent.Store;

/// <summary>Reads the services and checks in a data directory of Consul, and never writes there. All calls block.</summary>
public static class ConsulRegistrations
{
    private static readonly AgentFileKind[] s_kinds = [AgentFileKind.Service, AgentFileKind.Check, AgentFileKind.CheckState];

    /// <summary>True if Consul has written one of the registrations.</summary>
    public static bool AreIn(string dataDirectory) =>
        Array.Exists(s_kinds, kind => Array.Exists(FilesOf(dataDirectory, kind), IsOfConsul));

    /// <summary>Writes all registrations into another directory, with the names and in the form of <see cref="FileAgentStore"/>.</summary>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public static void Copy(string from, string to, bool isSynced = true) => ForEach(from, (kind, name, document) =>
        DurableFile.Replace(Path.Join(FileAgentStore.FolderOf(to, kind), name), document, isSynced));

    /// <summary>Returns in memory what <see cref="Copy"/> would write.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static MemoryAgentStore Read(string dataDirectory)
    {
        var store = new MemoryAgentStore(isPersistent: true);
        ForEach(dataDirectory, store.Put);
        return store;
    }

    private static void ForEach(string dataDirectory, Action<AgentFileKind, string, byte[]> take)
    {
        foreach (AgentFileKind kind in s_kinds)
        {
            // Versions of Consul name files in different ways. The newest file of an id wins.
            FileInfo[] files = FilesOf(dataDirectory, kind);
            Array.Sort(files, static (one, other) => one.LastWriteTimeUtc.CompareTo(other.LastWriteTimeUtc));
            foreach (FileInfo file in files)
            {
                byte[] document;
                try
                {
                    document = File.ReadAllBytes(file.FullName);
                }
                catch (FileNotFoundException)
                {
                    // A running Consul has removed it.
                    continue;
                }

                string name = Convert(kind, ref document) is { } id ? FileAgentStore.NameOf(id) : file.Name;
                take(kind, name, document);
            }
        }
    }

    /// <summary>Gives a check a status for the next start, unless it has one on disk. Consul stores only those of TTL checks.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Seed(string directory, string checkId, string status, string output, DateTimeOffset expires)
    {
        string path = Path.Join(FileAgentStore.FolderOf(directory, AgentFileKind.CheckState), FileAgentStore.NameOf(checkId));
        var state = new StoredCheckState(checkId, status, output, expires.ToUnixTimeMilliseconds());
        if (!File.Exists(path))
            DurableFile.Replace(path, AgentFiles.Encode(state), isSynced: false);
    }

    private static FileInfo[] FilesOf(string dataDirectory, AgentFileKind kind) =>
        new DirectoryInfo(FileAgentStore.FolderOf(dataDirectory, kind)) is { Exists: true } folder
            ? Array.FindAll(folder.GetFiles(), static file => file.Extension != ".tmp" && file.Length <= FileAgentStore.MaxFileBytes)
            : [];

    private static bool IsOfConsul(FileInfo file)
    {
        try
        {
            return AgentFiles.IsOfConsul(File.ReadAllBytes(file.FullName));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException || AgentFiles.IsMalformed(unreadable))
        {
            // The store reports it.
            return false;
        }
    }

    /// <summary>Returns the id. Null for a damaged document, which stays as it is, so that the agent reports it.</summary>
    private static string? Convert(AgentFileKind kind, ref byte[] document)
    {
        try
        {
            switch (kind)
            {
                case AgentFileKind.Service:
                    StoredService service = AgentFiles.DecodeService(document);
                    // Consul adds the default tagged addresses of a sidecar when it loads the file.
                    var tagged = Registration.Service(service.Record, "").TaggedAddresses;
                    document = AgentFiles.Encode(service with { Record = service.Record with { TaggedAddresses = tagged } });
                    return service.Record.Id;
                case AgentFileKind.Check:
                    StoredCheck check = AgentFiles.DecodeCheck(document);
                    document = AgentFiles.Encode(check);
                    return check.Record.CheckId;
                default:
                    StoredCheckState state = AgentFiles.DecodeState(document);
                    document = AgentFiles.Encode(state);
                    return state.CheckId;
            }
        }
        catch (Exception malformed) when (AgentFiles.IsMalformed(malformed))
        {
            return null;
        }
    }
}
