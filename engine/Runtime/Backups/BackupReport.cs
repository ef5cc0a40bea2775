using Praetor.Core.Codec;

namespace Praetor.Runtime.Backups;

/// <summary>What a server tells the others about its backup directory. An id is 0 if there is no such archive.</summary>
/// <param name="Node">Name of the server.</param>
/// <param name="Directory">Its directory, or its address in a bucket.</param>
/// <param name="LastId">The newest archive of this cluster.</param>
/// <param name="UnrestoredId">The newest one that this cluster took while it was not restored.</param>
/// <param name="EarlierId">The newest archive of another cluster.</param>
/// <param name="Error">What is wrong there. Optional.</param>
public sealed partial record BackupReport(
    [Field(1)] string Node, [Field(2)] string Directory, [Field(3)] long LastId, [Field(4)] long UnrestoredId, [Field(5)] long EarlierId,
    [Field(6)] string? Error)
{
    /// <summary>Where the archive with an id is.</summary>
    public string PlaceOf(long id) => BackupFile.PathIn(Directory, id) + (BackupFile.IsInBucket(Directory) ? "" : $" on {Node}");

    [Mapping]
    internal partial byte[] Encode();

    /// <summary>Ignores what a later release appends.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    internal static partial BackupReport Decode(ReadOnlySpan<byte> bytes);
}
