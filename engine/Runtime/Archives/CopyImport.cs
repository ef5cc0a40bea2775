using System.IO.Pipelines;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Archives;

/// <summary>
/// Stages an archive of Consul's for a move, in one pass: a thread unpacks and verifies it, the caller's translates it, and the servers
/// apply the keys that differ from their copy. The other tables follow whole. It blocks, so do not use it on a pool thread.
/// </summary>
internal sealed class CopyImport(ServerRuntime server, Stream archive, ImportOptions options, TimeProvider time, CancellationToken ended)
{
    /// <summary>After a move, new indexes begin so far above the snapshot's. Consul gives some to entries that change no state.</summary>
    public const long IndexMargin = 1_000_000;

    private static readonly PipeOptions s_pipe = new(readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: 1 << 20, resumeWriterThreshold: 1 << 19, minimumSegmentSize: 1 << 16, useSynchronizationContext: false);

    /// <summary>Stages the archive, whose meta.json has this index.</summary>
    public StagedArchive Stage(long index)
    {
        // The restore begins with the highest index. If a record proves meta.json wrong about that, it begins again.
        for (long highest = index; ;)
        {
            StateRoot copy = server.Root;
            using var sender = new RestoreSender(server, "", time, ended);
            sender.Begin(highest, IndexMargin);
            KvTable present = copy.Move is { IsCopy: true } && RestoreCondition.KeepsNoNodeOf(copy) ? copy.Kv : KvTable.Empty;
            var keys = new KeyDifference(present, server.Heap, RestoreSender.PieceBytes, sender.Send);
            using var tables = new MemoryStream();
            ImportReport report = Translate(index, keys, tables, sender.DemandRoom);
            using var pieces = new SnapshotPieces(tables, RestoreSender.PieceBytes);
            if (pieces.HighestIndex > highest)
            {
                highest = pieces.HighestIndex;
                continue;
            }

            sender.SendAll(pieces);
            RestoreCondition? basis = keys.KeepsKeys ? new RestoreCondition(RestoreCondition.StampOf(copy), KeepsKeys: true) : null;
            return new StagedArchive(server, sender.Finish(), index, report) { Basis = basis, HasRemovals = keys.HasRemovals };
        }
    }

    private ImportReport Translate(long index, KeyDifference keys, MemoryStream tables, Action demandRoom)
    {
        using var unwanted = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var state = new Pipe(s_pipe);
        var unpacking = new Thread(() => Unpack(state.Writer, unwanted.Token)) { Name = "praetor-unpack", IsBackground = true };
        unpacking.Start();
        try
        {
            using var watched = new PassingStream(state.Reader.AsStream(), hash: null, ended) { BeforeRead = demandRoom };
            return ArchiveState.Translate(watched, index, options, time.GetUtcNow(), tables, keys).Report;
        }
        finally
        {
            unwanted.Cancel();
            state.Reader.Complete();
            unpacking.Join();
        }
    }

    /// <summary>The reader sees the end of the state only when the whole archive is verified.</summary>
    private void Unpack(PipeWriter state, CancellationToken unwanted)
    {
        try
        {
            ArchiveReader.Check(archive, checksRecords: false, unwanted, state: state.AsStream());
            state.Complete();
        }
#pragma warning disable CA1031 // The reader gets it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            state.Complete(failure);
        }
    }
}
