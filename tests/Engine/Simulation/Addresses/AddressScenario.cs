using System.Net;
using Praetor.Core.Gossip;
using Praetor.Tests.Gossip;

namespace Praetor.Tests.Simulation.Addresses;

/// <summary>
/// Two projects share a network, without a gossip key. Agents of one stop, strangers take their addresses, and they return: with their
/// disks or rebuilt, at their old addresses, at swapped or at new ones. The pool is a LAN or a WAN, joined by retry_join or by hand.
/// </summary>
internal sealed class AddressScenario(int seed, AddressSabotage sabotage = AddressSabotage.None, Action<string>? trace = null)
{
    private const int Episodes = 2;
    private const int RetryIntervalMs = 2000;

    /// <summary>A server that is rebuilt before it is missed waits for an exchange, and each member draws one partner in 30 s.</summary>
    private const int PatienceMs = 600_000;

    private readonly Random _random = new(seed);
    private readonly VirtualPool _network = new(seed);
    private readonly List<Container> _all = [];
    private readonly HashSet<string> _serverNames = [];
    private readonly List<string> _story = [];
    private PoolKind _kind;
    private bool _sharesNames;
    private int _serial;

    /// <summary>The number of strangers that have taken an address.</summary>
    public int Strangers { get; private set; }

    /// <exception cref="SimulationException">An agent has listed one of another project, or has not found its own.</exception>
    public void Run()
    {
        _kind = _random.Next(4) == 0 ? PoolKind.Wan : PoolKind.Lan;
        _sharesNames = _random.Next(2) == 0;
        _network.OnStep = Judge;
        _network.OnNote = (member, note) =>
            trace?.Invoke($"{_network.NowUs / 1000} ms: {member.Name} {note.Kind} {note.Name} {note.Detail}");
        if (sabotage == AddressSabotage.PacketsNameNoMember)
            _network.Rewrite = VirtualPool.WithoutMarks;
        Found("shop");
        Found("bank");
        for (int episode = 0; episode < Episodes; episode++)
            Disturb(_random.Next(2) == 0 ? ("shop", "bank") : ("bank", "shop"));
    }

    /// <summary>In a LAN, the second group are client agents. In a WAN, they are the servers of another datacenter.</summary>
    private void Found(string project)
    {
        bool isConfigured = _random.Next(2) == 0;
        for (int i = _random.Next(1, 4); i > 0; i--)
            Add(project, isConfigured, cluster: $"{project}-1").Start(NewAddress());
        for (int i = _random.Next(1, 4); i > 0; i--)
            Add(project, isConfigured, cluster: _kind == PoolKind.Wan ? $"{project}-2" : "", isFar: _kind == PoolKind.Wan)
                .Start(NewAddress());
        JoinByHand(Of(project));
        DemandWhole(project);
    }

    private Container Add(string project, bool isConfigured, string cluster, string? name = null, bool isFar = false)
    {
        var container = new Container(_network, project, name ?? $"n{++_serial}", _kind, sabotage)
        {
            Cluster = cluster,
            Datacenter = isFar ? "dc2" : "dc1",
            IsConfigured = isConfigured,
        };
        _all.Add(container);
        if (container.IsServer)
            _serverNames.Add(container.Name);
        return container;
    }

    private void Disturb((string Own, string Other) projects)
    {
        List<Container> own = Of(projects.Own);
        List<Container> stopped = DrawStopped(own);
        List<IPEndPoint> freed = [.. stopped.Select(static each => each.EndPoint)];
        // Without a configuration, some agent must remember where the others are.
        bool isByHand = !own[0].IsConfigured;
        bool isRebuilt = _random.Next(3) == 0 && (stopped.Count < own.Count || !isByHand);
        bool mayMove = !isByHand || (!isRebuilt && stopped.Count < own.Count);
        bool maySwap = !isByHand || own.Count > 2;
        Tell($"{Names(stopped)} of {projects.Own} stop; by hand: {isByHand}, rebuilt: {isRebuilt}");
        stopped.ForEach(static each => each.Stop());
        PassAWhile();

        List<Container> strangers = [.. stopped.Where(_ => _random.Next(4) > 0).Select(each => Intrude(each, projects.Other))];
        PassAWhile();
        if (!(isByHand && isRebuilt))
            RestartSome(own.Except(stopped));
        PassAWhile();

        bool isMoved = mayMove && _random.Next(2) == 0;
        if (!isMoved)
            strangers.ForEach(Remove);
        Pass(100);
        if (isRebuilt)
            Rebuild(stopped, own);
        else if (maySwap && _random.Next(2) == 0)
            freed = [.. freed.OrderBy(_ => _random.Next())];
        Return(stopped, isMoved ? [.. stopped.Select(_ => NewAddress())] : freed, isRebuilt);
        DemandWhole(projects.Own);
        PassAWhile();
        strangers.FindAll(_all.Contains).ForEach(Remove);
        DemandWhole(projects.Other);
    }

    private List<Container> DrawStopped(List<Container> own) => _random.Next(4) switch
    {
        0 => own,
        1 => own.FindAll(each => each.Cluster == own[0].Cluster),
        _ => [.. own.OrderBy(_ => _random.Next()).Take(_random.Next(1, own.Count))],
    };

