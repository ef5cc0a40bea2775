using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.Replication;

namespace Praetor.Api.Config;

/// <summary>
/// The agent's settings after all sources were merged and validated. Made by <see cref="ConfigLoader"/>. Here and in the groups, each key
/// is declared by a <see cref="SettingAttribute"/>. Bad values are reported in the order of the properties.
/// </summary>
/// <param name="Keys">The merged keys.</param>
/// <param name="Ports">Ports.</param>
/// <param name="Addresses">Addresses to bind, to advertise and to listen at.</param>
public sealed record AgentConfig(ConfigReader Keys, PortSettings Ports, AddressSettings Addresses)
{
    internal const string DefaultDatacenter = "dc1";

    private const string Interfaces = "tls.{defaults,internal_rpc,https,grpc}";

    /// <summary>-dev.</summary>
    public bool DevMode { get; } = Keys.DevMode;
    [Setting("Makes the agent a server, which keeps the state and takes part in consensus.", Shown = "ServerMode")]
    public bool Server { get; } = Keys.Flag("server");
    [Setting("Name of the agent's datacenter: letters, digits and `-`. `_` is accepted, but does not suit certificates.",
        Shown = "Datacenter")]
    public string Datacenter { get; } = Keys.Text("datacenter", DefaultDatacenter).ToLowerInvariant();
    [Setting("The datacenter that owns ACLs, config entries and the mesh's root.", Default = "`datacenter`", Shown = "PrimaryDatacenter")]
    public string PrimaryDatacenter { get; } = (Keys.Text("primary_datacenter") is { Length: > 0 } primary
        ? primary
        : Keys.Text("datacenter", DefaultDatacenter)).ToLowerInvariant();
    /// <summary>True in the primary datacenter.</summary>
    public bool IsPrimary => Datacenter == PrimaryDatacenter;
    /// <summary>True in the primary datacenter, and in one that copies its tokens.</summary>
    public bool HasLocalTokens => IsPrimary || Acl.EnableTokenReplication;
    [Setting("Name of this node, unique in its datacenter.", Default = "the host's name", Shown = "NodeName")]
    public string NodeName { get; } = Keys.Text("node_name", Keys.Host.HostName).Trim();
    /// <summary>A UUID that is not checked yet. If it is empty, <see cref="NodeIdFile"/> finds one.</summary>
    [Setting("UUID of this node.", Default = "random, and kept in `data_dir`", Shown = "NodeID")]
    public string NodeId { get; init; } = Keys.Text("node_id").ToLowerInvariant();
    [Setting("False derives a new node id from the host's id.", Shown = "DisableHostNodeID")]
    public bool DisableHostNodeId { get; } = Keys.Flag("disable_host_node_id", true);
    [Setting("Up to 64 pairs that describe this node in the catalog.", Reloads = true, Shown = "NodeMeta")]
    public IReadOnlyDictionary<string, string> NodeMeta { get; } = Keys.Map("node_meta");
    [Setting("Region of this node.")]
    public string LocalityRegion { get; } = Keys.Text("locality.region");
    [Setting("Zone of this node, which needs a region.")]
    public string LocalityZone { get; } = Keys.Text("locality.zone");
    /// <summary>The agent's <see cref="OwnDirectory"/> in data_dir. Empty only with -dev.</summary>
    [Setting("Directory for all files of the agent.", Default = "required without `-dev`")]
    public string DataDirectory { get; init; } = OwnDirectory.In(Keys.Text("data_dir"));
    [Setting("File that holds the process id while the agent runs.", Shown = "PidFile")]
    public string PidFile { get; } = Keys.Text("pid_file");
    /// <summary>The server elects itself. To expect one server means the same.</summary>
    [Setting("The server elects itself; set it on one server at most.", Shown = "Bootstrap")]
    public bool Bootstrap { get; } = Keys.Flag("bootstrap") || ExpectsItselfAlone(Keys);
    /// <summary>Servers to wait for; 0 with bootstrap.</summary>
    [Setting("Number of servers to wait for before a new cluster elects a leader.", Shown = "BootstrapExpect")]
    public int BootstrapExpect { get; } = ExpectsItselfAlone(Keys) ? 0 : Keys.Integer("bootstrap_expect");
    [Setting("At SIGTERM the agent leaves the cluster before it ends.", Shown = "LeaveOnTerm")]
    public bool LeaveOnTerminate { get; } = Keys.Flag("leave_on_terminate", !Keys.Flag("server"));
    [Setting("At SIGINT the agent ends without leaving the cluster.", Shown = "SkipLeaveOnInt")]
    public bool SkipLeaveOnInterrupt { get; } = Keys.Flag("skip_leave_on_interrupt", Keys.Flag("server"));
    [Setting("Reloads when a configuration file, certificate or key changes.", Shown = "AutoReloadConfig")]
    public bool AutoReload { get; } = Keys.Flag("auto_reload_config");
    [Setting("No effect: the agent serves no profiles.", Reloads = true, Shown = "EnableDebug")]
    public bool EnableDebug { get; } = Keys.Flag("enable_debug", Keys.DevMode);
    [Setting("False lets `exec` run commands on this node.", Shown = "DisableRemoteExec")]
    public bool DisableRemoteExec { get; } = Keys.Flag("disable_remote_exec", true);
    [Setting("Turns off network coordinates, which `rtt` and `?near` need.", Shown = "DisableCoordinates")]
    public bool DisableCoordinates { get; } = Keys.Flag("disable_coordinates");
    [Setting("Accepts unprintable characters in the paths of requests.", Shown = "DisableHTTPUnprintableCharFilter")]
    public bool AllowUnprintableInPaths { get; } = Keys.Flag("disable_http_unprintable_char_filter");
    [Setting("Answers about other datacenters give their WAN addresses.", Reloads = true, Shown = "TranslateWANAddrs")]
    public bool TranslateWanAddresses { get; } = Keys.Flag("translate_wan_addrs");
    [Setting("Secret key for gossip, as `keygen` prints it; a keyring in `data_dir` wins.")]
    public string EncryptKey { get; init; } = Keys.Text("encrypt");
    [Setting("Refuses gossip that is not encrypted, if there is a key.", Shown = "EncryptVerifyIncoming")]
    public bool EncryptVerifyIncoming { get; init; } = Keys.Flag("encrypt_verify_incoming", true);
    [Setting("Encrypts all gossip that it sends, if there is a key.", Shown = "EncryptVerifyOutgoing")]
    public bool EncryptVerifyOutgoing { get; init; } = Keys.Flag("encrypt_verify_outgoing", true);
    [Setting("Accepts only changes of the keyring for which a server has checked a token.")]
    public bool EncryptVerifyChanges { get; } = Keys.Flag("encrypt_verify_changes");
    [Setting("How long a blocking query without `wait` waits.", Shown = "DefaultQueryTime")]
    public TimeSpan DefaultQueryTime { get; } = Keys.DurationFromZero("default_query_time", TimeSpan.FromSeconds(300));
    [Setting("Longest wait of a blocking query.", Shown = "MaxQueryTime")]
    public TimeSpan MaxQueryTime { get; } = Keys.DurationFromZero("max_query_time", TimeSpan.FromSeconds(600));
    [Setting("Above 0, any server whose state is no older answers reads of catalog and health.", Shown = "DiscoveryMaxStale")]
    public TimeSpan DiscoveryMaxStale { get; } = Keys.Duration("discovery_max_stale");
    [Setting("Shortest TTL of a session.", Shown = "SessionTTLMin")]
    public TimeSpan SessionTtlMin { get; } = Keys.Duration("session_ttl_min", TimeSpan.FromSeconds(10));
    [Setting("Memory for the views of a client agent, or for those that a server relays; 0 turns them off.")]
    public long ViewsMaxBytes { get; } = Keys.Size("views.max_bytes", 64 << 20);

