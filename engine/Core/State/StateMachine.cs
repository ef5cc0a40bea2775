using Praetor.Core.Ports;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Txn;

namespace Praetor.Core.State;

/// <summary>
/// The replicated state machine. It applies committed entries in batches, and each batch creates one new immutable root. The same log gives
/// the same roots on every server; only the ids in the record heap differ, and these are never replicated. One thread applies; any thread
/// may read roots.
/// </summary>
/// <param name="heap">Stores the values of keys.</param>
/// <param name="rows">How a server stores its catalog. Tools keep the rows as objects, and so decode and verify each.</param>
public sealed class StateMachine(IRecordHeap heap, RowSettings? rows = null)
{
    /// <summary>A batch is large with this many changed keys and names.</summary>
    private const int LargeChanges = 16 * 1024;

    /// <summary>A batch is large with this many bytes of results.</summary>
    private const int LargeResultBytes = 1 << 20;

    private readonly VersionIds _versions = new();

    /// <summary>The state after the last batch.</summary>
    public StateRoot Root { get; private set; } = StateRoot.Empty;

    /// <inheritdoc cref="VersionIds.Last"/>
    public long LastVersion => _versions.Last;

    /// <summary>Frees the rows of the catalog that no root has; null while it has no rows as bytes. For the thread that applies.</summary>
    public IRowGarbage? RowGarbage => (Root.Catalog.Rows as HeapRows)?.Store;

    /// <summary>Applies a batch of committed entries, which must directly follow <see cref="Root"/>.</summary>
    /// <param name="entries">The entries. Their payloads are only used during the call.</param>
    /// <param name="results">Receives one result per entry.</param>
    /// <param name="changes">Receives the changes; cleared first.</param>
    /// <param name="applied">Called with the kind of each applied command, for metrics. Optional.</param>
    /// <param name="mayEndEarly">
    /// True to stop after the entry that makes the batch large, because a batch frees nothing before its end, and after a marker.
    /// </param>
    /// <returns>The number of applied entries.</returns>
    /// <exception cref="InvalidDataException">An entry cannot be decoded. The log is damaged, and the server must stop.</exception>
    public int Apply(ReadOnlySpan<LogEntry> entries, Span<CommandResult> results, ChangeSet changes, Action<CommandKind>? applied = null,
        bool mayEndEarly = false)
    {
        changes.Clear();
        var state = new StateBatch(Root, heap, _versions, changes) { Rows = rows };
        long index = Root.Index;
        long resultBytes = 0;
        for (int i = 0; i < entries.Length; i++)
        {
            ref readonly LogEntry entry = ref entries[i];
            if (entry.Index != index + 1)
                throw new InvalidDataException($"entry {entry.Index} cannot follow {index}");
            index = entry.Index;
            long clientIndex = index + state.Root.IndexOffset;
            results[i] = entry.Kind == LogEntryKind.Command
                ? CommandTable.Apply(clientIndex, entry.Payload.Span, state)
                : new CommandResult(clientIndex, CommandOutcome.Applied);
            if (applied is not null && entry.Kind == LogEntryKind.Command)
                applied(CommandTable.KindOf(entry.Payload.Span));
            resultBytes += results[i].LongOutcome is null ? results[i].Payload?.Length ?? 0 : LargeResultBytes;
            if (mayEndEarly && (resultBytes >= LargeResultBytes || changes.Count >= LargeChanges || changes.HasMarker))
                break;
        }

        int count = (int)(index - Root.Index);
        Root = state.Commit(index);
        return count;
    }

    /// <summary>
    /// Executes a read-only transaction (http-core 6.1) on a root. Any thread; the root's records must be kept until it ends.
    /// </summary>
    public static async Task<TxnOutcome> ReadAsync(StateRoot root, IRecordHeap heap, IReadOnlyList<TxnOp> ops, CancellationToken cancellation)
    {
        var fetched = new FetchedValues();
        while (true)
        {
            TxnOutcome outcome = new TxnRun(new StateBatch(root, heap, new VersionIds(), new ChangeSet()), root.ClientIndex, fetched).Run(ops);
            if (!fetched.AreMissing)
                return outcome;
            await fetched.FetchAsync(heap, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Writes a root as a snapshot body and returns its length. Any thread; the root's records must be kept until it returns.
    /// </summary>
    public static long WriteSnapshot(StateRoot root, IRecordHeap heap, Stream output) => SnapshotWriter.Write(root, heap, output);

    /// <summary>
    /// Writes what servers compare: the tables of a snapshot, with a call after each. Those of a running restore are compared once it is
    /// committed. Any thread; the root's records must be kept until it returns.
    /// </summary>
    public static void WriteCompared(StateRoot root, IRecordHeap heap, Stream output, Action<string> tableEnded) =>
        SnapshotWriter.WriteCompared(root, heap, output, tableEnded);

    /// <summary>Returns the length that <see cref="WriteSnapshot"/> would write. Any thread.</summary>
    public static long MeasureSnapshot(StateRoot root) => MeasureSnapshot(root, Stream.Null);

    /// <summary>The same, and writes the records without the values of keys to a stream that may slow the work down.</summary>
    public static long MeasureSnapshot(StateRoot root, Stream records) => SnapshotWriter.Write(root, heap: null, records);

    /// <summary>Returns about how many bytes of a snapshot are values of keys. It needs no memory for long records.</summary>
    public static long MeasureValues(Stream input, out int longestRecord) => SnapshotReader.MeasureValues(input, out longestRecord);

    /// <summary>Returns the state with one more key, to be written as an archive. <see cref="Root"/> stays as it is.</summary>
    public StateRoot WithKey(byte[] key, ReadOnlySpan<byte> value, long index)
    {
        var state = new StateBatch(Root, heap, _versions, new ChangeSet());
        state.Kv.Restore(key, new KvEntry { CreateIndex = index, ModifyIndex = index }, value);
        return state.Commit(Root.Index);
    }

    /// <summary>Replaces the state with that of a snapshot.</summary>
    /// <exception cref="InvalidDataException">The snapshot is malformed. The state is unchanged.</exception>
    public void Restore(Stream input, ChangeSet changes)
    {
        StateRoot before = Root;
        var restored = new StateBatch(StateRoot.Empty, heap, _versions, new ChangeSet(onTrial: true)) { Rows = rows };
        try
        {
            Root = restored.Commit(SnapshotReader.Read(input, restored));
        }
        catch (InvalidDataException)
        {
            restored.Undo();
            throw;
        }

        Replaced(before, changes);
    }

    /// <summary>Empties the state, to make room for <see cref="Restore"/>.</summary>
    public void Release(ChangeSet changes)
    {
        Replaced(Root, changes);
        Root = StateRoot.Empty;
    }

    private static void Replaced(StateRoot before, ChangeSet changes)
    {
        changes.Clear();
        changes.Everything = true;
        changes.DroppedAll(before);
        if (before.Staged is { } staged)
            changes.DroppedAll(staged.Root);
    }
}
