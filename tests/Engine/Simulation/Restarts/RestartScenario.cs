using System.Net;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Tests.Gossip;

namespace Praetor.Tests.Simulation.Restarts;

/// <summary>
/// Any set of servers stops together, and some return: with their disks or empty, at their addresses or at new ones. Or a new cluster
/// takes the place of all. Raft, gossip, autopilot's decisions and the need to join again are the product's.
/// </summary>
internal sealed class RestartScenario(int seed, RestartSabotage sabotage = RestartSabotage.None, Action<string>? trace = null)
{
    public const int RetryIntervalMs = 2000;

    private const int StepMs = 4;
    private const int SkewMs = 1500;
    private const int PatienceMs = 20_000;

    /// <summary>Quicker than the default, but a failure still takes longer to find than the signals of one stop take to arrive.</summary>
    private static readonly GossipProfile s_gossip = GossipProfile.Lan with
    {
        ProbeIntervalMs = 500,
        ProbeTimeoutMs = 250,
        SuspicionMaxTimeoutMult = 2,
        StreamTimeoutMs = 500,
        DeadReclaimMs = 1000,
        PushPullIntervalMs = 5000,
    };

    private readonly Random _random = new(seed);
    private readonly List<SimulatedCluster> _clusters = [];
    private readonly List<JoiningAgent> _clients = [];
    private readonly List<StoppingServer> _servers = [];
    private int _addresses;

    public VirtualPool Pool { get; } = new(seed, s_gossip);

    public RestartSabotage Sabotage => sabotage;

    public AutopilotConfig Rules { get; private set; } = new();

    public long NowMs { get; private set; } = SimulatedCluster.FaultsEndMs + 1;

    public int Demotions { get; set; }

    /// <summary>What the name in every agent's retry_join resolves to.</summary>
    public IEnumerable<IPEndPoint> Named =>
        Running.Where(server => server.NamedFromMs <= NowMs).Select(static server => server.Agent.Gossip.EndPoint);

    public IEnumerable<StoppingServer> Running => _servers.Where(static server => server.Agent.Gossip.IsUp);

    /// <summary>Returns the number of servers that gave up their vote.</summary>
    /// <exception cref="SimulationException">The cluster did not come back.</exception>
    public int Run()
    {
        try
        {
            SimulatedCluster cluster = Found("a");
            int size = cluster.Servers.Count;
            Rules = new AutopilotConfig { MinQuorum = (ulong)_random.Next(size + 1), ServerStabilizationTimeNs = 3_000_000_000 };
            bool isReplaced = _random.Next(6) == 0;
            for (int i = _random.Next(isReplaced ? 1 : 0, 3); i > 0; i--)
                _clients.Add(new JoiningAgent(this, $"c{i}", $"c{i}", NewAddress(), [], isServer: false));
            DemandWhole(cluster);

            List<StoppingServer> stopped = [.. _servers.OrderBy(_ => _random.Next())
                .Take(isReplaced || _random.Next(3) == 0 ? size : _random.Next(1, Math.Max(2, size)))];
            StopTogether(stopped);
            PassFor(_random.Next(4000));
            if (isReplaced)
                Replace(stopped);
            else
                Return(cluster, stopped, mayLack: (size - 1) / 2);
            _clusters.ForEach(static each => each.CheckHistory());
            return Demotions;
        }
        catch (InvalidOperationException found)
        {
            throw new SimulationException($"restarts {seed}, {NowMs} ms: {found.Message}\nsee it again: PRAETOR_SIM_FROM={seed} "
                + "PRAETOR_SIM_SEEDS=1 PRAETOR_SIM_TRACE=1 dotnet test tests/Engine -c Release --filter Any_majority_of_the", found);
        }
    }

    public void Trace(string line) => trace?.Invoke($"{NowMs,5} {line}");

    private string NewAddress() => $"10.0.0.{++_addresses}";

    private SimulatedCluster Found(string name)
    {
        SimulatedCluster cluster;
        do
            cluster = new SimulatedCluster(_random.Next(), trace: trace, meets: name) { Applied = static (_, _) => { }, Reaches = Reaches };
        while (cluster.Servers.Count == 1 && _random.Next(4) > 0);
        _clusters.Add(cluster);
        cluster.BeginAt(NowMs);
        foreach (SimulatedServer server in cluster.Servers)
            _servers.Add(new StoppingServer(this, cluster, server, new JoiningAgent(this, server.Id, server.Id, NewAddress(), [], true)));
        return cluster;
    }

    private bool Reaches(string from, string to) =>
        _servers.FindLast(each => each.Id == from)?.AddressOf(to) == _servers.FindLast(each => each.Id == to)?.Address;

