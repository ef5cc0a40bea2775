using System.Buffers;
using System.IO.Pipelines;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Uploads;

/// <summary>Proposes a command with a request id and returns its result. The caller keeps the buffer.</summary>
internal delegate ValueTask<CommandResult> ProposeOnce(CommandBuffer command, CancellationToken cancellation);

/// <summary>
/// Writes one long value or command in pieces (http-core 5.4). Only one piece is under way at a time, so other writes wait for no more than
/// that, and the source is read at the pace of the log. Use each object once.
/// </summary>
/// <param name="propose">Writes to the log.</param>
/// <param name="id">Id of the upload; never used before.</param>
/// <param name="pieceBytes">Length of a piece.</param>
internal sealed class UploadSender(ProposeOnce propose, string id, int pieceBytes = UploadLimits.PieceBytes)
{
    private long _sentBytes;

    /// <summary>Writes a whole command.</summary>
    public ValueTask<CommandResult> SendAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        int header = ClientWrite.HeaderLength(command.Span);
        return SendAsync(command[..header], default, PipeReader.Create(new ReadOnlySequence<byte>(command[header..])).AsStream(), UploadLimits.MaxBytes, cancellation);
    }

    /// <inheritdoc cref="ServerRuntime.ProposeWithValueAsync"/>
    public ValueTask<CommandResult> SendAsync(ReadOnlyMemory<byte> write, Stream value, int maxBytes, CancellationToken cancellation)
    {
        int header = ClientWrite.HeaderLength(write.Span);
        return SendAsync(write[..header], write[header..], value, maxBytes, cancellation);
    }

    /// <summary>Drops the pieces, if there is a leader.</summary>
    public async Task AbandonAsync()
    {
        try
        {
            using CommandBuffer abandon = new AbandonUpload(id).Encode();
            await propose(abandon, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception later) when (later is not OperationCanceledException)
        {
            // A leader drops them when it finds them idle.
        }
    }

    private async ValueTask<CommandResult> SendAsync(ReadOnlyMemory<byte> header, ReadOnlyMemory<byte> write, Stream source, int maxBytes, CancellationToken cancellation)
    {
        try
        {
            if (await SendPiecesAsync(source, maxBytes, cancellation).ConfigureAwait(false) is { } refusal)
                return refusal;
            // The client's header stays outside, where the leader sets its time.
            using CommandBuffer commit = new CommitUpload(id, _sentBytes, write.Span).Encode();
            using var last = new CommandBuffer();
            last.Write(header.Span);
            last.Write(_sentBytes > 0 ? commit.Span : write.Span);
            return await propose(last, cancellation).ConfigureAwait(false);
        }
        catch when (_sentBytes > 0)
        {
            Duties.OfProcess.Track("abandoned upload", AbandonAsync());
            throw;
        }
    }

    /// <summary>Returns null when the source has ended, or the result of a piece that was refused.</summary>
    private async ValueTask<CommandResult?> SendPiecesAsync(Stream source, int maxBytes, CancellationToken cancellation)
    {
        // Spans for each piece would leave no room for those of the last entry.
        using TraceSpan? span = TraceSpan.BeginLeaf("write pieces");
        for (int length = pieceBytes; length == pieceBytes; _sentBytes += length)
        {
            using CommandBuffer piece = new UploadPiece(id, _sentBytes).Encode(pieceBytes);
            length = await source.ReadAtLeastAsync(piece.GetMemory(pieceBytes)[..pieceBytes], pieceBytes, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
            if (length == 0)
                break;
            if (_sentBytes + length > maxBytes)
                throw new CommandTooLongException(maxBytes);
            piece.Advance(length);
            CommandResult result = await propose(piece, cancellation).ConfigureAwait(false);
            if (!result.IsApplied)
                return result.Outcome == CommandOutcome.Refused ? result : throw new OverloadedException();
        }

        return null;
    }
}
