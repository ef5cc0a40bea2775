using Praetor.Core.State.Limits;

namespace Praetor.Api.Config;

/// <summary>Consensus and RPC (config 5.4).</summary>
public sealed class RaftSettings(ConfigReader keys)
{
    /// <summary>The largest performance.raft_multiplier.</summary>
    public const int MaxMultiplier = 10;

    public int Multiplier { get; } = MultiplierOf(keys);
    /// <summary>A follower that hears no leader for this long stands for election. With -dev there is no other server to wait for.</summary>
    public TimeSpan HeartbeatTimeout { get; } = Scaled(keys, 1000, devMs: 35);
    /// <summary>How long a candidate waits for votes.</summary>
    public TimeSpan ElectionTimeout { get; } = Scaled(keys, 1000, devMs: 52);
    /// <summary>How long a leader without a quorum stays leader.</summary>
    public TimeSpan LeaderLease { get; } = Scaled(keys, 500, devMs: 20);
    public int SnapshotThreshold { get; } = keys.Integer("raft_snapshot_threshold", 16384);
    public TimeSpan SnapshotInterval { get; } = keys.Duration("raft_snapshot_interval", TimeSpan.FromSeconds(30));
    public int TrailingLogs { get; } = keys.Integer("raft_trailing_logs", 10240);
    /// <summary>Where one of these three keys is not set, bytes decide, and its default holds only for a small log.</summary>
    public bool HasSnapshotThreshold { get; } = keys.IsSet("raft_snapshot_threshold");
    public bool HasSnapshotInterval { get; } = keys.IsSet("raft_snapshot_interval");
    public bool HasTrailingLogs { get; } = keys.IsSet("raft_trailing_logs");
    public bool PreVoteDisabled { get; } = keys.Flag("raft_prevote_disabled");
    public TimeSpan LeaveDrainTime { get; } = keys.Duration("performance.leave_drain_time", TimeSpan.FromSeconds(5));
    public TimeSpan RpcHoldTimeout { get; } = keys.Duration("performance.rpc_hold_timeout", TimeSpan.FromSeconds(7));
    public TimeSpan GrpcKeepaliveInterval { get; } = keys.DurationAtLeast("performance.grpc_keepalive_interval", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(1));
    public TimeSpan GrpcKeepaliveTimeout { get; } = keys.DurationAtLeast("performance.grpc_keepalive_timeout", TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(1));

    internal static int MultiplierOf(ConfigReader keys) => keys.Integer("performance.raft_multiplier", 5);

    private static TimeSpan Scaled(ConfigReader keys, int ms, int devMs) => TimeSpan.FromMilliseconds(keys.DevMode ? devMs : MultiplierOf(keys) * ms);
}

/// <summary>Initial values of autopilot (config 5.4).</summary>
public sealed class AutopilotSettings(ConfigReader keys)
{
    public bool CleanupDeadServers { get; } = keys.Flag("autopilot.cleanup_dead_servers", true);
    public TimeSpan LastContactThreshold { get; } = keys.Duration("autopilot.last_contact_threshold", TimeSpan.FromMilliseconds(200));
    public int MaxTrailingLogs { get; } = keys.Integer("autopilot.max_trailing_logs", 250);
    public int MinQuorum { get; } = keys.Integer("autopilot.min_quorum");
    public TimeSpan ServerStabilizationTime { get; } = keys.Duration("autopilot.server_stabilization_time", TimeSpan.FromSeconds(10));
}

/// <summary>Limits (config 5.4). A negative rate means no limit.</summary>
public sealed class LimitSettings(ConfigReader keys)
{
    private const int DefaultBodyLimitBytes = 524_288;

    public int HttpMaxConnsPerClient { get; } = keys.Integer("limits.http_max_conns_per_client", 200);

    /// <summary>All proxies of a host come from one address, each with a connection of its own.</summary>
    public int GrpcMaxConnsPerClient { get; } = keys.Integer("limits.grpc_max_conns_per_client", 2000);

    public TimeSpan HttpsHandshakeTimeout { get; } = keys.Duration("limits.https_handshake_timeout", TimeSpan.FromSeconds(5));
    public TimeSpan RpcHandshakeTimeout { get; } = keys.Duration("limits.rpc_handshake_timeout", TimeSpan.FromSeconds(5));
    public TimeSpan RpcClientTimeout { get; } = keys.Duration("limits.rpc_client_timeout", TimeSpan.FromSeconds(60));
    public double RpcRate { get; } = keys.Number("limits.rpc_rate", -1);
    public int RpcMaxBurst { get; } = keys.Integer("limits.rpc_max_burst", 1000);

    /// <summary>Clients that flood are slowed (http-core 1.8).</summary>
    public bool Fairness { get; } = keys.Flag("limits.fairness", true);
    public int RpcMaxConnsPerClient { get; } = keys.Integer("limits.rpc_max_conns_per_client", 100);
    public long KvMaxValueSizeBytes { get; } = keys.Long("limits.kv_max_value_size", DefaultBodyLimitBytes);
    public long TxnMaxRequestBytes { get; } = keys.Long("limits.txn_max_req_len", DefaultBodyLimitBytes);
    public long TxnMaxOps { get; } = keys.Long("limits.txn_max_ops", 128);
    /// <summary>disabled, permissive or enforcing.</summary>
    public string RequestMode { get; } = keys.Text("limits.request_limits.mode", "disabled");
    public double ReadRate { get; } = keys.Number("limits.request_limits.read_rate", -1);
    public double WriteRate { get; } = keys.Number("limits.request_limits.write_rate", -1);

    /// <summary>Limits of the state (config 5.13).</summary>
    public StateLimits State { get; } = new(limit => keys.Long($"limits.state.{limit.Name}", limit.Default), MemoryPercentOf(keys));

    internal static int MemoryPercentOf(ConfigReader keys) => keys.Integer("limits.state.memory_percent", StateLimits.DefaultMemoryPercent);
}

/// <summary>Access control (config 5.5).</summary>
public sealed class AclSettings(ConfigReader keys)
{
    public bool Enabled { get; } = keys.Flag("acl.enabled");
    /// <summary>Checked when the agent starts.</summary>
    public string DefaultPolicy { get; } = keys.Text("acl.default_policy", "allow");
    /// <summary>Checked when the agent starts.</summary>
    public string DownPolicy { get; } = keys.Text("acl.down_policy", "extend-cache");
    public TimeSpan TokenTtl { get; } = keys.Duration("acl.token_ttl", TimeSpan.FromSeconds(30));
    public TimeSpan PolicyTtl { get; } = keys.Duration("acl.policy_ttl", TimeSpan.FromSeconds(30));
    public TimeSpan RoleTtl { get; } = keys.Duration("acl.role_ttl");
    public bool EnableKeyListPolicy { get; } = keys.Flag("acl.enable_key_list_policy");
    public bool EnableTokenReplication { get; } = keys.Flag("acl.enable_token_replication");
    public bool EnableTokenPersistence { get; } = keys.Flag("acl.enable_token_persistence");
    public bool PrefersConfiguredTokens { get; } = keys.Flag("acl.prefer_configured_tokens");
    /// <summary>Tokens by name. Secret.</summary>
    public IReadOnlyDictionary<string, string> Tokens { get; } = keys.Map("acl.tokens");
    /// <summary>Tokens that a new cluster begins with. Secret.</summary>
    public IReadOnlyList<Runtime.Acl.InitialToken> InitialTokens { get; } = InitialTokenBlocks.Read(keys);
}
