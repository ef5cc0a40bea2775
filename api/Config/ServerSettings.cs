using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Limits;
using Praetor.Runtime.Consensus;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Config;

/// <summary>Consensus and RPC (config 5.4).</summary>
public sealed class RaftSettings(ConfigReader keys)
{
    /// <summary>The largest performance.raft_multiplier.</summary>
    public const int MaxMultiplier = 10;

    [Setting("performance.raft_multiplier", "Scales the time-outs of elections, from 1 to 10; below 5 it acts as 5.", Reloads = true)]
    public int Multiplier { get; } = MultiplierOf(keys);
    /// <summary>A follower that hears no leader for this long stands for election. With -dev there is no other server to wait for.</summary>
    public TimeSpan HeartbeatTimeout { get; } = Scaled(keys, 1000, devMs: 35);
    /// <summary>How long a candidate waits for votes.</summary>
    public TimeSpan ElectionTimeout { get; } = Scaled(keys, 1000, devMs: 52);
    /// <summary>How long a leader without a quorum stays leader.</summary>
    public TimeSpan LeaderLease { get; } = Scaled(keys, 500, devMs: 20);
    [Setting("Entries after which a snapshot is due. If unset, the default holds only for a log below 16 MiB.", Reloads = true,
        Shown = "RaftSnapshotThreshold")]
    public int SnapshotThreshold { get; } = keys.Integer("raft_snapshot_threshold", SnapshotOptions.UsualEntries);
    [Setting("Least time between two snapshots. If unset, the default holds only for a log below 16 MiB.", Reloads = true,
        Shown = "RaftSnapshotInterval")]
    public TimeSpan SnapshotInterval { get; } =
        keys.Duration("raft_snapshot_interval", TimeSpan.FromMilliseconds(SnapshotOptions.UsualIntervalMs));
    [Setting("Entries kept after a snapshot. If unset, at most 8 MiB of them are kept.", Reloads = true, Shown = "RaftTrailingLogs")]
    public int TrailingLogs { get; } = keys.Integer("raft_trailing_logs", (int)new RaftOptions().TrailingEntries);
    /// <summary>Where one of these three keys is not set, bytes decide, and its default holds only for a small log.</summary>
    public bool HasSnapshotThreshold { get; } = keys.IsSet("raft_snapshot_threshold");
    public bool HasSnapshotInterval { get; } = keys.IsSet("raft_snapshot_interval");
    public bool HasTrailingLogs { get; } = keys.IsSet("raft_trailing_logs");
    [Setting("A server stands for election without asking first if it could win.", Shown = "RaftPreVoteDisabled")]
    public bool PreVoteDisabled { get; } = keys.Flag("raft_prevote_disabled");
    [Setting("How long a server still answers after it has left.", Shown = "LeaveDrainTime")]
    public TimeSpan LeaveDrainTime { get; } = keys.Duration("performance.leave_drain_time", TimeSpan.FromSeconds(5));
    [Setting("How long a request waits for a leader.", Shown = "RPCHoldTimeout")]
    public TimeSpan RpcHoldTimeout { get; } = keys.Duration("performance.rpc_hold_timeout", TimeSpan.FromSeconds(7));
    [Setting("A gRPC connection is pinged after this much silence; at least 1s.", Shown = "GRPCKeepaliveInterval")]
    public TimeSpan GrpcKeepaliveInterval { get; } = keys.DurationAtLeast("performance.grpc_keepalive_interval", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(1));
    [Setting("How long a gRPC ping waits for its answer; at least 1s.", Shown = "GRPCKeepaliveTimeout")]
    public TimeSpan GrpcKeepaliveTimeout { get; } = keys.DurationAtLeast("performance.grpc_keepalive_timeout", TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(1));

    internal static int MultiplierOf(ConfigReader keys) => keys.Integer("performance.raft_multiplier", 5);

    private static TimeSpan Scaled(ConfigReader keys, int ms, int devMs) => TimeSpan.FromMilliseconds(keys.DevMode ? devMs : MultiplierOf(keys) * ms);
}

/// <summary>Initial values of autopilot (config 5.4).</summary>
public sealed class AutopilotSettings(ConfigReader keys)
{
    private static readonly AutopilotConfig s_unset = new();

