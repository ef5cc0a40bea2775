namespace Praetor.Core.State.Limits;

/// <summary>A limit on the number of objects of one sort (config 5.13).</summary>
/// <param name="Name">Its key in the block <c>limits.state</c>.</param>
/// <param name="Counted">What it counts, for the refusal.</param>
/// <param name="Default">Its value without a setting.</param>
public sealed record StateLimit(string Name, string Counted, long Default)
{
    internal static readonly StateLimit Nodes = new("nodes", "nodes", 1_000_000);
    internal static readonly StateLimit Instances = new("service_instances", "service instances", 5_000_000);
    internal static readonly StateLimit Checks = new("checks", "checks", 10_000_000);
    internal static readonly StateLimit Keys = new("keys", "keys", 100_000_000);
    internal static readonly StateLimit Sessions = new("sessions", "sessions", 5_000_000);
    internal static readonly StateLimit Queries = new("prepared_queries", "prepared queries", 1_000_000);
    internal static readonly StateLimit Tokens = new("tokens", "tokens", 5_000_000);
    internal static readonly StateLimit Policies = new("policies", "policies", 1_000_000);
    internal static readonly StateLimit Roles = new("roles", "roles", 1_000_000);
    internal static readonly StateLimit AuthMethods = new("auth_methods", "auth methods", 10_000);
    internal static readonly StateLimit BindingRules = new("binding_rules", "binding rules", 100_000);
    internal static readonly StateLimit ConfigEntries = new("config_entries", "config entries", 1_000_000);
    internal static readonly StateLimit Peerings = new("peerings", "peerings", 10_000);
    internal static readonly StateLimit Tags = new("tags_per_object", "tags in one instance or query", 50_000);
    internal static readonly StateLimit Meta = new("meta_per_object", "meta pairs and tagged addresses in one node or instance", 50_000);
    internal static readonly StateLimit Upstreams = new("upstreams_per_proxy", "upstreams in one proxy", 50_000);
    internal static readonly StateLimit Links = new("links_per_token", "policies, roles and identities in one token or role", 50_000);
    internal static readonly StateLimit Intentions = new("intentions_per_destination", "intentions to one destination", 100_000);
    internal static readonly StateLimit Routes = new("routes_per_gateway", "routes on one gateway", 20_000);

    /// <summary>All limits.</summary>
    public static IReadOnlyList<StateLimit> All { get; } =
    [
        Nodes, Instances, Checks, Keys, Sessions, Queries, Tokens, Policies, Roles, AuthMethods, BindingRules, ConfigEntries, Peerings,
        Tags, Meta, Upstreams, Links, Intentions, Routes,
    ];
}

/// <summary>The values of all limits on one server. Immutable.</summary>
public sealed class StateLimits
{
    /// <summary>Default of <see cref="MemoryPercent"/>.</summary>
    public const int DefaultMemoryPercent = 75;

    private readonly Dictionary<StateLimit, long> _values = new(ReferenceEqualityComparer.Instance);

    /// <summary>Reads the value of each limit; 0 means no limit.</summary>
    public StateLimits(Func<StateLimit, long> valueOf, int memoryPercent = DefaultMemoryPercent)
    {
        foreach (StateLimit limit in StateLimit.All)
            _values[limit] = valueOf(limit) is > 0 and var value ? value : long.MaxValue;
        MemoryPercent = memoryPercent;
        (Keys, Nodes) = (this[StateLimit.Keys], this[StateLimit.Nodes]);
        (Instances, Checks) = (this[StateLimit.Instances], this[StateLimit.Checks]);
        LeastOfInstance = Math.Min(this[StateLimit.Tags], Math.Min(this[StateLimit.Meta], this[StateLimit.Upstreams]));
    }

    /// <summary>The limits without any setting.</summary>
    public static StateLimits Default { get; } = new(static limit => limit.Default);

    /// <summary>Share of the memory limit above which writes that add state are refused; 0 if they never are.</summary>
    public int MemoryPercent { get; }

    // Frequent writes read these without a lookup.
    internal long Keys { get; }

    internal long Nodes { get; }

    internal long Instances { get; }

    internal long Checks { get; }

    internal long LeastOfInstance { get; }

    /// <summary>The highest allowed number.</summary>
    public long this[StateLimit limit] => _values[limit];
}
