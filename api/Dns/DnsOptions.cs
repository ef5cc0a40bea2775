using Praetor.Core.Codec;

namespace Praetor.Api.Dns;

/// <summary>
/// The <c>dns_config</c> keys (dns 11). All can be reloaded: pass a new object to <see cref="DnsServer.Reload"/>. Durations are truncated
/// to whole seconds where they become a TTL. Immutable.
/// </summary>
public sealed record DnsOptions
{
    /// <summary>True if any server may answer from its local state; false asks the leader first.</summary>
    [Field(2)] public bool AllowStale { get; init; } = true;

    /// <summary>Maximum age of the local state. With an older state, the server asks the leader. No effect on a single server.</summary>
    [Field(3)] public TimeSpan MaxStale { get; init; } = TimeSpan.FromHours(87_600);

    /// <summary>Maximum age of the last known state, which answers while no leader or no server does (dns 10.1); 0 switches that off.</summary>
    [Field(16, FieldStyle.Appended)] public TimeSpan LastKnownMaxAge { get; init; } = TimeSpan.FromHours(24);

    /// <summary>TTL of all records in such an answer.</summary>
    [Field(17, FieldStyle.Appended)] public TimeSpan LastKnownTtl { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>TTL of node, NS, .addr and .virtual records.</summary>
    [Field(4)] public TimeSpan NodeTtl { get; init; }

    /// <summary>TTL by service name. A key is a name, a prefix with a final <c>*</c>, or <c>*</c>.</summary>
    [Field(5)] public IReadOnlyDictionary<string, TimeSpan> ServiceTtl { get; init; } = new Dictionary<string, TimeSpan>();

    /// <summary>Set the TC flag on truncated answers.</summary>
    [Field(6)] public bool EnableTruncate { get; init; }

    /// <summary>Omit instances with any check that is not passing. By default only critical ones are omitted.</summary>
    [Field(7)] public bool OnlyPassing { get; init; }

    /// <summary>How many of the nearest datacenters are asked for a service without a healthy instance (datacenters 11.2).</summary>
    [Field(13, FieldStyle.Appended)] public int FailoverNearest { get; init; }

    /// <summary>Datacenters that are asked after those, in this order.</summary>
    [Field(14, FieldStyle.Appended)] public IReadOnlyList<string> FailoverDatacenters { get; init; } = [];

    /// <summary>With the top-level <c>translate_wan_addrs</c>, the datacenter of the agent that is asked; otherwise empty.</summary>
    [Field(15, FieldStyle.Appended)] public string WanAddressesOutside { get; init; } = "";

    /// <summary>True if the agent that is asked advertises an IPv6 address. Only then do its proxies take virtual IPv6 addresses.</summary>
    [Field(18, FieldStyle.Appended)] public bool HasIPv6 { get; init; }

    /// <summary>Top-level <c>recursors</c>: host or host:port.</summary>
    [Field(FieldStyle.Unstored)] public IReadOnlyList<string> Recursors { get; init; } = [];

    /// <summary>True if recursors are available, possibly on another node: a client agent uses its own.</summary>
    [Field(1)] public bool Recurses { get; init; }

    /// <summary>Order of the recursors: sequential or random.</summary>
    [Field(FieldStyle.Unstored)] public string RecursorStrategy { get; init; } = "sequential";

    /// <summary>Maximum time for one recursor.</summary>
    [Field(FieldStyle.Unstored)] public TimeSpan RecursorTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Write all names without compression.</summary>
    [Field(8)] public bool DisableCompression { get; init; }

    /// <summary>Maximum number of answers over UDP without EDNS; at most 8.</summary>
    [Field(9)] public int UdpAnswerLimit { get; init; } = 3;

    /// <summary>Maximum number of addresses per service answer, except for SRV; 0 means no limit.</summary>
    [Field(10)] public int ARecordLimit { get; init; }

    /// <summary>Add the node's metadata as TXT records to node and SRV answers.</summary>
    [Field(11)] public bool EnableAdditionalNodeMetaTxt { get; init; } = true;

    /// <summary>Values of the SOA record.</summary>
    [Field(12)] public SoaOptions Soa { get; init; } = new();
}

/// <summary>Values of the SOA record, in seconds.</summary>
public sealed record SoaOptions
{
    /// <summary>Refresh interval.</summary>
    [Field(1)] public uint RefreshS { get; init; } = 3600;

    /// <summary>Retry interval.</summary>
    [Field(2)] public uint RetryS { get; init; } = 600;

    /// <summary>Expiry.</summary>
    [Field(3)] public uint ExpireS { get; init; } = 86_400;

    /// <summary>TTL of negative answers and of the SOA record itself.</summary>
    [Field(4)] public uint MinTtlS { get; init; }
}
