using System.Net;
using Praetor.Core.Gossip;
using Praetor.Runtime.Gossip;
using Praetor.Tests.Gossip;

namespace Praetor.Tests.Simulation.Restarts;

/// <summary>One life of an agent in the pool. It joins the members that it remembers once, and retry_join while it has a need.</summary>
internal sealed class JoiningAgent
{
    private readonly RestartScenario _world;
    private readonly bool _isServer;
    private long _nextJoinMs;
    private bool _hasJoined;
    private long _listedAtMs;

    public JoiningAgent(RestartScenario world, string name, string id, string address, IReadOnlyList<Member> remembered, bool isServer,
        string clusterId = "")
    {
        (_world, _isServer) = (world, isServer);
        Gossip = world.Pool.Add(name, tags =>
        {
            tags["id"] = id;
            // As in the product, a server with a disk names its cluster before it takes its first packet.
            if (clusterId.Length > 0)
                tags[PoolClusters.Tag] = clusterId;
            if (isServer)
                (tags["role"], tags["port"], tags["vsn"], tags["build"]) = ("consul", "8300", "2", "2.0.4");
        }, address, incarnation: world.NowMs);
        Gossip.Do((pool, _, effects) => pool.Recall(remembered, effects));
    }

    public VirtualMember Gossip { get; }

    /// <summary>The members in its file after it has stopped.</summary>
    public IReadOnlyList<Member> Remembered { get; private set; } = [];

    /// <summary>The servers in its pool. Listing them for each message would take most of the time.</summary>
    public IReadOnlyList<Member> Servers
    {
        get
        {
            if (_world.NowMs - _listedAtMs < 100)
                return field;
            _listedAtMs = _world.NowMs;
            return field = [.. Gossip.Pool.Members.Where(static member => member.Tags["role"] == "consul")];
        }
    } = [];

    /// <summary>The clusters of the servers that it holds alive.</summary>
    public HashSet<string> Clusters => [.. Servers.Where(static server => server.Status is MemberStatus.Alive or MemberStatus.Leaving)
        .Select(static server => server.Tags.GetValueOrDefault(PoolClusters.Tag)).OfType<string>()];

    public bool SeesAlive(JoiningAgent other) => Gossip.Pool.Find(other.Gossip.Name) is { Status: MemberStatus.Alive } member
        && member.Addr == other.Gossip.EndPoint.Address.ToString();

    public void Pass(bool hasLeader)
    {
        if (_world.NowMs < _nextJoinMs || (_hasJoined && Need(hasLeader) == JoinNeed.None))
            return;
        _nextJoinMs = _world.NowMs + RestartScenario.RetryIntervalMs;
        List<IPEndPoint> named = [.. _world.Named];
        // A server that finds only itself has joined.
        _hasJoined |= named.Count > 0 || _isServer;
        Join(named);
    }

    public void Stop(bool hasLeft)
    {
        var others = Gossip.Pool.Members.Where(member => member.Status == MemberStatus.Alive && member.Name != Gossip.Name);
        Remembered = hasLeft ? [] : [.. others];
        Gossip.Kill();
    }

    private JoinNeed Need(bool hasLeader) => (_isServer, _world.Sabotage) switch
    {
        (true, RestartSabotage.ServersJoinOnce) => JoinNeed.None,
        (true, _) => JoinNeeds.OfServer(Servers, Gossip.Name, hasLeader),
        (false, RestartSabotage.FailedServersCount) when Servers.Any(static each => each.Status == MemberStatus.Failed) => JoinNeed.None,
        _ => JoinNeeds.OfClient(Servers),
    };

    private void Join(IReadOnlyList<IPEndPoint> addresses)
    {
        foreach (IPEndPoint address in addresses)
            Gossip.Do((pool, _, effects) => pool.Join(address, effects));
    }
}
