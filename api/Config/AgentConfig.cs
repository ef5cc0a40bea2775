using Praetor.Api.Config.Sources;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.Replication;

namespace Praetor.Api.Config;

/// <summary>
/// The agent's settings after all sources were merged and validated. Made by <see cref="ConfigLoader"/>. Here and in the groups of settings, a property
/// without a comment holds the key that its line names, with its default (config 5). Bad values are reported in the order of the properties.
/// </summary>
/// <param name="Keys">The merged keys.</param>
/// <param name="Ports">Ports.</param>
/// <param name="Addresses">Addresses to bind, to advertise and to listen at.</param>
public sealed record AgentConfig(ConfigReader Keys, PortSettings Ports, AddressSettings Addresses)
{
    /// <summary>-dev.</summary>
    public bool DevMode { get; } = Keys.DevMode;
    public bool Server { get; } = Keys.Flag("server");
    public string Datacenter { get; } = Keys.Text("datacenter", "dc1").ToLowerInvariant();
    /// <summary>The datacenter itself unless configured.</summary>
    public string PrimaryDatacenter { get; } = (Keys.Text("primary_datacenter") is { Length: > 0 } primary ? primary : Keys.Text("datacenter", "dc1")).ToLowerInvariant();
    /// <summary>True in the primary datacenter.</summary>
    public bool IsPrimary => Datacenter == PrimaryDatacenter;
    /// <summary>True in the primary datacenter, and in one that copies its tokens.</summary>
    public bool HasLocalTokens => IsPrimary || Acl.EnableTokenReplication;
    public string NodeName { get; } = Keys.Text("node_name", Keys.Host.HostName).Trim();
    /// <summary>A UUID that is not checked yet. If it is empty, <see cref="NodeIdFile"/> finds one.</summary>
    public string NodeId { get; init; } = Keys.Text("node_id").ToLowerInvariant();
    public bool DisableHostNodeId { get; } = Keys.Flag("disable_host_node_id", true);
    public IReadOnlyDictionary<string, string> NodeMeta { get; } = Keys.Map("node_meta");
    public string LocalityRegion { get; } = Keys.Text("locality.region");
    public string LocalityZone { get; } = Keys.Text("locality.zone");
    /// <summary>The agent's <see cref="OwnDirectory"/> in data_dir. Empty only with -dev.</summary>
    public string DataDirectory { get; init; } = OwnDirectory.In(Keys.Text("data_dir"));
    public string PidFile { get; } = Keys.Text("pid_file");
    /// <summary>The server elects itself. To expect one server means the same.</summary>
    public bool Bootstrap { get; } = Keys.Flag("bootstrap") || ExpectsItselfAlone(Keys);
    /// <summary>Servers to wait for; 0 with bootstrap.</summary>
    public int BootstrapExpect { get; } = ExpectsItselfAlone(Keys) ? 0 : Keys.Integer("bootstrap_expect");
    /// <summary>SIGTERM leaves the cluster first.</summary>
    public bool LeaveOnTerminate { get; } = Keys.Flag("leave_on_terminate", !Keys.Flag("server"));
    /// <summary>SIGINT does not leave the cluster first.</summary>
    public bool SkipLeaveOnInterrupt { get; } = Keys.Flag("skip_leave_on_interrupt", Keys.Flag("server"));
    public bool AutoReload { get; } = Keys.Flag("auto_reload_config");
    public bool EnableDebug { get; } = Keys.Flag("enable_debug", Keys.DevMode);
    public bool DisableRemoteExec { get; } = Keys.Flag("disable_remote_exec", true);
    public bool DisableCoordinates { get; } = Keys.Flag("disable_coordinates");
    public bool AllowUnprintableInPaths { get; } = Keys.Flag("disable_http_unprintable_char_filter");
    public bool TranslateWanAddresses { get; } = Keys.Flag("translate_wan_addrs");
    /// <summary>Secret.</summary>
    public string EncryptKey { get; init; } = Keys.Text("encrypt");
    public bool EncryptVerifyIncoming { get; init; } = Keys.Flag("encrypt_verify_incoming", true);
    public bool EncryptVerifyOutgoing { get; init; } = Keys.Flag("encrypt_verify_outgoing", true);
    public bool EncryptVerifyChanges { get; } = Keys.Flag("encrypt_verify_changes");
    /// <summary>How long a blocking query without a wait time may take.</summary>
    public TimeSpan DefaultQueryTime { get; } = Keys.Duration("default_query_time", TimeSpan.FromSeconds(300));
    public TimeSpan MaxQueryTime { get; } = Keys.Duration("max_query_time", TimeSpan.FromSeconds(600));
    /// <summary>Zero means off.</summary>
    public TimeSpan DiscoveryMaxStale { get; } = Keys.Duration("discovery_max_stale");
    public TimeSpan SessionTtlMin { get; } = Keys.Duration("session_ttl_min", TimeSpan.FromSeconds(10));
    /// <summary>Memory for the views of a client agent, or for those that a server relays; 0 for none.</summary>
    public long ViewsMaxBytes { get; } = Keys.Size("views.max_bytes", 64 << 20);

