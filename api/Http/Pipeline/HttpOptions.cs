using System.Net;
using Praetor.Api.Config;
using Praetor.Core.State.Catalog;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Settings of the HTTP API. Immutable.</summary>
public sealed record HttpOptions
{
    /// <summary>Datacenter of this agent, in lower case.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>The datacenter that owns access control and config entries; the local one unless set.</summary>
    public string PrimaryDatacenter { get => field.Length > 0 ? field : Datacenter; init; } = "";

    /// <summary>True in the primary datacenter.</summary>
    public bool IsPrimary => PrimaryDatacenter == Datacenter;

    /// <summary>Node name of this agent.</summary>
    public string NodeName { get; init; } = "";

    /// <summary>Indent JSON always (<c>-dev</c>); the final newline still needs <c>?pretty</c> (http-core 1.5).</summary>
    public bool AlwaysIndentJson { get; init; }

    /// <summary>Returns what is wrong with an override or extension for Envoy, or null. Without this rule all are accepted.</summary>
    public Func<ProxyPatch, string?>? PatchProblem { get; init; }

    /// <summary>Default wait of blocking queries (http-core 2.1).</summary>
    public TimeSpan DefaultQueryTime { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>Maximum wait of blocking queries, without jitter.</summary>
    public TimeSpan MaxQueryTime { get; init; } = TimeSpan.FromSeconds(600);

    /// <summary><c>limits.kv_max_value_size</c>: largest Content-Length of a KV PUT.</summary>
    public long KvMaxValueSizeBytes { get; init; } = 524_288;

    /// <summary><c>limits.txn_max_req_len</c>: longest body of a transaction.</summary>
    public long TxnMaxRequestBytes { get; init; } = 524_288;

    /// <summary><c>limits.txn_max_ops</c>: most operations of a transaction.</summary>
    public long TxnMaxOps { get; init; } = 128;

    /// <summary><c>limits.http_max_conns_per_client</c>; 0 = no limit.</summary>
    public int MaxConnectionsPerClient { get; init; } = 200;

    /// <summary><c>http_config.response_headers</c>, sent with every API, index and 404 answer.</summary>
    public IReadOnlyDictionary<string, string> ResponseHeaders { get; init; } = new Dictionary<string, string>();

    /// <summary><c>http_config.block_endpoints</c>: path prefixes that answer 403.</summary>
    public IReadOnlyList<string> BlockEndpoints { get; init; } = [];

    /// <summary><c>http_config.allow_write_http_from</c>; empty for all clients.</summary>
    public IReadOnlyList<IPNetwork> AllowWriteFrom { get; init; } = [];

    /// <summary><c>http_config.allowed_hosts</c>; empty for any name.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary><c>http_config.use_cache</c>: true if <c>?cached</c> has an effect.</summary>
    public bool UseCache { get; init; } = true;

    /// <summary><c>http_config.max_header_bytes</c>: request line and headers together.</summary>
    public int MaxHeaderBytes { get; init; } = 1 << 20;

    /// <summary>The time-outs of <c>http_config</c>; null for none.</summary>
    public HttpTimeouts? Timeouts { get; init; }

    /// <summary>The opposite of <c>disable_kv_key_validation</c>; null if that is unset.</summary>
    public bool? ValidatesKeys { get; init; }

    /// <summary><c>connect.reveal_ca_secrets</c>.</summary>
    public bool RevealsCaSecrets { get; init; }

    /// <summary><c>http_config.use_event_loops</c>: false for the sockets of the runtime also on Linux.</summary>
    public bool UseEventLoops { get; init; } = true;

    /// <summary><c>disable_http_unprintable_char_filter</c>.</summary>
    public bool AllowUnprintablePath { get; init; }

    /// <summary><c>discovery_max_stale</c>: above zero, reads of catalog and health are stale by default.</summary>
    public TimeSpan DiscoveryMaxStale { get; init; }

    /// <summary><c>translate_wan_addrs</c>: announced by a header.</summary>
    public bool TranslateWanAddresses { get; init; }

    /// <summary><c>acl.enabled</c>.</summary>
    public bool HasAccessControl { get; init; }

    /// <summary><c>connect.enabled</c>.</summary>
    public bool HasMesh { get; init; }

    /// <summary><c>acl.default_policy</c> as shown to clients: allow or deny.</summary>
    public string DefaultAclPolicy { get; init; } = "allow";

    /// <summary>acl.enable_key_list_policy: listing keys needs the right <c>key:list</c>.</summary>
    public bool EnableKeyListPolicy { get; init; }

    /// <summary><c>ui_config.enabled</c>.</summary>
    public bool UiEnabled { get; init; }

    /// <summary>Maximum time of a TLS handshake.</summary>
    public TimeSpan HttpsHandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Target of the redirect from <c>/</c>, if the UI is enabled.</summary>
    public string UiPath { get; init; } = "/ui/";

    /// <summary>Owner and mode of Unix sockets (<c>unix_sockets</c>).</summary>
    public UnixSocketFile UnixSockets { get; init; } = UnixSocketFile.Unchanged;

    /// <summary>Maximum size of all output buffers for long answers. Beyond that, answers are sent in pieces as fast as the clients read.</summary>
    public long OutputBudgetBytes { get; init; } = 4 << 20;

    /// <summary>Memory of the long answers that clients have not read yet (http-core 1.9).</summary>
    public long UnreadAnswerBytes { get; init; } = 128 << 20;

    /// <summary>A longer list is sent in pieces (http-core 1.9). A buffer of 4 MiB leaves room for one more row.</summary>
    public int WholeListBytes { get; init; } = 4_000_000;

    /// <summary>The same for a list that requests share. The longest still fits into the answer to another agent's call.</summary>
    public int SharedListBytes { get; init; } = SharedListBytesFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Maximum time for the filter of one answer.</summary>
    public TimeSpan FilterTime { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Seed for the jitter of waits. Tests set it.</summary>
    public int JitterSeed { get; init; } = Environment.TickCount;

    internal static int SharedListBytesFor(long heapBytes) => (int)Math.Clamp(heapBytes / 32, 4_000_000, 31_000_000);
}
