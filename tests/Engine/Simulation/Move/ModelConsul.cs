using Praetor.Core.Move;

namespace Praetor.Tests.Simulation.Move;

/// <summary>
/// A Consul server: Raft with heartbeats apart from entries, a state that lags, and autopilot. A call takes no time, but a leader counts
/// an answer only in its next tick.
/// </summary>
internal sealed class ModelConsul(MoveScenario world, ModelDatacenter datacenter, ModelHost host, ModelEntry first)
{
    private const long StableAfterMs = 1_000;

    private readonly ModelEntry?[] _matched = new ModelEntry?[ModelDatacenter.MaxServers];
    private readonly long[] _answeredMs = new long[ModelDatacenter.MaxServers];
    private ModelConsul? _leader;
    private ModelEntry _committed = first;
    private long _term;
    private long _heardMs;
    private long _timeoutMs;

    public bool IsRunning { get; private set; }

    public bool IsLeader => _leader == this;

    public ModelEntry Last { get; private set; } = first;

    public ModelEntry Applied { get; private set; } = first;

    /// <summary>When it has last given the session of <see cref="ModelHolders"/> its whole time: at its election, or a renewal.</summary>
    public long RenewedMs { get; set; }

    /// <summary>Until then it takes heartbeats, but stores and applies nothing.</summary>
    public long StalledUntilMs { get; set; }

    /// <summary>True if it leads all servers in their own roles, so that autopilot has nothing to do.</summary>
    public bool IsSettled => IsLeader && _committed.Term == _term && _committed.Index >= Last.ServersIndex
        && Last.Voters.Length == datacenter.Layout.Voters && Last.Others.Length == datacenter.Layout.NonVoters;

    public void Run(bool runs)
    {
        if (runs == IsRunning)
            return;
        (IsRunning, _leader) = (runs, null);
        Hear();
    }

    public ConsulRaft Look() => new(IsLeader, Last.Term, Ids(Last.Voters), Ids(Last.Others))
    {
        LastLogIndex = Last.Index,
        CommitIndex = _committed.Index,
        AppliedIndex = Applied.Index,
    };

    /// <summary>A consistent read. A follower passes it on.</summary>
    public bool Read() => IsLeader
        ? _committed.Term == _term && IsMajority(Last.Voters.Count(voter => Reaches(voter) && voter.Consul!._term <= _term))
        : _leader is { IsLeader: true } leader && leader.Reaches(host) && leader.Read();

    public void Write(int client)
    {
        if (IsLeader)
            Last = datacenter.Clients.Entry(Last, _term, client);
    }

    public void Tick()
    {
        if (!IsRunning)
            return;
        if (IsLeader)
            Lead();
        else if (world.NowMs - _heardMs > _timeoutMs)
            Campaign(isHandedOver: false);
        if (world.NowMs >= StalledUntilMs && Applied.Index < _committed.Index)
            Apply(_committed);
    }

    public void Campaign(bool isHandedOver)
    {
        Hear();
        if (!IsRunning || IsLeader || !Last.Voters.Contains(host))
            return;
        _leader = null;
        ModelConsul[] votes = [.. Last.Voters.Where(Reaches).Select(static voter => voter.Consul!)
            .Where(voter => isHandedOver || voter._leader is null)
            .Where(voter => (voter.Last.Term, voter.Last.Index).CompareTo((Last.Term, Last.Index)) <= 0)];
        if (!IsMajority(votes.Length))
            return;
        long term = votes.Max(static voter => voter._term) + 1;
        foreach (ModelConsul voter in votes)
        {
            (voter._term, voter._leader) = (term, null);
            voter.Hear();
        }

        (_leader, Last) = (this, Last.Then(term, client: 0, Last.Holder));
        RenewedMs = world.NowMs;
        Array.Clear(_matched);
        Array.Fill(_answeredMs, world.NowMs);
        world.Count("Consul elects");
    }

    private void Lead()
    {
        Commit();
        int heard = 0;
        foreach (ModelHost voter in Last.Voters)
        {
            Replicate(voter);
            heard += world.NowMs - _answeredMs[voter.Number] <= datacenter.Layout.LeaseMs ? 1 : 0;
        }

        foreach (ModelHost other in Last.Others)
            Replicate(other);
        if (!IsMajority(heard))
            _leader = null;
        if (IsLeader && _committed.Term == _term && _committed.Index >= Last.ServersIndex && world.OneIn(4))
            Autopilot();
    }

    private void Commit()
    {
        foreach (ModelHost voter in Last.Voters)
        {
            if (_matched[voter.Number] is not { } entry || entry.Index <= _committed.Index)
                continue;
            int copies = 0;
            foreach (ModelHost other in Last.Voters)
                copies += _matched[other.Number]?.Index >= entry.Index ? 1 : 0;
            if (IsMajority(copies))
                _committed = entry;
        }
    }

    private void Replicate(ModelHost to)
    {
        ModelConsul peer = to.Consul!;
        if (!IsLeader || !Reaches(to))
            return;
        if (peer._term > _term)
        {
            (_term, _leader) = (peer._term, null);
            return;
        }

        (peer._term, peer._leader, peer._heardMs, _answeredMs[to.Number]) = (_term, this, world.NowMs, world.NowMs);
        if (peer != this && (world.NowMs < peer.StalledUntilMs || world.OneIn(4)))
            return;
        _matched[to.Number] = peer.Last = Last;
        if (_committed.Index > peer._committed.Index)
            peer._committed = _committed;
    }

    /// <summary>One change at a time, in force as soon as it is in the log. Dead voters go only while they are a minority.</summary>
    private void Autopilot()
    {
        (ModelHost[] voters, ModelHost[] others) = (Last.Voters, Last.Others);
        int dead = 0;
        foreach (ModelHost voter in voters)
            dead += IsDead(voter) ? 1 : 0;
        foreach (ModelHost server in datacenter.Servers)
        {
            (bool votes, bool follows) = (Array.IndexOf(voters, server) >= 0, Array.IndexOf(others, server) >= 0);
            if (IsDead(server) && (follows || (votes && dead * 2 < voters.Length)))
                Last = Last.Then([.. voters.Except([server])], [.. others.Except([server])]);
            else if (!votes && !follows && Reaches(server))
                Last = Last.Then(voters, [.. others, server]);
            else if (follows && server.Number < datacenter.Layout.Voters && IsStable(server))
                Last = Last.Then([.. voters, server], [.. others.Except([server])]);
            else
                continue;
            world.Count(votes ? "Consul removes a voter" : "Consul changes a non-voter");
            return;
        }
    }

    private void Apply(ModelEntry entry)
    {
        if (entry.Index > Applied.Index + 1)
            Apply(entry.Previous!);
        Applied = entry;
        if (IsLeader && entry.Term == _term && entry.Client != 0)
            datacenter.Clients.Acknowledge(entry, isByConsul: true);
    }

    private bool IsDead(ModelHost server) => !Reaches(server) && world.NowMs - _answeredMs[server.Number] > world.DeadAfterMs;

    private bool IsStable(ModelHost server) => Reaches(server) && world.NowMs - server.StartedMs > StableAfterMs;

    private bool Reaches(ModelHost other) => other.Consul!.IsRunning && other.IsConsulCut == host.IsConsulCut;

    private bool IsMajority(int count) => count * 2 > Last.Voters.Length;

    private void Hear() => (_heardMs, _timeoutMs) = (world.NowMs, world.Random.Next(300, 1_500));

    private static string[] Ids(ModelHost[] hosts) => Array.ConvertAll(hosts, static each => each.Id);
}