    /// <summary>A stranger is a new member of the other project, one that waits for its first server, or a cluster of its own.</summary>
    private Container Intrude(Container gone, string other)
    {
        int draw = _random.Next(3);
        bool isServer = _kind == PoolKind.Wan || _random.Next(2) == 0;
        // A server with the name and the address of a server counts as that one.
        bool isNamesake = _sharesNames && _random.Next(2) == 0 && (!isServer || _serverNames.Add(gone.Name));
        string project = draw == 0 ? other : $"third{++_serial}";
        string cluster = draw == 0 ? Of(other)[0].Cluster : project;
        Container stranger = Add(project, isConfigured: true, isServer ? cluster : "", isNamesake ? gone.Name : null);
        stranger.Start(gone.EndPoint);
        Tell($"{stranger.Name} of {project} takes {gone.EndPoint}; server: {isServer}");
        Strangers++;
        return stranger;
    }

    private void RestartSome(IEnumerable<Container> running)
    {
        foreach (Container container in running.Where(_ => _random.Next(3) == 0))
        {
            Tell($"{container.Name} restarts");
            container.Stop();
            Pass(100);
            container.Start(container.EndPoint);
            container.Recall();
            Pass(RetryIntervalMs);
        }
    }

    /// <summary>A datacenter that loses the disks of all its servers becomes a new cluster.</summary>
    private void Rebuild(List<Container> stopped, List<Container> own)
    {
        // A client agent with no disk and no configuration would go to any pool that misses its name at its address.
        stopped.FindAll(each => each.IsServer || each.IsConfigured || !_sharesNames).ForEach(static each => each.EmptyDisk());
        foreach (var servers in own.Where(static each => each.IsServer).GroupBy(static each => each.Cluster).ToList())
        {
            if (!servers.All(stopped.Contains))
                continue;
            string cluster = $"rebuilt{++_serial}";
            foreach (Container server in servers)
                server.Cluster = cluster;
        }
    }

    private void Return(List<Container> stopped, List<IPEndPoint> addresses, bool isRebuilt)
    {
        foreach ((Container container, IPEndPoint address) in stopped.Zip(addresses))
        {
            Tell($"{container.Name} returns at {address} with cluster '{container.Cluster}'");
            container.Start(address);
        }

        foreach (Container container in stopped)
        {
            container.Recall();
            Pass(_random.Next(20, 300));
        }

        // New servers have found each other, or they would have no cluster.
        foreach (var servers in stopped.Where(each => isRebuilt && each.IsServer).GroupBy(static each => each.Cluster))
            JoinByHand([.. servers]);
    }

    private void Remove(Container stranger)
    {
        Tell($"{stranger.Name} of {stranger.Project} ends");
        stranger.Stop();
        _all.Remove(stranger);
    }

    private static void JoinByHand(List<Container> containers) => containers[1..].ForEach(each => each.Gossip.Join(containers[0].Gossip));

    private void DemandWhole(string project)
    {
        List<Container> own = Of(project);
        for (int waitedMs = 0; own.Find(each => !own.TrueForAll(each.Sees)) is { } lacking; waitedMs += RetryIntervalMs)
        {
            if (waitedMs >= PatienceMs)
                throw Failure($"{lacking.Name} of {project} has not found {Names(own.Where(each => !lacking.Sees(each)))}");
            Pass(RetryIntervalMs);
        }
    }

    /// <summary>Short pauses end before gossip has found a failure, and long ones after its rumours.</summary>
    private void PassAWhile() => Pass(_random.Next(2) == 0 ? _random.Next(50, 3000) : _random.Next(3000, 45_000));

    private void Pass(int ms)
    {
        for (int leftMs = ms; leftMs > 0; leftMs -= RetryIntervalMs)
        {
            List<Container> running = _all.FindAll(static each => each.Gossip.IsUp);
            foreach (Container container in running.Where(static each => each.IsConfigured))
            {
                foreach (var server in running.Where(each => each.IsServer && each.Project == container.Project && !container.Sees(each)))
                    container.Gossip.Join(server.Gossip);
            }

            _network.Run(TimeSpan.FromMilliseconds(Math.Min(leftMs, RetryIntervalMs)));
        }
    }

    private void Judge(VirtualMember member, GossipEffects effects)
    {
        string project = member.Identity.Tags[Container.ProjectTag];
        foreach (MemberChange change in effects.Changes)
        {
            trace?.Invoke($"{_network.NowUs / 1000} ms: {member.Name} sees {change.Member.Name} at {change.Member.Addr} {change.Kind}");
            if (change.Member.Tags[Container.ProjectTag] != project)
                throw Failure($"{member.Name} of {project} lists {change.Member.Name} of {change.Member.Tags[Container.ProjectTag]}");
        }
    }

    private List<Container> Of(string project) => _all.FindAll(each => each.Project == project);

    private IPEndPoint NewAddress() => new(IPAddress.Parse($"10.0.0.{++_serial}"), 8301);

    private static string Names(IEnumerable<Container> containers) => string.Join(' ', containers.Select(static each => each.Name));

    private void Tell(string line) => _story.Add($"{_network.NowUs / 1000} ms: {line}");

    private SimulationException Failure(string what) => new(
        $"addresses {seed} ({_kind}), {_network.NowUs / 1000} ms: {what}\n{string.Join('\n', _story)}",
        new InvalidOperationException(what));
}
