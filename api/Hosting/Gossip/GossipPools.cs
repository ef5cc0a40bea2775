using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Server;
using Praetor.Api.Http.Coordinates;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.State.Coordinates;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Routing;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>The gossip pools of this agent: the LAN pool of its datacenter and, on a server, the WAN pool of all servers.</summary>
internal sealed class GossipPools
{
    /// <summary>Maximum time for sending the announcement of this agent's leave (gossip-raft 3).</summary>
    private static readonly TimeSpan s_broadcastPatience = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Time for the announcement of a leave to spread after it was sent. Shorter than Consul's three seconds (gossip-raft 3.3): the
    /// broadcast queue is empty by then, and up to 64 members were notified directly.
    /// </summary>
    private static readonly TimeSpan s_leavePropagation = TimeSpan.FromSeconds(1);

    private readonly AgentContext _context;
    private readonly Lock _tags = new();
    private readonly Dictionary<string, string> _findings = [];
    private string _clusterId;
    private UsedSecrets? _secrets;

    private GossipPools(AgentContext context, string clusterId, GossipService lan, GossipService? wan)
    {
        _context = context;
        _clusterId = clusterId;
        Lan = lan;
        Wan = wan;
        Func<IReadOnlyList<Member>> known = () => Verified?.Members() ?? Lan.Loop.Servers;
        LanServers = context.Setup.Move?.WithServers(known, isWan: false) ?? known;
        Func<IReadOnlyList<Member>> far = () => Wan?.Loop.Servers ?? [];
        WanServers = context.Setup.Move?.WithServers(far, isWan: true) ?? far;
        Servers = new ServerDirectory(LanServers);
        KeyValuePair<string, object?> datacenter = KeyValuePair.Create<string, object?>("datacenter", context.Config.Datacenter);
        Measurement<long> Count(bool servers) =>
            new(LanMembers.Count(member => member.Status == MemberStatus.Alive && DatacenterServer.Of(member) is not null == servers), datacenter);
        // Gauge [datacenter]: Client agents in the LAN gossip pool.
        context.Meter.CreateObservableGauge("members.clients", () => Count(servers: false));
        // Gauge [datacenter]: Servers in the LAN gossip pool.
        context.Meter.CreateObservableGauge("members.servers", () => Count(servers: true));
    }

    /// <summary>The pool of the datacenter.</summary>
    public GossipService Lan { get; }

    /// <summary>The pool of all servers; null on a client agent, or if disabled.</summary>
    public GossipService? Wan { get; }

    /// <summary>All pools, the WAN pool first.</summary>
    public IReadOnlyList<GossipService> All => Wan is null ? [Lan] : [Wan, Lan];

    /// <summary>Returns the servers of the LAN pool and, during a move, those that have not joined it yet.</summary>
    public Func<IReadOnlyList<Member>> LanServers { get; }

    /// <summary>Keeps unverified members out of <see cref="LanServers"/>; null on a client agent.</summary>
    public VerifiedServers? Verified { get; set; }

    /// <summary>As <see cref="LanServers"/>, for the WAN pool.</summary>
    public Func<IReadOnlyList<Member>> WanServers { get; }

    /// <summary>The servers of <see cref="LanServers"/>.</summary>
    public ServerDirectory Servers { get; }

    /// <summary>Members of the LAN pool.</summary>
    public IReadOnlyList<Member> LanMembers => Lan.Loop.Members;

    /// <summary>Members of the WAN pool; empty without one.</summary>
    public IReadOnlyList<Member> WanMembers => Wan?.Loop.Members ?? [];

    /// <summary>Creates the pool of a client agent.</summary>
    public static GossipPools OfClient(AgentContext context) => Create(context, "", ClientOf(context.Config), wan: null);

    /// <summary>Creates the pools of a server.</summary>
    /// <param name="context">The agent.</param>
    /// <param name="clusterId">Id of the server's cluster; empty if it belongs to none.</param>
    public static GossipPools OfServer(AgentContext context, string clusterId)
    {
        (Member lan, Member? wan) = ServerOf(context.Config, clusterId);
        return Create(context, clusterId, lan, wan);
    }

    /// <summary>Binds the ports. The pools send nothing before <see cref="Start"/>.</summary>
    /// <exception cref="AgentStartException">A port is in use, or a key ring is unreadable.</exception>
    public void Bind()
    {
        Lan.Bind(_context.Config.Addresses.SerfLan);
        if (Wan is not null)
            Wan.Bind(_context.Config.Addresses.SerfWan!);
    }

    /// <summary>Publishes the id of this server's cluster.</summary>
    public void PublishCluster(string clusterId)
    {
        if (clusterId == _clusterId)
            return;
        _clusterId = clusterId;
        PublishInLan();
        if (ServerOf(_context.Config, clusterId) is (_, { } wan))
            Wan?.Loop.SetTags(wan.Tags);
    }

