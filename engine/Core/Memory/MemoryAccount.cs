namespace Praetor.Core.Memory;

/// <summary>
/// The bytes of one holder in a <see cref="MemoryLedger"/>. The ledger says how much it may keep, and the holder chooses what goes.
/// Thread-safe.
/// </summary>
/// <param name="ledger">Counts it from its first byte on, for as long as the holder lives.</param>
/// <param name="kind">What the holder keeps.</param>
/// <param name="trim">Makes the holder keep no more than the given bytes. The caller holds no lock.</param>
public sealed class MemoryAccount(MemoryLedger ledger, AccountKind kind, Action<long> trim)
{
    private MemoryLedger.Entry? _entry;

    /// <summary>The most that it may keep, however much memory is free.</summary>
    public required long CeilingBytes { get; set; }

    /// <summary>An estimate of what it keeps.</summary>
    public long Bytes
    {
        get => _entry?.Bytes ?? 0;
        set => (_entry ?? ledger.Open(this, ref _entry)).Set(value);
    }

    /// <summary>The most that it may keep now.</summary>
    public long RoomBytes => Math.Min(CeilingBytes, ledger.RoomOf(kind, Bytes));

    internal AccountKind Kind => kind;

    /// <summary>Adds bytes, or with a negative number takes them away. Returns the sum.</summary>
    public long Add(long bytes) => (_entry ?? ledger.Open(this, ref _entry)).Add(bytes);

    internal void TrimTo(long bytes)
    {
        if (Bytes > bytes)
            trim(bytes);
    }
}
