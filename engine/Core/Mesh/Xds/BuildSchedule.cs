namespace Praetor.Core.Mesh.Xds;

/// <summary>Where the configuration of one proxy stands.</summary>
public enum BuildState
{
    /// <summary>Nothing is to be built until an input changes.</summary>
    Resting,

    /// <summary>An input has changed, and the proxy has no turn yet.</summary>
    Stale,

    /// <summary>It waits for its turn. Further changes join that turn.</summary>
    InLine,
}

/// <summary>When the configuration of one proxy is built anew (dataplane 2.5). Not thread-safe.</summary>
public sealed class BuildSchedule(XdsPacing pacing)
{
    private int _epoch;

    public BuildState State { get; private set; }

    /// <summary>The time of its turn, while it is in line.</summary>
    public long TurnUs { get; private set; }

    /// <summary>Notes that more than endpoints has changed.</summary>
    public void Invalidate() => State = State == BuildState.InLine ? State : BuildState.Stale;

    /// <summary>Notes that the inputs are read now.</summary>
    public void Rest() => State = BuildState.Resting;

    /// <summary>Gets in line, unless it is. True if its turn has come; it then rests.</summary>
    /// <param name="nowUs">The time.</param>
    /// <param name="isFirst">A first configuration does not wait for further changes.</param>
    public bool TakeTurn(long nowUs, bool isFirst)
    {
        if (State != BuildState.InLine || _epoch != pacing.Epoch)
            (_epoch, TurnUs) = (pacing.Epoch, pacing.TakeTurn(nowUs - (isFirst ? XdsPacing.CollectUs : 0)));
        State = TurnUs > nowUs ? BuildState.InLine : BuildState.Resting;
        return State == BuildState.Resting;
    }
}
