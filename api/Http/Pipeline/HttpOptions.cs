using System.Net;
using Praetor.Api.Config;
using Praetor.Core;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Uploads;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Settings of the HTTP API. Immutable.</summary>
/// <param name="Config">The configuration at the start. A setting needs a property only if it is derived, or is overridden.</param>
public sealed record HttpOptions(AgentConfig Config)
{
    /// <summary>The defaults without a mesh, for a server that is no agent.</summary>
    public HttpOptions() : this(ConfigLoader.Empty()) => HasMesh = false;

    /// <summary>Datacenter of this agent, in lower case.</summary>
    public string Datacenter { get; init; } = Config.Datacenter;

    /// <summary>The datacenter that owns access control and config entries; the local one unless set.</summary>
    public string PrimaryDatacenter { get => field.Length > 0 ? field : Datacenter; init; } =
        Config.IsPrimary ? "" : Config.PrimaryDatacenter;

    /// <summary>True in the primary datacenter.</summary>
    public bool IsPrimary => PrimaryDatacenter == Datacenter;

    /// <summary>Node name of this agent.</summary>
    public string NodeName { get; init; } = Config.NodeName;

    /// <summary>Indent JSON always (<c>-dev</c>); the final newline still needs <c>?pretty</c> (http-core 1.5).</summary>
    public bool AlwaysIndentJson { get; init; } = Config.DevMode;

    /// <summary>Returns what is wrong with an override or extension for Envoy, or null. Without this rule all are accepted.</summary>
    public Func<ProxyPatch, string?>? PatchProblem { get; init; }

    /// <summary><c>limits.kv_max_value_size</c>: largest Content-Length of a KV PUT.</summary>
    public long KvMaxValueSizeBytes { get; init; } = Math.Min(Config.Limits.KvMaxValueSizeBytes, UploadLimits.MaxValueBytes);

    /// <summary><c>limits.txn_max_req_len</c>: longest body of a transaction.</summary>
    public long TxnMaxRequestBytes { get; init; } = Math.Min(Config.Limits.TxnMaxRequestBytes, HttpBudgets.LongTransactionBytes);

    /// <summary><c>limits.txn_max_ops</c>: most operations of a transaction.</summary>
    public long TxnMaxOps { get; init; } = Math.Min(Config.Limits.TxnMaxOps, UploadLimits.MaxTxnOps);

    /// <summary><c>limits.http_max_conns_per_client</c>; 0 = no limit.</summary>
    public int MaxConnectionsPerClient { get; init; } = Config.Limits.HttpMaxConnsPerClient;

    /// <summary><c>http_config.response_headers</c>, sent with every API, index and 404 answer.</summary>
    public IReadOnlyDictionary<string, string> ResponseHeaders { get; init; } = Config.Http.ResponseHeaders.ToDictionary(
        static header => header.Key, static header => HeaderText.Of(header.Value).Trim(), StringComparer.OrdinalIgnoreCase);

    /// <summary><c>http_config.block_endpoints</c>: path prefixes that answer 403.</summary>
    public IReadOnlyList<string> BlockEndpoints { get; init; } = Config.Http.BlockEndpoints;

    /// <summary><c>http_config.allow_write_http_from</c>; empty for all clients.</summary>
    public IReadOnlyList<IPNetwork> AllowWriteFrom { get; init; } = Config.Http.AllowWriteFrom;

    /// <summary><c>http_config.allowed_hosts</c>; empty for any name.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = Config.Http.AllowedHosts;

    /// <summary><c>http_config.use_cache</c>: true if <c>?cached</c> has an effect.</summary>
    public bool UseCache { get; init; } = Config.Http.UseCache;

    /// <summary><c>http_config.max_header_bytes</c>: request line and headers together.</summary>
    public int MaxHeaderBytes { get; init; } = Config.Http.MaxHeaderBytes > 0 ? Config.Http.MaxHeaderBytes : 1 << 20;

    /// <summary>The time-outs of <c>http_config</c>; null for none.</summary>
    public HttpTimeouts? Timeouts { get; init; } = Config.Http.Timeouts;

    /// <summary>The opposite of <c>disable_kv_key_validation</c>; null if that is unset.</summary>
    public bool? ValidatesKeys { get; init; } = Config.Http.ValidatesKeys;

    /// <summary><c>http_config.use_event_loops</c>: false for the sockets of the runtime also on Linux.</summary>
    public bool UseEventLoops { get; init; } = Config.Http.UseEventLoops;

    public bool AllowUnprintablePath { get; init; } = Config.AllowUnprintableInPaths;

    /// <summary><c>discovery_max_stale</c>: above zero, reads of catalog and health are stale by default.</summary>
    public TimeSpan DiscoveryMaxStale { get; init; } = Config.DiscoveryMaxStale;

    /// <summary><c>translate_wan_addrs</c>: announced by a header.</summary>
    public bool TranslateWanAddresses { get => Reloaded?.Invoke().TranslateWanAddresses ?? field; init; } = Config.TranslateWanAddresses;

    /// <summary>Returns the configuration in effect, for the settings that reload. Optional.</summary>
    public Func<AgentConfig>? Reloaded { get; init; }

    public bool HasAccessControl { get; init; } = Config.Acl.Enabled;

    public bool HasMesh { get; init; } = Config.Mesh.ConnectEnabled;

    /// <summary><c>acl.default_policy</c> as shown to clients: allow or deny.</summary>
    public string DefaultAclPolicy { get; init; } = Config.Acl.DefaultPolicy;

    public bool UiEnabled { get; init; } = Config.Http.UiEnabled || Config.Http.UiDirectory.Length > 0;

    /// <summary>Target of the redirect from <c>/</c>, if the UI is enabled.</summary>
    public string UiPath { get; init; } = Config.Http.UiContentPath;

    /// <summary>Owner and mode of Unix sockets (<c>unix_sockets</c>).</summary>
    public UnixSocketFile UnixSockets { get; init; } = Config.Addresses.SocketFile;

    /// <summary>Maximum size of all output buffers for long answers. Beyond that, answers are sent in pieces as fast as the clients read.</summary>
    public long OutputBudgetBytes { get; init; } = HostShape.Current.WholeListBytes;

    /// <summary>Memory of the long answers that clients have not read yet (http-core 1.9).</summary>
    public long UnreadAnswerBytes { get; init; } = HostShape.Current.UnreadBytes;

    /// <summary>A longer list is sent in pieces (http-core 1.9).</summary>
    public int WholeListBytes { get; init; } = HostShape.Current.WholeListBytes;

    /// <summary>The same for a list that requests share.</summary>
    public int SharedListBytes { get; init; } = HostShape.Current.SharedListBytes;

    /// <summary>Maximum time for the filter of one answer.</summary>
    public TimeSpan FilterTime { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Seed for the jitter of waits. Tests set it.</summary>
    public int JitterSeed { get; init; } = Environment.TickCount;
}
