using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>Says how the endpoints of a cluster are found, so that they can be found again without a new plan. Immutable.</summary>
internal abstract record EndpointSource
{
    /// <summary>Its name as a topic. Agents only pass it back, but maybe to a server of another release, so forms never change.</summary>
    public string Name => this switch
    {
        ServiceEndpoints each => NameOf("mesh", each.Service, each.Subset?.OnlyPassing, each.Subset?.Filter),
        SidecarEndpoints each => NameOf("sidecars", each.Service, each.Subset.OnlyPassing, each.Subset.Filter),
        PlainEndpoints each => NameOf("plain", each.Service, each.Subset?.OnlyPassing, each.Subset?.Filter),
        GatewayEndpoints each => NameOf("terminating", each.Service),
        ImportedEndpoints each => NameOf("imported", each.Service, each.UsesLocalGateways, each.Peer),
        MeshGatewayEndpoints => NameOf("gateways", ""),
        _ => throw new NotSupportedException("the sets of a pod's sidecar are no topics"),
    };

    /// <summary>Reads a <see cref="Name"/>. Null if it is none, or names a local service that the caller may not read.</summary>
    public static EndpointSource? Named(string name, Authorizer rights)
    {
        if (name.Split('\0', 4) is not [string kind, string service, string flag, string rest])
            return null;
        ResolverSubset? subset = flag.Length + rest.Length == 0 ? null : ResolverSubset.Of(rest, flag.Length > 0);
        return kind switch
        {
            "gateways" => new MeshGatewayEndpoints(),
            "imported" when rest.Length > 0 => new ImportedEndpoints(service, rest, flag.Length > 0),
            _ when !rights.ServiceRead(service) => null,
            "mesh" => new ServiceEndpoints(service, subset),
            "sidecars" => new SidecarEndpoints(service, subset ?? new()),
            "plain" => new PlainEndpoints(service, subset),
            "terminating" => new GatewayEndpoints(service),
            _ => null,
        };
    }

    /// <summary>Returns the filter in a <see cref="Name"/>.</summary>
    public static string FilterIn(string name) => name.Split('\0', 4)[^1];

    public abstract EndpointSet Find(PlanReads state);

    private static string NameOf(string kind, string service, bool? flag = null, string? rest = null) =>
        $"{kind}\0{service}\0{(flag == true ? "1" : "")}\0{rest}";
}

/// <summary>The mesh endpoints of a service or subset, with the terminating gateways that lead to it.</summary>
internal sealed record ServiceEndpoints(string Service, ResolverSubset? Subset) : EndpointSource
{
    public override EndpointSet Find(PlanReads state) =>
        EndpointSet.Join([EndpointPlans.Of(state.Instances(Service, inMesh: true), Subset), new GatewayEndpoints(Service).Find(state)]);
}

/// <summary>The sidecars of a subset alone, for calls to a named port.</summary>
internal sealed record SidecarEndpoints(string Service, ResolverSubset Subset) : EndpointSource
{
    public override EndpointSet Find(PlanReads state) => EndpointPlans.Of(state.Instances(Service, inMesh: true), Subset);
}

/// <summary>The instances of a service or subset themselves.</summary>
internal sealed record PlainEndpoints(string Service, ResolverSubset? Subset) : EndpointSource
{
    public override EndpointSet Find(PlanReads state) => EndpointPlans.Of(state.Instances(Service, inMesh: false), Subset);
}

/// <summary>The terminating gateways that lead to a service.</summary>
internal sealed record GatewayEndpoints(string Service) : EndpointSource
{
    public override EndpointSet Find(PlanReads state)
    {
        if (state.Ask(new GatewaysRead(Service)) is not (Sequence<string> named, Sequence<string> toAll))
            return EndpointSet.Empty;
        IEnumerable<string> gateways = toAll.Items.Length > 0 && IsOutsideMesh(state) ? named.Items.Concat(toAll.Items) : named.Items;
        return EndpointSet.Join(gateways.Distinct(StringComparer.OrdinalIgnoreCase)
            .Select(gateway => EndpointPlans.OfGateways(state.Instances(gateway, inMesh: false))));
    }

    private bool IsOutsideMesh(PlanReads state) => state.Instances(Service, inMesh: false) is { } instances
        ? GatewayServices.IsOutsideMesh(instances)
        : state.Ask(new SingleEntryRead(ServiceDefaults.Description, Service)) is ServiceDefaults { Destination: not null };
}

/// <summary>The local mesh gateways.</summary>
internal sealed record MeshGatewayEndpoints : EndpointSource
{
    public override EndpointSet Find(PlanReads state) =>
        EndpointSet.Join(((Sequence<string>)state.Ask(ServiceNamesRead.MeshGateways)!).Items
            .Select(gateway => EndpointPlans.Of(state.Instances(gateway, inMesh: false), null)));
}

/// <summary>The mesh gateways of a peer that lead to one of its services, or the local ones in front of them.</summary>
internal sealed record ImportedEndpoints(string Service, string Peer, bool UsesLocalGateways) : EndpointSource
{
    public override EndpointSet Find(PlanReads state)
    {
        var view = (ServiceView?)state.Ask(new InstancesRead(Service, inMesh: true, Peer));
        EndpointSet remote = EndpointPlans.OfImports(view);
        // Healthy local gateways must not hide from a failover that the peer has none.
        return !UsesLocalGateways ? remote
            : remote.Any(static endpoint => endpoint.IsHealthy) ? new MeshGatewayEndpoints().Find(state)
            : EndpointSet.Empty;
    }
}
