using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Server;

/// <summary>The one way into the log of this server, with the checks before it. Thread-safe.</summary>
internal sealed class ServerWrites(ConsensusView consensus, RaftLoop raftLoop, ServerOptions options, TimeProvider time)
{
    private static readonly TimeSpan s_levelHold = TimeSpan.FromSeconds(5);

    private readonly ConditionalWrites _conditional = new(consensus);

    /// <summary>Puts <see cref="FeatureLevel.Floor"/> in force. Below it, writes wait for the returned task. Optional.</summary>
    public Func<Task>? RaiseLevel { get; set; }

    /// <summary>Switches the history on. While it is off, the writes of this leader wait for the returned task. Optional.</summary>
    public Func<Task>? StartHistory { get; set; }

    /// <summary>Checks a command, and writes it. The caller keeps the buffer, which must stay unchanged until the result arrives.</summary>
    /// <exception cref="NotLeaderException">This server does not lead. Nothing was written.</exception>
    public ValueTask<CommandResult> ProposeAsync(CommandBuffer command, WriteOrigin origin)
    {
        ValueTask<CommandResult?> checking = RefusalAsync(command, ChecksOf(origin));
        if (!checking.IsCompletedSuccessfully)
            return SubmitAfterAsync(checking, command);
        return checking.Result is { } refusal ? new(refusal) : Submit(command);
    }

    /// <summary>Checks a client's write that will travel in pieces. The leader sees only those, so their sender must ask.</summary>
    /// <param name="command">The write.</param>
    /// <param name="valueBytes">Length of a value that is not in the command.</param>
    public async ValueTask<CommandResult?> UploadRefusalAsync(CommandBuffer command, int valueBytes)
    {
        if (await CopyRefusalAsync(CommandTable.KindOf(command.Span)).ConfigureAwait(false) is { } why)
            return Refused(why);
        return await LimitRefusalAsync(command, valueBytes).ConfigureAwait(false) is { } limit ? Refused(limit, FailureKind.Limit) : null;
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

    /// <summary>Returns the result of a write that has not entered the log.</summary>
    public CommandResult Refused(string text, FailureKind kind = FailureKind.Unspecified) =>
        new(consensus.Root.ClientIndex, CommandOutcome.Refused, text) { Kind = kind };

    private static WriteChecks ChecksOf(WriteOrigin origin) => origin switch
    {
        WriteOrigin.Client => WriteChecks.SetUp | WriteChecks.Limits | WriteChecks.Copy | WriteChecks.Level,
        WriteOrigin.Duty => WriteChecks.Copy | WriteChecks.Level,
        WriteOrigin.Replication => WriteChecks.Copy | WriteChecks.Level,
        WriteOrigin.Import => WriteChecks.None,
        _ => throw new ArgumentOutOfRangeException(nameof(origin)),
    };

    /// <summary>Returns null if the command may enter the log. It completes at once, unless a check has to wait.</summary>
    private async ValueTask<CommandResult?> RefusalAsync(CommandBuffer command, WriteChecks checks)
    {
        CommandKind kind = CommandTable.KindOf(command.Span);
        while (checks.HasFlag(WriteChecks.SetUp) && consensus.SetUp is { HoldsCaller: true } setUp)
            await setUp.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        if (checks.HasFlag(WriteChecks.Limits) && await LimitRefusalAsync(command, 0).ConfigureAwait(false) is { } limit)
            return Refused(limit, FailureKind.Limit);
        if (checks.HasFlag(WriteChecks.Copy) && consensus.IsCopy && await CopyRefusalAsync(kind).ConfigureAwait(false) is { } why)
            return Refused(why);
        if (!checks.HasFlag(WriteChecks.Level) || consensus.IsCopy)
            return null;
        ClientWrite.Stamp(command, time.GetUtcNow());
        if (consensus.Root.FeatureLevel < FeatureLevel.Floor && kind != CommandKind.FeatureLevelSet && RaiseLevel is { } raise)
            await raise().ConfigureAwait(false);
        bool setsUp = kind is CommandKind.FeatureLevelSet or CommandKind.HistoryLimit;
        if (consensus.Root.History.MaxBytes == 0 && !setsUp && StartHistory?.Invoke() is { IsCompleted: false } starting)
            await starting.ConfigureAwait(false);
        int level = options.LevelOf(kind);
        return level > consensus.Root.FeatureLevel && await LevelRefusalAsync(level).ConfigureAwait(false) is { } tooEarly
            ? Refused(tooEarly)
            : null;
    }

    private ValueTask<string?> LimitRefusalAsync(CommandBuffer command, int valueBytes) =>
        options.Admission is { } admission ? admission.RefusalAsync(command, consensus.Root, valueBytes) : default;

    /// <summary>It waits for the outcome of a switch, because another datacenter may have heard of that a moment earlier.</summary>
    private async ValueTask<string?> CopyRefusalAsync(CommandKind kind)
    {
        if (!consensus.IsCopy || SetMove.MayChangeCopy(kind))
            return null;
        await WaitForStateAsync(static root => root.Move?.Phase != MovePhase.Ready, consensus.Stopping).ConfigureAwait(false);
        return consensus.IsCopy ? "these servers have only a copy of Consul's state, until `praetor move switch`" : null;
    }

    private async ValueTask<CommandResult> SubmitAfterAsync(ValueTask<CommandResult?> refusal, CommandBuffer command) =>
        await refusal.ConfigureAwait(false) ?? await Submit(command).ConfigureAwait(false);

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
