using Praetor.Core.Consensus;

namespace Praetor.Core.Comparison;

/// <summary>Decides from a server's verdicts whether it is set aside. Pure; not thread-safe.</summary>
/// <param name="wasSetAside">True if it was before its start.</param>
public sealed class SetAsideRule(bool wasSetAside)
{
    private int _timesOutvoted;
    private bool _isReleased;

    /// <summary>True while it must answer nothing from its state.</summary>
    public bool IsSetAside { get; private set; } = wasSetAside;

    /// <summary>The last verdict. A difference stands until a later comparison has a result.</summary>
    public Verdict Last { get; private set; } = Verdict.None;

    /// <summary>True if the next verdict may set it aside.</summary>
    public bool AwaitsConfirmation => _timesOutvoted == 1 && !IsSetAside && !_isReleased;

    /// <summary>Takes the verdict of a comparison, unless a later one is known.</summary>
    public void Take(Verdict verdict)
    {
        if (verdict.Index <= Last.Index)
            return;
        if (verdict.Likeness != Likeness.NotCompared || Last.Tables.Count == 0)
            Last = verdict;
        if (verdict.Likeness != Likeness.NotCompared)
            _timesOutvoted = verdict.Likeness == Likeness.Outvoted ? _timesOutvoted + 1 : 0;
        if (verdict.Likeness == Likeness.Equal)
            IsSetAside = _isReleased = false;
        else if (verdict.Likeness == Likeness.Outvoted && _timesOutvoted >= 2 && !_isReleased)
            IsSetAside = true;
    }

    /// <summary>Ends it if most voters are set aside, which happens when others leave the cluster.</summary>
    /// <param name="id">The id of this server.</param>
    /// <param name="servers">The configuration.</param>
    /// <param name="reports">The reports of the other servers, by id.</param>
    public void KeepMinority(string id, ClusterConfiguration servers, IReadOnlyDictionary<string, ComparisonReport> reports)
    {
        int others = reports.Count(each => each.Value.Standing.IsSetAside && servers.IsVoter(each.Key));
        if (servers.IsVoter(id) && others + 1 >= servers.Majority)
            IsSetAside = false;
    }

    /// <summary>An operator's decision. It holds until the state has been equal again, or the server restarts.</summary>
    public void Release()
    {
        IsSetAside = false;
        _isReleased = true;
    }

    /// <summary>Sets it aside for its healing. False unless it is outvoted.</summary>
    public bool TryBeginHealing()
    {
        if (Last.Likeness != Likeness.Outvoted)
            return false;
        _isReleased = false;
        IsSetAside = true;
        return true;
    }

    /// <summary>Forgets the verdicts of a state that was replaced at an index. It stays aside until it is found equal.</summary>
    public void Healed(long index) => Last = Verdict.None with { Index = index };
}
