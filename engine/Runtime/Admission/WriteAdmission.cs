using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Limits;

namespace Praetor.Runtime.Admission;

/// <summary>Refuses writes that exceed a limit of the state, or that add state near the memory limit (config 5.13). Thread-safe.</summary>
/// <param name="limits">Returns the current limits. Called for every write.</param>
/// <param name="heap">The memory.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Takes a line for each limit, at most every ten seconds.</param>
/// <param name="meter">Counts refusals. Optional.</param>
public sealed partial class WriteAdmission(Func<StateLimits> limits, IManagedHeap heap, TimeProvider time, ILogger log, Meter? meter)
{
    private static readonly string[] s_names = ["memory_percent", .. StateLimit.All.Select(static limit => limit.Name)];

    private readonly MemoryGuard _memory = new(heap, time);
    private readonly LogPace _pace = new(s_names.Length, pauseMs: 10_000);
    // Counter [limit]: Writes refused at a limit of `limits.state`.
    private readonly Counter<long>? _refused = meter?.CreateCounter<long>("state.write_refused");

    /// <summary>True if the server should let go of what it keeps only for convenience.</summary>
    internal bool IsMemoryHigh => _memory.IsHigh(limits().MemoryPercent);

    /// <summary>True if a second state of this size certainly fits. Cheap.</summary>
    public bool FitsTwice => _memory.FitsTwice(limits().MemoryPercent);

    /// <summary>Returns why this state could take no new key, or null. It may wait for a collection.</summary>
    public ValueTask<string?> ShortageAsync(StateRoot root)
    {
        _memory.Notice(root);
        return limits().MemoryPercent is > 0 and int percent ? _memory.RefusalAsync(MemoryNeed.Ordinary, percent, waits: true) : default;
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

    /// <inheritdoc cref="IManagedHeap.CollectAsync"/>
    internal Task CollectAsync() => heap.CollectAsync();

    /// <summary>Returns why a command is refused, or null. Far from all limits it completes at once and allocates nothing.</summary>
    /// <param name="command">The command.</param>
    /// <param name="root">The newest state.</param>
    /// <param name="uploadBytes">Length of a value that follows in pieces.</param>
    internal ValueTask<string?> RefusalAsync(ReadOnlySpan<byte> command, StateRoot root, int uploadBytes = 0)
    {
        StateLimits current = limits();
        bool mayBeShort = _memory.MayBeShort(command.Length + uploadBytes, current.MemoryPercent);
        CommandKind kind = CommandTable.KindOf(command);
        if (!mayBeShort && !Growth.MayExceed(kind, command.Length, root, current) && !_memory.MayHoldLargeDelete(kind, root))
            return default;
        _memory.Notice(root);
        var growth = new Growth(command, root, current, uploadBytes);
        if (growth.Exceeded is { } limit)
            return new(Refuse(limit.Name, $"there may be at most {current[limit]} {limit.Counted} (limits.state.{limit.Name})"));
        long deletingBytes = _memory.Announce(growth, root);
        if (current.MemoryPercent > 0 && _memory.MayLackRoom(growth, deletingBytes))
            return DeleteRefusalAsync(growth, deletingBytes, current.MemoryPercent);
        return mayBeShort ? MemoryRefusalAsync(growth.Need, current.MemoryPercent) : default;
    }

    [LoggerMessage(160, LogLevel.Error, "refusing writes that add state: {Reason}{More}")]
    private static partial void LogRefusal(ILogger logger, string reason, string more);

    private async ValueTask<string?> MemoryRefusalAsync(MemoryNeed need, int percent) =>
        await _memory.RefusalAsync(need, percent).ConfigureAwait(false) is { } reason ? Refuse(s_names[0], reason) : null;

    private async ValueTask<string?> DeleteRefusalAsync(Growth growth, long deletingBytes, int percent) =>
        await _memory.DeleteRefusalAsync(growth, deletingBytes).ConfigureAwait(false) is { } reason
            ? Refuse(s_names[0], reason)
            : await MemoryRefusalAsync(growth.Need, percent).ConfigureAwait(false);

    private string Refuse(string name, string reason)
    {
        _refused?.Add(1, KeyValuePair.Create<string, object?>("limit", name));
        if (_pace.MayWrite(Array.IndexOf(s_names, name), (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            LogRefusal(log, reason, LogPace.More(leftOut));
        return RequestFailure.LimitPrefix + reason;
    }
}
