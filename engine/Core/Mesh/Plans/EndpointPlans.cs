using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Turns instances of the catalog into endpoints. Proxies with the same target share one list, which is made once for each change of the instances.</summary>
internal static class EndpointPlans
{
    private const int MaxWeight = 128;

    /// <summary>Returns the endpoints of all instances of a subset, the unhealthy ones included.</summary>
    /// <param name="view">The instances. Optional.</param>
    /// <param name="subset">The subset; null for all.</param>
    public static EndpointSet Of(ServiceView? view, ResolverSubset? subset) => Shared(
        view, $"endpoints {subset?.OnlyPassing} {subset?.Filter}", all => Select(all, subset), each => Of(each, subset));

    /// <summary>Returns the endpoints of the terminating gateways among instances. They lead to all subsets of a service, and select the instances themselves.</summary>
    public static EndpointSet OfGateways(ServiceView? view) =>
        Shared(view, "gateways", static all => all.Instances.Where(IsGateway));

    /// <summary>Returns the endpoints of a peer's service.</summary>
    public static EndpointSet OfImports(ServiceView? view) =>
        Shared(view, "imports", static all => all.Instances.Where(PeerService.IsOnNetwork));

    /// <summary>Returns the instances that lead to a subset.</summary>
    public static IEnumerable<ServiceInstance> Select(ServiceView view, ResolverSubset? subset, RegexUse? regexes = null)
    {
        // The entry was validated, so the filter compiles. If another release wrote it, no instance is better than a wrong one.
        Filter.TryCompile(subset?.Filter ?? "", CatalogSelectors.CheckServiceNode, out Filter<ServiceInstance>? filter, out _, regexes);
        return WithoutWorkers(view.Instances.Where(instance => IsGateway(instance) || filter?.Matches(instance) == true));
    }

    /// <summary>Returns a set that is kept with the instances.</summary>
    public static EndpointSet Shared(ServiceView? view, string key, Func<ServiceView, IEnumerable<ServiceInstance>> select,
        Converter<ServiceInstance, PlanEndpoint>? make = null)
    {
        // An endpoint with its address, and the names of its node and instance.
        const int EndpointBytes = 200;
        if (view is null)
            return EndpointSet.Empty;
        if (view.Derived.FindCounted<EndpointSet>(key) is { } kept)
            return kept;
        EndpointSet set = EndpointSet.Of(select(view), make ?? (static each => Of(each, null)));
        return view.Derived.KeepCounted(key, set, view.Budget, (long)EndpointBytes * set.Count);
    }

    /// <summary>Pods that no Service selects get the calls to their account only if it has no others (kubernetes 6.4).</summary>
    private static IEnumerable<ServiceInstance> WithoutWorkers(IEnumerable<ServiceInstance> instances)
    {
        List<ServiceInstance>? workers = [];
        foreach (ServiceInstance instance in instances)
        {
            if (PodTags.Has(instance.Service, PodTags.Worker))
            {
                workers?.Add(instance);
                continue;
            }

            workers = null;
            yield return instance;
        }

        foreach (ServiceInstance worker in workers ?? [])
            yield return worker;
    }

    private static bool IsGateway(ServiceInstance instance) => instance.Service.Kind == ServiceKinds.TerminatingGateway;

    /// <summary>Returns the endpoint of an instance.</summary>
    public static PlanEndpoint Of(ServiceInstance instance, ResolverSubset? subset)
    {
        ServiceRecord service = instance.Service;
        bool onlyPassing = subset?.OnlyPassing == true && !IsGateway(instance);
        int weight = instance.AllPassing ? service.Weights.Passing : service.Weights.Warning;
        string address = service.SocketPath.Length > 0 ? service.SocketPath : service.Address.Length > 0 ? service.Address : instance.Node.Address;
        return new PlanEndpoint(address, service.SocketPath.Length > 0 ? 0 : service.Port, (onlyPassing ? instance.AllPassing : instance.NotCritical) && weight > 0, Math.Clamp(weight, 1, MaxWeight));
    }
}
