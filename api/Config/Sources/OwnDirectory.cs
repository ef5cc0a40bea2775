namespace Praetor.Api.Config.Sources;

/// <summary>Where an agent keeps its files: in <c>data_dir</c>, or in a folder of it if Consul has used it (config 7).</summary>
internal static class OwnDirectory
{
    /// <summary>The name of that folder.</summary>
    public const string BesideConsul = "praetor-agent";

    /// <summary>The folder of an agent that runs in front of Consul, or has done so until a switch.</summary>
    public const string OfMove = "praetor-move";

    /// <summary>The file in that folder that tells of the switch.</summary>
    public const string SwitchedMark = "switched";

    /// <summary>Returns the directory of the agent's files; empty if <paramref name="dataDirectory"/> is.</summary>
    public static string In(string dataDirectory) =>
        dataDirectory.Length == 0 ? ""
        : File.Exists(Path.Join(dataDirectory, OfMove, SwitchedMark)) ? Path.Join(dataDirectory, OfMove)
        : Path.Join(dataDirectory, BesideConsul) is var own && Directory.Exists(own) ? own
        : dataDirectory;

    /// <summary>True if the agent's files are in the folder of a move.</summary>
    public static bool IsOfMove(AgentConfig config) =>
        config.Keys.Text("data_dir") is { Length: > 0 } data && config.DataDirectory == Path.Join(data, OfMove);

    /// <summary>True if a Raft directory has a vote, a log or a snapshot of this program.</summary>
    public static bool HasOwnRaftData(string raft) =>
        Find(raft, "wal", "vote") is not null || Find(raft, "wal", "*.log") is not null
        || Find(raft, "snapshots", "*.snapshot") is not null;

    /// <summary>Returns a log or snapshot of Consul in a Raft directory. Null if there is none.</summary>
    public static string? FindConsulsRaftData(string raft) =>
        Find(raft, "", "raft.db") ?? Find(raft, "wal", "wal-meta.db") ?? Find(raft, "wal", "*.wal") ?? Find(raft, "snapshots", "state.bin");

    private static string? Find(string raft, string folder, string pattern) => Path.Join(raft, folder) is var path && Directory.Exists(path)
        ? Directory.EnumerateFiles(path, pattern, new EnumerationOptions { RecurseSubdirectories = true }).FirstOrDefault()
        : null;
}
