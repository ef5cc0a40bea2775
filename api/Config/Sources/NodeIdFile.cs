using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Storage;

namespace Praetor.Api.Config.Sources;

/// <summary>The node's id: configured, or kept in the data directory from one start to the next (config 5.1).</summary>
public static class NodeIdFile
{
    private const string FileName = "node-id";

    /// <summary>A server that came back under another id would be a stranger to its own cluster, so none is made up here.</summary>
    private const string WayOut = "On a client agent, delete the file: a new id is made. On a server, write its id back "
        + "(another server shows it: consul operator raft list-peers -stale). "
        + "Only if the other servers have a leader, you can instead move the data directory away, and join as a new server.";

    /// <summary>Finds or makes the id.</summary>
    /// <param name="configured">node_id, or empty.</param>
    /// <param name="dataDirectory">Where the id is kept; empty makes a new one at every start.</param>
    /// <param name="newId">Makes an id.</param>
    /// <param name="nodeId">The id, lower case.</param>
    /// <param name="isReadOnly">True if the caller stores the id.</param>
    /// <returns>Null, or the error that ends the start.</returns>
    public static string? Resolve(string configured, string dataDirectory, Func<Guid> newId, out string nodeId, bool isReadOnly = false)
    {
        nodeId = configured.ToLowerInvariant();
        if (nodeId.Length > 0 && NodeIds.Error(nodeId) is { } configuredError)
            return $"failed to setup node ID: specified NodeID is invalid: {configuredError}";
        if (dataDirectory.Length == 0)
        {
            nodeId = nodeId.Length > 0 ? nodeId : newId().ToString("D");
            return null;
        }

        try
        {
            var path = Path.Join(dataDirectory, FileName);
            if (nodeId.Length == 0 && DurableFile.Exists(path))
            {
                nodeId = File.ReadAllText(path).Trim().ToLowerInvariant();
                return NodeIds.Error(nodeId) is { } storedError ? $"failed to setup node ID: NodeID file {path} is invalid: {storedError}. {WayOut}" : null;
            }

            nodeId = nodeId.Length > 0 ? nodeId : newId().ToString("D");
            if (!isReadOnly)
                DurableFile.Replace(path, System.Text.Encoding.ASCII.GetBytes(nodeId));
            return null;
        }
        catch (UnauthorizedAccessException)
        {
            return $"Permission denied for data folder {GoQuote.Quote(dataDirectory)}: the agent cannot store its data there. Please correct permissions.";
        }
        catch (IOException e)
        {
            return $"failed to setup node ID: {e.Message}";
        }
    }
}
