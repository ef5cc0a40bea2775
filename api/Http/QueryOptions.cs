using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http;

/// <summary>The common parameters of reads (http-core 2.1, 3). The default is a plain read.</summary>
public readonly record struct QueryOptions
{
    /// <summary>How fresh the answer must be.</summary>
    public ReadConsistency Consistency { get; init; }

    /// <summary><c>?cached</c>, when <c>http_config.use_cache</c> allows it.</summary>
    public bool Cached { get; init; }

    /// <summary>Maximum age of a cached answer by <c>Cache-Control</c>: null for no limit, negative if none is accepted.</summary>
    public long? MaxCacheSeconds { get; init; }

    /// <summary>Maximum age of a stale answer; zero for no limit.</summary>
    public TimeSpan MaxStale { get; init; }

    /// <summary>The answer waits for an index above this one; 0 for no wait.</summary>
    public long Index { get; init; }

    /// <summary>Maximum wait, limited by the configuration, without jitter; zero if <see cref="Index"/> is 0.</summary>
    public TimeSpan Wait { get; init; }
}

/// <summary>Which enterprise parameters an endpoint refuses (http-core 1.4).</summary>
public enum ScopeRefusals
{
    /// <summary>Neither is looked at (txn, event, status, query, snapshot).</summary>
    None,

    /// <summary><c>partition</c> only (coordinate).</summary>
    Partition,

    /// <summary><c>ns</c> and <c>partition</c> (KV, session, catalog, health, agent, config).</summary>
    NamespaceAndPartition,
}
