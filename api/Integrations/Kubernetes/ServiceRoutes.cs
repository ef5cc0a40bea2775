using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans.Pods;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>An endpoint of a slice, with its pod if that has a sidecar.</summary>
internal sealed record MeshEndpoint(KubeSlice Slice, KubeEndpoint Endpoint, SyncedPod? Pod);

/// <summary>What one Service means for the mesh (kubernetes 6.4): its routes, and the tags of its pods. Pure.</summary>
internal sealed class ServiceRoutes
{
    private readonly KubeService _service;
    private readonly List<SyncedPod> _selected;
    private readonly List<MeshEndpoint> _endpoints;

    /// <param name="service">The Service.</param>
    /// <param name="selected">The pods with a sidecar that it selects. They count before a slice has them, to prepare callers.</param>
    /// <param name="endpoints">Those of its slices.</param>
    public ServiceRoutes(KubeService service, List<SyncedPod> selected, List<MeshEndpoint> endpoints)
    {
        _service = service;
        _selected = selected;
        _endpoints = endpoints;
        if (service.Type == "ExternalName")
            return;
        foreach (KubePort port in service.Ports.Where(static port => port.IsTcp))
        {
            foreach (string clusterIp in service.ClusterIps)
                AddFamily(port, clusterIp);
        }
    }

    public HashSet<string> Routes { get; } = [];

    /// <summary>By the key of a pod.</summary>
    public HashSet<(string Pod, string Tag)> Tags { get; } = [];

    /// <summary>As kube-proxy does: the ready ones, or else those that still serve while they end.</summary>
    private static IEnumerable<Target> Usable(IEnumerable<Target> targets) => targets.Any(static each => each.Endpoint?.IsReady == true)
        ? targets.Where(static each => each.Endpoint?.IsReady == true)
        : targets.Where(static each => each.Endpoint is { IsServing: true, IsTerminating: true });

    /// <summary>Adds the routes of a port at the addresses of one family.</summary>
    private void AddFamily(KubePort port, string clusterIp)
    {
        bool IsOfFamily(string address) => GoAddress.TryParse(address, out _) && Hosts.IsIPv6(address) == Hosts.IsIPv6(clusterIp);
        List<Target> targets = [.. TargetsOf(port, IsOfFamily)];
        string[] accounts = [.. targets.Select(static each => each.Pod?.Name).OfType<string>().Distinct()];
        if (accounts.Length == 0)
            return;
        string? servicePort = accounts.Length == 1 && targets.TrueForAll(static each => each.Port == each.Pod?.MainPort)
            ? $"{_service.Key}:{port.Port}"
            : null;
        if (servicePort is not null)
            AddTags(targets, servicePort);
        var reach = new Reach(targets, accounts, servicePort);
        AddPlace(RouteTexts.Place(clusterIp, port.Port), reach, _service.IsNodeLocal);
        foreach (string address in _service.ExternalIps.Concat(_service.VirtualIngress).Where(IsOfFamily))
            AddPlace(RouteTexts.ClaimedPlace(address, port.Port), reach, isNodeLocal: false);
        if (port.NodePort > 0 && clusterIp == _service.ClusterIp)
            AddPlace(RouteTexts.Place(RouteTexts.AnyNode, port.NodePort), reach, isNodeLocal: false);
    }

    private IEnumerable<Target> TargetsOf(KubePort port, Func<string, bool> isOfFamily)
    {
        foreach ((KubeSlice slice, KubeEndpoint endpoint, SyncedPod? pod) in _endpoints.Where(each => isOfFamily(each.Endpoint.Address)))
        {
            if (Array.Find(slice.Ports, each => each.IsTcp && each.Name == port.Name) is { Port: > 0 } behind)
                yield return new Target(pod, behind.Port, endpoint);
        }

        foreach (SyncedPod pod in _selected.Where(each => each.Source.Address.Length == 0 || isOfFamily(each.Source.Address)))
        {
            if (pod.Source.NumberOf(Texts.FirstOf(port.Target, $"{port.Port}")) is > 0 and int number)
                yield return new Target(pod, number, null);
        }
    }

    private void AddTags(List<Target> targets, string servicePort)
    {
        HashSet<SyncedPod> usable = [.. Usable(targets).Select(static each => each.Pod!)];
        foreach (Target target in targets)
            Tags.Add((target.Pod!.Source.Key, PodTags.Behind(servicePort, usable.Contains(target.Pod))));
    }

    private void AddPlace(string place, Reach reach, bool isNodeLocal)
    {
        Routes.UnionWith(reach.Accounts.Select(account => RouteTexts.Account(place, account)));
        if (reach.ServicePort is not null)
            Routes.Add(RouteTexts.ServicePort(place, reach.ServicePort));
        if (reach.ServicePort is not null && (_service.IsSticky || _service.HasPreference || isNodeLocal))
            Routes.Add(RouteTexts.Policy(place));
        // Kubernetes may choose only among pods that all take mutual TLS at that port.
        if (reach.Targets.TrueForAll(static each => each.Pod?.Source.Guards(each.Port) == true))
            return;
        if (_service.IsSticky)
            Routes.Add(RouteTexts.Sticky(place));
        foreach (IGrouping<string?, Target> node in reach.Targets.GroupBy(each => isNodeLocal ? each.Endpoint?.Node : ""))
        {
            if (!isNodeLocal || node.Key is [_, ..])
                Routes.UnionWith(Usable(node).Select(each => RouteTexts.Endpoint(place, each.Endpoint!.Address, each.Port, node.Key!)));
        }
    }

    /// <summary>A port to which the Service leads, or soon will: then it has no endpoint. The pod is null without a sidecar.</summary>
    private sealed record Target(SyncedPod? Pod, int Port, KubeEndpoint? Endpoint);

    private sealed record Reach(List<Target> Targets, string[] Accounts, string? ServicePort);
}
