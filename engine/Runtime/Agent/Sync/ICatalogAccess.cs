using Praetor.Core;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>What the catalog says of one node.</summary>
/// <param name="Index">Index of the node and everything on it, at least 1.</param>
/// <param name="View">The node; null if it is unknown.</param>
public readonly record struct NodeReading(long Index, NodeView? View);

/// <summary>
/// The agent's narrow way to the catalog: direct on a server, by RPC on a client. Thread-safe. A call that would change nothing makes
/// no log entry. A call that cannot be made now (no leader, a stopped server, a lost connection) is an exception, and a later attempt may succeed;
/// a request that the catalog does not accept, or that the token does not allow, is a result.
/// </summary>
public interface ICatalogAccess
{
    /// <summary>
    /// One node with everything on it, once its index is above <paramref name="afterIndex"/> or <paramref name="limit"/> is over;
    /// 0 answers at once. What the token may not read is absent.
    /// </summary>
    ValueTask<NodeReading> ReadNodeAsync(string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation);

    /// <summary>
    /// The same for a reader that needs only one instance with its checks, and the node's own checks. An empty id means only the latter.
    /// The answer may contain more.
    /// </summary>
    ValueTask<NodeReading> ReadInstanceAsync(
        string node, string serviceId, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation) =>
        ReadNodeAsync(node, afterIndex, limit, token, cancellation);

    /// <summary>Registers; null, or why not.</summary>
    ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation);

    /// <summary>Deregisters; null, or why not.</summary>
    ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation);
}
