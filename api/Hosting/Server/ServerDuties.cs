using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Backups;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Comparison;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>
/// The background duties of a server: it forms the cluster, evaluates the servers, and keeps the catalog in line with gossip.
/// </summary>
internal sealed class ServerDuties
{
    private static readonly TimeSpan s_coordinateFlush = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_developmentFlush = TimeSpan.FromMilliseconds(100);

    private readonly AgentContext _context;
    private readonly ServerRuntime _server;
    private readonly ServerDirectory _directory;
    private readonly ServerDirectory _claimed;
    private readonly IRpcClient _calls;
    private readonly ILogger _log;
    private readonly FeatureLevelDuty _levels;
    private readonly HistoryDuty _history;
    private readonly OverdueAgents _overdue;

    /// <summary>Creates the duties; <see cref="Start"/> starts them.</summary>
    public ServerDuties(AgentContext context, ServerRuntime server, ServerDirectory directory, IRpcClient calls, GossipPools pools, ServerFederation federation, ServerRpcHandler callee)
    {
        (_context, _server, _directory, _calls) = (context, server, directory, calls);
        _claimed = new ServerDirectory(() => pools.Lan.Loop.Servers);
        _log = context.LogOf("agent.server");
        AgentConfig config = context.Config;
        _levels = new FeatureLevelDuty(server, directory, config.NodeId, context.Time, _log);
        _history = new HistoryDuty(server, config.HistoryMaxBytes, context.Time, _log);
        _levels.PrecedeWrites();
        _history.PrecedeWrites();
        SetUp = new ServerSetUp(server, context.Time);
        // The servers of a move answer from their copy before any duty runs, and Consul has set everything up.
        if (context.Setup.Move is null)
            SetUp.Hold();
        Autopilot = new Autopilot(server, pools.LanServers, () => server.Root.Autopilot ?? AutopilotOptions.FirstOf(config),
            name => pools.ForceLeave(name, wanOnly: false, prune: false), context.Time, context.LogOf("agent.server.autopilot"));
        Coordinates = new CoordinateBatches(() => server.Root, server.ProposeAsync, config.DevMode ? s_developmentFlush : s_coordinateFlush, context.Time, _log);
        var gossip = new GossipCheck(server, () => pools.Lan.Loop.Servers, pools.Lan.Loop.ReachAsync, context.Time, _log);
        Leader = context.Keep(new LeaderDuties(new LeaderDutyDependencies
        {
            Catalog = new ServerCatalogAccess(server) { WritesAsLeader = true },
            Members = () => pools.LanMembers,
            Term = () => server.ReadyTerm,
            Self = config.NodeName,
            HasLeft = pools.Lan.Loop.HasLeft,
            TrustsGossip = gossip.IsTrustedAsync,
            Verified = pools.Verified,
            MembersChanged = _levels.OnServerChanged,
            Meter = context.Meter,
            Failures = context.Duties.Receiver,
            Registered = () => MemberReconciliation.NeedingMembers(server.Root.Catalog, context.Time.GetUtcNow()),
            Servers = new ServerSetDuties(server, config.NodeId, config.NodeName, _log),
        }, context.Time, context.LogOf("agent.leader")));
        _overdue = new OverdueAgents(server, () => pools.LanMembers, pools.Lan.Loop.JoinAsync, Leader.Trigger, context.Time, _log);
        Authority = context.Keep(new MeshAuthority(context, server, federation, callee));
        Telemetry.Observe(context, () => Autopilot.State);
        BackupPlan[] plans = config.Backups?.PlansOfServer(context.Time) ?? [];
        Backups = new ServerBackups(server, plans, context.Time, context.LogOf("agent.server.backups"), context.Meter)
        {
            NodeId = config.NodeId,
            NodeName = config.NodeName,
            Service = config.Backups?.Service ?? SnapshotAgentCheck.DefaultService,
            Archives = KnownCluster.ArchivesOf(context, pools, _log),
        };
        callee.Serve(ServerMethod.Backups, Backups.AnswerAsync);
        Comparison = new StateComparison(server, BuildStamp.Current.Release, calls, context.Time, _log, context.Meter)
        {
            Duties = context.Duties,
        };
        callee.Serve(ServerMethod.Comparison, Comparison.AnswerAsync);
        callee.StateStream = (request, _, reply, cancelled) => Comparison.SendStateAsync(request, reply, cancelled);
    }

