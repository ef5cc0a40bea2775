using Praetor.Core.Consensus;

namespace Praetor.Core.Doctor;

/// <summary>Whether the servers have a leader, and how many more may fail. It needs the answer of any one server.</summary>
internal sealed class Quorum
{
    /// <summary>Any missing server may have the newest log, also if no other reports a loss.</summary>
    private const string StartMissing = "Start the missing servers with their data directories: they may have the only copy of the last "
        + "writes. If they are lost for good, stop the others, list those in raft/peers.json of their data directories, "
        + "and start them again (runbooks/lost-majority.md); or restore a snapshot into a new cluster (runbooks/restore.md).";

    private static readonly FaultText[] s_faults =
    [
        new(ServerFaults.Recovering, "Lost data, and not yet caught up by the leader",
            "It recovers by itself while the other servers run, so restart none of them. Find out what happened to the disk."),
        new(ServerFaults.NotAdvancing, "Running, but not storing or applying the log",
            "Wait if it is loading a large snapshot. Otherwise check its disk and its link, and read its log and that of the leader."),
        new(ServerFaults.SnapshotsFail, "Unable to write snapshots, so that the log grows",
            "Its log names the cause. Free space or repair the disk; the server tries again every 30 seconds."),
    ];

    private readonly List<SeenAgent> _servers;
    private readonly List<SeenAgent> _voters = [];
    private readonly List<SeenAgent> _missing = [];
    private readonly bool _hasLeader;

    private sealed record FaultText(ServerFaults Fault, string Text, string Remedy);

    public Quorum(IReadOnlyList<SeenAgent> agents)
    {
        _servers = [.. agents.Where(static agent => agent.IsServer && !agent.IsForeign)];
        foreach (SeenAgent server in _servers)
        {
            if (server.Report is not null && (Newest is null || IsAhead(server, Newest)))
                Newest = server;
        }

        // A follower may still name a server that has stepped down. That one knows better.
        _hasLeader = _servers.Exists(server => server.Report?.LeaderId is { Length: > 0 } id
            && (_servers.Find(named => named.Id == id) is not { Report: not null } leader || Leads(leader)));
        foreach (ServerMember peer in Newest?.Report!.Peers ?? [])
        {
            if (!peer.IsVoter)
                continue;
            SeenAgent voter = _servers.Find(server => server.Id == peer.Id)
                ?? new SeenAgent("", peer.Id) { Address = peer.Address, IsHidden = true, HasFailed = true };
            _voters.Add(voter);
            if (!voter.HasAnswered && (!_hasLeader || (Leads(Newest!) ? IsUnheard(voter) : voter.HasFailed)))
                _missing.Add(voter);
        }
    }

    /// <summary>The leader if it has answered, otherwise the server with the newest log; null if none has.</summary>
    public SeenAgent? Newest { get; }

    /// <summary>True if a finding about the quorum names this server, so that others need not.</summary>
    public bool Misses(SeenAgent agent) => agent.IsServer && !agent.IsForeign
        && (_missing.Exists(voter => voter.Id == agent.Id) || (!_hasLeader && Replaces(agent))
            || !_servers.Exists(static server => server.HasAnswered));

    public void Check(FindingList found)
    {
        if (_servers.Count == 0)
        {
            found.Add(true, Topics.Quorum, [], "This agent knows no server.",
                "Start the servers. Check retry_join, the gossip key, and that their gossip port (8301) takes TCP and UDP.");
        }
        else if (!_servers.Exists(static server => server.HasAnswered))
        {
            found.Add(true, Topics.Quorum, _servers, $"No server answers this agent: {Labels(_servers)}. {Sentence(_servers[0].Silence)}",
                "Start the servers. If they run, ask one of them: after a restart without a quorum they may refuse clients' certificates. "
                + "Otherwise check the firewall for these ports, and the certificates of both sides.");
        }
        else if (_hasLeader)
        {
            CheckTolerance(found);
        }
        else if (Newest is not null)
        {
            CheckOutage(found);
        }
    }

    private static bool Leads(SeenAgent server) => server.Report?.LeaderId == server.Id;

