using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.State;
using Praetor.Core.State.Limits;

namespace Praetor.Runtime.Admission;

/// <summary>
/// Refuses writes that exceed a limit of the state, or for which this server or a majority lacks memory (config 5.13). It turns a command
/// into claims; <see cref="AgentMemory"/> and <see cref="VoterRooms"/> decide them. Thread-safe.
/// </summary>
/// <param name="limits">Returns the current limits. Called for every write.</param>
/// <param name="memory">The memory of this server.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Takes a line for each limit, at most every ten seconds.</param>
/// <param name="meter">Counts refusals. Optional.</param>
public sealed partial class WriteAdmission(Func<StateLimits> limits, AgentMemory memory, TimeProvider time, ILogger log, Meter? meter)
{
    /// <summary>How much of a check's output stays while memory is short, until the reserve is used up.</summary>
    private const int KeptOutputChars = 100;

    /// <summary>Bytes of commands between two looks at the heap.</summary>
    private const int LookBytes = 64 * 1024;

    /// <summary>What a write counts beside its command.</summary>
    private const int WriteBytes = 256;

    /// <summary>The credit that a byte of a command takes. A transaction of short keys needs about this much memory.</summary>
    private const int CreditPerByte = 16;

    /// <summary>Larger work and values wait for recent reports of the other voters, whatever is known of them.</summary>
    private const int LargeBytes = 1 << 20;

    private const string Setting = "(limits.state.memory_percent)";
    private const string Remedy = $"delete data or give the servers more memory {Setting}";

    private static readonly string[] s_names = ["memory_percent", .. StateLimit.All.Select(static limit => limit.Name)];

    private readonly DutyState _admitting = DutyState.Lapsing("state limit");
    private readonly Lock _gate = new();
    private readonly PendingDeletes _deletes = new();
    private readonly StateShrinking _shrinking = new();
    // The last place is for cut outputs.
    private readonly LogPace _pace = new(s_names.Length + 1, pauseMs: 10_000);
    // Counter [limit]: Writes refused at a limit of `limits.state`.
    private readonly Counter<long>? _refused = meter?.CreateCounter<long>("state.write_refused");

    // Not atomic: a lost update delays a look by one write.
    private long _unseenBytes;
    private long _bytesBetweenLooks;

    // The heap at the last look, and the marks of this server or of a majority, whichever are lower.
    private long _seenBytes;
    private MemoryMarks _tightMarks;

    /// <summary>The memory of this server.</summary>
    public AgentMemory Memory => memory;

    /// <summary>True if a second state of this size certainly fits, here and at a majority. Cheap.</summary>
    public bool FitsTwice => TightMarks.FitsTwice(memory.UsedBytes);

    /// <summary>The other voters; null on a server that calls none. Set before the start.</summary>
    internal VoterRooms? Voters { get; set; }

    /// <summary>True from when a check finds the reserve used up, until the heap has room again.</summary>
    internal bool IsExhausted { get; private set; }

    /// <summary>Called when <see cref="IsExhausted"/> has changed. Optional.</summary>
    internal Action? ExhaustionChanged { get; set; }

    private MajorityFigures Majority => Voters?.Figures ?? MajorityFigures.Unlimited;

    private MemoryMarks TightMarks => memory.Marks is var own && Majority.Marks.FullBytes < own.FullBytes ? Majority.Marks : own;

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Returns why this state could take no new key, or null. It may wait for a collection.</summary>
    public ValueTask<string?> ShortageAsync(StateRoot root) => ShortageAsync(root, MemoryClaim.Ordinary with { IsExact = true });

    /// <summary>Returns why this server must end a restore that it sends, or null. A restore grows faster than a collection runs.</summary>
    internal async ValueTask<string?> RestoreShortageAsync(StateRoot root) =>
        await ShortageAsync(root, MemoryClaim.OfWork(0)).ConfigureAwait(false) is { } reason ? Refuse(s_names[0], reason) : null;

    /// <summary>Answers another server. A null state is one that is being loaded.</summary>
    internal async ValueTask<RoomReport> ReportAsync(MemoryClaim claim, StateRoot? root)
    {
        if (limits().MemoryPercent == 0)
            return RoomReport.Unlimited;
        if (root is not null)
            Notice(root);
        bool fits = await memory.FitsAsync(claim).ConfigureAwait(false);
        return RoomReport.Of(claim, fits, memory.UsedBytes, memory.Marks);
    }

