using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation;

/// <summary>For a scenario that stops and starts the servers itself, after the time of the random faults.</summary>
internal sealed partial class SimulatedCluster
{
    /// <summary>True if the first server knows the address of the second. Without it, all do.</summary>
    public Func<string, string, bool>? Reaches { get; init; }

    public long Committed => _invariants.Committed;

    public void BeginAt(long nowMs)
    {
        (_nowMs, _proposalsEndMs) = (nowMs, nowMs);
        BeginDurably();
    }

    public void WriteFor(int ms) => _proposalsEndMs = _nowMs + ms;

    public SimulatedServer AddEmpty(string id)
    {
        _servers.Add(new SimulatedServer(id, 1, _sabotage));
        return _servers[^1];
    }

    public void Boot(SimulatedServer server) => Start(server);

    public void Kill(SimulatedServer server) => Stop(server);

    public void Change(SimulatedServer leader, ClusterConfiguration servers) =>
        Step(leader, RaftEvent.ChangeServers(leader.ClockOf(_nowMs), servers));

    public void CheckHistory()
    {
        _clients.GiveUpAll();
        _history.Check();
    }
}
