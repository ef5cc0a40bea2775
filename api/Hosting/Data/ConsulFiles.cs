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

    /// <summary>Call it before anything is written. After it, load the configuration again if the result is true.</summary>
    /// <param name="config">The agent's configuration.</param>
    /// <param name="warnings">Receives what the operator should know.</param>
    /// <returns>True if the agent's own directory was created.</returns>
    /// <exception cref="AgentStartException">A server would start empty, or the files cannot be copied.</exception>
    public static bool Protect(AgentConfig config, List<string> warnings)
    {
        string data = config.Keys.Text("data_dir");
        if (!Directory.Exists(data))
            return false;
        try
        {
            string? raft = OwnDirectory.FindConsulsRaftData(Path.Join(data, "raft"));
            if (raft is not null && config.Server && !config.DevMode)
            {
                if (!OwnDirectory.HasOwnRaftData(OwnDirectory.OfRaft(data)))
                {
                    throw new AgentStartException($"the data directory has Consul's Raft data ({raft}). Praetor cannot read them, and this"
                        + " server would start empty. Nothing is changed. Start servers with empty data directories, and copy the state"
                        + $" with `praetor migrate` or `praetor snapshot restore`: see {Guide}");
                }

                warnings.Add($"This server does not use Consul's Raft data ({raft}). If you miss them, see {Guide}");
            }

            if (OwnDirectory.In(data) != data || (raft is null && !HasFilesOfAgent(data, config.NodeName)))
                return false;
            Copy(data, config);
            warnings.Add($"Consul has used the data directory. Its files stay unchanged, and this agent uses {OwnDirectory.In(data)},"
                + " with a copy of the node id, tokens, services and checks");
            return true;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"cannot look for Consul's files in {data}, or copy them: {cause.Message}", cause);
        }
    }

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
        string own = Path.Join(data, OwnDirectory.BesideConsul), draft = own + ".new";
        if (Directory.Exists(draft))
            Directory.Delete(draft, recursive: true);
        DurableFile.CreateDirectory(draft);
        List<string> names = ["node-id", "acl-tokens.json"];
        // An older release has run here, so these files belong to the present cluster.
        bool wasUsed = File.Exists(Path.Join(data, DataLock.Name));
        if (wasUsed)
            names.AddRange(["auto-config.json", "server_metadata.json", "serf/local.snapshot", "serf/remote.snapshot"]);
        // A stored key would win over that of the new cluster.
        if (wasUsed || config.EncryptKey.Length == 0)
            names.AddRange(["serf/local.keyring", "serf/remote.keyring"]);
        foreach (string name in names.FindAll(name => DurableFile.Exists(Path.Join(data, name))))
            DurableFile.Replace(Path.Join(draft, name), File.ReadAllBytes(Path.Join(data, name)));
        ConsulRegistrations.Copy(data, draft);
        Directory.Move(draft, own);
        DurableFile.SyncDirectory(data);
    }
}
