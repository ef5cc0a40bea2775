namespace Praetor.Core.Consensus;

/// <summary>The votes of one election, or of one pre-vote.</summary>
internal sealed class VoteTally
{
    private readonly HashSet<string> _voters = [];
    private int _wholeVotes;

    /// <summary>Returns true if the votes suffice. That of a recovering server counts only if all voters agree.</summary>
    public bool Add(string from, ServerFaults faults, ClusterConfiguration servers)
    {
        if (servers.IsVoter(from) && _voters.Add(from) && (faults & ServerFaults.Recovering) == 0)
            _wholeVotes++;
        return _wholeVotes >= servers.Majority || _voters.Count >= servers.VoterCount;
    }
}