    /// <summary>Returns why a command is refused, or null. Far from all limits it completes at once.</summary>
    /// <param name="command">The command. When memory is short, the outputs of its checks are cut in place.</param>
    /// <param name="root">The newest state.</param>
    /// <param name="uploadBytes">Length of a value that follows in pieces.</param>
    internal ValueTask<string?> RefusalAsync(CommandBuffer command, StateRoot root, int uploadBytes = 0)
    {
        StateLimits current = limits();
        long bytes = (long)command.Length + uploadBytes + WriteBytes;
        Shortness shortness = current.MemoryPercent > 0 ? ShortnessFor(bytes, root) : Shortness.None;
        if (IsExhausted && !shortness.HasFlag(Shortness.Here))
            SetExhausted(false);
        CommandKind kind = CommandTable.KindOf(command.Span);
        if (shortness == Shortness.None && !Growth.MayExceed(kind, command.Length, root, current)
            && !MayBeLarge(kind, command.Length, root))
            return default;
        var growth = new Growth(command.Span, root, current, uploadBytes);
        if (growth.Exceeded is { } limit)
            return new(Refuse(limit.Name, $"there may be at most {current[limit]} {limit.Counted} (limits.state.{limit.Name})"));
        return current.MemoryPercent == 0 ? default : AdmitAsync(command, root, growth, shortness, bytes);
    }

    [LoggerMessage(160, LogLevel.Error, "refusing writes that add state: {Reason}{More}")]
    private static partial void LogRefusal(ILogger logger, string reason, string more);

    [LoggerMessage(161, LogLevel.Warning, "low on memory, cutting the outputs of checks (limits.state.memory_percent){More}")]
    private static partial void LogCut(ILogger logger, string more);

    /// <summary>Called for every write. Most only count their bytes.</summary>
    private Shortness ShortnessFor(long bytes, StateRoot root)
    {
        long unseenBytes = _unseenBytes += bytes;
        if (unseenBytes < _bytesBetweenLooks && unseenBytes * CreditPerByte < Majority.CreditBytes)
            return Shortness.None;
        _unseenBytes = 0;
        Notice(root);
        _seenBytes = memory.Look();
        _tightMarks = TightMarks;
        bool isHigh = _seenBytes >= memory.Marks.SheddingBytes;
        _bytesBetweenLooks = isHigh ? 0 : LookBytes;
        bool needsCredit = bytes > LargeBytes || unseenBytes * CreditPerByte >= Majority.CreditBytes;
        // A write that must wait for credit takes it when it is admitted.
        Voters?.Spend((needsCredit ? unseenBytes - bytes : unseenBytes) * CreditPerByte);
        return (isHigh ? Shortness.Here : Shortness.None) | (needsCredit ? Shortness.Elsewhere : Shortness.None);
    }

    /// <summary>False if applying a command of a frequent kind certainly fits. Judges by the last look at the heap.</summary>
    private bool MayBeLarge(CommandKind kind, int lengthBytes, StateRoot root)
    {
        long mostBytes = ApplyCost.Most(kind, root.Catalog) + ApplyCost.OfDecoding(kind, lengthBytes);
        if (mostBytes == 0 || _seenBytes == 0)
            return false;
        if (kind is CommandKind.Txn or CommandKind.Fenced)
            mostBytes = Math.Max(mostBytes, Growth.MostDeletingBytes(root, _seenBytes));
        return _seenBytes >= _tightMarks.Before(mostBytes);
    }

    /// <summary>Tells the judges what they must know of a state.</summary>
    private void Notice(StateRoot root)
    {
        memory.LockBytes = ApplyCost.OfLosingLocks(root.Kv) + ApplyCost.OfLosingPeers(root.Peerings);
        lock (_gate)
        {
            if (!_shrinking.HasShrunk(root))
                return;
            memory.Outdate();
            Voters?.Outdate();
        }
    }

    private async ValueTask<string?> AdmitAsync(CommandBuffer command, StateRoot root, Growth growth, Shortness shortness, long bytes)
    {
        string? reason = await WorkRefusalAsync(growth, root).ConfigureAwait(false)
            ?? await DeleteRefusalAsync(growth, root).ConfigureAwait(false);
        if (reason is null && await GrowthRefusalAsync(growth, shortness, bytes * CreditPerByte).ConfigureAwait(false) is { } full)
            reason = full + HistoryAdviceFor(root);
        if (reason is not null)
            return Refuse(s_names[0], reason);
        if (shortness != Shortness.None && growth.UpdatesCheck)
            await CutIfShortAsync(command, root).ConfigureAwait(false);
        return null;
    }

    /// <summary>A command whose work does not fit would end every server that applies it.</summary>
    private async ValueTask<string?> WorkRefusalAsync(Growth growth, StateRoot root)
    {
        string? lacking = await LackingAsync(growth.WorkingBytes + growth.DeletingBytes, growth.WorkingBytes, root).ConfigureAwait(false);
        return lacking is null ? null : $"{lacking} low on memory for {growth.Work} {Setting}";
    }

