using Praetor.Core.Acl;
using Praetor.Core.Fairness;
using Praetor.Runtime.Datacenters.Replication;

namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// The checks of a request before its handler runs. Each route declares them where it is mapped. Immutable.
/// </summary>
public sealed record RouteRules
{
    /// <summary>Only the token is checked. The handler checks rights that depend on a name in the request.</summary>
    public static RouteRules None { get; } = new();

    /// <summary>Nothing is checked, not even whether the token is valid.</summary>
    public static RouteRules Public { get; } = new() { IsPublic = true };

    /// <summary>For answers from the agent's own memory.</summary>
    public static RouteRules Agent { get; } = new() { Scopes = ScopeRefusals.NamespaceAndPartition };

    /// <summary>For answers from the state of the datacenter.</summary>
    public static RouteRules State { get; } = new()
    {
        Scopes = ScopeRefusals.NamespaceAndPartition,
        HasReadParameters = true,
        HasDatacenter = true,
        IsLimited = true,
    };

    /// <summary>
    /// The same for reads that clients can repeat with <c>?index</c>: their errors have index headers, too (http-core 1.5). Other reads use <see cref="State"/>.
    /// </summary>
    public static RouteRules Read { get; } = State with { HasErrorMetadata = true };

    /// <summary>
    /// For answers about the cluster itself. They are never limited, because operators need them most when there are too many requests.
    /// </summary>
    public static RouteRules Cluster { get; } = State with { Scopes = ScopeRefusals.None, IsLimited = false };

    /// <summary>The token is not checked here. The handler may do it (acl 7).</summary>
    public bool IsPublic { get; init; }

    /// <summary>The enterprise parameters to refuse.</summary>
    public ScopeRefusals Scopes { get; init; }

    /// <summary>The common parameters of reads are checked and stored in <see cref="ApiRequest.ReadOptions"/> (http-core 3).</summary>
    public bool HasReadParameters { get; init; }

    /// <summary>The request may name a datacenter, which must be known (http-core 1.6).</summary>
    public bool HasDatacenter { get; init; }

    /// <summary>The primary datacenter answers, whatever datacenter the request names: it owns what is written (datacenters 4.1).</summary>
    public bool IsOfPrimary { get; init; }

    /// <summary>Runs in a secondary datacenter, before a request of <see cref="IsOfPrimary"/> is passed on. Optional.</summary>
    public Func<ApiRequest, ValueTask>? BeforePrimary { get; init; }

    /// <summary>The rows of all datacenters can be read at once, with <c>dc=*</c>. Each of them names its datacenter.</summary>
    public bool HasRowsOfAll { get; init; }

    /// <summary>The refusal of a request for another datacenter that comes from a client agent; null if it is passed on like any other.</summary>
    public Refusal? ElsewhereByClients { get; init; }

    /// <summary>Errors with status 500 have index and leader headers (http-core 1.5).</summary>
    public bool HasErrorMetadata { get; init; }

    /// <summary>The handler honours a fence. Other routes refuse one, because its sender relies on it (leases 2).</summary>
    public bool TakesFence { get; init; }

    /// <summary>
    /// Checks the key in the path, and returns why it is refused, or null. With false it only warns (http-core 5.5). It runs before the
    /// method is looked at, so all routes of a path must have the same.
    /// </summary>
    public Func<ApiRequest, bool, string?>? KeyCheck { get; init; }

    /// <summary>The answer to an unknown token, if it is not the usual 403 (acl 4).</summary>
    public Refusal? UnknownToken { get; init; }

    /// <summary>The request counts for <see cref="RequestLimits"/>.</summary>
    public bool IsLimited { get; init; }

    /// <summary>The route answers from the state although it is not limited.</summary>
    public bool ReadsState { get; init; }

    /// <summary>The right that the caller needs, if it does not depend on a name in the request (acl 7).</summary>
    public AclRight? Right { get; init; }

    /// <summary>The queue of the request while its client is slowed (http-core 1.8).</summary>
    public Lane Lane { get; init; }

    /// <summary>The route is public on this client agent, but the answering server refuses an unknown token.</summary>
    public bool IsCheckedByServer { get; init; }

    /// <summary>The parameter without which a request renews no lease. Optional.</summary>
    public string? LeaseParameter { get; init; }

    /// <summary>
    /// True for a request whose handler may begin on an event loop. It must leave the loop before long work (Connections/README.md). Null
    /// for a route that always runs on the thread pool.
    /// </summary>
    public Func<ApiRequest, bool>? IsQuick { get; init; }

    /// <summary>
    /// True for a request that does no harm if it runs twice, so that an agent may send it to a second server (gossip-raft 8). Its body
    /// has been read. Routes of GET and HEAD need not say so.
    /// </summary>
    public Func<ApiRequest, bool> MayRepeat { get; init; } = static request => request.Method is "GET" or "HEAD";

    /// <summary>The table of the primary datacenter that the route writes, if other datacenters keep a copy (datacenters 4.1).</summary>
    public ReplicatedTable? WrittenTable { get; init; }

    /// <summary>Returns the same rules for a route that changes no stored data, whatever its method.</summary>
    public RouteRules Repeatable() => this with { MayRepeat = static _ => true };

    /// <summary>Returns the same rules for a route whose every request may begin on an event loop.</summary>
    public RouteRules Quick() => this with { IsQuick = static _ => true };

    /// <summary>Returns the same rules for requests that do not wait behind a flood of their client.</summary>
    public RouteRules Urgent() => this with { Lane = Lane.Urgent };

    /// <summary>Returns the same rules for a write that may renew a lease.</summary>
    public RouteRules Leasing(string? parameter = null) => this with { Lane = Lane.Lease, LeaseParameter = parameter };

    /// <summary>Returns the rules of a client agent, which leaves all checks to the answering server.</summary>
    public RouteRules Forwarded() => Public with
    {
        Lane = Lane,
        LeaseParameter = LeaseParameter,
        IsLimited = IsLimited,
        IsCheckedByServer = !IsPublic,
        HasErrorMetadata = HasErrorMetadata,
        KeyCheck = KeyCheck,
        IsQuick = IsQuick,
        MayRepeat = MayRepeat,
    };

    /// <summary>Returns the same rules for a write of a table that the primary datacenter owns.</summary>
    public RouteRules Writing(ReplicatedTable table) => this with { IsOfPrimary = true, HasDatacenter = false, WrittenTable = table };

    /// <summary>Returns the same rules with a required right.</summary>
    public RouteRules Needing(AclResource resource, AclLevel access) => this with { Right = new AclRight(resource, access) };

    /// <summary>Applies the rules in the order that clients see. Returns false with the refusal.</summary>
    internal bool Admits(ApiRequest request, out Refusal refusal)
    {
        refusal = default;
        QueryOptions options = default;
        if ((HasReadParameters && !CommonParameters.TryRead(request, out options, out refusal)) || !CommonParameters.TryReadScopes(request, Scopes, out refusal))
            return false;
        request.ReadOptions = options;
        if (HasDatacenter && request.Query.Count > 0 && !request.TryReachDatacenter(CommonParameters.DatacenterOf(request.Query), out refusal))
            return false;
        if (request.Query.Count > 0 && !TakesFence && !IsPublic && CommonParameters.HasFence(request.Query))
        {
            refusal = new Refusal(400, "Only writes of keys and transactions can have a fence");
            return false;
        }

        if (Right is not { } right)
            return true;
        // Rights to agents apply to this agent.
        return request.May(right.Resource == AclResource.Agent ? right with { Name = request.Options.NodeName } : right, out refusal);
    }
}
