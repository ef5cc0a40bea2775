using Praetor.Core.State;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>
/// Gives the streams of one moment the same state. In a catalog that changes all the time, each would otherwise see another one, and render
/// for itself. It keeps no state alive. Thread-safe.
/// </summary>
/// <param name="lifetime">How long a state is given out.</param>
internal sealed class SharedRoot(TimeSpan lifetime)
{
    private readonly Lock _gate = new();
    private readonly WeakReference<StateRoot?> _root = new(null);
    private long _takenAt;

    /// <summary>Returns the shared state if it is recent and the reader may lag. Otherwise the newest one becomes the shared one.</summary>
    public StateRoot Take(StateRoot newest, bool mayLag, TimeProvider time)
    {
        lock (_gate)
        {
            if (mayLag && time.GetElapsedTime(_takenAt) < lifetime && _root.TryGetTarget(out StateRoot? shared))
                return shared;
            _root.SetTarget(newest);
            _takenAt = time.GetTimestamp();
            return newest;
        }
    }
}
