using Praetor.Api.Cli.Agent;
using Praetor.Api.Cli.Commands;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Commands.Acl.Logins;
using Praetor.Api.Cli.Commands.Catalog;
using Praetor.Api.Cli.Commands.Cluster;
using Praetor.Api.Cli.Commands.Connect;
using Praetor.Api.Cli.Commands.Connect.Envoy;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Cli.Commands.Connect.Redirect;
using Praetor.Api.Cli.Commands.Entries;
using Praetor.Api.Cli.Commands.Health;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Cli.Commands.Intentions;
using Praetor.Api.Cli.Commands.Kv;
using Praetor.Api.Cli.Commands.Move;
using Praetor.Api.Cli.Commands.Operator;
using Praetor.Api.Cli.Commands.Peering;
using Praetor.Api.Cli.Commands.Services;
using Praetor.Api.Cli.Commands.Snapshot;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Api.Cli.Commands.Troubleshoot;

namespace Praetor.Api.Cli;

/// <summary>All commands (cli 1).</summary>
public static class ConsulCommands
{
    /// <summary>The tree; commands are made when they are called.</summary>
    public static CommandTree Tree() => new(
    [
        .. AclCommands.All,
        new("agent", "Runs a Consul agent", () => new AgentCommand()),
        new("catalog", "Interact with the catalog", CatalogGroup.Group),
        new("catalog datacenters", "Lists all known datacenters", () => new CatalogDatacentersCommand()),
        new("catalog nodes", "Lists all nodes in the given datacenter", () => new CatalogNodesCommand()),
        new("catalog services", "Lists all registered services in a datacenter", () => new CatalogServicesCommand()),
        new("catalog sync", "Copies the Services of Kubernetes into the catalog, without an agent", () => new CatalogSyncCommand()),
        new("config", "Interact with Consul's Centralized Configurations", ConfigGroup.Group),
        new("config delete", "Delete a centralized config entry", () => new ConfigDeleteCommand()),
        new("config list", "List centralized config entries of a given kind", () => new ConfigListCommand()),
        new("config read", "Read a centralized config entry", () => new ConfigReadCommand()),
        new("config write", "Create or update a centralized config entry", () => new ConfigWriteCommand()),
        new("connect", "Interact with Consul Connect", ConnectGroups.Connect),
        new("connect ca", "Interact with the Consul Connect Certificate Authority (CA)", ConnectGroups.Authority),
        new("connect ca get-config", "Display the current Connect Certificate Authority (CA) configuration", () => new CaGetConfigCommand()),
        new("connect ca set-config", "Modify the current Connect CA configuration", () => new CaSetConfigCommand()),
        new("connect envoy", "Runs Envoy as a sidecar or a gateway, or prints its bootstrap", () => new EnvoyCommand()),
        new("connect explain", "Tells whether a service reaches another one, and why", () => new ConnectExplainCommand()),
        new("connect expose", "Expose a Connect-enabled service through an Ingress gateway", () => new ExposeCommand()),
        new("connect grpc-bootstrap", "Prints the file with which gRPC programs find services", () => new GrpcBootstrapCommand()),
        new("connect proxy", "Runs a sidecar or a gateway of the mesh", () => new ProxyCommand()),
        new("connect redirect-traffic", "Redirect all TCP connections through a transparent proxy", () => new RedirectTrafficCommand()),
        new("debug", "Records a debugging archive for operators", () => new DebugCommand()),
        new("doctor", "Finds what is wrong in the cluster, and tells the remedy", () => new DoctorCommand()),
        new("event", "Fire a new event", () => new EventCommand()),
        new("evict", "Shuts a stolen host out of a cluster", () => new EvictCommand()),
        new("exec", "Executes a command on Consul nodes", () => new ExecCommand()),
        new("force-leave", "Forces a member of the cluster to enter the \"left\" state", () => new ForceLeaveCommand()),
        new("health", "Shows which services and nodes fail, and why", () => new HealthCommand()),
        new("info", "Provides debugging information for operators.", () => new InfoCommand()),
        new("init", "Writes the files of a new, secured cluster, and changes its servers", () => new InitCommand()),
        .. IntentionCommands.All,
        new("join", "Tell Consul agent to join cluster", () => new JoinCommand()),
        new("keygen", "Generates a new encryption key", () => new KeygenCommand()),
        new("keyring", "Manages gossip layer encryption keys", () => new KeyringCommand()),
        new("kv", "Interact with the key-value store", KvCommands.Group),
        new("kv delete", "Removes data from the KV store", () => new KvDeleteCommand()),
        new("kv export", "Exports a tree from the KV store as JSON", () => new KvExportCommand()),
        new("kv get", "Retrieves or lists data from the KV store", () => new KvGetCommand()),
        new("kv history", "Lists the deletes that can be undone", () => new KvHistoryCommand()),
        new("kv import", "Imports a tree stored as JSON to the KV store", () => new KvImportCommand()),
        new("kv put", "Sets or updates data in the KV store", () => new KvPutCommand()),
        new("leave", "Gracefully leaves the Consul cluster and shuts down", () => new LeaveCommand()),
        new("lock", "Execute a command holding a lock", () => new LockCommand()),
        new("login", "Login to Consul using an auth method", () => new LoginCommand()),
        new("logout", "Destroy a Consul token created with login", () => new LogoutCommand()),
        new("maint", "Controls node or service maintenance mode", () => new MaintCommand()),
        new("members", "Lists the members of a Consul cluster", () => new MembersCommand()),
        new("migrate", "Carries the state of a running cluster over to this one", () => new MigrateCommand()),
        new("monitor", "Stream logs from a Consul agent", () => new MonitorCommand()),
        .. MoveCommands.All,
        new("operator", "Provides cluster-level tools for Consul operators", OperatorCommand.OperatorGroup),
        new("operator autopilot", "Provides tools for modifying Autopilot configuration", OperatorCommand.AutopilotGroup),
        new("operator autopilot get-config", "Display the current Autopilot configuration", () => new AutopilotGetConfigCommand()),
        new("operator autopilot set-config", "Modify the current Autopilot configuration", () => new AutopilotSetConfigCommand()),
        new("operator autopilot state", "Display the current Autopilot state", () => new AutopilotStateCommand()),
        new("operator feature", "Shows the feature gates", FeatureCommand.Group),
        new("operator feature get", "Shows one feature gate", FeatureCommand.Get),
        new("operator feature list", "Lists the feature gates", FeatureCommand.List),
        new("operator feature set", "Switches a feature gate", FeatureCommand.Set),
        new("operator raft", "Provides cluster-level tools for Consul operators", OperatorCommand.RaftGroup),
        new("operator raft list-peers", "Display the current Raft peer configuration", () => new RaftListPeersCommand()),
        new("operator raft remove-peer", "Remove a Consul server from the Raft configuration", () => new RaftRemovePeerCommand()),
        new("operator raft transfer-leader", "Transfer raft leadership to another node", () => new RaftTransferLeaderCommand()),
        new("operator state", "Mends a server whose state differs", StateCommand.Group),
        new("operator state heal", "Replaces the state of a server by that of the majority", StateCommand.Heal),
        new("operator state release", "Lets a server that is set aside answer again", StateCommand.Release),
        new("operator usage", "Provides cluster-level usage information", UsageInstancesCommand.Group),
        new("operator usage instances", "Display service instance usage information", () => new UsageInstancesCommand()),
        .. PeeringCommands.All,
        new("reload", "Triggers the agent to reload configuration files", () => new ReloadCommand()),
        new("rotate", "Replaces a secret of a cluster", RotateCommand.Group),
        new("rotate abandon", "Gives up a change that has not ended", () => new JournalCommand(abandons: true)),
        new("rotate ca", "Replaces the CA of the agents", () => new RotateCommand("ca")),
        new("rotate gossip", "Replaces the gossip key", () => new RotateCommand("gossip")),
        new("rotate mesh-ca", "Replaces the root of the mesh at once", () => new MeshRootCommand()),
        new("rotate status", "Shows a change that has not ended", () => new JournalCommand(abandons: false)),
        new("rotate tokens", "Replaces the tokens that agents share", () => new RotateCommand("tokens")),
        new("rtt", "Estimates network round trip time between nodes", () => new RttCommand()),
        new("services", "Interact with services", ServicesGroup.Group),
        new("services deregister", "Deregister services with the local agent", () => new ServicesDeregisterCommand()),
        new("services export", "Export a service from one peer or admin partition to another", () => new ServicesExportCommand()),
        new("services exported-services", "Lists exported services", () => new PeeredServicesCommand(isImported: false)),
        new("services imported-services", "Lists imported services", () => new PeeredServicesCommand(isImported: true)),
        new("services register", "Register services with the local agent", () => new ServicesRegisterCommand()),
        new("snapshot", "Saves, restores and inspects snapshots of Consul server state", SnapshotSaveCommand.Group),
        new("snapshot agent", "Saves snapshots of Consul server state on a schedule", () => new SnapshotAgentCommand()),
        new("snapshot decode", "Decodes the raft snapshot and prints its contents as JSON", () => new SnapshotDecodeCommand()),
        new("snapshot diff", "Lists the differences between two snapshot files", () => new SnapshotDiffCommand()),
        new("snapshot inspect", "Displays information about a Consul snapshot file", () => new SnapshotInspectCommand()),
        new("snapshot restore", "Restores snapshot of Consul server state", () => new SnapshotRestoreCommand()),
        new("snapshot save", "Saves snapshot of Consul server state", () => new SnapshotSaveCommand()),
        new("tls", "Builtin helpers for creating CAs and certificates", TlsCaCreateCommand.Group),
        new("tls ca", "Helpers for CAs", TlsCaCreateCommand.CaGroup),
        new("tls ca create", "Create a new consul CA", () => new TlsCaCreateCommand()),
        new("tls cert", "Helpers for certificates", TlsCertCreateCommand.CertGroup),
        new("tls cert create", "Create a new certificate", () => new TlsCertCreateCommand()),
        new("tls cert renew", "Renew the certificates of the servers that init has made", () => new RenewCommand()),
        new("top", "Shows which clients ask for what, and what it costs", () => new TopCommand()),
        new("troubleshoot", "Provides tools to troubleshoot", TroubleshootPortsCommand.Group),
        new("troubleshoot ports", "Prints open and closed ports on a host", () => new TroubleshootPortsCommand()),
        new("troubleshoot proxy", "Checks an Envoy's way to one upstream", () => new TroubleshootProxyCommand()),
        new("troubleshoot upstreams", "Lists the upstreams that an Envoy has", () => new TroubleshootUpstreamsCommand()),
        new("validate", "Validate config files/directories", () => new ValidateCommand()),
        new("version", "Prints the Consul version", () => new VersionCommand()),
        new("watch", "Watch for changes in Consul", () => new WatchCommand()),
    ]);
}
