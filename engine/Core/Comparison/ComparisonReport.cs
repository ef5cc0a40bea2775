using Praetor.Core.Codec;

namespace Praetor.Core.Comparison;

/// <summary>The first 64 bits of the SHA-256 of a table.</summary>
public sealed record TableHash([Field(1)] string Table, [Field(2)] long Hash);

/// <summary>The hashes of a server's tables at the index of a marker.</summary>
public sealed record StateDigest([Field(1)] long Index, [Field(2)] IReadOnlyList<TableHash> Tables)
{
    /// <summary>Returns the names of the tables that are not the same in both.</summary>
    public IEnumerable<string> DifferencesFrom(StateDigest other) =>
        Tables.Except(other.Tables).Concat(other.Tables.Except(Tables)).Select(static each => each.Table).Distinct();

    /// <summary>True if all tables are the same.</summary>
    public bool AgreesWith(StateDigest other) => Tables.SequenceEqual(other.Tables);
}

/// <summary>What a server knows of its own state, for operators.</summary>
/// <param name="Verdict">Its last verdict. A difference stands until a later comparison has a result.</param>
/// <param name="UnprovenMs">The time since it was last found equal, or else since its start.</param>
/// <param name="IsSetAside">True while it answers nothing from its state.</param>
public sealed partial record Standing([Field(1)] Verdict Verdict, [Field(2)] long UnprovenMs, [Field(3)] bool IsSetAside)
{
    /// <summary>That of a server which reports none.</summary>
    public static Standing None { get; } = new(Verdict.None, UnprovenMs: 0, IsSetAside: false);

    /// <summary>True while it replaces its state.</summary>
    [Field(4)] public bool IsHealing { get; init; }

    /// <summary>Why the last attempt to heal it has failed; empty if none has.</summary>
    [Field(5)] public string HealError { get; init; } = "";

    /// <summary>The archives of its state before and after the last healing since its start.</summary>
    [Field(6)] public IReadOnlyList<string> Archives { get; init; } = [];

    /// <summary>Encodes it for the doctor.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Ignores what a later release appends.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial Standing Decode(ReadOnlySpan<byte> bytes);
}

/// <summary>What a server tells the others of its state.</summary>
/// <param name="Release">Its release. Only equal releases are known to write equal states as equal bytes.</param>
/// <param name="SettledIndex">It makes no further digest at this index or below.</param>
/// <param name="Digests">Its last digests.</param>
/// <param name="Standing">What it has concluded.</param>
public sealed partial record ComparisonReport(
    [Field(1)] string Release, [Field(2)] long SettledIndex, [Field(3)] IReadOnlyList<StateDigest> Digests, [Field(4)] Standing Standing)
{
    /// <summary>Returns its digest at an index, or null.</summary>
    public StateDigest? At(long index) => Digests.FirstOrDefault(digest => digest.Index == index);

    /// <summary>Encodes it for another server.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Ignores what a later release appends.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial ComparisonReport Decode(ReadOnlySpan<byte> bytes);
}
