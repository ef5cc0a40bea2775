using Praetor.Core.Caching;

namespace Praetor.Core.Memory;

/// <summary>
/// Counts all that is kept beside the state, and shares out the room that <see cref="MemoryPressure"/> leaves for it. Each kind of
/// account may take what the later ones leave. It keeps no holder alive. Thread-safe.
/// </summary>
/// <param name="host">Gives the budget of reads, and the least room of a kind.</param>
public sealed class MemoryLedger(HostShape host)
{
    private const int LeastSweptEntries = 64;

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];
    private readonly long[] _bytes = new long[AccountKinds.All.Count];
    private int _sweepAt = LeastSweptEntries;
    private long _cacheRoomBytes = host.MemoryBytes / 2;
    private long _lifelineRoomBytes = host.MemoryBytes / 2;

    /// <summary>The ledger of this process, which has one heap. Immutable tables and connections reach it here.</summary>
    public static MemoryLedger OfProcess { get; } = new(HostShape.Current);

    /// <summary>Counts <see cref="AccountKind.Reads"/> and <see cref="AccountKind.Requests"/>, which have many small parts.</summary>
    public ReadBudget Reads { get; init; } = new(host.ReadBytes);

    /// <summary>The bytes of all that is easy to make again.</summary>
    public long CacheBytes => SumOf(AccountKind.Plans, AccountKind.Reads);

    /// <summary>The bytes of all that serves in an outage, or takes long to make.</summary>
    public long LifelineBytes => SumOf(AccountKind.Rights, AccountKind.Tokens);

    /// <summary>Returns the bytes of each kind of account.</summary>
    public List<(AccountKind Kind, long Bytes)> Balances()
    {
        Sweep();
        return [.. AccountKinds.All.Select(kind => (kind, BytesOf(kind)))];
    }

    /// <summary>Sets the room. Only reads shrink at once: the other holders do as they grow, or at <see cref="Trim"/>.</summary>
    /// <param name="cacheBytes">What caches and lifelines share. Caches get what lifelines leave of it.</param>
    /// <param name="lifelineBytes">What lifelines may take, if need be beyond that.</param>
    public void Limit(long cacheBytes, long lifelineBytes)
    {
        Volatile.Write(ref _cacheRoomBytes, cacheBytes);
        Volatile.Write(ref _lifelineRoomBytes, lifelineBytes);
        Reads.LimitCaches(cacheBytes - SumOf(AccountKind.Rights, AccountKind.Tokens));
    }

    /// <summary>Makes each holder fit its room. The last kind comes first, because the others get what it leaves.</summary>
    public void Trim()
    {
        List<MemoryAccount> accounts = Sweep();
        foreach (AccountKind kind in AccountKinds.All.Reverse())
        {
            foreach (MemoryAccount account in accounts.Where(account => account.Kind == kind))
                account.TrimTo(account.RoomBytes);
        }
    }

    /// <summary>Empties all caches.</summary>
    public void EvictCaches()
    {
        Reads.EvictAll();
        foreach (MemoryAccount account in Sweep().Where(static account => account.Kind <= AccountKind.Reads))
            account.TrimTo(0);
    }

    internal long RoomOf(AccountKind kind, long ownBytes)
    {
        long sharedBytes = kind <= AccountKind.Reads ? Volatile.Read(ref _cacheRoomBytes) : Volatile.Read(ref _lifelineRoomBytes);
        long kindBytes = Math.Max(sharedBytes - SumOf(kind + 1, AccountKind.Tokens), host.LeastAccountBytes);
        return Math.Max(kindBytes - (BytesOf(kind) - ownBytes), 0);
    }

    internal Entry Open(MemoryAccount account, ref Entry? entry)
    {
        lock (_gate)
        {
            if (_entries.Count >= _sweepAt)
                Sweep();
            if (entry is null)
                _entries.Add(entry = new Entry(_bytes, account.Kind, new(account)));
            return entry;
        }
    }

    /// <summary>Stops counting the holders that the collector has taken, and returns the accounts of the others.</summary>
    private List<MemoryAccount> Sweep()
    {
        List<MemoryAccount> living = [];
        lock (_gate)
        {
            _entries.RemoveAll(entry =>
            {
                if (entry.Account.TryGetTarget(out MemoryAccount? account))
                    living.Add(account);
                else
                    entry.Set(0);
                return account is null;
            });
            _sweepAt = Math.Max(2 * living.Count, LeastSweptEntries);
        }

        return living;
    }

    private long BytesOf(AccountKind kind) => kind switch
    {
        AccountKind.Reads => Reads.KeptBytes,
        AccountKind.Requests => Reads.HeldBytes,
        _ => Volatile.Read(ref _bytes[(int)kind]),
    };

    private long SumOf(AccountKind first, AccountKind last)
    {
        long bytes = 0;
        for (AccountKind kind = first; kind <= last; kind++)
            bytes += BytesOf(kind);
        return bytes;
    }

    /// <summary>The bytes of an account. They outlive it, so that the sum can be corrected.</summary>
    internal sealed class Entry(long[] sums, AccountKind kind, WeakReference<MemoryAccount> account)
    {
        private long _bytes;

        public WeakReference<MemoryAccount> Account => account;

        public long Bytes => Volatile.Read(ref _bytes);

        public void Set(long bytes) => Interlocked.Add(ref sums[(int)kind], bytes - Interlocked.Exchange(ref _bytes, bytes));

        public long Add(long bytes)
        {
            Interlocked.Add(ref sums[(int)kind], bytes);
            return Interlocked.Add(ref _bytes, bytes);
        }
    }
}
