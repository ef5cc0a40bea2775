namespace Praetor.Core.Gossip;

/// <summary>What a leader does with a member that its gossip holds to be gone.</summary>
public enum GossipVerdict : byte
{
    /// <summary>It marks the member in the catalog.</summary>
    Mark,

    /// <summary>It marks no member for now.</summary>
    Wait,

    /// <summary>It marks no member, and lets another server lead.</summary>
    GiveWay,
}

/// <summary>
/// Decides whether a leader believes its own gossip. Other voters that answer in Raft are alive, so gossip that has lost most of them
/// is broken, and what it says about client agents is worthless. Pure; not thread-safe.
/// </summary>
public sealed class GossipTrust
{
    /// <summary>If no successor has done better in this time, gossip is broken everywhere, and dead hosts must not stay listed.</summary>
    public const int DoubtMs = 60_000;

    private long? _doubtedSinceMs;
    private long _judgedMs;
    private bool _hasGivenWay;

    /// <summary>True if so many of the other voters are most of them. The loss of a single one may be that one's fault.</summary>
    public static bool IsMost(int count, int voters) => count >= 2 && 2 * count > voters;

    /// <summary>Judges before members are marked.</summary>
    /// <param name="voters">The other voters that answer in Raft.</param>
    /// <param name="unreached">Those of them that have not answered a probe just now.</param>
    /// <param name="lost">These, and those that the member list does not show as alive yet.</param>
    /// <param name="nowMs">A monotonic time.</param>
    public GossipVerdict Judge(int voters, int unreached, int lost, long nowMs)
    {
        if (!IsMost(lost, voters))
        {
            _doubtedSinceMs = null;
            return GossipVerdict.Mark;
        }

        // A leader in doubt asks again and again. So after a long gap, another server has led well, and the doubt begins anew.
        if (_doubtedSinceMs is null || nowMs - _judgedMs >= DoubtMs)
        {
            _doubtedSinceMs = nowMs;
            _hasGivenWay = false;
        }

        _judgedMs = nowMs;
        if (nowMs - _doubtedSinceMs >= DoubtMs)
            return GossipVerdict.Mark;
        // Each server gives way once, so that leadership does not circle. Gossip that reaches the voters again is about to heal.
        if (_hasGivenWay || !IsMost(unreached, voters))
            return GossipVerdict.Wait;
        _hasGivenWay = true;
        return GossipVerdict.GiveWay;
    }
}
