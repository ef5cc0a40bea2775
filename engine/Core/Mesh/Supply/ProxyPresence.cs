namespace Praetor.Core.Mesh.Supply;

/// <summary>Whether the agent of a running proxy still knows it.</summary>
public enum Presence
{
    /// <summary>It does, or has not said otherwise.</summary>
    Registered,

    /// <summary>It has said that there is no such proxy. A tool that replaces a registration needs a moment for that.</summary>
    Missing,

    /// <summary>The grace is over. No deny could reach the proxy any more, so it must admit no new call.</summary>
    Forgotten,
}

/// <summary>Decides when a proxy without a registration stops admitting calls (dataplane 11.4). Not thread-safe.</summary>
public sealed class ProxyPresence
{
    public const long GraceMs = 10_000;

    private long _dueMs;

    public Presence State { get; private set; }

    /// <summary>
    /// True if the proxy may be built from the inputs that its agent has kept, while no server answers: it has no configuration, or it
    /// was closed. The agent's word has closed it, so it must not need the servers' word to open.
    /// </summary>
    public bool MayTakeKept { get; private set; } = true;

    /// <summary>When the next step is due; null for never.</summary>
    public long? WakeAtMs => State == Presence.Missing ? _dueMs : null;

    /// <summary>Takes note that the proxy has been sent a whole configuration.</summary>
    public void NoteConfigured() => MayTakeKept = false;

    /// <summary>Takes what the agent says now.</summary>
    /// <param name="isRegistered">Null while it says nothing. What it has said last then stands.</param>
    /// <param name="nowMs">The time of a steady clock.</param>
    public void Step(bool? isRegistered, long nowMs)
    {
        if (isRegistered == true)
        {
            State = Presence.Registered;
        }
        else if (isRegistered == false && State == Presence.Registered)
        {
            State = Presence.Missing;
            _dueMs = nowMs + GraceMs;
        }
        else if (State == Presence.Missing && nowMs >= _dueMs)
        {
            State = Presence.Forgotten;
            MayTakeKept = true;
        }
    }
}
