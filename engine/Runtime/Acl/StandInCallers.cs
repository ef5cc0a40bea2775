using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Resolves tokens on a server. While it stands aside, its state may lack a new token or keep a deleted one, so it asks another server
/// (gossip-raft 8.2). Without an answer its state counts, unless a newer answer has corrected that. Thread-safe.
/// </summary>
/// <param name="own">Resolves as a server that keeps up. Outside the primary datacenter, that may ask the primary.</param>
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

    /// <summary>A token that the state lacks may expire unnoticed, so its last answer counts no longer.</summary>
    private static readonly TimeSpan s_newTokenTime = TimeSpan.FromSeconds(30);

    private static readonly Caller s_unresolved = new(Caller.Unresolved, Caller.None.Authorizer);

    private readonly ICallerResolver _others =
        new RemoteCallers(ask, new RemoteCallerOptions(allowsByDefault, DownPolicy.Deny, s_ttl), time, log).Within(s_patience);

    private readonly Lock _gate = new();

    /// <summary>The answers that differ from the state, by secret. It has no guessed secret, because the state refuses that, too.</summary>
    private readonly Dictionary<string, Correction> _corrections = new(StringComparer.Ordinal);
    private volatile Correction? _newest;

    /// <summary>Resolves by this server's state alone.</summary>
    public required ICallerResolver InState { get; init; }

    /// <summary>True while this server stands aside.</summary>
    public required Func<bool> IsAside { get; init; }

    /// <summary>True while its state differs from that of the majority, and so never counts.</summary>
    public Func<bool> IsSetAside { get; init; } = static () => false;

    /// <summary>Returns the age of its state.</summary>
    public required Func<TimeSpan> Age { get; init; }

    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        IsAside() || _newest is not null ? CorrectAsync(secret, cancellation) : own.ResolveAsync(secret, cancellation);

    /// <inheritdoc/>
    public void Outdate(string secret) => own.Outdate(secret);

    /// <summary>False after silence. Also for a server without access control, which must not switch it off here.</summary>
    private static bool IsVerdict(Caller caller) =>
        caller.AccessorId != Caller.Unresolved && !ReferenceEquals(caller, Caller.Unrestricted);

    private async ValueTask<Caller> CorrectAsync(string secret, CancellationToken cancellation)
    {
        try
        {
            if (IsAside() && await _others.ResolveAsync(secret, cancellation).ConfigureAwait(false) is var answer && IsVerdict(answer))
                return Take(secret, await FindInStateAsync(secret, cancellation).ConfigureAwait(false), answer)!;
        }
        catch (UnknownTokenException)
        {
            Take(secret, await FindInStateAsync(secret, cancellation).ConfigureAwait(false), answer: null);
            throw;
        }

        if (IsSetAside())
            return s_unresolved;
        if (Recall(secret) is not { } known || await HasLapsedAsync(secret, known, cancellation).ConfigureAwait(false))
            return await own.ResolveAsync(secret, cancellation).ConfigureAwait(false);
        return known.Caller ?? throw new UnknownTokenException();
    }

    private async ValueTask<bool> HasLapsedAsync(string secret, Correction known, CancellationToken cancellation) =>
        time.GetElapsedTime(known.At) > s_newTokenTime && await FindInStateAsync(secret, cancellation).ConfigureAwait(false) is null;

    private async ValueTask<Caller?> FindInStateAsync(string secret, CancellationToken cancellation)
    {
        try
        {
            return await InState.ResolveAsync(secret, cancellation).ConfigureAwait(false);
        }
        catch (UnknownTokenException)
        {
            return null;
        }
    }

    /// <summary>Notes an answer, and returns the caller. Null stands for a refusal.</summary>
    private Caller? Take(string secret, Caller? inState, Caller? answer)
    {
        bool isSame = answer?.AccessorId == inState?.AccessorId && answer?.Authorizer.HasSameRules(inState!.Authorizer) != false;
        lock (_gate)
        {
            _corrections.Remove(secret);
            if (!isSame && (inState is not null || _corrections.Count < RemoteCallers.MaxTokens))
                _corrections[secret] = _newest = new Correction(answer, time.GetTimestamp());
        }

        // Another object would count as a change of rights, and rebuild the inputs of each Envoy.
        return isSame ? inState : answer;
    }

    /// <summary>Returns the last answer if it is newer than the state. Forgets all once the state has caught up.</summary>
    private Correction? Recall(string secret)
    {
        TimeSpan age = Age();
        bool IsNewer(Correction? correction) => correction is not null && time.GetElapsedTime(correction.At) + s_ttl < age;

        lock (_gate)
        {
            if (!IsNewer(_newest))
            {
                _corrections.Clear();
                _newest = null;
            }

            return _corrections.GetValueOrDefault(secret) is var known && IsNewer(known) ? known : null;
        }
    }

    /// <summary>An answer, and when it was last given. The caller is null for a deleted token.</summary>
    private sealed record Correction(Caller? Caller, long At);
}
