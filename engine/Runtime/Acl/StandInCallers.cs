using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Resolves tokens on a server. While it stands aside, its state may lack a new token or keep a deleted one, so it asks another server
/// (gossip-raft 8.2). Without an answer its state counts, unless an earlier answer has corrected that. Thread-safe.
/// </summary>
/// <param name="own">Resolves by this server's state.</param>
/// <param name="ask">Asks another server for the token with a secret. Throws if none answers.</param>
/// <param name="allowsByDefault">acl.default_policy is <c>allow</c>.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class StandInCallers(
    ICallerResolver own, Func<string, Task<TokenAnswer>> ask, bool allowsByDefault, TimeProvider time, ILogger log) : ICallerResolver
{
    /// <summary>Far shorter than at a client agent, because no other server checks these requests again.</summary>
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(1);

    /// <summary>The doctor waits 2 s for a token.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private readonly ICallerResolver _others =
        new RemoteCallers(ask, new RemoteCallerOptions(allowsByDefault, DownPolicy.Deny, s_ttl), time, log).Within(s_patience);

    /// <summary>The last answer for each caller of the state; null for a deleted token. An entry goes when the state's ACLs move.</summary>
    private readonly ConditionalWeakTable<Caller, Caller?> _answers = [];
    private volatile bool _hasAnswers;

    /// <summary>True while this server stands aside.</summary>
    public required Func<bool> IsAside { get; init; }

    /// <summary>True while its state is older than any answer of a stand-in can be. That outlasts the loss of the leader.</summary>
    public required Func<bool> IsBehind { get; init; }

    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        IsAside() || (_hasAnswers && IsBehind()) ? CorrectAsync(secret, cancellation) : own.ResolveAsync(secret, cancellation);

    private static async ValueTask<Caller?> FindAsync(ICallerResolver callers, string secret, CancellationToken cancellation)
    {
        try
        {
            return await callers.ResolveAsync(secret, cancellation).ConfigureAwait(false);
        }
        catch (UnknownTokenException)
        {
            return null;
        }
    }

    /// <summary>False after silence. Also for a server without access control, which must not switch it off here.</summary>
    private static bool IsVerdict(Caller? caller) =>
        caller?.AccessorId != RemoteCallers.Unresolved && !ReferenceEquals(caller, Caller.Unrestricted);

    private async ValueTask<Caller> CorrectAsync(string secret, CancellationToken cancellation)
    {
        bool asks = IsAside();
        Caller? answer = asks ? await FindAsync(_others, secret, cancellation).ConfigureAwait(false) : null;
        Caller? inState = await FindAsync(own, secret, cancellation).ConfigureAwait(false);
        Caller? caller = asks && IsVerdict(answer) ? Take(inState, answer) : LastKnown(inState);
        return caller ?? throw new UnknownTokenException();
    }

    private Caller? Take(Caller? inState, Caller? answer)
    {
        if (inState is null || !IsVerdict(inState))
            return answer;
        // Another object would count as a change of rights, and rebuild the inputs of each Envoy.
        if (answer?.AccessorId == inState.AccessorId && answer.Authorizer.HasSameRules(inState.Authorizer))
            answer = inState;
        if (IsBehind())
        {
            _answers.AddOrUpdate(inState, answer);
            _hasAnswers = true;
        }

        return answer;
    }

    private Caller? LastKnown(Caller? inState) =>
        inState is not null && _answers.TryGetValue(inState, out Caller? answer) ? answer : inState;
}