    private void StopTogether(List<StoppingServer> stopped)
    {
        // The command removes a server whatever becomes of the others, so it is not mixed with other ways.
        int ways = _random.Next(5);
        int skewMs = _random.Next(2) == 0 ? 10 : SkewMs;
        Trace($"{stopped.Count} of {_servers.Count} stop, min_quorum {Rules.MinQuorum}");
        foreach (StoppingServer server in stopped)
        {
            StopWay way = ways switch { 0 => StopWay.Kill, 1 => StopWay.Command, 2 => (StopWay)_random.Next(2), _ => StopWay.Signal };
            server.StopAt(NowMs + _random.Next(skewMs), way);
        }

        PassUntil(() =>
        {
            if (ways != 1 && Running.FirstOrDefault(server => (ulong)server.Voters < Rules.MinQuorum) is { } witness)
                throw new InvalidOperationException($"{witness.Id} has {witness.Voters} voters, with a min_quorum of {Rules.MinQuorum}");
            return !Running.Intersect(stopped).Any();
        }, "a server does not stop");
    }

    private void Return(SimulatedCluster cluster, List<StoppingServer> stopped, int mayLack)
    {
        foreach (StoppingServer before in stopped.OrderBy(_ => _random.Next()).ToList())
        {
            bool hasDisk = _random.Next(3) == 0 || mayLack-- <= 0;
            if (!hasDisk && _random.Next(2) == 0)
                continue;
            SimulatedServer server = hasDisk || _random.Next(2) == 0 ? before.Server : cluster.AddEmpty($"{before.Id}-new");
            if (!hasDisk)
                server.Disk = new SimulatedDisk();
            string address = _random.Next(2) == 0 ? before.Agent.Gossip.EndPoint.Address.ToString() : NewAddress();
            Start(before, server, address, hasDisk ? before.Agent.Remembered : []).NamedFromMs = NowMs + _random.Next(3000);
            PassFor(_random.Next(600));
        }

        DemandWhole(cluster);
    }

    private StoppingServer Start(StoppingServer before, SimulatedServer server, string address, IReadOnlyList<Member> remembered)
    {
        Trace($"{server.Id} returns at {address}");
        before.Cluster.Boot(server);
        string clusterId = server.Core.Servers.ClusterId;
        var agent = new JoiningAgent(this, before.Agent.Gossip.Name, server.Id, address, remembered, isServer: true, clusterId);
        _servers.Add(new StoppingServer(this, before.Cluster, server, agent) { HasVoted = server == before.Server });
        return _servers[^1];
    }

    /// <summary>The name points at a new cluster. Later an old server runs again, which must not draw anyone back.</summary>
    private void Replace(List<StoppingServer> old)
    {
        SimulatedCluster next = Found("b");
        // An agent that gets no answer at all doubts itself, and probes more slowly.
        PassUntil(() => !_clients.Exists(static client => client.Clusters.Contains("a")),
            "a client agent takes a stopped server for alive", 2 * PatienceMs);
        PassUntil(() => _clients.TrueForAll(static client => client.Clusters.Contains("b")),
            "a client agent does not find the new servers", 2 * RetryIntervalMs);
        DemandWhole(next);
        Start(old[0], old[0].Server, old[0].Agent.Gossip.EndPoint.Address.ToString(), []).NamedFromMs = long.MaxValue;
        long endMs = NowMs + 3000;
        PassUntil(() => Running.Select(static server => server.Agent).Concat(_clients).Any(static agent => agent.Clusters.Count > 1)
            ? throw new InvalidOperationException("two clusters have merged")
            : NowMs >= endMs, "");
    }

    private void DemandWhole(SimulatedCluster cluster)
    {
        PassUntil(() => Running.Any(static server => server.Server.ReadyTerm is not null), "a majority of the disks has no leader");
        PassUntil(() => Running.FirstOrDefault(static server => server.Server.ReadyTerm is not null) is { } leader
            && Running.All(server => leader.HasAsVoter(server) && server.Server.Applied >= leader.Server.Core.LastIndex),
            "a running server does not vote");
        PassUntil(() => _clients.TrueForAll(client => Running.All(server => client.SeesAlive(server.Agent))),
            "a client agent lacks a server");
        long committed = cluster.Committed;
        cluster.WriteFor(PatienceMs);
        PassUntil(() => cluster.Committed > committed + 5, "nothing commits");
        cluster.WriteFor(0);
        PassFor(100);
    }

    private void PassUntil(Func<bool> holds, string failure, int withinMs = PatienceMs)
    {
        for (long endMs = NowMs + withinMs; !holds(); PassFor(1))
        {
            if (NowMs >= endMs)
                throw new InvalidOperationException($"progress: {failure}");
        }
    }

    /// <summary>Passes whole rounds of the agents, each with five steps of consensus.</summary>
    private void PassFor(int ms)
    {
        for (long endMs = NowMs + ms; NowMs < endMs;)
        {
            for (int step = 0; step < 5; step++)
            {
                NowMs += StepMs;
                _clusters.ForEach(cluster => cluster.Pass(NowMs));
            }

            Pool.Run(TimeSpan.FromMilliseconds(5 * StepMs));
            _clients.ForEach(static client => client.Pass(hasLeader: false));
            foreach (StoppingServer server in Running)
                server.Pass();
        }
    }
}
