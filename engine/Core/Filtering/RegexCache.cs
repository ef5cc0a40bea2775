using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Praetor.Core.Memory;

namespace Praetor.Core.Filtering;

/// <summary>
/// The compiled regular expressions of a process. One takes 0.3 to 2.5 MB however short it is, so nothing else keeps any. The account
/// counts what compiling and matching have allocated, and not an estimate. Thread-safe.
/// </summary>
public sealed class RegexCache
{
    private readonly ConcurrentDictionary<RegexKey, CompiledRegex> _compiled = new();
    private readonly MemoryAccount _account;
    private readonly Lock _gate = new();
    private uint _evictions;

    /// <summary>Creates an empty cache.</summary>
    public RegexCache(MemoryLedger ledger, long maxBytes) =>
        _account = new MemoryAccount(ledger, AccountKind.Regexes, Trim) { CeilingBytes = maxBytes };

    /// <summary>The cache of this process, which immutable tables and filters reach here.</summary>
    public static RegexCache OfProcess { get; } = new(MemoryLedger.OfProcess, HostShape.Current.RegexBytes);

    /// <summary>What the expressions have allocated.</summary>
    internal long Bytes => _account.Bytes;

    /// <exception cref="FormatException">The expression is wrong.</exception>
    internal CompiledRegex Get(RegexKey key, out Regex regex)
    {
        if (_compiled.TryGetValue(key, out CompiledRegex? known) && known.Regex is { } found)
        {
            regex = found;
            return known;
        }

        long before = GC.GetAllocatedBytesForCurrentThread();
        regex = GoRegex.TryCompile(key.Expression, out Regex? made, out string? error, key.MaxMatchTime)
            ? made : throw new FormatException(error);
        var compiled = new CompiledRegex(key) { Regex = regex };
        lock (_gate)
        {
            if (_compiled.TryGetValue(key, out CompiledRegex? other))
                Evict(other);
            _compiled[key] = compiled;
        }

        Count(compiled, GC.GetAllocatedBytesForCurrentThread() - before);
        return compiled;
    }

    /// <summary>Adds bytes to an expression, and makes room for them.</summary>
    internal void Count(CompiledRegex compiled, long bytes)
    {
        lock (_gate)
        {
            if (compiled.Regex is null)
                return;
            compiled.Bytes += bytes;
            _account.Add(bytes);
            Trim(_account.RoomBytes);
        }
    }

    /// <summary>Lets go of an expression. Its users compile it again.</summary>
    internal void Evict(CompiledRegex compiled)
    {
        lock (_gate)
        {
            compiled.Regex = null;
            _compiled.TryRemove(KeyValuePair.Create(compiled.Key, compiled));
            _account.Add(-compiled.Bytes);
            compiled.Bytes = 0;
        }
    }

    /// <summary>
    /// Evicts at random. Filters and routes use their expressions in a cycle, in which the oldest is the next that is needed.
    /// </summary>
    private void Trim(long maxBytes)
    {
        lock (_gate)
        {
            while (_account.Bytes > maxBytes && _compiled.Count is > 0 and int count)
                Evict(_compiled.ElementAt((int)((uint)HashCode.Combine(_evictions++) % count)).Value);
        }
    }
}

/// <summary>The time limit of a compiled expression cannot change, so another limit needs another one.</summary>
internal readonly record struct RegexKey(string Expression, TimeSpan MaxMatchTime);

/// <summary>An entry of <see cref="RegexCache"/>. Its users keep it, and so need no lookup until it is evicted.</summary>
internal sealed class CompiledRegex(RegexKey key)
{
    private volatile Regex? _regex;
    private volatile bool _hasTimedOut;

    public RegexKey Key => key;

    /// <summary>Null once it is evicted.</summary>
    public Regex? Regex { get => _regex; set => _regex = value; }

    /// <summary>After a time-out, .NET's object can return wrong results (seen in .NET 10).</summary>
    public bool HasTimedOut { get => _hasTimedOut; set => _hasTimedOut = value; }

    public long Bytes { get; set; }
}
