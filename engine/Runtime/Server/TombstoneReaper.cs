using System.Diagnostics;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Server;

/// <summary>
/// Duty of the leader: KV tombstones live for 15 minutes and are removed every 30 s (http-core 2.3). Only the leader measures this time.
/// The log contains the index up to which tombstones are removed.
/// </summary>
internal sealed class TombstoneReaper : IDisposable
{
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);

    private readonly Duties _duties;
    private readonly ServerRuntime _server;
    private readonly TimeProvider _time;
    private readonly Queue<(long At, long Index)> _marks = new();

    public TombstoneReaper(ServerRuntime server, TimeProvider time)
    {
        _duties = new Duties(time);
        _server = server;
        _time = time;
        _duties.Timer("tombstones", Sweep).Every(s_interval);
    }

    public void Dispose() => _duties.Dispose();

    private void Sweep()
    {
        if (!_server.IsReadyLeader)
        {
            // A new leader starts to measure again. A tombstone may live longer than this time, but never shorter.
            _marks.Clear();
            return;
        }

        StateRoot root = _server.Root;
        long now = _time.GetTimestamp();
        _marks.Enqueue((now, root.ClientIndex));
        long reapThrough = 0;
        while (_marks.Count > 0 && _time.GetElapsedTime(_marks.Peek().At, now) >= s_lifetime)
            reapThrough = _marks.Dequeue().Index;
        if (reapThrough > 0 && root.Kv.HasTombstonesThrough(reapThrough))
            _server.Duties.Track("tombstones", ReapAsync(reapThrough));
    }

    private async Task ReapAsync(long through)
    {
        long begun = Stopwatch.GetTimestamp();
        try
        {
            await _server.ProposeAsync(new ReapTombstones(through).Encode(), CancellationToken.None).ConfigureAwait(false);
            _server.Meters?.ReapTombstones.Record(ServerMeters.Since(begun));
        }
        catch (Exception refusal) when (refusal is not OperationCanceledException)
        {
            // The tombstones live longer, and the next run removes them as well.
        }
    }
}
