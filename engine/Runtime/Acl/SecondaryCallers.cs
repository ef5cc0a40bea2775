using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Resolves tokens on a server of a datacenter that is not the primary: from its own state, which has local and copied tokens, or else from the primary (datacenters 4.1).
/// Thread-safe.
/// </summary>
/// <param name="own">The tokens of this datacenter.</param>
/// <param name="primary">Asks the primary datacenter, and caches its answers.</param>
public sealed class SecondaryCallers(StateCallers own, RemoteCallers primary) : ICallerResolver
{
    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        own.IsValid(secret) ? own.ResolveAsync(secret, cancellation) : primary.ResolveAsync(secret, cancellation);

    /// <summary>As <see cref="StateCallers.ReadyCallerOf"/>; also null for a token of the primary that is not yet known here.</summary>
    public Caller? ReadyCallerOf(string secret) => own.Has(secret) ? own.ReadyCallerOf(secret) : primary.FindCached(secret);
}