    /// <summary>Publishes the tags of <see cref="SecretsTag"/>.</summary>
    public void PublishSecrets(UsedSecrets used)
    {
        if (Interlocked.Exchange(ref _secrets, used) != used)
            PublishInLan();
    }

    /// <summary>Publishes the tag of one of this agent's own findings, as far as there is room. An empty value removes it.</summary>
    public void PublishFinding(string tag, string value)
    {
        lock (_tags)
        {
            if (_findings.GetValueOrDefault(tag, "") == value)
                return;
            _findings[tag] = value;
            PublishInLan();
        }
    }

    private void PublishInLan()
    {
        lock (_tags)
        {
            (Member lan, _) = _context.Config.Server ? ServerOf(_context.Config, _clusterId) : (ClientOf(_context.Config), null);
            var tags = new SortedList<string, string>(lan.Tags.ToDictionary(), StringComparer.Ordinal);
            // The marks alone would claim that the agent has no tokens.
            if (_secrets is { } used
                && OwnMember.WithIfRoom(tags, UsedSecrets.DetailsTag, used.Details).ContainsKey(UsedSecrets.DetailsTag))
                OwnMember.WithIfRoom(tags, UsedSecrets.MarksTag, used.Marks);
            // The room is limited, so the most important tags come first.
            AddFinding(tags, KnownCluster.Tag);
            AddFinding(tags, RegistrationTroubles.Tag);
            AddFinding(tags, Core.Doctor.ClockSkew.Tag);
            if (_secrets is { Held: [_, ..] held })
                AddHoldings(tags, held);
            AddFinding(tags, DeadTargets.Tag);
            AddFinding(tags, FailingDuties.Tag);
            Lan.Loop.SetTags(tags);
        }
    }

    private void AddFinding(SortedList<string, string> tags, string tag)
    {
        if (_findings.GetValueOrDefault(tag) is [_, ..] value)
            OwnMember.WithIfRoom(tags, tag, value);
    }

    /// <summary>Leaves out the last entries until the tag fits.</summary>
    private static void AddHoldings(SortedList<string, string> tags, string held)
    {
        List<string> entries = [.. Holding.In(held).Select(static each => each.Entry)];
        while (!OwnMember.WithIfRoom(tags, UsedSecrets.HoldingsTag, held).ContainsKey(UsedSecrets.HoldingsTag) && entries.Count > 0)
        {
            entries.RemoveAt(entries.Count - 1);
            held = string.Join(',', entries.Append(Holding.More));
        }
    }

    private static Member ClientOf(AgentConfig config) => OwnMember.Client(LocalServices.IdentityOf(config), FactsOf(config, ""));

    /// <summary>Receives changes of members of the WAN pool. Set it before <see cref="Start"/>.</summary>
    public Action<MemberChange>? OnWanMember { get; set; }

    /// <summary>Starts the pools.</summary>
    /// <param name="listener">Receives members and events of the LAN pool.</param>
    /// <param name="heldDead">Called when other members wrongly considered this agent dead.</param>
    public void Start(IPoolListener listener, Action heldDead)
    {
        Lan.Loop.HeldDead = heldDead;
        // A server that joins the LAN pool is at once joined in the WAN pool.
        Wan?.Start(new WanListener(this));
        Lan.Start(listener);
    }

    /// <summary>Joins the pool at an address. Returns null or the error.</summary>
    public async Task<string?> JoinAsync(string address, bool wan, CancellationToken cancellation)
    {
        // Invalid addresses appear in the error and in logs, but such a line may contain secrets.
        if (CloudJoinLine.Is(address))
            return "cloud auto-join works in retry_join only";
        if (wan && _context.Config.Cluster.FederatesThroughGateways)
            return "WAN join is disabled when wan federation via mesh gateways is enabled";
        PortSettings ports = _context.Config.Ports;
        int defaultPort = wan ? ports.SerfWan : ports.SerfLan;
        JoinResult result = await RetryJoin.JoinAsync(Of(wan).Loop, [address], defaultPort, ResolveAsync, cancellation).ConfigureAwait(false);
        if (result.Contacted == 0)
            return string.Join("; ", result.Errors);
        if (!wan)
            _context.Setup.Joined();
        return null;
    }

    /// <summary>Marks a failed member as left, on a server in both pools (http-agent 2.4). False if it is unknown.</summary>
    public bool ForceLeave(string name, bool wanOnly, bool prune)
    {
        bool isKnown = !wanOnly && Lan.Loop.ForceLeave(name, prune);
        if (Wan is null)
            return isKnown;
        string suffix = $".{_context.Config.Datacenter}";
        return Wan.Loop.ForceLeave(wanOnly || name.EndsWith(suffix, StringComparison.Ordinal) ? name : name + suffix, prune) | isKnown;
    }

