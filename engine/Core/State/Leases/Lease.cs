using Praetor.Core.Codec;

namespace Praetor.Core.State.Leases;

/// <summary>How long an object lives without a renewal (leases 1). The default value means no lease.</summary>
/// <param name="TtlMs">The time to live.</param>
/// <param name="Renewed">Index of the last renewal.</param>
public readonly record struct Lease(int TtlMs, long Renewed)
{
    /// <summary>In place of a node's time to live: the node was created for a leased service, and is removed with its last service.</summary>
    public const int WithServices = -1;

    private const int MaxTtlMs = 7 * 24 * 3600 * 1000;
    private const long Millisecond = GoDuration.Second / 1000;

    /// <summary>Reads a client's duration, rounded up to milliseconds. Returns null, or what is wrong with it.</summary>
    public static string? Parse(string text, out int ttlMs)
    {
        bool isValid = GoDuration.TryParse(text, out long ttlNs, out _) && ttlNs is >= GoDuration.Second and <= MaxTtlMs * Millisecond;
        ttlMs = isValid ? (int)((ttlNs + Millisecond - 1) / Millisecond) : 0;
        return isValid ? null : $"Invalid lease {GoQuote.Quote(text)}: must be a duration from 1s to 168h";
    }

    /// <summary>A time to live as clients read it; empty without one.</summary>
    public static string Format(int ttlMs) => ttlMs > 0 ? GoDuration.Format(ttlMs * Millisecond) : "";

    /// <exception cref="InvalidDataException">The number is no time to live.</exception>
    internal static int ReadTtl(ref FieldReader from) => from.Int() is > 0 and <= MaxTtlMs and long ttlMs ? (int)ttlMs : throw new InvalidDataException("a lease is out of range");
}

/// <summary>What has a lease. Stored on disk: existing values never change.</summary>
internal enum LeaseKind : byte
{
    Key = 0,
    Node = 1,
    Service = 2,
}