    /// <summary>Holds the first requests until the duties have set the state up.</summary>
    public ServerSetUp SetUp { get; }

    /// <summary>Evaluates the servers, promotes new ones to voters, and removes dead ones.</summary>
    public Autopilot Autopilot { get; }

    /// <summary>Takes the backups while this server leads, and knows of those that others take.</summary>
    public ServerBackups Backups { get; }

    /// <summary>Compares this server's state with that of the others.</summary>
    public StateComparison Comparison { get; }

    /// <summary>Collects the coordinates of all nodes and writes them to the state.</summary>
    public CoordinateBatches Coordinates { get; }

    /// <summary>The certificate authority of the mesh.</summary>
    public MeshAuthority Authority { get; }

    /// <summary>Keeps the catalog in line with gossip while this server leads.</summary>
    public LeaderDuties Leader { get; }

    /// <summary>Starts the duties. Gossip must be running.</summary>
    public void Start() => SetUp.Exempt(StartAll);

    private void StartAll()
    {
        AgentConfig config = _context.Config;
        if (config.BootstrapExpect > 1)
        {
            if (_server.HasPeers)
                HostLog.AlreadyBootstrapped(_log);
            else
            {
                var birth = new ClusterBootstrap(_server, _directory, config.NodeId, config.BootstrapExpect, _calls, _context.Time, _log)
                {
                    Claimed = _claimed,
                };
                Run("bootstrap", birth.RunAsync);
            }
        }

        ILogger raft = _context.LogOf("agent.server.raft");
        Run("leaderless report", new LeaderlessReport(_server, _directory, config.NodeId, config.BootstrapExpect, _context.Time, raft).RunAsync);
        Run("autopilot", Autopilot.RunAsync);
        Run("feature level", _levels.RunAsync);
        Run("overdue agents", _overdue.RunAsync);
        Run("history", _history.RunAsync);
        Run("comparison of states", Comparison.RunAsync);
        if (config.Acl.Enabled)
        {
            string InitialManagement() => _context.Current.Acl.Tokens.GetValueOrDefault(UsedSecrets.InitialManagement, "");
            var duty = new AclDuty(_server, InitialManagement, _context.Time, _context.LogOf("agent.server.acl"))
            {
                IsPrimary = config.IsPrimary,
                InitialTokens = config.Acl.InitialTokens,
                Bootstrapped = _context.Tokens.Recheck,
                Finished = SetUp.AddStep(),
            };
            Run("access control", duty.RunAsync);
        }

        if (config.IsPrimary)
        {
            var entries = new BootstrapDuty(_server, () => _context.Current.Mesh.Entries, _context.Time, _log)
            {
                Finished = SetUp.AddStep(),
            };
            Run("config entries", entries.RunAsync);
            Run("gateway routes", new BindingDuty(_server, _context.Time, _log).RunAsync);
        }

        if (config.Mesh.ConnectEnabled)
        {
            Authority.AddTo(SetUp);
            Run("certificate authority", Authority.RunAsync);
        }

        if ((config.Mesh.VirtualRange4 ?? config.Mesh.VirtualRange6) is not null)
        {
            var ranges = new VirtualRangeDuty(_server, config.Mesh.VirtualRange4, config.Mesh.VirtualRange6, _context.Time, _log)
            {
                Finished = SetUp.AddStep(),
            };
            Run("virtual addresses", ranges.RunAsync);
        }

        if (config.Backups is { IsOfServer: true })
            Run("backups", cancellation => Backups.RunAsync(_directory, _calls, cancellation));
        Run("coordinates", Coordinates.RunAsync);
        Run("set-up", SetUp.RunAsync);
        _server.StateReplaced += Leader.Trigger;
        Leader.Start();
    }

    private void Run(string name, Func<CancellationToken, Task> duty) => _context.Duties.Loop(name, duty);
}