    /// <summary>Leaves all pools gracefully (gossip-raft 3.3).</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        if (Wan is not null)
            await Wan.LeaveAsync(s_broadcastPatience, s_leavePropagation, cancellation).ConfigureAwait(false);
        await Lan.LeaveAsync(s_broadcastPatience, s_leavePropagation, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the WAN pool or the LAN pool.</summary>
    public GossipService Of(bool wan) => !wan ? Lan : Wan ?? throw new IOException("WAN Federation is disabled");

    /// <summary>Returns the known coordinates of the servers in the WAN pool, by datacenter and by name without the datacenter (datacenters 1.4).</summary>
    public IReadOnlyList<DatacenterCoordinates> WanCoordinates()
    {
        Dictionary<string, Coordinate> known = Wan?.Loop.Coordinates.ToDictionary(static each => each.Name, static each => each.Coordinate) ?? [];
        return [.. WanMembers.Where(member => member.Status != MemberStatus.Left && known.ContainsKey(member.Name))
            .GroupBy(static member => member.Tags.GetValueOrDefault("dc", "")).OrderBy(static servers => servers.Key, StringComparer.Ordinal)
            .Select(servers => new DatacenterCoordinates(servers.Key, [.. servers.Select(server => new NodeCoordinate(ShortNameOf(server, servers.Key), known[server.Name]))]))];
    }

    /// <summary>Returns the estimated round-trip times from this server to the others of the WAN pool, in seconds.</summary>
    public IReadOnlyDictionary<string, double> WanRoundTrips()
    {
        if (Wan is null)
            return new Dictionary<string, double>();
        Coordinate own = Wan.Loop.Coordinate;
        return Wan.Loop.Coordinates.ToDictionary(static each => each.Name, each => own.DistanceTo(each.Coordinate));
    }

    /// <summary>Resolves a host name.</summary>
    /// <exception cref="IOException">The host has no address.</exception>
    public static async Task<IReadOnlyList<IPAddress>> ResolveAsync(string host, CancellationToken cancellation)
    {
        try
        {
            return await SystemResolver.ResolveAsync(host, cancellation).ConfigureAwait(false);
        }
        catch (SocketException unknown)
        {
            throw new IOException(unknown.Message, unknown);
        }
    }

    private static GossipPools Create(AgentContext context, string clusterId, Member lan, Member? wan)
    {
        var meters = new GossipMeters(context.Meter);
        GossipService local = context.Keep(new GossipService(context, PoolKind.Lan, lan, meters));
        GossipService? others = wan is null || context.Config.Addresses.SerfWan is null
            ? null
            : context.Keep(new GossipService(context, PoolKind.Wan, wan, meters));
        return new GossipPools(context, clusterId, local, others);
    }

    private static (Member Lan, Member? Wan) ServerOf(AgentConfig config, string clusterId)
    {
        (AgentOptions agent, ServerFacts facts) = (LocalServices.IdentityOf(config), FactsOf(config, clusterId));
        return (OwnMember.Lan(agent, facts), OwnMember.Wan(agent, facts));
    }

    private static string ShortNameOf(Member server, string datacenter) =>
        server.Name.EndsWith($".{datacenter}", StringComparison.Ordinal) ? server.Name[..^(datacenter.Length + 1)] : server.Name;

    private static string TextOf(TimeSpan time) => time > TimeSpan.Zero ? GoDuration.Format(GoDuration.FromTimeSpan(time)) : "";

    private static ServerFacts FactsOf(AgentConfig config, string clusterId) => new()
    {
        ClusterId = clusterId,
        Release = BuildStamp.Current.Release,
        RpcPort = config.Ports.Server,
        GrpcPort = config.Ports.Grpc,
        GrpcTlsPort = ServerPeering.PortOf(config),
        SerfLanPort = config.Ports.SerfLan,
        SerfWanPort = config.Ports.SerfWan,
        WanAddress = config.Addresses.AdvertiseWan.ToString(),
        Bootstrap = config.Bootstrap,
        IsDev = config.DevMode,
        BootstrapExpect = config.BootstrapExpect,
        AdvertiseReconnectTimeout = TextOf(config.Cluster.AdvertiseReconnectTimeout),
        AclsEnabled = config.Acl.Enabled,
        OtherPrimary = config.IsPrimary ? "" : config.PrimaryDatacenter,
        UsesTls = config.Tls.InternalRpc.CaFile.Length > 0 || config.Tls.InternalRpc.CaPath.Length > 0,
    };

    /// <summary>The WAN pool has no user events.</summary>
    private sealed class WanListener(GossipPools pools) : IPoolListener
    {
        public ValueTask OnMemberAsync(MemberChange change)
        {
            HostLog.ServerChanged(pools._context.Log, change.Kind.ToString().ToLowerInvariant(), change.Member.Name);
            pools.OnWanMember?.Invoke(change);
            return ValueTask.CompletedTask;
        }

        public ValueTask OnEventAsync(PoolEvent happened) => ValueTask.CompletedTask;
    }
}
