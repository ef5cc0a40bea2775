using Praetor.Core.State;

namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>A cluster with all its faults and checks, as one datacenter of several.</summary>
internal sealed class SimulatedDatacenter
{
    public const string Primary = "dc1";

    private readonly WanSabotage _sabotage;
    private readonly Dictionary<string, SimulatedHost> _hosts = [];

    /// <summary>Does not overlap with the ids of the cluster's own clients.</summary>
    private long _lastId = 1L << 42;
    private long _seenIndex;

    public SimulatedDatacenter(string name, int seed, WanSabotage sabotage)
    {
        (Name, _sabotage) = (name, sabotage);
        Cluster = new SimulatedCluster(seed, meets: $"{name}-") { Applied = OnApplied };
        Cluster.BeginDurably();
    }

    /// <summary>Called when a server begins a life.</summary>
    public required Action<SimulatedDatacenter, SimulatedHost> Started { get; init; }

    /// <summary>Called once for each command of the product, in the order of the log, with the state after it.</summary>
    public required Action<SimulatedDatacenter, SimulatedCommand, StateRoot> Committed { get; init; }

    public string Name { get; }

    public bool IsPrimary => Name == Primary;

    public SimulatedCluster Cluster { get; }

    public long NowMs { get; private set; }

    /// <summary>The newest life of each server, by its id.</summary>
    public IReadOnlyDictionary<string, SimulatedHost> Hosts => _hosts;

    /// <summary>A running server that believes to lead, or null.</summary>
    public SimulatedHost? Leader => _hosts.Values.FirstOrDefault(static host => host.Runs && host.IsReadyLeader);

    public SimulatedCommand NewCommand(CommandBuffer command, long write = 0) => new(++_lastId, 0, write, null, command.Span.ToArray());

    public void Pass(long nowMs)
    {
        Cluster.Pass(NowMs = nowMs);
        foreach (SimulatedServer server in Cluster.Servers)
        {
            if (!_hosts.TryGetValue(server.Id, out SimulatedHost? host) || (server.IsUp && !host.IsAlive))
                Started(this, host = _hosts[server.Id] = new SimulatedHost(this, server, _sabotage));
            if (host.Runs)
                host.Pass();
        }

        if (nowMs % 50 == 0 && Leader is { Root.FeatureLevel: < FeatureLevel.Floor } leader)
            _ = leader.WriteAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
    }

    private void OnApplied(SimulatedServer server, SimulatedCommand command)
    {
        if (command.Product is null)
            return;
        _hosts[server.Id].Applied(command);
        StateRoot root = server.State.Product.Root;
        if (root.Index <= _seenIndex)
            return;
        _seenIndex = root.Index;
        Committed(this, command, root);
    }
}
