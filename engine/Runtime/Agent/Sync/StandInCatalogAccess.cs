using Praetor.Core;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>The catalog for a server's own services and checks. While it is set aside, they go to another server. Thread-safe.</summary>
/// <param name="freshness">Tells whether it is set aside.</param>
/// <param name="own">Its own state.</param>
/// <param name="others">The other servers.</param>
public sealed class StandInCatalogAccess(Freshness freshness, ICatalogAccess own, ICatalogAccess others) : ICatalogAccess
{
    private ICatalogAccess Current => freshness.IsSetAside ? others : own;

    /// <inheritdoc/>
    public ValueTask<NodeReading> ReadNodeAsync(
        string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation) =>
        Current.ReadNodeAsync(node, afterIndex, limit, token, cancellation);

    /// <inheritdoc/>
    public ValueTask<NodeReading> ReadInstanceAsync(
        string node, string serviceId, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation) =>
        Current.ReadInstanceAsync(node, serviceId, afterIndex, limit, token, cancellation);

    /// <inheritdoc/>
    public ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation) =>
        Current.RegisterAsync(request, token, cancellation);

    /// <inheritdoc/>
    public ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation) =>
        Current.DeregisterAsync(request, token, cancellation);
}
