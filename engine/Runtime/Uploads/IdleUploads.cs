using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Uploads;

namespace Praetor.Runtime.Uploads;

/// <summary>
/// Duty of the leader: drops uploads whose sender has died or pauses. Only the leader measures the time; all servers drop an upload at the
/// same log entry. Not thread-safe.
/// </summary>
internal sealed class IdleUploads(ProposeOnce propose)
{
    /// <summary>Time between two calls of <see cref="Sweep"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private Upload[] _seen = [];

    /// <summary>Drops the uploads that have got no piece since the last call.</summary>
    /// <param name="root">The current state; null if this server does not lead.</param>
    public void Sweep(StateRoot? root)
    {
        Upload[] before = _seen;
        _seen = root?.Uploads ?? [];
        foreach (Upload idle in _seen.Intersect(before))
            Duties.OfProcess.Track("abandoned upload", new UploadSender(propose, idle.Id).AbandonAsync());
    }
}
