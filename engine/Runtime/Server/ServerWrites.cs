using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Move;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;
using Praetor.Runtime.Uploads;

namespace Praetor.Runtime.Server;

/// <summary>
/// Executes writes: locally on a leader, otherwise by a call to the leader. Without a leader they wait for the hold time. Thread-safe.
/// </summary>
internal sealed class ServerWrites(ConsensusView consensus, LeaderClient leader, RaftLoop raftLoop, ServerOptions options, TimeProvider time)
{
    /// <summary>Longest transaction or part of a restore that is one log entry. All that the default limits allow is shorter.</summary>
    private const int WholeCommandBytes = 1024 * 1024;

    private static readonly TimeSpan s_levelHold = TimeSpan.FromSeconds(5);

    private readonly RequestIds _writeNumbers = new();
    private readonly ConditionalWrites _conditional = new(consensus);
    private long _results;

    /// <summary>Grows with each write of this server that gets a result, here or at the leader.</summary>
    public long Mark => consensus.Published.Index + Volatile.Read(ref _results);

    /// <summary>Switches the history on. While it is off, the writes of this leader wait for the returned task. Optional.</summary>
    public Func<Task>? StartHistory { get; set; }

    /// <inheritdoc cref="ServerRuntime.ProposeAsync"/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CommandResult> ProposeAsync(CommandBuffer command, CancellationToken cancellation)
    {
        using (command)
        {
            long begun = Stopwatch.GetTimestamp();
            CommandKind kind = CommandTable.KindOf(command.Span);
            bool isInPieces = command.Length > WholeCommandBytes && CommitUpload.TakesWhole(command.Span) && MayUsePieces(command.Length);
            if (consensus.IsReadyLeader && !isInPieces)
            {
                try
                {
                    CommandResult result = await ProposeWithinLimits(command).ConfigureAwait(false);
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
                ? await UploadRefusalAsync(command, 0).ConfigureAwait(false)
                    ?? await NewUpload().SendAsync(command.Memory, cancellation).ConfigureAwait(false)
                : await ProposeAnywhereAsync(command, cancellation).ConfigureAwait(false);
            consensus.Meters?.Written(kind, ServerMeters.Since(begun));
            return elsewhere;
        }
    }

    /// <inheritdoc cref="ServerRuntime.ProposeWithValueAsync"/>
    public async ValueTask<CommandResult> ProposeWithValueAsync(CommandBuffer write, Stream value, int maxBytes, CancellationToken cancellation)
    {
        using (write)
        {
            return await UploadRefusalAsync(write, maxBytes).ConfigureAwait(false)
                ?? await NewUpload().SendAsync(write.Memory, value, maxBytes, cancellation).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="ServerRuntime.MayUsePieces"/>
    public bool MayUsePieces(long lengthBytes) => consensus.Root.FeatureLevel >= UploadPiece.Level || lengthBytes > CommandEncoding.MaxBytes;

    /// <summary>Writes a command of an upload. The level is checked here, because an older leader would only answer that it cannot decode it.</summary>
    public async ValueTask<CommandResult> ProposeForUploadAsync(CommandBuffer command, CancellationToken cancellation) =>
        await LevelRefusalAsync(UploadPiece.Level).ConfigureAwait(false) is { } refusal
            ? new CommandResult(consensus.Root.ClientIndex, CommandOutcome.Refused, refusal)
            : await ProposeAnywhereAsync(command, cancellation).ConfigureAwait(false);

    /// <inheritdoc cref="LeaderClient.EndHolds"/>
    public void EndHolds() => leader.EndHolds();

    private int LevelOf(CommandBuffer command) => options.LevelOf(CommandTable.KindOf(command.Span));

    private bool IsAboveLevel(CommandBuffer command) => LevelOf(command) > consensus.Root.FeatureLevel;

    private UploadSender NewUpload() => new(ProposeForUploadAsync, Guid.NewGuid().ToString());

    /// <summary>As <see cref="ProposeHere"/>, unless a limit of the state refuses the command.</summary>
    public ValueTask<CommandResult> ProposeWithinLimits(CommandBuffer command)
    {
        if (consensus.SetUp is { HoldsCaller: true } setUp)
            return ProposeAfterAsync(setUp, command);
        ValueTask<string?> refusal = RefusalAsync(command, 0);
        return !refusal.IsCompletedSuccessfully ? ProposeUnlessRefusedAsync(command, refusal)
            : refusal.Result is { } text ? new ValueTask<CommandResult>(Refused(text, FailureKind.Limit))
            : ProposeHere(command);
    }

    private async ValueTask<CommandResult> ProposeAfterAsync(ServerSetUp setUp, CommandBuffer command)
    {
        await setUp.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        return await ProposeWithinLimits(command).ConfigureAwait(false);
    }

    private async ValueTask<CommandResult> ProposeUnlessRefusedAsync(CommandBuffer command, ValueTask<string?> refusal) =>
        await refusal.ConfigureAwait(false) is { } text
            ? Refused(text, FailureKind.Limit)
            : await ProposeHere(command).ConfigureAwait(false);

    /// <summary>The leader sees only the pieces of an upload, so the server that sends them checks the limits.</summary>
    private async ValueTask<CommandResult?> UploadRefusalAsync(CommandBuffer command, int valueBytes) =>
        await CopyRefusalAsync(command).ConfigureAwait(false) is { } why ? Refused(why)
        : await RefusalAsync(command, valueBytes).ConfigureAwait(false) is { } text ? Refused(text, FailureKind.Limit)
        : null;

    private ValueTask<string?> RefusalAsync(CommandBuffer command, int valueBytes) =>
        options.Admission is { } admission ? admission.RefusalAsync(command, consensus.Root, valueBytes) : default;

    private CommandResult Refused(string text, FailureKind kind = FailureKind.Unspecified) =>
        new(consensus.Root.ClientIndex, CommandOutcome.Refused, text) { Kind = kind };

    /// <summary>Proposes a command on this server, which must lead. The command must stay unchanged until the result arrives.</summary>
    public ValueTask<CommandResult> ProposeHere(CommandBuffer command)
    {
        if (consensus.IsCopy)
            return SetMove.MayChangeCopy(CommandTable.KindOf(command.Span)) ? Submit(command) : SubmitAfterSwitchAsync(command);
        ClientWrite.Stamp(command, time.GetUtcNow());
        int needed = LevelOf(command);
        StateRoot root = consensus.Root;
        if (root.History.MaxBytes == 0 && CommandTable.KindOf(command.Span) is not (CommandKind.FeatureLevelSet or CommandKind.HistoryLimit)
            && StartHistory?.Invoke() is { IsCompleted: false } starting)
            return SubmitAfterAsync(starting, command, needed);
        return needed <= root.FeatureLevel ? Submit(command) : SubmitAtLevelAsync(command, needed);
    }

    /// <summary>
    /// Writes a decision of this leader, and disposes the command. It is never forwarded: a leader that was frozen or cut off decides by what it knew
    /// before. Null if the write failed or its fate is unknown.
    /// </summary>
    public ValueTask<CommandResult?> TryProposeAsLeaderAsync(CommandBuffer command) => TryProposeAsync(command, isOfImport: false);

    /// <summary>As <see cref="ProposeAsLeaderAsync"/>, for a command that a copy takes from the move's own import alone.</summary>
    public async ValueTask<CommandResult> ProposeToCopyAsync(CommandBuffer command) =>
        await TryProposeAsync(command, isOfImport: true).ConfigureAwait(false) ?? throw new LeadershipLostException();

    private async ValueTask<CommandResult?> TryProposeAsync(CommandBuffer command, bool isOfImport)
    {
        try
        {
            using (command)
                return isOfImport ? await Submit(command).ConfigureAwait(false) : await ProposeHere(command).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is NotLeaderException or ServerStoppedException || FailedWrite.CanRetry(failure))
        {
            return null;
        }
    }

    /// <summary>As <see cref="TryProposeAsLeaderAsync"/>, for a duty whose round ends with a failed write.</summary>
    /// <exception cref="LeadershipLostException">The write failed, or its fate is unknown.</exception>
    public async ValueTask<CommandResult> ProposeAsLeaderAsync(CommandBuffer command) =>
        await TryProposeAsLeaderAsync(command).ConfigureAwait(false) ?? throw new LeadershipLostException();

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
            using CommandBuffer forwarded = new ForwardedCommand(_writeNumbers.Origin, number, settled, command.Span).Encode(command.Length);
            HoldTime hold = consensus.Hold();
            do
            {
                consensus.ThrowIfStopped();
                try
                {
                    CommandResult result;
                    if (consensus.IsReadyLeader)
                        result = await ProposeWithinLimits(forwarded).ConfigureAwait(false);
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
                    throw new OverloadedException();
                }
                catch (ServerErrorException refused) when (refused.Message == ConsensusRpcHandler.Undecodable && IsAboveLevel(command))
                {
                    // A leader of an older release does not know the command, so it cannot name the level.
                    string refusal = FeatureLevel.Refusal(LevelOf(command), consensus.Root.FeatureLevel);
                    return new CommandResult(consensus.Root.ClientIndex, CommandOutcome.Refused, refusal);
                }
                catch (Exception again) when (LeaderClient.IsWorthAnotherTry(again))
                {
                    mayBeWritten |= again is LeadershipLostException or ServerCallException { MayHaveRun: true } or ServerErrorException { Code: (byte)ServerError.LeadershipLost };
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

    /// <summary>A leader of the release before would refuse a traced write, so the trace ends here until all servers know the method.</summary>
    private ValueTask<ReadOnlyMemory<byte>> SendAsync(ServerAddress to, ReadOnlyMemory<byte> command, TraceSpan? span, CancellationToken cancellation) =>
        span is null || consensus.Root.FeatureLevel < FeatureLevel.Leases
            ? leader.CallAsync(to, ServerMethod.Propose, command, cancellation)
            : leader.CallAsync(to, ServerMethod.ProposeTraced, (byte[])[.. Encoding.ASCII.GetBytes(TraceParent.Of(span)), .. command.Span], cancellation);

    private async ValueTask<CommandResult> ProposeAloneAsync(CommandBuffer command, CancellationToken cancellation)
    {
        HoldTime hold = consensus.Hold();
        do
        {
            consensus.ThrowIfStopped();
            if (consensus.IsReadyLeader)
                return await ProposeWithinLimits(command).ConfigureAwait(false);
        }
        while (await leader.WaitForChangeAsync(hold, cancellation).ConfigureAwait(false));
        throw new NoLeaderException();
    }

    /// <summary>
    /// Returns why a write that needs a feature level is refused, or null. Waits briefly for the level, because a new cluster agrees on it just after its
    /// first election.
    /// </summary>
    public async ValueTask<string?> LevelRefusalAsync(int needed)
    {
        bool isInForce = await consensus.WaitForStateAsync(static (root, level) => root.FeatureLevel >= level, needed, new HoldTime(time, s_levelHold), consensus.Stopping).ConfigureAwait(false);
        return isInForce ? null : FeatureLevel.Refusal(needed, consensus.Root.FeatureLevel);
    }

    /// <summary>Waits until the state has what a write needs, at most for the hold time.</summary>
    public Task WaitForStateAsync(Func<StateRoot, bool> isReached, CancellationToken cancellation) =>
        consensus.WaitForStateAsync(static (root, isReached) => isReached(root), isReached, consensus.Hold(), cancellation);

    private async ValueTask<CommandResult> SubmitAfterSwitchAsync(CommandBuffer command) =>
        await CopyRefusalAsync(command).ConfigureAwait(false) is { } why ? Refused(why) : await ProposeHere(command).ConfigureAwait(false);

    /// <summary>It waits for the outcome of a switch, because another datacenter may have heard of that a moment earlier.</summary>
    private async ValueTask<string?> CopyRefusalAsync(CommandBuffer command)
    {
        if (!consensus.IsCopy || SetMove.MayChangeCopy(CommandTable.KindOf(command.Span)))
            return null;
        await WaitForStateAsync(static root => root.Move?.Phase != MovePhase.Ready, consensus.Stopping).ConfigureAwait(false);
        return consensus.IsCopy ? "these servers have only a copy of Consul's state, until `praetor move switch`" : null;
    }

    private async ValueTask<CommandResult> SubmitAtLevelAsync(CommandBuffer command, int needed) => await LevelRefusalAsync(needed).ConfigureAwait(false) is { } refusal
        ? new CommandResult(consensus.Root.ClientIndex, CommandOutcome.Refused, refusal)
        : await Submit(command).ConfigureAwait(false);

    private async ValueTask<CommandResult> SubmitAfterAsync(Task first, CommandBuffer command, int needed)
    {
        await first.ConfigureAwait(false);
        return await SubmitAtLevelAsync(command, needed).ConfigureAwait(false);
    }

    private ValueTask<CommandResult> Submit(CommandBuffer command) => ConditionalWrites.Concerns(CommandTable.KindOf(command.Span))
        ? _conditional.ProposeAsync(command, SubmitInTerm)
        : SubmitInTerm(command, term: 0);

    private ValueTask<CommandResult> SubmitInTerm(CommandBuffer command, long term)
    {
        Proposal proposal = Proposal.Rent(command, TraceSpan.Current?.Child("write"), term);
        consensus.Meters?.Proposals.Add(1);
        ValueTask<CommandResult> result = proposal.Task;
        if (!raftLoop.TryPropose(proposal, out bool overloaded))
            proposal.Fail(overloaded ? new OverloadedException() : new ServerStoppedException(consensus.DeathCause));
        return result;
    }
}
