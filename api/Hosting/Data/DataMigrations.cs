using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;

namespace Praetor.Api.Hosting.Data;

/// <summary>
/// Adapts the data directories that any release has left. Each step may be repeated, so no version is stored. Old records, log entries
/// and archives need no step: their readers accept every version.
/// </summary>
internal static class DataMigrations
{
    /// <summary>Runs the steps that change files. Call it with the <see cref="DataLock"/>, before the stores open.</summary>
    public static void Run(AgentConfig config, ILogger log)
    {
        DataRights.Narrow(config.DataDirectory, log);
        OfferPathsOfFinishedMove(config, log);
    }

    /// <summary>Returns the directory of a server's log. One that was begun beside Consul's log stays there.</summary>
    public static string RaftDirectoryOf(string data) =>
        Path.Join(data, "raft") is var shared && OwnDirectory.HasOwnRaftData(shared) ? shared : Path.Join(OwnDirectory.In(data), "raft");

    /// <summary>
    /// Returns the files of the present cluster that an agent has written among Consul's, before it had a folder of its own. Only such
    /// an agent has left an empty lock file.
    /// </summary>
    public static List<string> FilesAmongConsuls(string data)
    {
        if (new FileInfo(Path.Join(data, DataLock.Name)).Length > 0)
            return [];
        List<string> names = ["auto-config.json", "server_metadata.json", "serf/local.snapshot", "serf/remote.snapshot"];
        if (new DirectoryInfo(Path.Join(data, "proxies")) is { Exists: true } proxies)
            names.AddRange(proxies.GetFiles("*.json").Select(static file => $"proxies/{file.Name}"));
        return [.. names, .. ConsulFiles.Keyrings];
    }

    /// <summary>A move may have been finished without this step.</summary>
    private static void OfferPathsOfFinishedMove(AgentConfig config, ILogger log)
    {
        var moved = new Move.MoveFiles(config.Keys.Text("data_dir"));
        try
        {
            moved.OfferUsualPaths();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            HostLog.PathsNotOffered(log, moved.Own, cause.Message);
        }
    }
}
