using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Connects two clusters of any size and age by mistake. Leaders try to add servers of the other cluster, and messages of all kinds reach
/// it. Neither cluster may change.
/// </summary>
internal sealed partial class SimulatedCluster
{
    private SimulatedCluster? _other;

    /// <summary>Simulates such a meeting and checks both clusters as if each were alone.</summary>
    /// <exception cref="SimulationException">One of the clusters was damaged.</exception>
    public static void Meet(int seed, Sabotage sabotage = Sabotage.None)
    {
        var random = new Random(seed);
        var older = new SimulatedCluster(random.Next(), sabotage, meets: "a");
        var younger = new SimulatedCluster(random.Next(), sabotage, meets: "b");
        long bornMs = random.Next(1, 2000);
        long metMs = bornMs + random.Next(50, 1500);
        long nowMs = 0;
        try
        {
            older.BeginDurably();
            for (nowMs = 1; nowMs < EndMs; nowMs++)
            {
                (older._nowMs, younger._nowMs) = (nowMs, nowMs);
                if (nowMs == bornMs)
                    younger.BeginDurably();
                if (nowMs == metMs)
                    (older._other, younger._other) = (younger, older);
                older.Pass(nowMs);
                if (nowMs >= bornMs)
                    younger.Pass(nowMs);
            }

            older.End();
            younger.End();
        }
        catch (Exception found)
        {
            throw new SimulationException($"meeting {seed}, {nowMs} ms: {found.Message}\nsee it again: PRAETOR_SIM_FROM={seed} PRAETOR_SIM_SEEDS=1 "
                + "dotnet test tests/Engine -c Release --filter FullyQualifiedName~ClusterSimulationTests.Two_clusters", found);
        }
    }

    /// <summary>Writes the bootstrap of a single server to disk before the start, so that a crash cannot undo it.</summary>
    public void BeginDurably()
    {
        Begin();
        foreach (SimulatedServer server in _servers)
            Sync(server, server.Unsynced.Count);
    }

    private SimulatedCluster ClusterOf(string serverId) => _other is not null && !_servers.Exists(each => each.Id == serverId) ? _other : this;

    /// <summary>An empty server may join any cluster, so messages to it are not part of this test.</summary>
    private bool IsEmptyAndForeign(SimulatedServer to, string from) => to.Core.Servers.Servers.Count == 0 && ClusterOf(from) != ClusterOf(to.Id);

    /// <summary>Adds a foreign server, as old releases did with every server in gossip.</summary>
    private void AddStranger(SimulatedServer leader)
    {
        if (_other is not null && _random.Next(200) == 0)
            Step(leader, RaftEvent.ChangeServers(leader.ClockOf(_nowMs), leader.Core.Servers.With(new ServerMember(_other._servers[_random.Next(_other._servers.Count)].Id, "", IsVoter: false))));
    }

    /// <summary>Delivers a message to a foreign server, as after a reused address.</summary>
    private void Misdirect(in RaftMessage message, List<SimulatedEntry>? entries)
    {
        if (_other is not null && _random.Next(50) == 0)
            _other._messages.Add((_nowMs + 1, message with { To = _other._servers[_random.Next(_other._servers.Count)].Id }, entries));
    }
}