    [Setting("Removes failed servers from Raft.", Shown = "AutopilotCleanupDeadServers")]
    public bool CleanupDeadServers { get; } = keys.Flag("autopilot.cleanup_dead_servers", s_unset.CleanupDeadServers);
    [Setting("A server is unhealthy after this long without the leader.", Shown = "AutopilotLastContactThreshold")]
    public TimeSpan LastContactThreshold { get; } =
        keys.Duration("autopilot.last_contact_threshold", GoDuration.ToTimeSpan(s_unset.LastContactThresholdNs));
    [Setting("A server is unhealthy if it is more entries behind.", Shown = "AutopilotMaxTrailingLogs")]
    public int MaxTrailingLogs { get; } = keys.Integer("autopilot.max_trailing_logs", (int)s_unset.MaxTrailingLogs);
    [Setting("Autopilot keeps at least this many voters.", Type = ConfigType.Uint, Shown = "AutopilotMinQuorum")]
    public int MinQuorum { get; } = keys.Integer("autopilot.min_quorum");
    [Setting("How long a new server must be healthy before it votes.", Shown = "AutopilotServerStabilizationTime")]
    public TimeSpan ServerStabilizationTime { get; } =
        keys.Duration("autopilot.server_stabilization_time", GoDuration.ToTimeSpan(s_unset.ServerStabilizationTimeNs));
}

/// <summary>Limits (config 5.4). A negative rate means no limit.</summary>
public sealed class LimitSettings(ConfigReader keys)
{
    private const int DefaultBodyLimitBytes = 524_288;

    private static readonly RpcOptions s_rpc = new();

    [Setting("HTTP connections of one address; 0 means no limit.", Reloads = true, Shown = "HTTPMaxConnsPerClient")]
    public int HttpMaxConnsPerClient { get; } = keys.Integer("limits.http_max_conns_per_client", 200);

    /// <summary>All proxies of a host come from one address, each with a connection of its own.</summary>
    [Setting("Connections of one address to both gRPC ports; 0 means no limit.", Reloads = true)]
    public int GrpcMaxConnsPerClient { get; } = keys.Integer("limits.grpc_max_conns_per_client", 2000);

    [Setting("Time for the TLS handshake of an HTTPS client; 0 means no limit.", Shown = "HTTPSHandshakeTimeout")]
    public TimeSpan HttpsHandshakeTimeout { get; } = keys.Duration("limits.https_handshake_timeout", TimeSpan.FromSeconds(5));
    [Setting("Time for the handshake of an RPC connection; 0 means no limit.", Shown = "RPCHandshakeTimeout")]
    public TimeSpan RpcHandshakeTimeout { get; } = keys.Duration("limits.rpc_handshake_timeout", s_rpc.HandshakeTimeout);
    [Setting("Time for a call to a server, beside its wait; 0 means no limit.", Reloads = true, Shown = "RPCClientTimeout")]
    public TimeSpan RpcClientTimeout { get; } = keys.Duration("limits.rpc_client_timeout", TimeSpan.FromSeconds(60));
    [Setting("Calls to servers that a client agent makes in a second; -1 means no limit.", Reloads = true)]
    public double RpcRate { get; } = keys.Number("limits.rpc_rate", -1);
    [Setting("Calls that may exceed `rpc_rate` at once.", Reloads = true, Shown = "RPCMaxBurst")]
    public int RpcMaxBurst { get; } = keys.Integer("limits.rpc_max_burst", 1000);

    [Setting("[Slows clients that flood](../Guides/fairness.md) the agent.", Reloads = true)]
    public bool Fairness { get; } = keys.Flag("limits.fairness", true);
    [Setting("RPC connections of one address; 0 means no limit.", Reloads = true, Shown = "RPCMaxConnsPerClient")]
    public int RpcMaxConnsPerClient { get; } = keys.Integer("limits.rpc_max_conns_per_client", s_rpc.MaxConnectionsPerClient);
    [Setting("Bytes of the largest value of a key.", Type = ConfigType.Uint, Shown = "KVMaxValueSize")]
    public long KvMaxValueSizeBytes { get; } = keys.Long("limits.kv_max_value_size", DefaultBodyLimitBytes);
    [Setting("Bytes of the largest transaction, or `kv_max_value_size` if that is more.", Type = ConfigType.Uint, Shown = "TxnMaxReqLen")]
    public long TxnMaxRequestBytes { get; } = keys.Long("limits.txn_max_req_len", DefaultBodyLimitBytes);
    [Setting("Most operations of a transaction.", Type = ConfigType.Uint)]
    public long TxnMaxOps { get; } = keys.Long("limits.txn_max_ops", 128);
    [Setting("`disabled`, `permissive` (only logs) or `enforcing`.", Reloads = true, Shown = "RequestLimitsMode")]
    public string RequestMode { get; } = keys.Text("limits.request_limits.mode", "disabled");
    [Setting("Reads that a server takes in a second; -1 means no limit.", Reloads = true, Shown = "RequestLimitsReadRate")]
    public double ReadRate { get; } = keys.Number("limits.request_limits.read_rate", -1);
    [Setting("Writes that a server takes in a second; -1 means no limit.", Reloads = true, Shown = "RequestLimitsWriteRate")]
    public double WriteRate { get; } = keys.Number("limits.request_limits.write_rate", -1);

