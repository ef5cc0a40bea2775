namespace Praetor.Core.Mesh.Supply;

/// <summary>What the servers of this datacenter say about another datacenter or a peer. Of several reports, the highest counts.</summary>
public enum Contact
{
    /// <summary>Nothing: they are away themselves, or one side has no leader.</summary>
    Silent,

    /// <summary>It answers.</summary>
    Answers,

    /// <summary>The WAN pool does not know the datacenter, or the stream of the peer is lost. A quick restart looks like that.</summary>
    Absent,

    /// <summary>The WAN pool calls all its servers failed, which it does only after a long silence.</summary>
    Failed,
}

/// <summary>Whether a failover uses another datacenter or a peer.</summary>
public enum Standing
{
    /// <summary>It is used. So it is while nothing is known.</summary>
    Reached,

    /// <summary>It is used, but has failed or is absent.</summary>
    Doubted,

    /// <summary>That has lasted, so it is passed over.</summary>
    Lost,

    /// <summary>It answers again. It is still passed over, until that has lasted, too.</summary>
    Returning,
}

/// <summary>Decides when another datacenter or a peer counts as lost, and when as back (dataplane 12.5). Not thread-safe.</summary>
public sealed class FarPlace
{
    /// <summary>How long <see cref="Contact.Failed"/> must last.</summary>
    public const long FailedGraceMs = 3_000;

    /// <summary>How long <see cref="Contact.Absent"/> must last: longer than an election or a restart.</summary>
    public const long AbsentGraceMs = 30_000;

    /// <summary>How long a lost place must answer. It doubles with each relapse, so that a flapping link does not swing traffic.</summary>
    public const long SettleMs = 20_000;

    /// <summary>A loss within this time after a return is a relapse.</summary>
    private const long RelapseMs = 600_000;
    private const int MaxRelapses = 4;

    private long _sinceMs;
    private long? _returnedMs;
    private int _relapses;
    private bool _hasAnswered;

    /// <param name="wasLost">True if the proxy passed it over before a restart.</param>
    public FarPlace(bool wasLost) => Standing = wasLost ? Standing.Lost : Standing.Reached;

    public Standing Standing { get; private set; }

    public bool IsLost => Standing is Standing.Lost or Standing.Returning;

    /// <summary>When the next step is due; null for never.</summary>
    public long? WakeAtMs { get; private set; }

    /// <summary>Takes the newest report.</summary>
    /// <param name="contact">The report.</param>
    /// <param name="nowMs">The time of a steady clock.</param>
    /// <param name="absentForMs">How long it has been absent by the clock of a server; 0 if that is not known.</param>
    public void Step(Contact contact, long nowMs, long absentForMs = 0)
    {
        _hasAnswered |= contact == Contact.Answers;
        WakeAtMs = null;
        if (!IsLost && contact is Contact.Absent or Contact.Failed)
            Doubt(contact, nowMs, absentForMs);
        else if (!IsLost)
            Standing = Standing.Reached;
        else if (contact == Contact.Answers)
            Return(nowMs);
        else
            Standing = Standing.Lost;
    }

    /// <summary>A proxy that starts within an outage has no traffic to keep in place, so it does not begin the grace anew.</summary>
    private void Doubt(Contact contact, long nowMs, long absentForMs)
    {
        if (Standing == Standing.Reached)
            _sinceMs = _hasAnswered ? nowMs : nowMs - (contact == Contact.Failed ? FailedGraceMs : absentForMs);
        long dueMs = _sinceMs + (contact == Contact.Failed ? FailedGraceMs : AbsentGraceMs);
        if (nowMs < dueMs)
        {
            Standing = Standing.Doubted;
            WakeAtMs = dueMs;
            return;
        }

        Standing = Standing.Lost;
        _relapses = nowMs - _returnedMs < RelapseMs ? Math.Min(_relapses + 1, MaxRelapses) : 0;
    }

    private void Return(long nowMs)
    {
        if (Standing == Standing.Lost)
            _sinceMs = nowMs;
        long dueMs = _sinceMs + (SettleMs << _relapses);
        if (nowMs < dueMs)
        {
            Standing = Standing.Returning;
            WakeAtMs = dueMs;
            return;
        }

        Standing = Standing.Reached;
        _returnedMs = nowMs;
    }
}
