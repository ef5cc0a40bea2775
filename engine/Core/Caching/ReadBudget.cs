namespace Praetor.Core.Caching;

/// <summary>
/// Counts the bytes of all that is decoded or rendered for readers, and evicts what was not used lately. It holds no cache alive, so that
/// one ends with its owner. Reads under way and a full heap displace caches, but leave them half: no service is answered without its
/// roster. Thread-safe.
/// </summary>
public sealed class ReadBudget(long maxBytes)
{
    /// <summary>Memory of an account with its weak reference.</summary>
    private const int AccountBytes = 96;

    private readonly Lock _gate = new();
    private readonly List<Account> _accounts = [];
    private int _nextToEvict;
    private int _nextToSweep;
    private long _heldBytes;

    /// <summary>The limit.</summary>
    public long MaxBytes => maxBytes;

    /// <summary>The bytes of all caches.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>The bytes of reads under way, and of answers that clients have not read yet.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes);

    /// <summary>What the heap can spare for caches, as far as admission knows.</summary>
    public long SpareBytes { get; private set; } = long.MaxValue;

    private long RoomForCaches => Math.Max(Math.Min(maxBytes - HeldBytes, SpareBytes), maxBytes / 2);

    /// <summary>Counts memory of a read, or with a negative number ends that. The caller bounds it, since only it can wait.</summary>
    public void Hold(long bytes)
    {
        Interlocked.Add(ref _heldBytes, bytes);
        if (bytes > 0)
            MakeRoom();
    }

    /// <summary>Sets <see cref="SpareBytes"/>, and evicts what exceeds it.</summary>
    public void LimitCaches(long spareBytes)
    {
        SpareBytes = spareBytes;
        MakeRoom();
    }

    /// <summary>True if a cache of this size may be kept. One may take half, so that two in turn do not evict each other.</summary>
    public bool Fits(long bytes) => bytes <= maxBytes / 2;

    /// <summary>Sets the whole size of a cache, after its content is in place. One that does not fit is evicted.</summary>
    public bool TryKeep(ReadCache cache, long bytes)
    {
        bool fits = Fits(bytes);
        if (fits)
            Keep(cache, bytes);
        else
            cache.Evict();
        return fits;
    }

    /// <summary>The same for a cache that no reader can do without. It stays whatever its size, until another needs room.</summary>
    public void Keep(ReadCache cache, long bytes)
    {
        lock (_gate)
        {
            Account account = cache.Account ?? Open(cache);
            KeptBytes += bytes - account.Bytes;
            account.Bytes = bytes;
            EvictDownTo(RoomForCaches, spared: account);
        }
    }

    /// <summary>Evicts all caches.</summary>
    public void EvictAll()
    {
        lock (_gate)
            EvictDownTo(0, spared: null);
    }

    internal void Release(ReadCache cache)
    {
        lock (_gate)
        {
            if (cache.Account is { } account)
                Close(account);
            cache.Account = null;
        }
    }

    private void MakeRoom()
    {
        if (KeptBytes <= RoomForCaches)
            return;
        // A lone cache above the limit is one that no reader can do without.
        lock (_gate)
            EvictDownTo(RoomForCaches, spared: _accounts is [var only] ? only : null);
    }

    private Account Open(ReadCache cache)
    {
        // Two looks for each new account keep the dead ones fewer than the living.
        SweepOne();
        SweepOne();
        var account = new Account(this, new(cache)) { Position = _accounts.Count };
        _accounts.Add(account);
        KeptBytes += AccountBytes;
        return cache.Account = account;
    }

    private void SweepOne()
    {
        if (_accounts.Count > 0 && Next(ref _nextToSweep) is var account && !account.Cache.TryGetTarget(out _))
            Close(account);
    }

    /// <summary>The clock algorithm: a used cache is passed once.</summary>
    private void EvictDownTo(long bytes, Account? spared)
    {
        for (int chances = _accounts.Count; KeptBytes > bytes && _accounts.Count > 0; chances--)
        {
            Account account = Next(ref _nextToEvict);
            if (account == spared && _accounts.Count == 1)
                return;
            if (!account.Cache.TryGetTarget(out ReadCache? cache))
                Close(account);
            else if (account == spared || (account.IsUsed && chances > 0))
                account.IsUsed = false;
            else
                cache.Evict();
        }
    }

    private Account Next(ref int position) => _accounts[position = (position + 1) % _accounts.Count];

    private void Close(Account account)
    {
        Account last = _accounts[^1];
        last.Position = account.Position;
        _accounts[last.Position] = last;
        _accounts.RemoveAt(_accounts.Count - 1);
        KeptBytes -= account.Bytes + AccountBytes;
    }

    internal sealed class Account(ReadBudget budget, WeakReference<ReadCache> cache)
    {
        public ReadBudget Budget => budget;

        public WeakReference<ReadCache> Cache => cache;

        public long Bytes { get; set; }

        public int Position { get; set; }

        public bool IsUsed { get; set; }
    }
}
