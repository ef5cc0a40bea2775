using System.Text;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Runtime.Agent.Store;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Data;

/// <summary>
/// Protects a data directory that Consul has used (config 7). Both programs give their files the same names, so this one copies what it
/// needs into its <see cref="OwnDirectory"/>, and Consul can still start with the rest.
/// </summary>
internal static class ConsulFiles
{
    private const string Guide = "the guide \"Move from Consul\" (moving.md)";

    /// <summary>The files with the gossip keys.</summary>
    public static IReadOnlyList<string> Keyrings { get; } = ["serf/local.keyring", "serf/remote.keyring"];

    /// <summary>Call it before anything is written. It copies nothing yet, because another agent may still use the directory.</summary>
    /// <param name="config">The agent's configuration.</param>
    /// <param name="warnings">Receives what the operator should know.</param>
    /// <returns>True if <see cref="FinishCopy"/> will create the agent's own directory.</returns>
    /// <exception cref="AgentStartException">A server would start empty, or the directory cannot be used.</exception>
    public static bool Protect(AgentConfig config, List<string> warnings)
    {
        string data = config.Keys.Text("data_dir");
        if (!Directory.Exists(data) || OwnDirectory.IsOfMove(config))
            return false;
        try
        {
            string? raft = OwnDirectory.FindConsulsRaftData(Path.Join(data, "raft"));
            if (raft is not null && config.Server && !config.DevMode)
            {
                if (!OwnDirectory.HasOwnRaftData(DataMigrations.RaftDirectoryOf(data)))
                {
                    throw new AgentStartException($"the data directory has Consul's Raft data ({raft}). Praetor cannot read them, and this"
                        + " server would start empty. Nothing is changed. To move this cluster in place, set PRAETOR_MOVE_FROM to Consul's"
                        + $" program. Or start servers with empty data directories, and use `praetor migrate`: see {Guide}");
                }

                warnings.Add($"This server does not use Consul's Raft data ({raft}). If you miss them, see {Guide}");
            }

            if (OwnDirectory.In(data) != data || (raft is null && !HasFilesOfAgent(data, config.NodeName)))
                return false;
            DurableFile.CreateDirectory(DraftIn(data));
            // An empty lock file tells that an agent has worked in the directory itself.
            if (Path.Join(data, DataLock.Name) is var lockFile && !File.Exists(lockFile))
                File.AppendAllText(lockFile, OwnDirectory.BesideConsul);
            warnings.Add($"Consul has used the data directory. Its files stay unchanged, and this agent uses"
                + $" {Path.Join(data, OwnDirectory.BesideConsul)}, with a copy of the node id, tokens, services and checks");
            return true;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"cannot look for Consul's files in {data}, or copy them: {cause.Message}", cause);
        }
    }

    /// <summary>Makes the copy that <see cref="Protect"/> has prepared, if any. Call it with the <see cref="DataLock"/>.</summary>
    /// <returns>True if the agent's directory is no longer that of <paramref name="config"/>: load the configuration again.</returns>
    /// <exception cref="AgentStartException">The files cannot be copied.</exception>
    public static bool FinishCopy(AgentConfig config)
    {
        string data = config.Keys.Text("data_dir");
        try
        {
            if (OwnDirectory.IsOfMove(config))
                return false;
            if (OwnDirectory.In(data) == data && Directory.Exists(DraftIn(data)))
                Copy(data, config);
            return OwnDirectory.In(data) != config.DataDirectory;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"cannot copy Consul's files in {data}: {cause.Message}", cause);
        }
    }

    private static string DraftIn(string data) => Path.Join(data, OwnDirectory.BesideConsul + ".new");

    private static bool HasFilesOfAgent(string data, string node) =>
        File.Exists(Path.Join(data, "checkpoint-signature"))
        // This program lists no clocks, no failed members, and not the agent itself.
        || HasText(Path.Join(data, "serf", "local.snapshot"), "clock: ", "not-alive: ", $"alive: {node} ")
        || HasText(AutoConfigFile.PathIn(data), "\"CARoots\"")
        || ConsulRegistrations.AreIn(data);

    /// <summary>The owner of an unreadable file reports it.</summary>
    private static bool HasText(string path, params string[] marks)
    {
        try
        {
            string text = File.Exists(path) ? File.ReadAllText(path) : "";
            return Array.Exists(marks, mark => text.Contains(mark, StringComparison.Ordinal));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>The folder gets its name last, so an interrupted copy begins again.</summary>
    private static void Copy(string data, AgentConfig config)
    {
        string own = Path.Join(data, OwnDirectory.BesideConsul), draft = DraftIn(data);
        Directory.Delete(draft, recursive: true);
        DurableFile.CreateDirectory(draft);
        DurableFile.Replace(Path.Join(draft, "node-id"), Encoding.ASCII.GetBytes(config.NodeId));
        List<string> names = ["acl-tokens.json", .. DataMigrations.FilesAmongConsuls(data)];
        // A stored key would win over that of the new cluster.
        if (config.EncryptKey.Length == 0)
            names = [.. names.Union(Keyrings)];
        foreach (string name in names.FindAll(name => DurableFile.Exists(Path.Join(data, name))))
            DurableFile.Replace(Path.Join(draft, name), File.ReadAllBytes(Path.Join(data, name)));
        ConsulRegistrations.Copy(data, draft);
        Directory.Move(draft, own);
        DurableFile.SyncDirectory(data);
    }
}
