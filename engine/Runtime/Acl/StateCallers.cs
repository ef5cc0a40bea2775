using System.Collections.Concurrent;
using Praetor.Core.Acl;
using Praetor.Core.Memory;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Admission;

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

    /// <summary>Length of all rules from which a token is large. A smaller one compiles in about a millisecond.</summary>
    private const int LargeLength = 4096;

    /// <summary>What a link to a policy, and an identity or template, add to the length of a token's rules.</summary>
    private const int LinkLength = 32, IdentityLength = 256;

    /// <summary>Replaced rights are looked for after so many characters of rules, which take about 4 MB when they are compiled.</summary>
    private const int LengthBetweenSweeps = 256 * 1024;

    private const int BytesBetweenCollections = 8 * 1024 * 1024;

    /// <summary>What a set of policies takes beside its key while it waits to be compiled.</summary>
    private const int WaitingBytes = 2048;

    private readonly ConcurrentDictionary<string, Compiled> _authorizers = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly HashSet<object> _countedParts = [];
    private readonly Dictionary<string, Task> _waiting = new(StringComparer.Ordinal);
    private long _lengthSinceSweep;
    private long _sweptAt;
    private long _waitingBytes;
    private Task _compiling = Task.CompletedTask;
    private volatile Resolved _resolved = new(AclTables.Empty);

    /// <summary>Most memory for compiled rules. Beyond their room all tokens are forgotten, and compiled again at their next use.</summary>
    public long MaxBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>Has the ledger, and is offered the moments between large policies for a short collection. Optional.</summary>
    public AgentMemory? Memory { get; init; }

    /// <summary>Memory for sets of policies that wait to be compiled. Above it, others get an <see cref="OverloadedException"/>.</summary>
    public long MaxWaitingBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account =>
        field ??= new(Memory?.Ledger ?? MemoryLedger.OfProcess, AccountKind.Rights, _ => ForgetRights()) { CeilingBytes = MaxBytes };

    /// <inheritdoc/>
    /// <remarks>
    /// An event loop may call it: a large token is resolved on another thread. The exception is not thrown: that would make a flood of
    /// wrong tokens costly.
    /// </remarks>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation)
    {
        Resolved resolved = Current();
        if (resolved.BySecret.TryGetValue(secret, out Entry? known))
            return Answer(known);
        AclToken? token = TokenOf(resolved.Tables, secret);
        if (token is null || !IsLarge(resolved.Tables, token))
            return Answer(Resolve(resolved, secret, token));
        return cancellation.IsCancellationRequested
            ? ValueTask.FromCanceled<Caller>(cancellation)
            : ResolveLargeAsync(resolved, secret, token, cancellation);
    }

    /// <summary>The caller with a token; null if no such token exists, or it has expired. A large token may take a second.</summary>
    public Caller? CallerOf(string secret)
    {
        Resolved resolved = Current();
        bool isKnown = resolved.BySecret.TryGetValue(secret, out Entry? known);
        return UnlessExpired(isKnown ? known : Resolve(resolved, secret, TokenOf(resolved.Tables, secret)));
    }

    /// <summary>The length of all rules of a token, which tells what compiling them costs; 0 without such a token.</summary>
    public long RulesLengthOf(string secret) =>
        root().Acl is var tables && TokenOf(tables, secret) is { } token ? LengthOf(tables, token) : 0;

    /// <summary>Lets go of the tables that it last read, and of their rules. A healed policy has other rules under the same key.</summary>
    public void ForgetState()
    {
        ForgetRights();
        _resolved = new Resolved(AclTables.Empty);
    }

    /// <summary>True if the state has a token.</summary>
    public bool Has(string secret) => TokenOf(root().Acl, secret) is not null;

    /// <summary>True if the state has a token, and it has not expired.</summary>
    public bool IsValid(string secret) =>
        TokenOf(root().Acl, secret) is { } token && (token.ExpirationTime is not { } end || end > time.GetUtcNow());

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

    private static bool IsLarge(AclTables tables, AclToken token) => LengthOf(tables, token) >= LargeLength;

    private static long LengthOf(AclTables tables, AclToken token)
    {
        long length = 0;
        foreach (AclGrants grants in tables.RolesOf(token).Prepend<AclGrants>(token))
        {
            length += IdentityLength * (grants.ServiceIdentities.Count + grants.NodeIdentities.Count + grants.TemplatedPolicies.Count);
            foreach (string id in grants.PolicyIds)
                length += LinkLength + (tables.FindPolicy(id)?.Rules.Length ?? 0);
        }

        return length;
    }

    /// <summary>The hash alone does not see text that moves from the rules to the description (acl 2).</summary>
    private static string KeyOf(AclPolicyRecord[] policies) => string.Join(
        '\n', policies.Select(static policy => $"{policy.Id} {policy.ModifyIndex} {policy.Hash}").Order(StringComparer.Ordinal));

    private Resolved Current()
    {
        AclTables tables = root().Acl;
        Resolved resolved = _resolved;
        return ReferenceEquals(resolved.Tables, tables) ? resolved : _resolved = new Resolved(tables);
    }

    private Caller? UnlessExpired(Entry? entry) => entry?.ExpirationTime is { } end && end <= time.GetUtcNow() ? null : entry?.Caller;

    private ValueTask<Caller> Answer(Entry? entry) => UnlessExpired(entry) is { } caller
        ? new ValueTask<Caller>(caller)
        : ValueTask.FromException<Caller>(new UnknownTokenException(RefusalOf(root().Acl)));

    private async ValueTask<Caller> ResolveLargeAsync(Resolved resolved, string secret, AclToken token, CancellationToken cancellation)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await CompileInTurnAsync(PoliciesOf(resolved.Tables, token, datacenter)).WaitAsync(cancellation).ConfigureAwait(false);
        // The token may have changed during the wait.
        resolved = Current();
        return await Answer(Resolve(resolved, secret, TokenOf(resolved.Tables, secret))).ConfigureAwait(false);
    }

    /// <summary>
    /// One set of policies at a time, on a thread of its own: the pool stays free, and the next set finds the policies parsed. All who need
    /// a set share its task.
    /// </summary>
    internal Task CompileInTurnAsync(AclPolicyRecord[] policies)
    {
        const TaskContinuationOptions OwnThread =
            TaskContinuationOptions.LongRunning | TaskContinuationOptions.RunContinuationsAsynchronously;
        string key = KeyOf(policies);
        long bytes = WaitingBytes + (sizeof(char) * key.Length);
        lock (_gate)
        {
            if (_authorizers.ContainsKey(key))
                return Task.CompletedTask;
            if (_waiting.TryGetValue(key, out Task? shared))
                return shared;
            if (_waitingBytes > MaxWaitingBytes)
                return Task.FromException(new OverloadedException());
            _waitingBytes += bytes;
            return _waiting[key] = _compiling = _compiling.ContinueWith(_ => Run(), default, OwnThread, TaskScheduler.Default);
        }

        void Run()
        {
            try
            {
                Compile(policies, key);
            }
            finally
            {
                lock (_gate)
                {
                    _waiting.Remove(key);
                    _waitingBytes -= bytes;
                }
            }
        }
    }

    /// <summary>
    /// A garbage collection stops all threads while it copies what is new. In the middle of a large policy that takes 40 ms. Between two
    /// policies the syntax tree is garbage, so collections there are short.
    /// </summary>
    private void Compile(AclPolicyRecord[] policies, string key)
    {
        List<AclPolicy> parsed = [];
        long collectedAt = GC.GetAllocatedBytesForCurrentThread();
        foreach (AclPolicyRecord policy in policies)
        {
            parsed.Add(policy.Compile());
            if (GC.GetAllocatedBytesForCurrentThread() - collectedAt < BytesBetweenCollections)
                continue;
            Memory?.Offer(Upkeep.Young);
            collectedAt = GC.GetAllocatedBytesForCurrentThread();
        }

        if (!_authorizers.ContainsKey(key))
            Make(policies, key);
        GC.KeepAlive(parsed);
    }

    /// <summary>Only tokens that exist are kept, so wrong ones cannot fill the memory.</summary>
    private Entry? Resolve(Resolved resolved, string secret, AclToken? token)
    {
        if (token is null && secret.Length > 0)
            return null;
        Caller caller = token is null ? Caller.Anonymous(allowsByDefault) : new(token.AccessorId, AuthorizerOf(resolved.Tables, token));
        return resolved.BySecret.GetOrAdd(secret, new Entry(caller, token?.ExpirationTime));
    }

    private Authorizer AuthorizerOf(AclTables tables, AclToken token)
    {
        AclPolicyRecord[] policies = PoliciesOf(tables, token, datacenter);
        string key = KeyOf(policies);
        Compiled compiled = _authorizers.GetValueOrDefault(key) ?? Make(policies, key);
        compiled.LastUser = token;
        return compiled.Rights;
    }

    private Compiled Make(AclPolicyRecord[] policies, string key)
    {
        var made = new Compiled(AclPolicyRecord.RightsOf(policies, datacenter, allowsByDefault), policies);
        if (Interlocked.Add(ref _lengthSinceSweep, policies.Sum(static policy => (long)policy.Rules.Length)) > LengthBetweenSweeps)
            ForgetReplaced();
        lock (_gate)
        {
            if (Account.Bytes > Account.RoomBytes)
                ForgetRights();
            else if (_authorizers.Count >= MaxAuthorizers)
                ForgetAuthorizers();
            Compiled kept = _authorizers.GetOrAdd(key, made);
            if (kept == made)
                Account.Add(BytesOf(made, key));
            return kept;
        }
    }

    private void ForgetRights()
    {
        lock (_gate)
        {
            ForgetAuthorizers();
            _resolved.BySecret.Clear();
            Account.Bytes = 0;
        }
    }

    /// <summary>Their bytes still count, because the tokens that were resolved keep them. Requires the lock.</summary>
    private void ForgetAuthorizers()
    {
        _authorizers.Clear();
        _countedParts.Clear();
    }

    /// <summary>Drops the rights of policies, and those of the identities of tokens, that were changed or deleted.</summary>
    private void ForgetReplaced()
    {
        AclTables tables = root().Acl;
        lock (_gate)
        {
            Interlocked.Exchange(ref _lengthSinceSweep, 0);
            long index = Math.Max(tables.Policies.Index, tables.Tokens.Index);
            if (_sweptAt == index)
                return;
            _sweptAt = index;
            _countedParts.Clear();
            long bytes = 0;
            foreach ((string key, Compiled kept) in _authorizers)
            {
                if (!kept.IsOf(tables))
                    _authorizers.TryRemove(key, out _);
                else
                    bytes += BytesOf(kept, key);
            }

            Account.Bytes = bytes;
        }
    }

    /// <summary>Parts that it shares with counted rights are free. Requires the lock.</summary>
    private long BytesOf(Compiled compiled, string key) => compiled.Rights.BytesBeside(_countedParts) + (sizeof(char) * key.Length);

    private static AclPolicyRecord[] PoliciesOf(AclTables tables, AclToken token, string place) => [.. tables.PoliciesOf(token).Where(policy => policy.CountsIn(place))];

    /// <summary>The tokens that were used since the tables changed.</summary>
    private sealed class Resolved(AclTables tables)
    {
        public AclTables Tables { get; } = tables;

        public ConcurrentDictionary<string, Entry> BySecret { get; } = new(StringComparer.Ordinal);
    }

    /// <summary>The rights of a set of policies.</summary>
    private sealed class Compiled(Authorizer rights, AclPolicyRecord[] policies)
    {
        /// <summary>The policies of identities and templates are not stored, and have no index.</summary>
        private readonly AclPolicyRecord[] _stored = Array.FindAll(policies, static policy => policy.ModifyIndex > 0);
        private readonly bool _hasIdentities = Array.Exists(policies, static policy => policy.ModifyIndex == 0);

        public Authorizer Rights => rights;

        /// <summary>The token that was last resolved to these rights. Those of identities end with it.</summary>
        public AclToken? LastUser { get; set; }

        public bool IsOf(AclTables tables)
        {
            if (_hasIdentities && LastUser is { } user && tables.FindToken(user.AccessorId)?.ModifyIndex != user.ModifyIndex)
                return false;
            return Array.TrueForAll(_stored, policy => tables.FindPolicy(policy.Id)?.ModifyIndex == policy.ModifyIndex);
        }
    }

    private sealed record Entry(Caller Caller, DateTimeOffset? ExpirationTime);
}
