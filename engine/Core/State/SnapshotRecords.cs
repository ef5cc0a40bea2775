using Praetor.Core.Codec;

namespace Praetor.Core.State;

/// <summary>The snapshot format of a table. Its records may be read in any order and from several parts; only a lease must follow its object.</summary>
internal interface ISnapshotTable
{
    /// <summary>What findings and metrics call it.</summary>
    string Name { get; }

    /// <summary>All types of records that <see cref="Write"/> writes.</summary>
    IReadOnlyList<SnapshotRecord> Records { get; }

    /// <summary>Writes the table in an order that depends only on its content, so that equal states give equal bytes.</summary>
    void Write(StateRoot root, SnapshotWriter to);

    /// <summary>Writes what servers compare of the table.</summary>
    void WriteCompared(StateRoot root, SnapshotWriter to) => Write(root, to);
}

/// <summary>Restores one record into a state.</summary>
/// <exception cref="InvalidDataException">The record is malformed.</exception>
internal delegate void RestoreRecord(ref FieldReader from, StateBatch state);

/// <summary>A type of snapshot record.</summary>
/// <param name="Tag">First byte of the record.</param>
/// <param name="Restore">Restores the record.</param>
/// <param name="Type">Name in the output of <c>snapshot inspect</c> (cli 12).</param>
/// <param name="Level">The feature level that a restore of this record needs; 0 if <see cref="FeatureLevel.Floor"/> has it.</param>
internal sealed record SnapshotRecord(SnapshotTag Tag, RestoreRecord Restore, string Type = SnapshotRecord.IndexType, int Level = 0)
{
    /// <summary>Name for records without their own.</summary>
    public const string IndexType = "Index";
}
