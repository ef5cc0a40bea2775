using Praetor.Core.Codec;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Uploads;

// The sender waits for the result of each command before it sends the next. Each has a request id, so a retry is never applied twice.

/// <summary>One piece of an upload. The first begins it. Not applied if the unfinished uploads are at their limit.</summary>
/// <param name="id">Identifies the upload.</param>
/// <param name="offset">Number of bytes before this piece.</param>
/// <param name="bytes">The piece. Omit it to append it to the encoded command.</param>
public readonly ref struct UploadPiece(string id, long offset, ReadOnlySpan<byte> bytes = default) : ICommand<UploadPiece>
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public static CommandKind Kind => CommandKind.UploadPiece;

    public void Write(FieldWriter to)
    {
        to.Text(id);
        to.Int(offset);
        to.Raw(_bytes);
    }

    public static UploadPiece Read(ref FieldReader from) => new(from.Text(), from.Int(), from.TakeRest());

    public CommandResult Apply(long index, StateBatch state)
    {
        Upload? upload = Upload.Find(state, id);
        if (offset != (upload?.Length ?? 0))
            return Upload.Lost(index);
        if (_bytes.Length is 0 or > UploadLimits.PieceBytes || upload?.Pieces >= UploadLimits.MaxPieces)
            return new CommandResult(index, CommandOutcome.Refused, "a piece is empty, too long, or one too many");
        long total = _bytes.Length;
        foreach (Upload each in state.Root.Uploads)
            total += each.Length;
        if (total > UploadLimits.MaxTotalBytes || (upload is null && state.Root.Uploads.Length >= UploadLimits.MaxUploads))
        {
            // Free its room at once, so that the other uploads can finish.
            upload?.Drop(state);
            return new CommandResult(index, CommandOutcome.NotApplied);
        }

        (upload ?? new Upload(id, state.NewVersion())).Append(state, _bytes, pieces: 1);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>Ends an upload and applies its write, whose result it has.</summary>
/// <param name="id">Identifies the upload.</param>
/// <param name="length">Number of bytes in all pieces.</param>
/// <param name="write">A write of one key, whose value is the upload. Empty if the upload is a whole command.</param>
public readonly ref struct CommitUpload(string id, long length, ReadOnlySpan<byte> write) : ICommand<CommitUpload>
{
    private readonly ReadOnlySpan<byte> _write = write;

    public static CommandKind Kind => CommandKind.UploadCommit;

    /// <summary>True for commands that may be uploaded as a whole, and so may be longer than a log entry.</summary>
    public static bool TakesWhole(CommandKind kind) => kind is CommandKind.Txn or CommandKind.RestorePiece;

    /// <summary>The same for an encoded command, with or without a client's header and a fence.</summary>
    public static bool TakesWhole(ReadOnlySpan<byte> command) => TakesWhole(KindBehindFence(command[ClientWrite.HeaderLength(command)..]));

    public void Write(FieldWriter to)
    {
        to.Text(id);
        to.Int(length);
        to.Bytes(_write);
    }

    public static CommitUpload Read(ref FieldReader from) => new(from.Text(), from.Int(), from.Bytes());

    public CommandResult Apply(long index, StateBatch state)
    {
        if (Upload.Find(state, id) is not { } upload || upload.Length != length)
            return Upload.Lost(index);
        return _write.IsEmpty ? ApplyWhole(index, state, upload) : ApplyWithValue(index, state, upload);
    }

    private static CommandKind KindBehindFence(ReadOnlySpan<byte> command)
    {
        var reader = new FieldReader(command);
        return (CommandKind)(reader.Byte() == (byte)CommandKind.Fenced ? FencedWrite.Read(ref reader).Command[0] : command[0]);
    }

    private static bool TakesValue(CommandKind kind) => kind is CommandKind.KvSet or CommandKind.KvSetLeased or CommandKind.KvAcquire or CommandKind.KvRelease or CommandKind.KeysCopy;

    private CommandResult ApplyWithValue(long index, StateBatch state, Upload upload)
    {
        upload.Remove(state);
        state.UploadedValue = upload;
        CommandResult result = ApplyChecked(index, _write, state, TakesValue);
        // No key has taken the value if a condition failed, or if the key has it already.
        state.Changes.Dropped(state.UploadedValue?.Version ?? 0);
        state.UploadedValue = null;
        return result;
    }

    private static CommandResult ApplyWhole(long index, StateBatch state, Upload upload)
    {
        byte[] command = SpareArrays.Rent(upload.Length);
        new RecordParts(state.Heap, upload.Version, upload.Length).CopyTo(new MemoryStream(command));
        upload.Drop(state);
        CommandResult result = ApplyChecked(index, command.AsSpan(0, upload.Length), state, TakesWhole);
        SpareArrays.Return(command);
        return result;
    }

    /// <summary>
    /// The leader has not checked the inner command, so every server does. All causes share one text: a release that cannot decode a command
    /// must get the same result as one that knows its feature level.
    /// </summary>
    private static CommandResult ApplyChecked(long index, ReadOnlySpan<byte> command, StateBatch state, Func<CommandKind, bool> isAllowed) =>
        CommandTable.Decodes(command) && KindBehindFence(command) is var kind && isAllowed(kind) && CommandTable.LevelOf(kind) <= state.Root.FeatureLevel
            ? CommandTable.Apply(index, command, state)
            : new CommandResult(index, CommandOutcome.Refused, "this command cannot be written in pieces");
}

/// <summary>Drops an upload. Its sender proposes this after a failure, and the leader after a long pause.</summary>
public sealed record AbandonUpload(string Id) : ICommand<AbandonUpload>
{
    public static CommandKind Kind => CommandKind.UploadAbandon;

    public void Write(FieldWriter to) => to.Text(Id);

    public static AbandonUpload Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state)
    {
        Upload.Find(state, Id)?.Drop(state);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}
