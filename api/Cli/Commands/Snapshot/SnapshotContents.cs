using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Archives;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>The line of <c>snapshot restore</c> by which an operator sees that it was the right file (cli 12).</summary>
internal static class SnapshotContents
{
    private const int PieceBytes = 256 * 1024;

    /// <summary>Reads a file, and tells its time and what it holds. Null if it is unreadable: the servers judge it. Blocks.</summary>
    public static string? Describe(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            ArchiveSummary summary = ArchiveReader.ReadMeta(file);
            string time = long.TryParse(summary.Id.Split('-')[^1], CultureInfo.InvariantCulture, out long ms)
                ? GoTime.Format(DateTimeOffset.FromUnixTimeSeconds(ms / 1000))
                : "an unknown time";
            // The report of the import lists the contents.
            if (summary.IsOfConsul)
                return $"Snapshot from {time}";
            Dictionary<string, int> counts = [];
            using var pieces = new SnapshotPieces(ArchiveReader.OpenState(file), PieceBytes);
            SnapshotInspection.Read(pieces, (type, _, _) => counts[type] = counts.GetValueOrDefault(type) + 1);
            return $"Snapshot from {time}: {Count(SnapshotInspection.KvType, "key", "keys")}, {Count("ACLToken", "token", "tokens")}, "
                + $"{Count("ConfigEntry", "config entry", "config entries")}, {Count("Register", "catalog record", "catalog records")}"
                + (summary.IsUnused ? "\nWarning: no client had written to the cluster of this snapshot" : "");

            string Count(string type, string one, string many) =>
                counts.GetValueOrDefault(type) is var count && count == 1 ? $"1 {one}" : $"{count} {many}";
        }
        catch (Exception broken) when (broken is IOException or InvalidDataException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
