using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Routing;

namespace Praetor.Tests.Simulation.Restarts;

internal enum StopWay
{
    Kill,

    /// <summary>SIGTERM with leave_on_terminate.</summary>
    Signal,

    /// <summary>The command <c>leave</c>.</summary>
    Command,
}

/// <summary>One life of a server: a model of its departure and of its duties as leader, around the product's decisions.</summary>
internal sealed class StoppingServer(RestartScenario world, SimulatedCluster cluster, SimulatedServer server, JoiningAgent agent)
{
    private const int PatienceMs = 5000;
    private const int GossipLeaveMs = 2000;
    private const int LookMs = 100;

    private readonly ServerDirectory _directory = new(() => agent.Servers);
    private StopWay _way;
    private long _stopsAtMs = long.MaxValue;
    private long? _leavesAtMs;
    private bool _hasSaidFarewell;
    private string _published = "";
    private AutopilotState? _state;
    private long _leadingSinceMs;
    private long _lookedAtMs;
    private long _cleanedAtMs;

    public string Id => server.Id;

    public SimulatedCluster Cluster => cluster;

    public SimulatedServer Server => server;

    public JoiningAgent Agent => agent;

    public string Address { get; } = $"{agent.Gossip.EndPoint.Address}:8300";

    /// <summary>True if it has the id of a server that voted in an earlier life.</summary>
    public bool HasVoted { get; init; }

    /// <summary>From then on, the name in retry_join includes it.</summary>
    public long NamedFromMs { get; set; }

    public int Voters => Peers.VoterCount;

    private ClusterConfiguration Peers => server.Core.Servers;

    private bool IsLeaving => world.NowMs >= _stopsAtMs;

    private bool IsOneOfSeveralVoters => Peers.IsVoter(Id) ? Voters > 1 : server.Core.ServersIndex > server.Applied;

    public string? AddressOf(string id) => _directory.AddressOf(id) ?? Peers.Servers.FirstOrDefault(each => each.Id == id)?.Address;

    public bool HasAsVoter(StoppingServer other) => Peers.Servers.Contains(new ServerMember(other.Id, other.Address, IsVoter: true));

    public void StopAt(long atMs, StopWay way) => (_stopsAtMs, _way) =
        (atMs, way == StopWay.Signal && world.Sabotage == RestartSabotage.SignalLeavesLikeCommand ? StopWay.Command : way);

    public void Pass()
    {
        if (_published != Peers.ClusterId)
        {
            var tags = new Dictionary<string, string>(agent.Gossip.Identity.Tags) { [PoolClusters.Tag] = _published = Peers.ClusterId };
            agent.Gossip.Do((pool, nowUs, effects) => pool.SetTags(nowUs, tags, effects));
        }

        if (_leavesAtMs is null)
            agent.Pass(hasLeader: server.Core.LeaderId is not null);
        if (server.ReadyTerm is null)
            (_state, _leadingSinceMs, _cleanedAtMs) = (null, world.NowMs, world.NowMs);
        else if (world.NowMs - _lookedAtMs >= LookMs)
            Lead();
        if (IsLeaving)
            Depart();
    }

    private void Depart()
    {
        server.Core.IsLeaving = !(server.Leads && world.Sabotage == RestartSabotage.LeavingLeaderRemoves);
        bool isLate = world.NowMs - _stopsAtMs >= PatienceMs;
        if (_way == StopWay.Kill)
            Exit();
        else if (_leavesAtMs is { } sinceMs)
            Drain(world.NowMs - sinceMs);
        else if (!IsOneOfSeveralVoters || (_way == StopWay.Command && (!server.Leads || isLate)))
            BeginLeave();
        else if (isLate)
            Exit();
    }

    private void BeginLeave()
    {
        _leavesAtMs = world.NowMs;
        agent.Gossip.Do(static (pool, nowUs, effects) => pool.Leave(nowUs, effects));
    }

    private void Drain(long elapsedMs)
    {
        if (elapsedMs >= GossipLeaveMs / 2 && !_hasSaidFarewell)
        {
            _hasSaidFarewell = true;
            agent.Gossip.Do(static (pool, nowUs, effects) => pool.FinishLeave(nowUs, effects));
        }

        if (elapsedMs >= GossipLeaveMs + PatienceMs)
            Exit();
        else if (elapsedMs >= GossipLeaveMs && world.Running.FirstOrDefault(each => each.Id == server.Core.LeaderId) is { } leader)
            leader.Remove(Id);
    }