    private static bool IsAhead(SeenAgent one, SeenAgent other) => Leads(one) != Leads(other) ? Leads(one)
        : one.Report!.Term != other.Report!.Term ? one.Report.Term > other.Report.Term
        : one.Report.LastIndex > other.Report.LastIndex;

    private static string Labels(IEnumerable<SeenAgent> servers) =>
        string.Join(", ", servers.Select(static server => server.IsHidden ? server.Address : $"{server.Name} ({server.Address})"));

    private static string Sentence(string error) => $"The first error: {error.TrimEnd('.')}.";

    private static bool RefusesCertificate(SeenAgent server) =>
        server.Silence.Contains(CertificateFault.CallerRefused, StringComparison.Ordinal);

    /// <summary>A server whose whole directory was emptied returns at its address, with a new id.</summary>
    private bool Replaces(SeenAgent server) =>
        !server.HasFailed && _missing.Exists(voter => voter.Address == server.Address && voter.Id != server.Id);

    private bool IsUnheard(SeenAgent server) => Newest!.Report!.Unheard.Contains(server.Id);

    private bool Has(SeenAgent server, ServerFaults faults) =>
        Newest!.Report!.Faults.Concat(server.Report?.Faults ?? []).Any(report => report.Id == server.Id && (report.Faults & faults) != 0);

    private int Expected()
    {
        // The tags keep the bootstrap_expect of each start.
        if (Newest?.Report is { MinQuorum: > 0 } report)
            return report.MinQuorum;
        int most = 0;
        foreach (SeenAgent server in _servers)
            most = Math.Max(most, server.Expect);
        return most;
    }

    private void CheckOutage(FindingList found)
    {
        int needed = (_voters.Count / 2) + 1, present = _voters.Count - _missing.Count;
        string figures = $"There is no leader: {Words.Number(present)} of {Words.Count(_voters.Count, "voter answers", "voters answer")}";
        List<SeenAgent> recovering = _voters.FindAll(voter => Has(voter, ServerFaults.Recovering));
        if (_voters.Count == 0)
        {
            List<SeenAgent> running = _servers.FindAll(static server => server.HasAnswered);
            string expected = Expected() > 0 ? $"{Words.Number(Expected())} are expected" : "none has bootstrap_expect";
            found.Add(true, Topics.Quorum, running,
                $"The cluster has not formed: {Words.Count(running.Count, "server runs", "servers run")}, and {expected}.",
                "Start all servers with the same bootstrap_expect, and let them join each other with retry_join.");
        }
        else if (recovering.Count > 0 && _missing.Count > 0 && present - recovering.Count < needed)
        {
            found.Add(true, Topics.Quorum, [.. _missing, .. recovering],
                $"{figures}. Lost data, and cannot vote until a leader exists: {Labels(recovering)}. Missing: {Labels(_missing)}.",
                StartMissing);
        }
        else if (present < needed && _servers.FindAll(Replaces) is { Count: > 0 } emptied)
        {
            List<SeenAgent> down = _missing.FindAll(voter => !emptied.Exists(server => server.Address == voter.Address));
            found.Add(true, Topics.Quorum, [.. down, .. emptied],
                $"{figures}. Lost data, and running with a new id that cannot vote: {Labels(emptied)}."
                + (down.Count > 0 ? $" Missing: {Labels(down)}." : ""),
                StartMissing);
        }
        else if (present < needed && _missing.FindAll(RefusesCertificate) is { Count: > 0 } refusing)
        {
            List<SeenAgent> silent = _missing.FindAll(static voter => !RefusesCertificate(voter));
            found.Add(true, Topics.Quorum, _missing,
                $"{figures}, and {Words.Number(needed)} are needed. Running, but refusing this agent's certificate: {Labels(refusing)}."
                + (silent.Count > 0 ? $" Missing: {Labels(silent)}." : ""),
                "Start all servers with their data directories: one that is down may have the only copy of the last writes. Then run "
                + "doctor at a server. One that has lost its data, or has restarted without a quorum, may refuse all clients.");
        }
        else if (present < needed)
        {
            found.Add(true, Topics.Quorum, _missing, $"{figures}, and {Words.Number(needed)} are needed. Missing: {Labels(_missing)}.",
                StartMissing);
        }
        else
        {
            found.Add(true, Topics.Quorum, _voters,
                $"{figures}, which is enough.{(_missing.Count > 0 ? $" Missing: {Labels(_missing)}." : "")}",
                $"An election takes a few seconds, and longer on slow disks ({SickServers.Runbook}). If this lasts, check that the servers "
                + "reach each other's server port (8300), and look for certificate errors in their logs.");
        }
    }