    /// <summary>Limits of the state (config 5.13).</summary>
    [Setting("limits.state.memory_percent", "Share of the heap's limit above which writes that add state are refused; 0 means never.",
        Part = "MemoryPercent", Type = ConfigType.Uint, Reloads = true)]
    public StateLimits State { get; } = new(limit => keys.Long($"limits.state.{limit.Name}", limit.Default), MemoryPercentOf(keys));

    private static int MemoryPercentOf(ConfigReader keys) => keys.Integer("limits.state.memory_percent", StateLimits.DefaultMemoryPercent);
}

/// <summary>Access control (config 5.5).</summary>
public sealed class AclSettings(ConfigReader keys)
{
    [Setting("Turns on [access control](../Guides/access-control.md).")]
    public bool Enabled { get; } = keys.Flag("acl.enabled");
    [Setting("`allow` or `deny`, where no rule of a token applies.")]
    public string DefaultPolicy { get; } = keys.Text("acl.default_policy", "allow");
    [Setting("Applies while a token cannot be resolved: `allow`, `deny`, `extend-cache` or `async-cache`.")]
    public string DownPolicy { get; } = keys.Text("acl.down_policy", "extend-cache");
    [Setting("How long a resolved token is cached.")]
    public TimeSpan TokenTtl { get; } = keys.Duration("acl.token_ttl", TimeSpan.FromSeconds(30));
    [Setting("How long a policy is cached.")]
    public TimeSpan PolicyTtl { get; } = keys.Duration("acl.policy_ttl", TimeSpan.FromSeconds(30));
    [Setting("How long a role is cached; 0 means as long as a policy.")]
    public TimeSpan RoleTtl { get; } = keys.Duration("acl.role_ttl");
    [Setting("Listing keys needs the right `list`.", Shown = "ACLEnableKeyListPolicy")]
    public bool EnableKeyListPolicy { get; } = keys.Flag("acl.enable_key_list_policy");
    [Setting("A secondary datacenter copies the tokens of the primary.", Shown = "ACLTokenReplication")]
    public bool EnableTokenReplication { get; } = keys.Flag("acl.enable_token_replication");
    [Setting("Keeps the tokens of `acl set-agent-token` in `data_dir`, where they win over configured ones.")]
    public bool EnableTokenPersistence { get; } = keys.Flag("acl.enable_token_persistence");
    [Setting("Configured tokens win over those kept in `data_dir`.", Reloads = true)]
    public bool PrefersConfiguredTokens { get; } = keys.Flag("acl.prefer_configured_tokens");
    /// <summary>Tokens by name. Secret.</summary>
    [Setting("acl.tokens.initial_management", "Secret of a management token that the next new leader creates.", Reloads = true)]
    [Setting("acl.tokens.agent", "Token with which the agent keeps its own node in the catalog.", Reloads = true)]
    [Setting("acl.tokens.agent_recovery", "Token for this agent's own endpoints, which works without servers.", Reloads = true)]
    [Setting("acl.tokens.default", "Token for requests that bring none.", Reloads = true)]
    [Setting("acl.tokens.replication", "Token with which a secondary datacenter reads from the primary.", Reloads = true)]
    [Setting("acl.tokens.config_file_service_registration", "Token that registers the services and checks of files.", Reloads = true)]
    [Setting("acl.tokens.dns", "Token for DNS queries.", Reloads = true)]
    public IReadOnlyDictionary<string, string> Tokens { get; } = keys.Map("acl.tokens");
    [Setting("acl.initial_tokens", "Secret tokens that a new cluster begins with, each with `rules` or `management`.",
        Type = ConfigType.BlockList)]
    public IReadOnlyList<Runtime.Acl.InitialToken> InitialTokens { get; } = InitialTokenBlocks.Read(keys);
}
