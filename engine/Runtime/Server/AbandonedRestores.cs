using Praetor.Core.Background;
using Praetor.Core.Doctor;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Uploads;

namespace Praetor.Runtime.Server;

/// <summary>
/// Aborts a restore that will get no commit, because its records would stay in the memory and the snapshots of all servers. The id of a
/// restore names the server that sends it. That server aborts it when its job has ended, also by a restart, and the leader does so for a
/// server that is gone. It also runs <see cref="IdleUploads"/>, for writes in pieces. Thread-safe.
/// </summary>
internal sealed class AbandonedRestores : IDisposable
{
    /// <summary>Follows the sender in an id. An id in a stored log may have none.</summary>
    private const char SenderEnd = '_';

    /// <summary>A restore without a new part ends after this time if its sender is silent, too.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(Thresholds.UnheardSeconds);

    /// <summary>Otherwise after this one. Its sender may have failed to abort it.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly Duties _duties;
    private readonly Lock _gate = new();
    private readonly HashSet<string> _running = [];
    private readonly ServerRuntime _server;
    private readonly string _ownId;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private Task _abort = Task.CompletedTask;
    private string? _watched;

    /// <summary>The last restore of this server that the leader has ended. A follower's state shows it a moment longer.</summary>
    private volatile string? _ended;

    private (string Id, long Next) _seen;
    private long _since;

    public AbandonedRestores(ServerRuntime server, TimeProvider time)
    {
        _duties = new Duties(time);
        (_server, _ownId, _time) = (server, server.Status.ServerId, time);
        _timer = _duties.Timer("abandoned restore", Look);
        var uploads = new IdleUploads((command, _) => server.Writes.ProposeAsync(command, WriteOrigin.Duty));
        _duties.Timer("abandoned upload", () => uploads.Sweep(server.IsReadyLeader ? server.Root : null)).Every(IdleUploads.Interval);
        OnApplied(server.Root);
    }

    /// <summary>Returns the id of a new restore, which is kept until <see cref="EndAsync"/>.</summary>
    public string Begin(string suffix)
    {
        string id = $"{_ownId}{SenderEnd}{Guid.NewGuid()}{suffix}";
        lock (_gate)
            _running.Add(id);
        return id;
    }

    /// <summary>Ends the job of a restore, and aborts it unless it is committed. Without a leader, that is repeated later.</summary>
    public async Task EndAsync(string id, bool isCommitted)
    {
        if (isCommitted)
            _ended = id;
        else
            await AbortOwnAsync(id).ConfigureAwait(false);
        lock (_gate)
            _running.Remove(id);
    }

    /// <summary>Starts to watch a restore that is new in the state. Called by the apply loop.</summary>
    public void OnApplied(StateRoot root)
    {
        if (root.Staged is not { } staged)
            return;
        lock (_gate)
        {
            if (_watched != staged.Id)
                _timer.Change(TimeSpan.Zero, s_interval);
            _watched = staged.Id;
        }
    }

    public void Dispose() => _duties.Dispose();

    private void Look()
    {
        lock (_gate)
        {
            if (_server.LoadedRoot?.Staged is not { } staged)
            {
                (_watched, _seen) = (null, default);
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }

            string? sender = staged.Id.LastIndexOf(SenderEnd) is > 0 and int end ? staged.Id[..end] : null;
            TimeSpan still = StillTimeOf(staged);
            if (!_abort.IsCompleted || _running.Contains(staged.Id))
                return;
            if (sender == _ownId && staged.Id != _ended)
                _abort = AbortOwnAsync(staged.Id);
            else if (still >= Silence)
                _abort = AbortStillAsync(staged.Id, sender, isOverdue: still >= s_patience);
            else
                return;
            _server.Duties.Track("abandoned restore", _abort);
        }
    }

    /// <summary>For how long this server has led without a new part.</summary>
    private TimeSpan StillTimeOf(StagedRestore staged)
    {
        if (!_server.IsReadyLeader)
            _seen = default;
        else if (_seen == (staged.Id, staged.Next))
            return _time.GetElapsedTime(_since);
        else
            (_seen, _since) = ((staged.Id, staged.Next), _time.GetTimestamp());
        return TimeSpan.Zero;
    }

    /// <summary>Aborts a restore without new parts, unless its sender answers this leader's heartbeats.</summary>
    private async Task AbortStillAsync(string id, string? sender, bool isOverdue)
    {
        if (isOverdue || !await IsHeardAsync(sender).ConfigureAwait(false))
            await _server.TryProposeAsLeaderAsync(new AbandonRestore(id).Encode()).ConfigureAwait(false);
    }

    /// <summary>An unknown sender may be any other server.</summary>
    private async Task<bool> IsHeardAsync(string? sender)
    {
        try
        {
            RaftConfiguration known = await _server.ConfigurationAsync(isStale: true, default).ConfigureAwait(false);
            return known.Servers.Any(
                other => other.Server.Id != _ownId && (sender is null || other.Server.Id == sender) && other.SinceContact < Silence);
        }
        catch (ServerStoppedException)
        {
            return true;
        }
    }

    /// <summary>
    /// Any leader may take this, because no other server can continue the restore. A commit that is under way wins or fails.
    /// </summary>
    private async Task AbortOwnAsync(string id)
    {
        try
        {
            CancellationToken stopping = _server.Consensus.Stopping;
            if ((await _server.ProposeAsync(new AbandonRestore(id).Encode(), stopping).ConfigureAwait(false)).IsApplied)
                _ended = id;
        }
        catch (Exception failure) when (FailedWrite.CanRetry(failure)
            || failure is ServerStoppedException or OperationCanceledException or ServerCallException or ServerErrorException)
        {
            // The next look tries again, or the next start.
        }
    }
}