    private void CheckTolerance(FindingList found)
    {
        List<SeenAgent> cutOff = Leads(Newest!) ? _voters.FindAll(voter => voter.Report is { LeaderId: "" } && IsUnheard(voter)) : [];
        List<SeenAgent> faulty = _voters.FindAll(voter =>
            Has(voter, ~ServerFaults.SetAside) && !_missing.Contains(voter) && !cutOff.Contains(voter));
        int spare = _voters.Count - _missing.Count - cutOff.Count - faulty.Count - ((_voters.Count / 2) + 1);
        string outlook = spare > 0 ? $"{Words.Number(spare)} more may fail." : "The next failure stops the cluster.";
        if (_missing.Count > 0)
        {
            found.Add(spare <= 0, Topics.Quorum, _missing,
                $"Of {Words.Number(_voters.Count)} voters, missing: {Labels(_missing)}. {outlook}",
                "Start the missing servers. Replace one that is lost for good: `praetor init -replace-server` (runbooks/lost-disk.md), "
                + "or `praetor force-leave NAME` and a new server.");
        }

        if (cutOff.Count > 0)
        {
            found.Add(spare <= 0, Topics.Quorum, cutOff, $"Running, but cut off from the leader: {Labels(cutOff)}. {outlook}",
                "Open the server port (8300) between all servers in both directions, and look for certificate errors in their logs.");
        }

        // A new server begins as a recovering non-voter, which is no fault.
        faulty.AddRange(_servers.FindAll(server =>
            server.HasAnswered && !_voters.Contains(server) && !Has(server, ServerFaults.Recovering)));
        foreach ((ServerFaults fault, string text, string remedy) in s_faults)
        {
            if (faulty.FindAll(server => Has(server, fault)) is { Count: > 0 } servers)
                found.Add(spare <= 0, Topics.Quorum, servers, $"{text}: {Labels(servers)}. {outlook}", remedy);
        }

        List<SeenAgent> behind = _servers.FindAll(server => server.HasAnswered && Has(server, ServerFaults.FarBehind)
            && !cutOff.Contains(server) && !(faulty.Contains(server) && Has(server, ServerFaults.NotAdvancing)));
        if (behind.Count > 0)
        {
            found.Add(spare <= 0 && behind.Exists(_voters.Contains), Topics.Quorum, behind,
                $"Far behind the leader: {Labels(behind)}. {outlook}",
                "Wait if it is new or was down: it receives the state, and then the writes since. If this lasts, or the leader logs "
                + "snapshots sent in vain, its network or disk is too slow for the rate of writes.");
        }

        // Autopilot removes a dead server, after which none is missing. A new one that does not vote yet will fill the gap.
        int peers = Newest!.Report!.Peers.Count;
        List<SeenAgent> joining = _servers.FindAll(server =>
            server.HasAnswered && Newest.Report.Peers.Any(peer => peer.Id == server.Id && !peer.IsVoter));
        if (joining.Count > 0 && _voters.Count < Expected())
        {
            found.Warn(Topics.Quorum, joining, $"Not voting yet: {Labels(joining)}. {outlook}",
                "Stop no server now. A new one votes when it has caught up, and has been stable for some seconds.");
        }

        if (_missing.Count == 0 && (peers == 2 || peers < Expected()))
        {
            found.Warn(Topics.Quorum, [],
                $"The cluster has only {Words.Count(peers, "server", "servers")}"
                + $"{(peers < Expected() ? $" of the {Words.Number(Expected())} expected" : "")}. {outlook}",
                "Add servers until there are three or five: `praetor init -add-server` (runbooks/servers.md). If the cluster is meant to "
                + "be smaller, run `praetor operator autopilot set-config -min-quorum=N`.");
        }
    }
}
