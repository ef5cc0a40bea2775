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
    public static void Copy(string from, string to)
    {
        foreach (AgentFileKind kind in s_kinds)
        {
            // Versions of Consul name files in different ways. The newest file of an id wins.
            FileInfo[] files = FilesOf(from, kind);
            Array.Sort(files, static (one, other) => one.LastWriteTimeUtc.CompareTo(other.LastWriteTimeUtc));
            foreach (FileInfo file in files)
            {
                byte[] document = File.ReadAllBytes(file.FullName);
                string name = Convert(kind, ref document) is { } id ? FileAgentStore.NameOf(id) : file.Name;
                DurableFile.Replace(Path.Join(FileAgentStore.FolderOf(to, kind), name), document);
            }
        }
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
                    document = AgentFiles.Encode(service);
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
