using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;
using Praetor.Runtime.Uploads;

namespace Praetor.Runtime.Server;

/// <summary>
/// Takes the writes of clients to the leader: to <see cref="ServerWrites"/> if this server leads, otherwise by a call. Long ones travel in
/// pieces. Without a leader they wait for the hold time. Thread-safe.
/// </summary>
internal sealed class WriteRouter(ConsensusView consensus, LeaderClient leader, ServerWrites here, ServerOptions options)
{
    /// <summary>Longest transaction or part of a restore that is one log entry. All that the default limits allow is shorter.</summary>
    private const int WholeCommandBytes = 1024 * 1024;

    private readonly RequestIds _writeNumbers = new();
    private long _results;

    /// <summary>Grows with each write of this server that gets a result, here or at the leader.</summary>
    public long Mark => consensus.Published.Index + Volatile.Read(ref _results);

    /// <inheritdoc cref="ServerRuntime.ProposeAsync"/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CommandResult> ProposeAsync(CommandBuffer command, CancellationToken cancellation)
    {
        using (command)
        {
            long begun = Stopwatch.GetTimestamp();
            CommandKind kind = CommandTable.KindOf(command.Span);
            bool isInPieces = command.Length > WholeCommandBytes && CommitUpload.TakesWhole(command.Span);
            if (consensus.IsReadyLeader && !isInPieces)
            {
                try
                {
                    CommandResult result = await here.ProposeAsync(command, WriteOrigin.Client).ConfigureAwait(false);
                    consensus.Meters?.Written(kind, ServerMeters.Since(begun));
                    return result;
                }
                catch (NotLeaderException)
                {
                    // The write is not in the log. Retry it like a write without a leader.
                }
            }

            // Another server would get the command without its condition.
            if (command.Condition is not null)
                throw new NoLeaderException();
            CommandResult elsewhere = isInPieces
                ? await here.UploadRefusalAsync(command, 0).ConfigureAwait(false)
                    ?? await NewUpload().SendAsync(command.Memory, cancellation).ConfigureAwait(false)
                : await ProposeAnywhereAsync(command, cancellation).ConfigureAwait(false);
            consensus.Meters?.Written(kind, ServerMeters.Since(begun));
            return elsewhere;
        }
    }

    /// <inheritdoc cref="ServerRuntime.ProposeWithValueAsync"/>
    public async ValueTask<CommandResult> ProposeWithValueAsync(
        CommandBuffer write, Stream value, int maxBytes, CancellationToken cancellation)
    {
        using (write)
        {
            return await here.UploadRefusalAsync(write, maxBytes).ConfigureAwait(false)
                ?? await NewUpload().SendAsync(write.Memory, value, maxBytes, cancellation).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="LeaderClient.EndHolds"/>
    public void EndHolds() => leader.EndHolds();

    private int LevelOf(CommandBuffer command) => options.LevelOf(CommandTable.KindOf(command.Span));

    private bool IsAboveLevel(CommandBuffer command) => LevelOf(command) > consensus.Root.FeatureLevel;

    private UploadSender NewUpload() => new(ProposeAnywhereAsync, Guid.NewGuid().ToString());

    /// <summary>
    /// Retries until the hold time has passed. From the first attempt that may have reached a leader, the command carries a request id, so
    /// that it is applied only once.
    /// </summary>
    private async ValueTask<CommandResult> ProposeAnywhereAsync(CommandBuffer command, CancellationToken cancellation)
    {
        if (leader.IsAlone)
            return await ProposeAloneAsync(command, cancellation).ConfigureAwait(false);
        using TraceSpan? span = consensus.IsReadyLeader ? null : TraceSpan.Current?.Child("forward to leader", SpanKind.Client);
        (long number, long settled) = _writeNumbers.Begin();
        bool mayBeWritten = false;
        try
        {
            using CommandBuffer forwarded =
                new ForwardedCommand(_writeNumbers.Origin, number, settled, command.Span).Encode(command.Length);
            HoldTime hold = consensus.Hold();
            do
            {
                consensus.ThrowIfStopped();
                try
                {
                    CommandResult result;
                    if (consensus.IsReadyLeader)
                        result = await here.ProposeAsync(forwarded, WriteOrigin.Client).ConfigureAwait(false);
                    else if (leader.Elsewhere is { } other)
                        result = ResultCodec.Decode(
                            (await SendAsync(other, forwarded.Memory, span, cancellation).ConfigureAwait(false)).Span);
                    else
                        continue;
                    // A limit is checked before the log, so its refusal says nothing about an earlier attempt.
                    if (mayBeWritten && result.Kind == FailureKind.Limit)
                        break;
                    Interlocked.Increment(ref _results);
                    return result;
                }
                catch (ServerErrorException refused) when (refused.Code is (byte)ServerError.Overloaded)
                {
                    // This refusal, too, says nothing about an earlier attempt.
                    if (mayBeWritten)
                        break;
                    throw new RequestsFullException("the leader has too many writes under way");
                }
                catch (ServerErrorException refused) when (refused.Message == ConsensusRpcHandler.Undecodable && IsAboveLevel(command))
                {
                    // A leader below the command's level cannot decode it, so it cannot name that level.
                    return here.Refused(FeatureLevel.Refusal(LevelOf(command), consensus.Root.FeatureLevel));
                }
                catch (Exception again) when (LeaderClient.IsWorthAnotherTry(again))
                {
                    mayBeWritten |= again is LeadershipLostException or ServerCallException { MayHaveRun: true }
                        or ServerErrorException { Code: (byte)ServerError.LeadershipLost };
                }
            }
            while (await leader.WaitForChangeAsync(hold, cancellation).ConfigureAwait(false));
        }
        finally
        {
            _writeNumbers.End(number);
        }

        throw mayBeWritten ? new LeadershipLostException() : new NoLeaderException();
    }

    /// <summary>Sends a write to the leader, with the trace if there is one.</summary>
    private ValueTask<ReadOnlyMemory<byte>> SendAsync(
        ServerAddress to, ReadOnlyMemory<byte> command, TraceSpan? span, CancellationToken cancellation)
    {
        if (span is null)
            return leader.CallAsync(to, ServerMethod.Propose, command, cancellation);
        byte[] traced = [.. Encoding.ASCII.GetBytes(TraceParent.Of(span)), .. command.Span];
        return leader.CallAsync(to, ServerMethod.ProposeTraced, traced, cancellation);
    }

    private async ValueTask<CommandResult> ProposeAloneAsync(CommandBuffer command, CancellationToken cancellation)
    {
        HoldTime hold = consensus.Hold();
        do
        {
            consensus.ThrowIfStopped();
            if (consensus.IsReadyLeader)
                return await here.ProposeAsync(command, WriteOrigin.Client).ConfigureAwait(false);
        }
        while (await leader.WaitForChangeAsync(hold, cancellation).ConfigureAwait(false));
        throw new NoLeaderException();
    }
}
