using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>Clients that call through each listener of an Envoy, on new connections and on open ones.</summary>
internal sealed class ModelCalls(ModelProxy proxy)
{
    /// <summary>The clusters that Envoy has refused, and that have not worked since.</summary>
    private readonly HashSet<string> _refused = [];

    /// <summary>An open connection is closed after its next call. With gradual draining it may stay for the drain time.</summary>
    public bool DrainsAtOnce { get; set; }

    /// <summary>Some connections are idle, and call at any time until the drain ends: rule 20. Not those with inline routes.</summary>
    public bool HasIdleConnections { get; set; }

    public void NoteRefused(string cluster) => _refused.Add(cluster);

    /// <summary>Makes one call on each connection, and returns the calls that fail.</summary>
    public List<LostCall> Make()
    {
        _refused.RemoveWhere(cluster => ThroughCluster(cluster) is null);
        List<LostCall> lost = [];
        foreach (ModelParent listener in proxy.Active.Values)
        {
            if (listener.Resource.Type == XdsType.Listener && (LackOf(listener) ?? ThroughRoute(listener)) is { } call)
                lost.Add(call with { Words = $"{call.Words} at {listener.Resource.Name}" });
        }

        // An open HTTP connection keeps its inline routes, and follows others. A TCP session needs nothing more: rules 17 and 18.
        foreach (ModelParent old in proxy.Draining)
        {
            if (!old.Resource.IsHttp || !(old.HasConnections || (HasIdleConnections && old.Resource.Child.Length > 0)))
                continue;
            if (ThroughRoute(old) is { } call)
                lost.Add(call with { Words = $"{call.Words} on an open connection of {old.Resource.Name}" });
            old.HasConnections &= !DrainsAtOnce;
        }

        return lost;
    }

    private static LostCall? LackOf(ModelParent parent) =>
        Array.Find(parent.Children, child => child is { Type: XdsType.Secret, Value: null or { IsBad: true } }) is { } secret
            ? new($"missing secret {secret.Name}", secret.IsExcused)
            : null;

    private LostCall? ThroughRoute(ModelParent listener)
    {
        ModelChild? route = Array.Find(listener.Children, child => child.Type == XdsType.Route);
        if (route is { Value: null })
            return new($"missing route {route.Name}", route.IsExcused);
        LostCall? call = ThroughCluster((route?.Value ?? listener.Resource).Cluster);
        return call is not null && route is { IsExcused: true } ? call with { IsExcused = true } : call;
    }

    private LostCall? ThroughCluster(string name)
    {
        ModelParent? cluster = proxy.Active.GetValueOrDefault((XdsType.Cluster, name));
        LostCall? call = cluster switch
        {
            null => new($"missing cluster {name}", IsExcused: false),
            { Resource.Members.Length: > 0 } => ThroughCluster(ModelResource.Split(cluster.Resource.Members)[0]),
            { UsesEds: true, Endpoints: null } => new($"missing endpoints {name}", cluster.IsExcused),
            _ => LackOf(cluster),
        };
        if (cluster is not null)
            cluster.HasConnections |= call is null;
        return call is not null && _refused.Contains(name) ? call with { IsExcused = true } : call;
    }
}

/// <summary>A call that has failed.</summary>
/// <param name="Words">What it has lacked, and where.</param>
/// <param name="IsExcused">Envoy has refused what it lacks, or has awaited it from a stream that broke.</param>
internal sealed record LostCall(string Words, bool IsExcused);
