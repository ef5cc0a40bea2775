using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Uploads;

namespace Praetor.Runtime.Server;

/// <summary>
/// Duty of the leader: aborts a restore that has received no part for ten minutes. Its records would otherwise stay in memory and snapshots
/// forever. It also runs <see cref="IdleUploads"/>, which does the same for writes in pieces.
/// </summary>
internal sealed class AbandonedRestores : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);

    private readonly ServerRuntime _server;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly ITimer _uploadTimer;
    private (string Id, long Next) _seen;
    private long _since;

    public AbandonedRestores(ServerRuntime server, TimeProvider time)
    {
        _server = server;
        _time = time;
        _timer = time.CreateTimer(static duty => ((AbandonedRestores)duty!).Look(), this, s_interval, s_interval);
        var uploads = new IdleUploads((command, _) => server.Writes.ProposeHere(command));
        _uploadTimer = time.CreateTimer(_ => uploads.Sweep(server.IsReadyLeader ? server.Root : null), null, IdleUploads.Interval, IdleUploads.Interval);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _uploadTimer.Dispose();
    }

    private void Look()
    {
        if (!_server.IsReadyLeader || _server.Root.Staged is not { } staged)
        {
            _seen = default;
            return;
        }

        if (_seen != (staged.Id, staged.Next))
        {
            _seen = (staged.Id, staged.Next);
            _since = _time.GetTimestamp();
        }
        else if (_time.GetElapsedTime(_since) >= s_patience)
        {
            // After a failure the next check, or the next leader, will retry.
            _server.Writes.TryProposeAsLeaderAsync(new AbandonRestore(staged.Id).Encode()).AsTask().Detach("abandoned restore");
        }
    }
}
