using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.State;
using Praetor.Core.State.Coordinates;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Collects the latest coordinate of each node and writes them together every few seconds (gossip-raft 3). Skips nodes that have not moved.
/// Thread-safe.
/// </summary>
public sealed class CoordinateBatches(Func<StateRoot> root, Func<CommandBuffer, CancellationToken, ValueTask<CommandResult>> propose, TimeSpan period, TimeProvider time, ILogger log)
{
    private const int BatchSize = 128;
    private const int MaxBatches = 5;

    /// <summary>Smaller moves are ignored, so that an idle datacenter writes nothing.</summary>
    private const double LeastMoveSeconds = 0.0002;

    /// <summary>Memory of the updates of one period, and of one update besides the name of its node.</summary>
    private const int MaxPendingBytes = 16 * 1024 * 1024, UpdateBytes = 256;

    private readonly Lock _gate = new();
    private readonly ChangeSignal _added = new();
    private long _pendingBytes;
    private Dictionary<string, NodeCoordinate> _pending = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Adds an update.</summary>
    public void Add(NodeCoordinate update)
    {
        lock (_gate)
        {
            // Beyond the limit the update is dropped. Its node sends another.
            _pendingBytes += UpdateBytes + (sizeof(char) * update.Node.Length);
            if (_pendingBytes <= MaxPendingBytes)
                _pending[update.Node] = update;
        }

        _added.Raise();
    }

    /// <summary>Writes until cancelled. After a period without updates, it sleeps until the next one.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = time.Ticker(period);
        Task added = _added.Next;
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            bool isIdle = !added.IsCompleted;
            added = _added.Next;
            await FlushAsync(cancellation).ConfigureAwait(false);
            if (!isIdle)
                continue;
            timer.Period = Timeout.InfiniteTimeSpan;
            await added.WaitAsync(cancellation).ConfigureAwait(false);
            timer.Period = period;
        }
    }

    private async Task FlushAsync(CancellationToken cancellation)
    {
        Dictionary<string, NodeCoordinate> pending;
        lock (_gate)
        {
            _pendingBytes = 0;
            if (_pending.Count == 0)
                return;
            (pending, _pending) = (_pending, new Dictionary<string, NodeCoordinate>(StringComparer.OrdinalIgnoreCase));
        }

        StateRoot now = root();
        NodeCoordinate[] moved = [.. pending.Values.Where(update => now.Catalog.FindNode(update.Node) is not null && HasMoved(now.Coordinates.Find(update.Node)?.Coordinate, update.Coordinate))];
        if (moved.Length > BatchSize * MaxBatches)
            CoordinateLog.Discarded(log, moved.Length - (BatchSize * MaxBatches));
        try
        {
            foreach (NodeCoordinate[] batch in moved.Take(BatchSize * MaxBatches).Chunk(BatchSize))
                await propose(new UpdateCoordinates(batch).Encode(), cancellation).ConfigureAwait(false);
        }
        catch (Exception failed) when (!cancellation.IsCancellationRequested)
        {
            // The nodes will send their coordinates again.
            CoordinateLog.NotWritten(log, failed.Message);
        }
    }

    private static bool HasMoved(Coordinate? before, Coordinate now)
    {
        if (before is null)
            return true;
        double heights = before.Height + now.Height;
        double move = now.RawDistanceTo(before) - heights + Math.Abs(now.Height - before.Height) + Math.Abs(now.Adjustment - before.Adjustment);
        return move >= LeastMoveSeconds;
    }
}

/// <summary>Log events of coordinates.</summary>
internal static partial class CoordinateLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "Discarded coordinate updates: number_discarded={Count}")]
    public static partial void Discarded(ILogger log, int count);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Coordinates were not written: {Reason}")]
    public static partial void NotWritten(ILogger log, string reason);
}
