using System.Collections.Concurrent;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Resolves tokens from the replicated state, so that a change takes effect as soon as this server has applied it (acl 9). Thread-safe.
/// </summary>
/// <param name="root">The newest state.</param>
/// <param name="datacenter">Policies can be limited to datacenters.</param>
/// <param name="allowsByDefault">acl.default_policy is <c>allow</c>.</param>
/// <param name="time">Clock.</param>
public sealed class StateCallers(Func<StateRoot> root, string datacenter, bool allowsByDefault, TimeProvider time) : ICallerResolver
{
    private const string Unready = "ACL system must be bootstrapped before making any requests that require authorization: ACL not found";

    /// <summary>Sets of policies whose authorizers are kept. Tokens of services mostly share a few.</summary>
    private const int MaxAuthorizers = 4096;

    private readonly ConcurrentDictionary<string, Authorizer> _authorizers = new(StringComparer.Ordinal);
    private volatile Resolved _resolved = new(AclTables.Empty);

    /// <inheritdoc/>
    /// <remarks>The exception is not thrown: that would make a flood of wrong tokens costly.</remarks>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        CallerOf(secret) is { } caller ? new ValueTask<Caller>(caller) : ValueTask.FromException<Caller>(new UnknownTokenException(RefusalOf(root().Acl)));

    /// <summary>The caller with a token; null if no such token exists, or it has expired.</summary>
    public Caller? CallerOf(string secret)
    {
        AclTables tables = root().Acl;
        Resolved resolved = _resolved;
        if (!ReferenceEquals(resolved.Tables, tables))
            _resolved = resolved = new Resolved(tables);
        if (!resolved.BySecret.TryGetValue(secret, out Entry? known))
        {
            if (Resolve(tables, secret) is not { } found)
                return null;
            known = resolved.BySecret.GetOrAdd(secret, found);
        }

        return known.ExpirationTime is { } end && end <= time.GetUtcNow() ? null : known.Caller;
    }

    /// <summary>True if the state has a token.</summary>
    public bool Has(string secret) => TokenOf(root().Acl, secret) is not null;

    /// <summary>True if a token is only valid in this datacenter.</summary>
    public bool IsLocal(string secret) => root().Acl.FindSecret(secret) is { IsLocal: true };

    /// <summary>Answers a client agent, or a server of another datacenter, that asks for a token.</summary>
    /// <param name="secret">The token's secret.</param>
    /// <param name="elsewhere">The other datacenter: local tokens are not valid there, and other policies count. Null for the local one.</param>
    public TokenAnswer Find(string secret, string? elsewhere = null)
    {
        AclTables tables = root().Acl;
        AclToken? token = TokenOf(tables, secret);
        if (elsewhere is not null && token is { IsLocal: true })
            return new TokenAnswer(null, $"Permission denied: This is a local token in datacenter \"{datacenter}\"");
        return token is not null && !token.IsExpired(time.GetUtcNow()) ? new TokenAnswer(new ResolvedToken(token.AccessorId, token.ExpirationTime, PoliciesOf(tables, token, elsewhere ?? datacenter)))
            : secret.Length == 0 ? new TokenAnswer(new ResolvedToken(AclBuiltIn.AnonymousAccessor, null, []))
            : new TokenAnswer(null, RefusalOf(tables));
    }

    private static AclToken? TokenOf(AclTables tables, string secret) => tables.FindSecret(secret.Length > 0 ? secret : AclBuiltIn.AnonymousSecret);

    private static string RefusalOf(AclTables tables) => tables.BootstrapIndex == 0 ? Unready : "ACL not found";

    /// <summary>Only tokens that exist are kept, so wrong ones cannot fill the memory.</summary>
    private Entry? Resolve(AclTables tables, string secret)
    {
        if (TokenOf(tables, secret) is { } token)
            return new Entry(new Caller(token.AccessorId, AuthorizerOf(tables, token)), token.ExpirationTime);
        return secret.Length == 0 ? new Entry(Caller.Anonymous(allowsByDefault), null) : null;
    }

    private Authorizer AuthorizerOf(AclTables tables, AclToken token)
    {
        AclPolicyRecord[] policies = PoliciesOf(tables, token, datacenter);
        // The hash alone does not see text that moves from the rules to the description (acl 2).
        string key = string.Join('\n', policies.Select(static policy => $"{policy.Id} {policy.ModifyIndex} {policy.Hash}").Order(StringComparer.Ordinal));
        if (_authorizers.TryGetValue(key, out Authorizer? known))
            return known;
        if (_authorizers.Count >= MaxAuthorizers)
            _authorizers.Clear();
        return _authorizers.GetOrAdd(key, AclPolicyRecord.RightsOf(policies, datacenter, allowsByDefault));
    }

    private static AclPolicyRecord[] PoliciesOf(AclTables tables, AclToken token, string place) => [.. tables.PoliciesOf(token).Where(policy => policy.CountsIn(place))];

    /// <summary>The tokens that were used since the tables changed.</summary>
    private sealed class Resolved(AclTables tables)
    {
        public AclTables Tables { get; } = tables;

        public ConcurrentDictionary<string, Entry> BySecret { get; } = new(StringComparer.Ordinal);
    }

    private sealed record Entry(Caller Caller, DateTimeOffset? ExpirationTime);
}
