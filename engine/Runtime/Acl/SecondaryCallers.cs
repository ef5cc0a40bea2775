using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Resolves tokens on a server of a datacenter that is not the primary: from its own state, which has local and copied tokens, or else from the primary (datacenters 4.1).
/// Thread-safe.
/// </summary>
/// <param name="own">The tokens of this datacenter.</param>
/// <param name="primary">Asks the primary datacenter, and caches its answers.</param>
public sealed class SecondaryCallers(StateCallers own, ICallerResolver primary) : ICallerResolver
{
    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        own.IsValid(secret) ? own.ResolveAsync(secret, cancellation) : primary.ResolveAsync(secret, cancellation);

    /// <inheritdoc/>
    public void Outdate(string secret) => primary.Outdate(secret);
}
