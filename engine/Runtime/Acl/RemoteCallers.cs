using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.State.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>What a client agent does while no server answers (acl 9).</summary>
public enum DownPolicy
{
    /// <summary>Keeps using cached answers.</summary>
    ExtendCache,

    /// <summary>The same, and also refreshes cached answers in the background.</summary>
    AsyncCache,

    /// <summary>Allows everything except access control and snapshots.</summary>
    Allow,

    /// <summary>Denies everything.</summary>
    Deny,
}

/// <summary>Settings of <see cref="RemoteCallers"/>.</summary>
/// <param name="AllowsByDefault">acl.default_policy is <c>allow</c>.</param>
/// <param name="DownPolicy">acl.down_policy.</param>
/// <param name="Ttl">Maximum age of a cached answer while servers can be asked.</param>
public sealed record RemoteCallerOptions(bool AllowsByDefault, DownPolicy DownPolicy, TimeSpan Ttl);

/// <summary>
/// Resolves tokens on an agent that does not have them: a client agent, or a server of a datacenter that is not the primary. Asks a server, and caches the answers (acl 9).
/// Thread-safe.
/// </summary>
/// <param name="ask">Asks a server for the token with a secret. Throws if none answers.</param>
/// <param name="options">Settings.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class RemoteCallers(Func<string, Task<TokenAnswer>> ask, RemoteCallerOptions options, TimeProvider time, ILogger log) : ICallerResolver
{
    /// <summary>Maximum number of cached tokens. The least recently used one makes room.</summary>
    public const int MaxTokens = 1024;

    /// <summary>A new token is counted as if it shared and replaced nothing. After so many bytes, all are measured again.</summary>
    private const int BytesBetweenCounts = 256 * 1024;

    /// <summary>Time without enforcement after a server has said that access control is off.</summary>
    private static readonly TimeSpan s_disabledTime = TimeSpan.FromSeconds(30);

    /// <summary>A slow server must not revive a token that was deleted long ago, so older answers wait for the call.</summary>
    private static readonly TimeSpan s_longestOverdue = TimeSpan.FromMinutes(5);

    private static readonly TokenAnswer s_notFound = new(null, "ACL not found");

    private readonly Lock _gate = new();

    /// <summary>While no server answers, each request of the agent fails to resolve its token.</summary>
    private readonly LogPace _pace = new(1, pauseMs: 10_000);
    private readonly Dictionary<string, Entry> _cache = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Call> _asked = new(StringComparer.Ordinal);
    private TimeSpan _disabledUntil = TimeSpan.MinValue;

    /// <summary>Counts <see cref="Outdate()"/>. The answer to a question from before it may be outdated, too.</summary>
    private long _generation;
    private long _countedBytes;

    /// <summary>Most memory for the rules of all tokens. The least recently used ones make room.</summary>
    public long MaxBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>Counts that memory, and may leave less of it.</summary>
    public MemoryLedger Ledger { get; init; } = MemoryLedger.OfProcess;

    /// <summary>
    /// The time after which the down policy applies while the server is silent: to a recent answer under extend-cache, and to any token
    /// without <see cref="HasServers"/>. Null waits for the call.
    /// </summary>
    public TimeSpan? Patience { get; init; }

    /// <summary>False while gossip holds no server alive.</summary>
    public Func<bool> HasServers { get; init; } = static () => true;

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account => field ??= new(Ledger, AccountKind.Tokens, Trim) { CeilingBytes = MaxBytes };

    /// <summary>The answer for a token that is not cached, while no server answers.</summary>
    private Entry OfDownPolicy { get; } = new(new Caller(Caller.Unresolved, new Authorizer(
        [], options.DownPolicy == DownPolicy.Allow || (options.DownPolicy != DownPolicy.Deny && options.AllowsByDefault))));

    /// <summary>True for the same rights.</summary>
    public static bool AreSame(Caller one, Caller other) => ReferenceEquals(one.Authorizer, other.Authorizer);

    /// <summary>True for a caller who may read nothing only because no server answers. Its token may be valid.</summary>
    public static bool IsDeniedForNow(Caller caller) => caller.AccessorId == Caller.Unresolved && !caller.Authorizer.NodeReadAll;

    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) => ResolveAsync(secret, limit: null, cancellation);

    /// <summary>Returns a resolver with the same cache, for which a server is down while a call is older than a limit.</summary>
    public ICallerResolver Within(TimeSpan limit) => new Limited(this, limit);

    /// <summary>Makes each token be asked for again at its next use. The answers still count while no server does.</summary>
    public void Outdate()
    {
        TimeSpan now = time.GetElapsedTime(0);
        lock (_gate)
        {
            _generation++;
            _asked.Clear();
            foreach (Entry entry in _cache.Values.Where(entry => entry.FreshUntil > now))
                entry.FreshUntil = now;
        }
    }

    /// <inheritdoc/>
    public void Outdate(string secret)
    {
        TimeSpan now = time.GetElapsedTime(0);
        lock (_gate)
        {
            if (_cache.GetValueOrDefault(secret) is { } entry && entry.FreshUntil > now)
                entry.FreshUntil = now;
        }
    }

    /// <summary>
    /// The caller as cached, whatever its age, or null. Asks in the background if the answer is missing or old.
    /// It is the same object until the token or its rules change.
    /// </summary>
    public Caller? FindCached(string secret)
    {
        TimeSpan now = time.GetElapsedTime(0);
        lock (_gate)
        {
            if (now < _disabledUntil)
                return Caller.Unrestricted;
            Entry? cached = _cache.GetValueOrDefault(secret);
            if (cached is not null)
                cached.LastUse = now;
            if (!(now < cached?.FreshUntil) && !_asked.ContainsKey(secret))
                _asked[secret] = new Call(AskAsync(secret, cached, _generation), now);
            return cached?.IsExpired(time) == false ? cached.CallerNow(time) : null;
        }
    }

    private async ValueTask<Caller> ResolveAsync(string secret, TimeSpan? limit, CancellationToken cancellation)
    {
        TimeSpan now = time.GetElapsedTime(0);
        Call? call;
        Entry? cached;
        lock (_gate)
        {
            if (now < _disabledUntil)
                return Caller.Unrestricted;
            cached = _cache.GetValueOrDefault(secret);
            if (cached is not null)
                cached.LastUse = now;
            if (now < cached?.FreshUntil)
                return cached.CallerNow(time);
            if (!_asked.TryGetValue(secret, out call))
                _asked[secret] = call = new Call(AskAsync(secret, cached, _generation), now);
            if (cached is not null && options.DownPolicy == DownPolicy.AsyncCache)
                return cached.CallerNow(time);
        }

        Task<Entry> answer = call.Answer;
        if (limit - (now - call.BegunAt) is { } left && !await EndsWithinAsync(answer, left, cancellation).ConfigureAwait(false))
            return (Extended(cached) ?? OfDownPolicy).CallerNow(time);
        bool isRecent = options.DownPolicy == DownPolicy.ExtendCache && now - cached?.FreshUntil < s_longestOverdue;
        while (Patience is { } patience && !await EndsWithinAsync(answer, patience, cancellation).ConfigureAwait(false))
        {
            if (isRecent || !HasServers())
                return (Extended(cached) ?? OfDownPolicy).CallerNow(time);
        }

        return (await answer.WaitAsync(cancellation).ConfigureAwait(false)).CallerNow(time);
    }

    private async ValueTask<bool> EndsWithinAsync(Task answer, TimeSpan limit, CancellationToken cancellation)
    {
        if (answer.IsCompleted || limit <= TimeSpan.Zero)
            return answer.IsCompleted;
        await answer.WithinAsync(limit, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return answer.IsCompleted;
    }

    /// <summary>Asks once for all callers that wait for the same token. Never throws.</summary>
    private async Task<Entry> AskAsync(string secret, Entry? cached, long generation)
    {
        // The lock is held until here.
        await Task.Yield();
        Entry? found;
        bool isCached = true;
        try
        {
            found = EntryOf(TokenQuestion.MayAskFor(secret) ? await ask(secret).ConfigureAwait(false) : s_notFound, cached);
            isCached = found.Refusal.Length == 0;
        }
        catch (Exception failure)
        {
            if (_pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
                AclLog.Unresolved(log, failure.Message + LogPace.More(leftOut));
            found = Extended(cached);
        }

        TimeSpan now = time.GetElapsedTime(0);
        lock (_gate)
        {
            bool isCurrent = generation == _generation;
            if (isCurrent)
                _asked.Remove(secret);
            if (found is null)
                return OfDownPolicy;
            if (found.Refusal == TokenAnswer.Disabled)
            {
                _disabledUntil = now + s_disabledTime;
                return new Entry(Caller.Unrestricted);
            }

            _cache.Remove(secret);
            if (!isCached)
                return found;
            if (_cache.Count >= MaxTokens)
                _cache.Remove(_cache.MinBy(static entry => entry.Value.LastUse).Key);
            (found.FreshUntil, found.LastUse) = (isCurrent ? now + options.Ttl : now, now);
            _cache[secret] = found;
            if (found != cached && Account.Add(found.BytesBeside([])) > Math.Min(_countedBytes + BytesBetweenCounts, Account.RoomBytes))
                Trim(Account.RoomBytes, spared: found);
            return found;
        }
    }

    private Entry? Extended(Entry? cached) => options.DownPolicy is DownPolicy.ExtendCache or DownPolicy.AsyncCache ? cached : null;

    private Entry EntryOf(TokenAnswer answer, Entry? cached) =>
        answer.Token is not { } token ? new Entry(Caller.Unrestricted) { Refusal = answer.Refusal }
        : cached?.Token is { } before && AreEqual(before, token) ? cached
        : Compile(token);

    /// <summary>Each answer has its own copy of the policies. The entry keeps the texts that all tokens share instead.</summary>
    private Entry Compile(ResolvedToken token)
    {
        AclPolicy[] policies = [.. token.Policies.Select(static policy => policy.Compile())];
        AclPolicyRecord Shared(AclPolicyRecord record, int at) =>
            record.Rules == policies[at].Rules.Text ? record with { Rules = policies[at].Rules.Text } : record;
        var caller = new Caller(token.AccessorId, new Authorizer(policies, options.AllowsByDefault));
        return new Entry(caller, token with { Policies = [.. token.Policies.Select(Shared)] });
    }

    private void Trim(long roomBytes)
    {
        lock (_gate)
            Trim(roomBytes, spared: null);
    }

    /// <summary>Measures all tokens, and keeps the most recently used ones that fit. Requires the lock.</summary>
    private void Trim(long roomBytes, Entry? spared)
    {
        HashSet<object> counted = [];
        long bytes = spared?.BytesBeside(counted) ?? 0;
        _countedBytes = bytes;
        List<string> secrets = [.. _cache.Keys];
        secrets.Sort((one, other) => _cache[other].LastUse.CompareTo(_cache[one].LastUse));
        foreach (string secret in secrets.Where(secret => _cache[secret] != spared))
        {
            // One that does not fit even alone must not displace the older ones.
            bool isTooLarge = _cache[secret].BytesBeside([]) > roomBytes;
            if (isTooLarge || (bytes += _cache[secret].BytesBeside(counted)) > roomBytes)
                _cache.Remove(secret);
            else
                _countedBytes = bytes;
        }

        Account.Bytes = _countedBytes;
    }

    private static bool AreEqual(ResolvedToken one, ResolvedToken other) => new TokenAnswer(one).Encode().AsSpan().SequenceEqual(new TokenAnswer(other).Encode());

    /// <summary>A question that is under way, since a time of the monotonic clock.</summary>
    private sealed record Call(Task<Entry> Answer, TimeSpan BegunAt);

    private sealed class Limited(RemoteCallers callers, TimeSpan limit) : ICallerResolver
    {
        public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
            callers.ResolveAsync(secret, limit, cancellation);
    }

    /// <summary>An answer. The times are those of the monotonic clock, and guarded by the lock.</summary>
    private sealed class Entry(Caller caller, ResolvedToken? token = null)
    {
        /// <summary>The token with its policies; null if it is refused or unknown.</summary>
        public ResolvedToken? Token => token;

        /// <summary>Why the token is refused; empty if it is valid.</summary>
        public string Refusal { get; init; } = "";

        public TimeSpan FreshUntil { get; set; }

        public TimeSpan LastUse { get; set; }

        public long BytesBeside(HashSet<object> counted) => caller.Authorizer.BytesBeside(counted);

        public bool IsExpired(TimeProvider time) => token?.ExpirationTime is { } end && end <= time.GetUtcNow();

        /// <exception cref="UnknownTokenException">The token does not exist, or has expired.</exception>
        public Caller CallerNow(TimeProvider time) =>
            Refusal.Length > 0 ? throw new UnknownTokenException(Refusal) { Kind = RequestFailure.OfWire(Refusal).Kind }
            : IsExpired(time) ? throw new UnknownTokenException()
            : caller;
    }
}
