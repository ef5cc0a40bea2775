using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Resolves tokens on a server. While it stands aside, its state may lack a new token or keep a deleted one, so it asks another server
/// (gossip-raft 8.2). If none answers, its state counts, as it does without a leader. Thread-safe.
/// </summary>
/// <param name="own">Resolves by this server's state.</param>
/// <param name="isAside">True while it stands aside.</param>
/// <param name="ask">Asks another server for the token with a secret. Throws if none answers.</param>
/// <param name="allowsByDefault">acl.default_policy is <c>allow</c>.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class StandInCallers(
    ICallerResolver own, Func<bool> isAside, Func<string, Task<TokenAnswer>> ask, bool allowsByDefault, TimeProvider time, ILogger log)
    : ICallerResolver
{
    /// <summary>Far shorter than at a client agent, because no other server checks these requests again.</summary>
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(1);

    /// <summary>The doctor waits 2 s for a token.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private readonly ICallerResolver _others =
        new RemoteCallers(ask, new RemoteCallerOptions(allowsByDefault, DownPolicy.Deny, s_ttl), time, log).Within(s_patience);

    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        isAside() ? AskOthersAsync(secret, cancellation) : own.ResolveAsync(secret, cancellation);

    private async ValueTask<Caller> AskOthersAsync(string secret, CancellationToken cancellation)
    {
        Caller caller = await _others.ResolveAsync(secret, cancellation).ConfigureAwait(false);
        // A server without access control must not switch it off here.
        bool isUnknown = caller.AccessorId == RemoteCallers.Unresolved || ReferenceEquals(caller, Caller.Unrestricted);
        return isUnknown ? await own.ResolveAsync(secret, cancellation).ConfigureAwait(false) : caller;
    }
}