    private void Exit()
    {
        agent.Stop(hasLeft: _leavesAtMs is not null);
        cluster.Kill(server);
    }

    private void Lead()
    {
        _lookedAtMs = world.NowMs;
        RaftConfiguration now = Sabotaged(RaftConfiguration.Of(server.Core, server.ClockOf(world.NowMs)));
        TimeSpan clock = TimeSpan.FromMilliseconds(world.NowMs);
        _state = ServerHealthEvaluator.Judge(now, server.Core.Term, agent.Servers, world.Rules, _state, default, clock);
        if (_state.Servers.FirstOrDefault(IsKeptWaiting) is { } waiting)
            throw new InvalidOperationException($"the former voter {waiting.Id} has caught up, and does not vote");
        if (!server.Core.IsLeaving)
            Steer(_state);
        foreach (DatacenterServer found in _directory.All.Where(static each => each.Status == MemberStatus.Alive))
        {
            var wanted = new ServerMember(found.Id, found.Address, Peers.IsVoter(found.Id));
            if (!Peers.Servers.Contains(wanted) && !found.IsForeignTo(Peers.ClusterId))
                cluster.Change(server, Peers.With(wanted));
        }

        foreach (JudgedServer left in _state.Servers.Where(static each => each.Status == MemberStatus.Left))
        {
            if (left.SinceContact >= RaftServer.ContactTime)
                Remove(left.Id);
        }
    }

    private bool IsKeptWaiting(JudgedServer judged) => judged is { IsVoter: false, IsHealthy: true, StableFor.TotalSeconds: > 1 }
        && world.Running.Any(each => each.Id == judged.Id && each.HasVoted);

    private void Steer(AutopilotState state)
    {
        AutopilotConfig rules = world.Rules;
        AutopilotConfig forLeaving = world.Sabotage == RestartSabotage.MinQuorumIgnored ? rules with { MinQuorum = 0 } : rules;
        TimeSpan stabilization = GoDuration.ToTimeSpan(rules.ServerStabilizationTimeNs);
        bool isNewLeader = world.NowMs - _leadingSinceMs < stabilization.TotalMilliseconds * 1.1;
        if (ServerHealthEvaluator.ToPromote(state, isNewLeader ? TimeSpan.Zero : stabilization) is { } newcomer)
        {
            if (ServerHealthEvaluator.ToReplace(state, rules, newcomer) is { } replaced)
                Remove(replaced.Id);
            else
                SetVote(newcomer, isVoter: true);
        }
        else if (ServerHealthEvaluator.ToDemote(state, forLeaving) is { } leaving)
        {
            SetVote(leaving, isVoter: false);
            world.Demotions += Peers.IsVoter(leaving.Id) ? 0 : 1;
        }
        else if (world.NowMs - _cleanedAtMs >= stabilization.TotalMilliseconds)
        {
            _cleanedAtMs = world.NowMs;
            foreach (JudgedServer dead in ServerHealthEvaluator.ToRemove(state, rules))
                Remove(dead.Id);
        }
    }

    private RaftConfiguration Sabotaged(RaftConfiguration now) => now with
    {
        Servers = [.. now.Servers.Select(each => world.Sabotage switch
        {
            RestartSabotage.FormerVoterWaits => each with { WasVoter = false },
            RestartSabotage.DemotedAtOnce => each with { LeavingFor = each.LeavingFor + ServerHealthEvaluator.TogetherTime },
            _ => each,
        })],
    };

    private void SetVote(JudgedServer judged, bool isVoter)
    {
        world.Trace($"{Id} {(isVoter ? "promotes" : "demotes")} {judged.Id}");
        cluster.Change(server, Peers.With(new ServerMember(judged.Id, judged.Address, isVoter)));
    }

    private void Remove(string id)
    {
        if (server.ReadyTerm is null || !Peers.Contains(id))
            return;
        cluster.Change(server, Peers.Without(id));
        if (!Peers.Contains(id))
            world.Trace($"{Id} removes {id}");
    }
}
