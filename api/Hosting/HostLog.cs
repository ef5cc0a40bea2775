using Microsoft.Extensions.Logging;

namespace Praetor.Api.Hosting;

/// <summary>Log events of the whole agent. Tools wait for some of them (cli 7.2). Event ids 100 to 199.</summary>
internal static partial class HostLog
{
    [LoggerMessage(100, LogLevel.Information, "Starting server: address={Address} network={Network} protocol={Protocol}")]
    public static partial void StartingServer(ILogger logger, string address, string network, string protocol);

    [LoggerMessage(102, LogLevel.Information, "cluster leadership acquired")]
    public static partial void LeadershipAcquired(ILogger logger);

    [LoggerMessage(103, LogLevel.Information, "New leader elected: payload={Payload}")]
    public static partial void NewLeader(ILogger logger, string payload);

    [LoggerMessage(104, LogLevel.Information, "Reloading configuration...")]
    public static partial void Reloading(ILogger logger);

    [LoggerMessage(105, LogLevel.Warning, "{Warning}")]
    public static partial void ConfigWarning(ILogger logger, string warning);

    [LoggerMessage(106, LogLevel.Warning, "{Pool} keyring doesn't include key provided with -encrypt, using keyring. The stored keys "
        + "are in use. To use the configured key instead, stop the agent and delete their file: file={File}")]
    public static partial void KeyringDiffers(ILogger logger, string pool, string file);

    [LoggerMessage(107, LogLevel.Information, "Raft data found, disabling bootstrap mode")]
    public static partial void AlreadyBootstrapped(ILogger logger);

    [LoggerMessage(108, LogLevel.Information, "member {What}: name={Name} address={Address}")]
    public static partial void MemberChanged(ILogger logger, string what, string name, string address);

    [LoggerMessage(LogLevel.Information, "server {What} in the WAN pool: name={Name}")]
    public static partial void ServerChanged(ILogger logger, string what, string name);

    [LoggerMessage(109, LogLevel.Information, "cluster leadership lost")]
    public static partial void LeadershipLost(ILogger logger);

    [LoggerMessage(110, LogLevel.Information, "{Role} starting leave")]
    public static partial void Leaving(ILogger logger, string role);

    [LoggerMessage(111, LogLevel.Warning, "failed to leave raft configuration gracefully, timeout: error={Error}")]
    public static partial void StillInConfiguration(ILogger logger, string error);

    [LoggerMessage(122, LogLevel.Warning, "Gossip is not encrypted. Everybody who can reach port {Port} can add members and events and remove agents from the catalog. "
        + "Set the same 'encrypt' key on all agents ('keygen' makes one)")]
    public static partial void NotEncrypted(ILogger logger, int port);

    [LoggerMessage(113, LogLevel.Warning, "failed to transfer leadership: no other voter has taken it")]
    public static partial void NotTransferred(ILogger logger);

    [LoggerMessage(117, LogLevel.Warning, "auto_reload_config does not apply changed settings of TLS or gossip encryption. "
        + "Check them, then run 'consul reload'.")]
    public static partial void NotAutomatic(ILogger logger);

    [LoggerMessage(118, LogLevel.Error, "error reloading configuration: error={Error}")]
    public static partial void AutoReloadFailed(ILogger logger, string error);

    [LoggerMessage(120, LogLevel.Warning, "configuration has changed in keys that take effect at the next start only: keys={Keys}")]
    public static partial void NeedsRestart(ILogger logger, string keys);

    [LoggerMessage(116, LogLevel.Warning, "coordinate update error: error={Error}")]
    public static partial void CoordinateNotTaken(ILogger logger, string error);

    [LoggerMessage(134, LogLevel.Warning, "Coordinate update blocked by ACLs: error={Error}")]
    public static partial void CoordinateBlocked(ILogger logger, string error);

    [LoggerMessage(114, LogLevel.Information, "deleted peers.json file after successful recovery: servers={Servers}")]
    public static partial void PeersRecovered(ILogger logger, string servers);

    [LoggerMessage(131, LogLevel.Warning, "failed to read server metadata, the time of its last change counts: path={Path} error={Error}")]
    public static partial void ServerAgeUnreadable(ILogger logger, string path, string error);

    [LoggerMessage(132, LogLevel.Warning, "data could be read by other users of this machine; now by its owner alone: path={Path}")]
    public static partial void RightsNarrowed(ILogger logger, string path);

    [LoggerMessage(133, LogLevel.Warning, "data can be read by other users of this machine, and its rights cannot be changed: path={Path} error={Error}")]
    public static partial void RightsNotNarrowed(ILogger logger, string path, string error);

    [LoggerMessage(115, LogLevel.Error, "failed to write server metadata: path={Path} error={Error}")]
    public static partial void ServerAgeNotKept(ILogger logger, string path, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to keep the id of the cluster: error={Error}")]
    public static partial void ClusterNotKept(ILogger logger, string error);

    [LoggerMessage(EventId = 160, Message = "the TLS certificate of this agent {State}: certificate={File} days={Days} expires={Expires}")]
    public static partial void CertificateEnds(ILogger logger, LogLevel level, string state, string file, int days, string expires);

    [LoggerMessage(EventId = 167,
        Message = "the CA of this agent's TLS certificate {State}: certificate={File} ca={Name} days={Days} expires={Expires}")]
    public static partial void AuthorityEnds(
        ILogger logger, LogLevel level, string state, string file, string name, int days, string expires);

    [LoggerMessage(LogLevel.Warning, "the node id and peers.json are only in the folder of the move: folder={Folder} error={Error}")]
    public static partial void PathsNotOffered(ILogger logger, string folder, string error);

    [LoggerMessage(121, LogLevel.Warning, "stopping as a voter, without leaving: no leader has taken this server's vote. The usual "
        + "causes are autopilot's min_quorum, and other servers that are stopping or down. The command leave removes it nevertheless")]
    public static partial void StaysVoter(ILogger logger);
}