    [Setting("Room for [former versions](../Guides/history.md) of keys and checks; 0 keeps none.")]
    public long HistoryMaxBytes { get; } = Keys.Size("history.max_bytes", 64 << 20);
    [Setting("kv_replication", "Prefixes of keys that are copied from other datacenters, at most 64.", Type = ConfigType.BlockList,
        Reloads = true)]
    public IReadOnlyList<KeyRule> KeyRules { get; } = KeyReplicationBlocks.Read(Keys);
    [Setting("`allow` or `deny`, for calls in the mesh that no intention covers.", Default = "`acl.default_policy`",
        Shown = "DefaultIntentionPolicy")]
    public string DefaultIntentionPolicy { get; } = Keys.Text("default_intention_policy");
    /// <summary>Whether a service may call another one if no intention decides. The default policy counts without ACLs, too.</summary>
    public IntentionDecision DefaultIntention => IntentionDecision.Default(DefaultIntentionPolicy, Acl.DefaultPolicy == "allow");
    /// <summary>True if this agent's proxies deny by default, whatever the servers do. With ACLs on, the servers' policy counts.</summary>
    public bool ClosesOwnProxies => !DefaultIntention.IsAllowed && (DefaultIntentionPolicy.Length > 0 || !Acl.Enabled);
    [Setting("Name that checks expect in certificates, with `enable_agent_tls_for_checks`.", Default = "`node_name`", Shown = "ServerName")]
    public string ServerName { get; } = Keys.Text("server_name");
    [Setting("No effect: any names are accepted.", Shown = "Experiments")]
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
    [Setting(Interfaces + ".ca_file", "PEM file with the trusted CAs.", Part = "Https.CaFile", Reloads = true)]
    [Setting(Interfaces + ".ca_path", "Directory of PEM files with trusted CAs.", Part = "Https.CaPath", Reloads = true)]
    [Setting(Interfaces + ".cert_file", "PEM file with the agent's certificate.", Part = "Https.CertFile", Reloads = true)]
    [Setting(Interfaces + ".key_file", "PEM file with the agent's ECDSA or RSA key.", Part = "Https.KeyFile", Reloads = true)]
    [Setting(Interfaces + ".tls_min_version", "`TLSv1_0` to `TLSv1_3`, or `TLS_AUTO`.", Part = "Https.MinVersion", Reloads = true)]
    [Setting(Interfaces + ".tls_cipher_suites", "Cipher suites below TLS 1.3, separated by commas.", Reloads = true)]
    [Setting(Interfaces + ".tls_ecdh_curves", "No effect: the system's TLS library chooses the curves.", Reloads = true)]
    [Setting(Interfaces + ".verify_incoming", "Callers must show a certificate of a trusted CA.", Part = "Https.VerifyIncoming",
        Reloads = true)]
    [Setting(Interfaces + ".verify_outgoing", "Calls to servers use TLS and verify their certificate; not allowed in `grpc`.",
        Part = "Https.VerifyOutgoing", Reloads = true)]
    [Setting(Interfaces + ".verify_server_hostname",
        "A server's certificate must name `server.DATACENTER.DOMAIN`; only in `defaults` and `internal_rpc`.",
        Part = "VerifyServerHostname", Reloads = true)]
    [Setting(Interfaces + ".use_auto_cert", "Serves gRPC with the certificate that the servers issued; only in `grpc`.",
        Part = "Grpc.UseAutoCert", Reloads = true)]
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
    [Setting("snapshot_agent", "Schedule and targets of [backups](../Guides/archives.md).", Type = ConfigType.OpaqueMap)]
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
