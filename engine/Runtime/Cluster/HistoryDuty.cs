using Microsoft.Extensions.Logging;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>Duty of the leader: puts the size of the history from its configuration into force, because all servers must keep the same versions.</summary>
public sealed class HistoryDuty(ServerRuntime server, long maxBytes, TimeProvider time, ILogger log)
{
    /// <summary>The history may have this size however short memory is.</summary>
    private const int LeastBytes = 1 << 20;

    private readonly Lock _gate = new();
    private Task<bool> _setting = Task.FromResult(false);
    private Task _starting = Task.CompletedTask;
    private long _startedInTerm;

    /// <summary>
    /// Puts the size into the log before any other write of this leader, if no history is kept yet. Otherwise the first writes of a new
    /// cluster would leave no versions, and a restore would drop those of its archive.
    /// </summary>
    public void PrecedeWrites()
    {
        if (maxBytes > 0)
            server.Writes.StartHistory = StartOnceAsync;
    }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation)
    {
        var rounds = new DutyRounds(server, time);
        server.Admission?.ExhaustionChanged = rounds.Wake;
        return rounds.RunAsync(SetAsync, cancellation);
    }

    /// <summary>Tries once per term, so that a refusal does not delay every write.</summary>
    private Task StartOnceAsync()
    {
        if (server.ReadyTerm is not { } term)
            return Task.CompletedTask;
        lock (_gate)
        {
            if (_starting.IsCompleted && _startedInTerm != term)
            {
                _startedInTerm = term;
                _starting = SetAsync();
            }

            return _starting;
        }
    }

    /// <summary>False if the write has failed. Callers at the same time share one attempt.</summary>
    private Task<bool> SetAsync()
    {
        lock (_gate)
            return _setting = _setting.IsCompleted ? TrySetAsync() : _setting;
    }

    private async Task<bool> TrySetAsync()
    {
        long before = server.Root.History.MaxBytes;
        long wanted = WantedBytes();
        if (before == wanted)
            return true;
        if (await server.TryProposeAsLeaderAsync(new LimitHistory(wanted).Encode()).ConfigureAwait(false) is null)
            return false;
        if (wanted < maxBytes)
            HistoryLog.Held(log, wanted);
        else if (maxBytes < before)
            HistoryLog.Reduced(log, before, maxBytes);
        return true;
    }

    /// <summary>Without memory the history keeps its size, because each change of status adds to it and none is refused.</summary>
    private long WantedBytes() =>
        server.Admission is { IsExhausted: true } ? Math.Min(maxBytes, Math.Max(server.Root.History.Bytes, LeastBytes)) : maxBytes;
}

/// <summary>Log events of the history.</summary>
internal static partial class HistoryLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "this leader's configuration keeps less history than before, older versions are dropped on all servers: before={Before} history.max_bytes={Now}")]
    public static partial void Reduced(ILogger log, long before, long now);

    [LoggerMessage(Level = LogLevel.Warning, Message = "low on memory, new versions replace the oldest of the history: bytes={Bytes}")]
    public static partial void Held(ILogger log, long bytes);
}
