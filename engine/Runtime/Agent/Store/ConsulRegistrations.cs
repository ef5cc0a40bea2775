using Praetor.Core;
using Praetor.Core.State.Catalog;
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
    public static void Copy(string from, string to, bool isSynced = true, ListedChecks? listed = null) =>
        ForEach(from, listed, (kind, name, document) =>
            DurableFile.Replace(Path.Join(FileAgentStore.FolderOf(to, kind), name), document, isSynced));

    /// <summary>Returns in memory what <see cref="Copy"/> would write.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static MemoryAgentStore Read(string dataDirectory, ListedChecks? listed = null)
    {
        var store = new MemoryAgentStore(isPersistent: true);
        ForEach(dataDirectory, listed, store.Put);
        return store;
    }

    /// <summary>Returns the bytes of all files, and some more for each.</summary>
    public static long SizeOf(string dataDirectory, int overhead) =>
        s_kinds.Sum(kind => FilesOf(dataDirectory, kind).Sum(file => file.Length + overhead));

    /// <summary>True for a check that has the id of a default check of a stored sidecar, and so may have no file.</summary>
    public static bool MayBeImplied(LocalCheck check, LocalSnapshot local) =>
        local.Services.GetValueOrDefault(check.Record.ServiceId) is { IsSidecar: true, Source: DefinitionSource.Api } sidecar
        && DefaultsOf(sidecar.Record, "").Exists(each => each.Record.CheckId == check.Record.CheckId);

    private static void ForEach(string dataDirectory, ListedChecks? listed, Action<AgentFileKind, string, byte[]> take)
    {
        var seen = new Seen([], [], []);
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

                string name = Convert(kind, ref document, seen) is { } id ? FileAgentStore.NameOf(id) : file.Name;
                take(kind, name, document);
            }
        }

        ILookup<string, string> stored = seen.Checks.ToLookup(static each => each.ServiceId, static each => each.CheckId);
        foreach (StoredCheck check in seen.Sidecars.Values.SelectMany(each => Implied(each, [.. stored[each.Record.Id]], listed)))
            take(AgentFileKind.Check, FileAgentStore.NameOf(check.Record.CheckId), AgentFiles.Encode(check));
        // What Consul lists wins, also a 0, because the port in a file may belong to another check by now.
        foreach ((string id, int port) in listed?.Ports.AsEnumerable() ?? [])
            seen.Ports[id] = port;
        foreach ((string id, int port) in seen.Ports.Where(static each => each.Value > 0))
        {
            var state = new StoredCheckState(id, CheckStatus.Critical, "", ExpiresUnixMs: 0, port);
            take(AgentFileKind.CheckState, FileAgentStore.NameOf(id), AgentFiles.Encode(state));
        }
    }

    /// <summary>
    /// Whenever Consul loads a stored sidecar, it gives it the default checks, and deletes the files with their ids. So such a file shows
    /// that there was no load since. If the sidecar has only other checks, the files do not tell.
    /// </summary>
    private static List<StoredCheck> Implied(StoredService sidecar, HashSet<string> stored, ListedChecks? listed)
    {
        List<StoredCheck> defaults = DefaultsOf(sidecar.Record, sidecar.Token);
        bool isLoaded = stored.Count == 0 || (listed is null && !defaults.Exists(each => stored.Contains(each.Record.CheckId)));
        return defaults.FindAll(each =>
            isLoaded || (!stored.Contains(each.Record.CheckId) && listed?.Ports.ContainsKey(each.Record.CheckId) == true));
    }

    private static List<StoredCheck> DefaultsOf(ServiceRecord sidecar, string token) =>
        sidecar.Id.EndsWith(Sidecar.Suffix, StringComparison.Ordinal)
            ? [.. Registration.ServiceChecks(sidecar, Sidecar.DefaultChecks(sidecar))
                .Select(each => new StoredCheck(each.Record, each.Spec, token))]
            : [];

    /// <summary>Gives a check a status for the next start, unless it has one on disk. Consul stores only those of TTL checks.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Seed(string directory, string checkId, string status, string output, DateTimeOffset expires)
    {
        string path = Path.Join(FileAgentStore.FolderOf(directory, AgentFileKind.CheckState), FileAgentStore.NameOf(checkId));
        int port = File.Exists(path) ? ExposedPortIn(path) : 0;
        var state = new StoredCheckState(checkId, status, output, expires.ToUnixTimeMilliseconds(), port);
        if (port > 0 || !File.Exists(path))
            DurableFile.Replace(path, AgentFiles.Encode(state), isSynced: false);
    }

    private static int ExposedPortIn(string path)
    {
        try
        {
            return AgentFiles.DecodeState(File.ReadAllBytes(path)).ExposedPort;
        }
        catch (Exception malformed) when (AgentFiles.IsMalformed(malformed))
        {
            return 0;
        }
    }

    private static FileInfo[] FilesOf(string dataDirectory, AgentFileKind kind) =>
        new DirectoryInfo(FileAgentStore.FolderOf(dataDirectory, kind)) is { Exists: true } folder
            ? Array.FindAll(folder.GetFiles(), static file => file is { Extension: not ".tmp", Exists: true }
                && file.Length <= FileAgentStore.MaxFileBytes)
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
    private static string? Convert(AgentFileKind kind, ref byte[] document, Seen seen)
    {
        try
        {
            switch (kind)
            {
                case AgentFileKind.Service:
                    StoredService service = AgentFiles.DecodeService(document);
                    if (service.IsSidecar && AgentFiles.IsOfConsul(document))
                        seen.Sidecars[service.Record.Id] = service;
                    // Consul adds the default tagged addresses of a sidecar when it loads the file.
                    var tagged = Registration.Service(service.Record, "").TaggedAddresses;
                    document = AgentFiles.Encode(service with { Record = service.Record with { TaggedAddresses = tagged } });
                    return service.Record.Id;
                case AgentFileKind.Check:
                    StoredCheck check = AgentFiles.DecodeCheck(document);
                    seen.Checks.Add(check.Record);
                    // Only a check that was registered after its proxy has that address in its file.
                    if (check.Spec is { } spec
                        && Uri.TryCreate(Texts.FirstOf(spec.ProxyHttp, $"http://{spec.ProxyGrpc}"), UriKind.Absolute, out Uri? proxy))
                    {
                        seen.Ports[check.Record.CheckId] = proxy.Port;
                        check = check with { Spec = spec with { ProxyHttp = "", ProxyGrpc = "" } };
                    }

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

    private sealed record Seen(Dictionary<string, StoredService> Sidecars, List<CheckRecord> Checks, Dictionary<string, int> Ports);
}