    /// <summary>Size of the history of keys and checks; 0 for none.</summary>
    public long HistoryMaxBytes { get; } = Keys.Size("history.max_bytes", 64 << 20);
    /// <summary>Prefixes that are copied from other datacenters.</summary>
    public IReadOnlyList<KeyRule> KeyRules { get; } = KeyReplicationBlocks.Read(Keys);
    public string DefaultIntentionPolicy { get; } = Keys.Text("default_intention_policy");
    /// <summary>Whether a service may call another one if no intention decides. The default policy counts without ACLs, too.</summary>
    public IntentionDecision DefaultIntention => IntentionDecision.Default(DefaultIntentionPolicy, Acl.DefaultPolicy == "allow");
    /// <summary>True if this agent's proxies deny by default, whatever the servers do. With ACLs on, the servers' policy counts.</summary>
    public bool ClosesOwnProxies => !DefaultIntention.IsAllowed && (DefaultIntentionPolicy.Length > 0 || !Acl.Enabled);
    /// <summary>Empty means the node name.</summary>
    public string ServerName { get; } = Keys.Text("server_name");
    public IReadOnlyList<string> Experiments { get; } = Keys.List("experiments");

    /// <summary>Cluster formation and gossip.</summary>
    public ClusterSettings Cluster { get; } = new(Keys);
    /// <summary>Consensus and RPC.</summary>
    public RaftSettings Raft { get; } = new(Keys);
    /// <summary>Initial values of autopilot.</summary>
    public AutopilotSettings Autopilot { get; } = new(Keys);
    /// <summary>Limits.</summary>
    public LimitSettings Limits { get; } = new(Keys);
    /// <summary>Access control.</summary>
    public AclSettings Acl { get; } = new(Keys);
    /// <summary>TLS of each interface.</summary>
    public TlsSettings Tls { get; init; } = TlsSettings.Read(Keys);
    /// <summary>Certificates and settings that client agents get from the servers.</summary>
    public EnrollmentSettings Enrollment { get; } = new(Keys);
    /// <summary>DNS.</summary>
    public DnsSettings Dns { get; } = new(Keys);
    /// <summary>HTTP and UI.</summary>
    public HttpSettings Http { get; } = new(Keys);
    /// <summary>Log.</summary>
    public LogSettings Log { get; } = new(Keys);
    /// <summary>The audit log.</summary>
    public AuditSettings Audit { get; } = new(Keys);
    /// <summary>Backups on a schedule; null without the stanza.</summary>
    public BackupSettings? Backups { get; } = BackupSettings.OfAgent(Keys);
    /// <summary>What follows a Kubernetes cluster.</summary>
    public KubernetesSettings Kubernetes { get; } = new(Keys);
    /// <summary>How checks run.</summary>
    public CheckSettings Checks { get; } = new(Keys);
    /// <summary>Mesh and peering.</summary>
    public MeshSettings Mesh { get; } = new(Keys);
    /// <summary>Metrics.</summary>
    public TelemetrySettings Telemetry { get; } = new(Keys);
    /// <summary>Services, checks and watches that files define.</summary>
    public RegistrationSettings Registrations { get; } = new(Keys);

    private static bool ExpectsItselfAlone(ConfigReader keys) => keys.Flag("server") && keys.Integer("bootstrap_expect") == 1;
}
