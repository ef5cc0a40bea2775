using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Caching;
using Praetor.Core.State;
using Praetor.Core.State.Limits;

namespace Praetor.Runtime.Admission;

/// <summary>Refuses writes that exceed a limit of the state, or that add state near the memory limit (config 5.13). Thread-safe.</summary>
/// <param name="limits">Returns the current limits. Called for every write.</param>
/// <param name="heap">The memory.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Takes a line for each limit, at most every ten seconds.</param>
/// <param name="meter">Counts refusals. Optional.</param>
/// <param name="reads">Its caches give way before anything else. Optional.</param>
public sealed partial class WriteAdmission(
    Func<StateLimits> limits, IManagedHeap heap, TimeProvider time, ILogger log, Meter? meter, ReadBudget? reads = null)
{
    /// <summary>How much of a check's output stays while memory is short, until the reserve is used up.</summary>
    private const int KeptOutputChars = 100;

    private static readonly string[] s_names = ["memory_percent", .. StateLimit.All.Select(static limit => limit.Name)];

    private readonly MemoryGuard _memory = new(heap, time, new StalledReaders(time, log), reads ?? new ReadBudget(0));
    // The last place is for cut outputs.
    private readonly LogPace _pace = new(s_names.Length + 1, pauseMs: 10_000);
    // Counter [limit]: Writes refused at a limit of `limits.state`.
    private readonly Counter<long>? _refused = meter?.CreateCounter<long>("state.write_refused");

    /// <summary>The reads that wait for their clients.</summary>
    public StalledReaders Readers => _memory.Readers;

    /// <summary>True from when a check finds the reserve used up, until the heap has room again.</summary>
    internal bool IsExhausted { get; private set; }

    /// <summary>Called when <see cref="IsExhausted"/> has changed. Optional.</summary>
    internal Action? ExhaustionChanged { get; set; }

    /// <summary>True if the server should let go of what it keeps only for convenience.</summary>
    internal bool IsMemoryHigh => _memory.IsHigh(limits().MemoryPercent);

    /// <summary>True if a second state of this size certainly fits. Cheap.</summary>
    public bool FitsTwice => _memory.FitsTwice(limits().MemoryPercent);

    /// <summary>Returns why this state could take no new key, or null. It may wait for a collection.</summary>
    public ValueTask<string?> ShortageAsync(StateRoot root)
    {
        _memory.Notice(root);
        return limits().MemoryPercent is > 0 and int percent ? _memory.ShortageAsync(percent) : default;
    }

    /// <summary>Returns why this server must end a restore that it sends, or null. It may wait for a collection.</summary>
    internal async ValueTask<string?> RestoreShortageAsync(StateRoot root)
    {
        _memory.Notice(root);
        return limits().MemoryPercent > 0 && await _memory.RestoreRefusalAsync().ConfigureAwait(false) is { } reason
            ? Refuse(s_names[0], reason)
            : null;
    }

    /// <summary>False if deletes that were admitted one by one may exhaust the heap when they are applied together.</summary>
    internal bool FitsAnyBatch(StateRoot root) => limits().MemoryPercent == 0 || _memory.FitsAnyDelete(root);

    /// <inheritdoc cref="MemoryGuard.FitsSecondState"/>
    internal bool FitsSecondState(long snapshotBytes, long valueBytes = 0, int longestRecord = 0) =>
        MemoryGuard.FitsSecondState(snapshotBytes, heap.UsedBytes, heap.LimitBytes, valueBytes, longestRecord);

    /// <inheritdoc cref="MemoryGuard.CutOffReadersIfShort"/>
    internal void CutOffReadersIfShort() => _memory.CutOffReadersIfShort(limits().MemoryPercent);

    /// <inheritdoc cref="MemoryGuard.HasGrownFrom"/>
    internal bool HasGrownFrom(long liveBytes) => _memory.HasGrownFrom(liveBytes, limits().MemoryPercent);

    /// <inheritdoc cref="IManagedHeap.CollectAsync"/>
    internal Task<long> CollectAsync() => heap.CollectAsync();

    /// <summary>Returns why a command is refused, or null. Far from all limits it completes at once.</summary>
    /// <param name="command">The command. When memory is short, the outputs of its checks are cut in place.</param>
    /// <param name="root">The newest state.</param>
    /// <param name="uploadBytes">Length of a value that follows in pieces.</param>
    internal ValueTask<string?> RefusalAsync(CommandBuffer command, StateRoot root, int uploadBytes = 0)
    {
        StateLimits current = limits();
        bool mayBeShort = _memory.MayBeShort(command.Length + uploadBytes, current.MemoryPercent, root);
        if (IsExhausted && !mayBeShort)
            SetExhausted(false);
        CommandKind kind = CommandTable.KindOf(command.Span);
        if (!mayBeShort && !Growth.MayExceed(kind, command.Length, root, current) && !_memory.MayBeLarge(kind, root))
            return default;
        _memory.Notice(root);
        var growth = new Growth(command.Span, root, current, uploadBytes);
        if (growth.Exceeded is { } limit)
            return new(Refuse(limit.Name, $"there may be at most {current[limit]} {limit.Counted} (limits.state.{limit.Name})"));
        return current.MemoryPercent == 0 ? default : AdmitAsync(command, root, growth, current.MemoryPercent, mayBeShort);
    }

    [LoggerMessage(160, LogLevel.Error, "refusing writes that add state: {Reason}{More}")]
    private static partial void LogRefusal(ILogger logger, string reason, string more);

    [LoggerMessage(161, LogLevel.Warning, "low on memory, cutting the outputs of checks (limits.state.memory_percent){More}")]
    private static partial void LogCut(ILogger logger, string more);

    private async ValueTask<string?> AdmitAsync(CommandBuffer command, StateRoot root, Growth growth, int percent, bool mayBeShort)
    {
        string? reason = _memory.MayLackRoomForWork(growth) ? await _memory.WorkRefusalAsync(growth).ConfigureAwait(false) : null;
        if (reason is null && _memory.Announce(growth, root) is var deletingBytes && _memory.MayLackRoom(growth, deletingBytes))
            reason = await _memory.DeleteRefusalAsync(growth, deletingBytes).ConfigureAwait(false);
        if (reason is null && mayBeShort)
        {
            MemoryNeed need = growth.TakesLock && _memory.HasManyLocks(percent) ? MemoryNeed.Ordinary : growth.Need;
            reason = await _memory.RefusalAsync(need, percent).ConfigureAwait(false);
        }

        if (reason is not null)
            return Refuse(s_names[0], reason);
        if (mayBeShort && growth.UpdatesCheck)
            await CutIfShortAsync(command, root, percent).ConfigureAwait(false);
        return null;
    }

    private async ValueTask CutIfShortAsync(CommandBuffer command, StateRoot root, int percent)
    {
        if (!await _memory.IsNearlyFullAsync(percent).ConfigureAwait(false))
            return;
        if (!IsExhausted && _memory.LacksReserve(percent))
            SetExhausted(true);
        var cut = new OutputCut(root.Catalog, IsExhausted ? 0 : KeptOutputChars);
        if (cut.Rewrite(command) > 0 && _pace.MayWrite(s_names.Length, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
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
        if (_pace.MayWrite(Array.IndexOf(s_names, name), (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            LogRefusal(log, reason, LogPace.More(leftOut));
        return RequestFailure.LimitPrefix + reason;
    }
}
