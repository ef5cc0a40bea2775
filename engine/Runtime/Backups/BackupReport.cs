using Praetor.Core.Codec;

namespace Praetor.Runtime.Backups;

/// <summary>What a server tells the others about its backup directory. An id is 0 if there is no such archive.</summary>
/// <param name="Node">Name of the server.</param>
/// <param name="Directory">Its directory, or its address in a bucket.</param>
/// <param name="LastId">The newest archive of this cluster.</param>
/// <param name="UnrestoredId">The newest one that this cluster took while it was not restored.</param>
/// <param name="EarlierId">The newest archive of another cluster.</param>
/// <param name="Error">What is wrong there. Optional.</param>
public sealed record BackupReport(string Node, string Directory, long LastId, long UnrestoredId, long EarlierId, string? Error)
{
    /// <summary>Where the archive with an id is.</summary>
    public string PlaceOf(long id) => BackupFile.PathIn(Directory, id) + (BackupFile.IsInBucket(Directory) ? "" : $" on {Node}");

    internal byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        writer.Text(Node);
        writer.Text(Directory);
        writer.Int(LastId);
        writer.Int(UnrestoredId);
        writer.Int(EarlierId);
        writer.OptionalText(Error);
    });

    /// <summary>Ignores what a later release appends.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    internal static BackupReport Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        return new BackupReport(reader.Text(), reader.Text(), reader.Int(), reader.Int(), reader.Int(), reader.OptionalText());
    }
}
