using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>A rule of setting aside that a run does without.</summary>
public enum SetAsideSabotage
{
    None,

    /// <summary>A server that is set aside never campaigns.</summary>
    NeverLeads,

    /// <summary>It does not hand over.</summary>
    KeepsLeading,

    /// <summary>It campaigns and leads as any other.</summary>
    LeadsAsUsual,
}

/// <summary>
/// A minority is set aside, which may include the leader. Then good followers lose some entries, and the leader is killed. So the servers
/// that are set aside often have the longest log.
/// </summary>
internal sealed class SetAsideScenario
{
    private const int LimitMs = 15_000;

    private readonly SickWorld _world;
    private readonly SetAsideSabotage _sabotage;
    private readonly List<SickServer> _aside = [];
    private readonly HashSet<string> _starved = [];

    private SetAsideScenario(int seed, SetAsideSabotage sabotage)
    {
        _world = new SickWorld(seed, MissingRepair.None, trace: null);
        _sabotage = sabotage;
        string[] ids = [.. Enumerable.Range(0, _world.Random.Next(2) == 0 ? 3 : 5).Select(static number => $"s{number}")];
        var servers = new ClusterConfiguration([.. ids.Select(static id => new ServerMember(id, $"{id}:8300", IsVoter: true))]);
        _world.Servers.AddRange(ids.Select(id => new SickServer(_world, id, servers)));
        _world.Network.Loses = Loses;
    }

    /// <summary>Returns true if only a server that is set aside could win.</summary>
    /// <exception cref="SimulationException">A demand was violated.</exception>
    public static bool Run(int seed, SetAsideSabotage sabotage = SetAsideSabotage.None)
    {
        try
        {
            return new SetAsideScenario(seed, sabotage).Play();
        }
        catch (InvalidOperationException violation)
        {
            throw new SimulationException($"set aside, seed {seed}: {violation.Message}", violation);
        }
    }

    private static void Demand(bool holds, string violation)
    {
        if (!holds)
            throw new InvalidOperationException(violation);
    }

    private bool Play()
    {
        _world.Servers.ForEach(static server => server.Start());
        _world.Repeat(Write);
        AwaitGoodLeader();
        SickServer[] drawn = [.. _world.Servers];
        _world.Random.Shuffle(drawn);
        _aside.AddRange(drawn.Take(_world.Random.Next(1, (drawn.Length / 2) + 1)));
        _aside.ForEach(server => server.Core.IsSetAside = _sabotage != SetAsideSabotage.LeadsAsUsual);
        _world.Pass(1000);
        SickServer leader = AwaitGoodLeader();

        // The leader still reaches a majority.
        List<SickServer> good = [.. drawn.Except(_aside).Where(server => server != leader)];
        _starved.UnionWith(good.Take(_world.Random.Next((drawn.Length / 2) + 1)).Select(static server => server.Id));
        _world.Pass(_world.Random.Next(100, 500));
        leader.IsUp = false;
        _starved.Clear();
        _world.Pass(10);
        long longest = _world.Servers.Where(static server => server.IsUp).Max(static server => server.Core.LastIndex);
        bool hasGoodWinner = good.Exists(server => server.Core.LastIndex == longest);
        int majority = (drawn.Length / 2) + 1;
        bool needsAside = good.TrueForAll(
            server => _world.Servers.Count(voter => voter.IsUp && voter.Core.LastIndex <= server.Core.LastIndex) < majority);
        long term = leader.Core.Term;

        AwaitGoodLeader();
        // Split votes may outlast the reluctance, but only after further terms.
        Demand(!hasGoodWinner || !_aside.Contains(_world.Leaders.GetValueOrDefault(term + 1)!), "eager: it leads though another can win");
        return needsAside;
    }

    /// <summary>Waits until a server that is not set aside commits a new entry.</summary>
    private SickServer AwaitGoodLeader()
    {
        int committed = _world.Commits.Count;
        for (int waitedMs = 0; waitedMs < LimitMs; waitedMs += 50)
        {
            _world.Pass(50);
            if (_world.Leader is { IsReadyLeader: true } leader && !_aside.Contains(leader) && leader.Core.CommitIndex > committed + 2)
                return leader;
        }

        throw new InvalidOperationException("stuck: no good server leads");
    }

    private long Write()
    {
        foreach (SickServer leader in _world.Servers.Where(static server => server.Leads))
        {
            long before = leader.Core.LastIndex;
            leader.Step(RaftEvent.Propose(_world.NowMs, new[] { 100 }));
            Demand(leader.Core.LastIndex == before || !_aside.Contains(leader), "writes: a server that is set aside takes a proposal");
        }

        return 20;
    }

    private bool Loses(RaftMessage message)
    {
        bool isOfAside = _aside.Contains(_world.Find(message.From));
        return message.Kind switch
        {
            RaftMessageKind.Append => message.Count > 0 && _starved.Contains(message.To),
            RaftMessageKind.PreVote => isOfAside && _sabotage == SetAsideSabotage.NeverLeads,
            RaftMessageKind.TimeoutNow => isOfAside && _sabotage == SetAsideSabotage.KeepsLeading,
            _ => false,
        };
    }
}
