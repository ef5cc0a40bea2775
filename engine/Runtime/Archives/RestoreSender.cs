using System.Buffers;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Archives;

/// <summary>
/// Writes one restore to the log. The servers apply a part while the caller makes the next. Disposing it before <see cref="Finish"/>
/// aborts the restore. It blocks, so do not use it on a pool thread.
/// </summary>
internal sealed class RestoreSender(ServerRuntime server, string idSuffix, TimeProvider time, CancellationToken ended) : IDisposable
{
    /// <summary>Size of one part: large enough to be fast, and small enough to let other writes pass in between.</summary>
    public const int PieceBytes = 256 * 1024;

    /// <summary>Maximum time for one part.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly string _id = server.Restores.Begin(idSuffix);
    private readonly ArrayBufferWriter<byte> _kept = new();
    private Attempt? _open;
    private long _pieces;
    private bool _isFinished;

    /// <summary>Begins the restore. New indexes will lie above the state's by a margin, if their range has room for it.</summary>
    public void Begin(long highestIndex, long margin)
    {
        long first = highestIndex < FieldReader.LastClientIndex / 2 ? highestIndex + margin : highestIndex;
        Start(() => new BeginRestore(_id, first).Encode());
    }

    /// <summary>Sends all records of a snapshot.</summary>
    public void SendAll(SnapshotPieces state)
    {
        for (ReadOnlyMemory<byte> piece; !(piece = state.Next()).IsEmpty;)
            Send(piece);
    }

    /// <summary>Sends a part. The caller may then reuse its memory.</summary>
    public void Send(ReadOnlyMemory<byte> piece)
    {
        Settle();
        DemandRoom();
        // A retry needs the part. One with a large value is waited for rather than copied.
        bool isKept = piece.Length <= 4 * PieceBytes;
        if (isKept)
        {
            _kept.ResetWrittenCount();
            _kept.Write(piece.Span);
            piece = _kept.WrittenMemory;
        }

        long number = _pieces++;
        Start(() => new RestorePiece(_id, number, piece.Span).Encode(piece.Length));
        if (!isKept)
            Settle();
    }

    /// <summary>Waits for the last part. The caller must then end the restore at <see cref="ServerRuntime.Restores"/>.</summary>
    public CommitRestore Finish()
    {
        Settle();
        _isFinished = true;
        return new CommitRestore(_id, _pieces);
    }

    /// <summary>Makes the state the current one, and returns the id of the restore.</summary>
    public string Commit(RestoreCondition? condition)
    {
        var commit = new CommitRestore(_id, _pieces);
        Start(() => condition is null ? commit.Encode() : new CommitRestoreIf(commit, condition).Encode());
        server.Restores.EndAsync(Finish().Id, isCommitted: true).GetAwaiter().GetResult();
        return _id;
    }

    /// <summary>Ends the restore if this server's memory is nearly used up.</summary>
    public void DemandRoom()
    {
        if (server.Admission?.RestoreShortageAsync(server.Root).AsTask().GetAwaiter().GetResult() is { } shortage)
            throw new ArchiveException($"the restore was ended: {shortage}") { IsForMemory = true };
    }

    public void Dispose()
    {
        if (_isFinished)
            return;
        ((Task?)_open?.Result)?.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        server.Restores.EndAsync(_id, isCommitted: false).GetAwaiter().GetResult();
    }

    /// <summary>The only limit that refuses a part is that of memory.</summary>
    private static ArchiveException Ended(CommandResult refused, bool wasLate)
    {
        bool isForMemory = refused.Kind == FailureKind.Limit;
        string doubt = wasLate && !isForMemory ? ", or the leader has not heard from this server for too long" : "";
        return new ArchiveException($"the restore was ended: {refused.Refusal}{doubt}") { IsForMemory = isForMemory };
    }

    private void Start(Func<CommandBuffer> command, long? firstAt = null)
    {
        Settle();
        ended.ThrowIfCancellationRequested();
        _open = new Attempt(command, firstAt ?? time.GetTimestamp(), server.ProposeAsync(command(), ended).AsTask());
    }

    /// <summary>Retries the open command until it is applied. All commands of a restore are safe to repeat.</summary>
    private void Settle()
    {
        while (_open is { } attempt)
        {
            _open = null;
            try
            {
                CommandResult result = attempt.Result.GetAwaiter().GetResult();
                if (result.Outcome == CommandOutcome.Refused)
                    throw Ended(result, wasLate: time.GetElapsedTime(attempt.FirstAt) >= AbandonedRestores.Silence);
                if (result.Outcome == CommandOutcome.NotApplied)
                    throw new ArchiveException("the state has changed since it was read; nothing is restored") { IsConflict = true };
            }
            catch (Exception again) when (FailedWrite.CanRetry(again) && time.GetElapsedTime(attempt.FirstAt) < s_patience)
            {
                ended.WaitHandle.WaitOne(LeaderClient.RetryPause);
                Start(attempt.Command, attempt.FirstAt);
            }
        }
    }

    private sealed record Attempt(Func<CommandBuffer> Command, long FirstAt, Task<CommandResult> Result);
}