    /// <summary>A small delete frees what it takes, unless its keys go into the history.</summary>
    private async ValueTask<string?> DeleteRefusalAsync(Growth growth, StateRoot root)
    {
        if (growth is { DeletingBytes: 0, FillsHistory: false })
            return null;
        long bytes;
        lock (_gate)
            bytes = _deletes.Announce(growth, root, NowMs);
        if (await LackingAsync(bytes, growth.FillsHistory ? long.MaxValue : bytes, root).ConfigureAwait(false) is not { } lacking)
            return null;
        lock (_gate)
            _deletes.Withdraw(growth);
        return growth.FillsHistory
            ? $"{lacking} low on memory for the history of these keys; delete fewer at once, or with ?purge, which keeps none {Setting}"
            : $"{lacking} low on memory for so many deletes at once; delete longer prefixes first {Setting}";
    }

    /// <summary>Returns who lacks the room for some work, as the beginning of a sentence; null if it fits.</summary>
    /// <param name="workBytes">What the work takes.</param>
    /// <param name="weightBytes">A heap for which this is small refuses nothing.</param>
    /// <param name="root">The state.</param>
    private async ValueTask<string?> LackingAsync(long workBytes, long weightBytes, StateRoot root)
    {
        if (weightBytes <= Math.Min(TightMarks.SmallBytes, LargeBytes))
            return null;
        Notice(root);
        var claim = MemoryClaim.OfWork(workBytes);
        if (weightBytes > memory.Marks.SmallBytes && !await memory.FitsAsync(claim).ConfigureAwait(false))
            return "the server is";
        if (Voters is not { } voters || workBytes < Math.Min(Majority.CreditBytes, LargeBytes))
            return null;
        // Only the reports tell the size of their heaps.
        bool fits = await voters.FitsAsync(claim, costBytes: 0).ConfigureAwait(false);
        return fits || weightBytes <= Majority.Marks.SmallBytes ? null : "too many servers are";
    }

    private async ValueTask<string?> GrowthRefusalAsync(Growth growth, Shortness shortness, long costBytes)
    {
        bool isOneLockTooMany = growth.TakesLock && (memory.Marks.HasManyLocks || Majority.Marks.HasManyLocks);
        var claim = new MemoryClaim(isOneLockTooMany ? MemoryNeed.Ordinary : growth.Need);
        if (claim.Need == MemoryNeed.None)
            return null;
        if (shortness.HasFlag(Shortness.Here) && !await memory.FitsAsync(claim).ConfigureAwait(false))
            return OwnShortage();
        if (!shortness.HasFlag(Shortness.Elsewhere) || Voters is not { } voters)
            return null;
        return await voters.FitsAsync(claim, costBytes).ConfigureAwait(false) ? null : $"too many servers are low on memory; {Remedy}";
    }

    /// <summary>A plain delete frees nothing while the history takes its keys.</summary>
    private static string HistoryAdviceFor(StateRoot root) => root.History.MaxBytes > 0 && (root.Kv.Count > 0 || root.History.Bytes > 0)
        ? "; deleted keys stay in the history unless they are deleted with ?purge"
        : "";

    private async ValueTask<string?> ShortageAsync(StateRoot root, MemoryClaim claim)
    {
        Notice(root);
        return limits().MemoryPercent == 0 || await memory.FitsAsync(claim).ConfigureAwait(false) ? null : OwnShortage();
    }

    private string OwnShortage() =>
        $"the server is low on memory ({memory.LiveBytes >> 20} of {memory.Marks.LimitBytes >> 20} MiB in use); {Remedy}";

    private async ValueTask CutIfShortAsync(CommandBuffer command, StateRoot root)
    {
        if (memory.PauseFor(LookCause.Output) is { } collection)
            await collection.ConfigureAwait(false);
        MemoryState state = memory.State;
        if (state == MemoryState.Ample && !Majority.IsFull)
            return;
        if (!IsExhausted && state == MemoryState.Exhausted)
            SetExhausted(true);
        var cut = new OutputCut(root.Catalog, IsExhausted ? 0 : KeptOutputChars);
        if (cut.Rewrite(command) > 0 && _pace.MayWrite(s_names.Length, NowMs, out long leftOut))
            LogCut(log, LogPace.More(leftOut));
    }

    private void SetExhausted(bool isExhausted)
    {
        IsExhausted = isExhausted;
        ExhaustionChanged?.Invoke();
    }

    private string Refuse(string name, string reason)
    {
        _refused?.Add(1, KeyValuePair.Create<string, object?>("limit", name));
        if (_pace.MayWrite(Array.IndexOf(s_names, name), NowMs, out long leftOut))
        {
            LogRefusal(log, reason, LogPace.More(leftOut));
            _admitting.Set($"writes are refused: {reason}");
        }

        return RequestFailure.LimitPrefix + reason;
    }

    /// <summary>Where a write may lack memory.</summary>
    [Flags]
    private enum Shortness
    {
        None = 0,
        Here = 1,
        Elsewhere = 2,
    }
}
