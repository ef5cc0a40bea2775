using Praetor.Core.Codec;

namespace Praetor.Core.State.Uploads;

/// <summary>Unfinished uploads in snapshots. Archives have none.</summary>
internal sealed class UploadSnapshot : ISnapshotTable
{
    public string Name => "uploads";

    public IReadOnlyList<SnapshotRecord> Records { get; } = [new(SnapshotTag.Upload, Restore)];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach (Upload upload in root.Uploads)
        {
            FieldWriter record = to.Begin(SnapshotTag.Upload);
            record.Text(upload.Id);
            record.Int(upload.Pieces);
            to.EndWith(upload.Version, upload.Length, upload.Sum, prefetched: []);
        }
    }

    private static void Restore(ref FieldReader from, StateBatch state)
    {
        string id = from.Text();
        int pieces = from.Int32();
        if (from.AtEnd || from.Rest.Length > (long)Math.Min(pieces, UploadLimits.MaxPieces) * UploadLimits.PieceBytes
            || state.Root.Uploads.Length >= UploadLimits.MaxUploads || Upload.Find(state, id) is not null)
            throw new InvalidDataException("an upload that the log cannot have created");
        new Upload(id, state.NewVersion()).Append(state, from.TakeRest(), pieces);
    }
}
