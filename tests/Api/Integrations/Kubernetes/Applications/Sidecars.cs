using System.Globalization;
using System.Net;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Pods;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>A connection that leaves a pod. It is plain without TLS.</summary>
internal sealed record Hop(Dial Dial, PlanClientTls? Tls);

/// <summary>One way that a call can take.</summary>
/// <param name="Hop">What leaves the caller's pod; null if its sidecar refuses.</param>
/// <param name="Landing">Where Kubernetes leads that; null for nowhere.</param>
/// <param name="Arrival">The program that gets the request; null if the call fails.</param>
internal sealed record Way(Hop? Hop, Place? Landing, Place? Arrival);

/// <summary>Follows calls through the redirection of pods and the plans of their sidecars, which it reads as api/Proxy does.</summary>
internal sealed class Sidecars(PlainCluster cluster, SyncedMesh mesh)
{
    private const int ProxyPort = 20000;

    /// <summary>So many draws in a row choose each endpoint of a Service.</summary>
    private const int Draws = 9;

    /// <summary>Returns all ways that a call can take.</summary>
    public List<Way> WaysOf(Call call)
    {
        List<Hop> hops = call.Caller.Redirects(call.Dial.Port) ? Outbound(call) : [new(call.Dial, null)];
        if (hops.Count == 0)
            return [new(null, null, null)];
        return [.. from hop in hops
                   from landing in cluster.Reach(call.Caller, hop.Dial)
                   select new Way(hop, landing, landing is { } at ? Arrival(call, hop, at) : null)];
    }

    private static PlanEntrance? EntranceOf(PlanListener listener, Dial destination, string? serverName) =>
        listener.Entrances.FirstOrDefault(each => each is { Pod: null, ServicePort: "" }
            && (each.DestinationPort == 0 || each.DestinationPort == destination.Port)
            && (each.Addresses.Count == 0 || each.Addresses.Contains(destination.Address))
            && (each.ServerNames.Count == 0 || each.ServerNames.Any(pattern => HostRoutes.Fits(serverName, pattern))));

    /// <summary>No drawn application has a route that matches or splits.</summary>
    private static PlanCluster ClusterOf(ProxyPlan plan, PlanEntrance entrance)
    {
        string name = entrance.Hosts is { } hosts ? hosts.Single().Routes.Single().Shares.Single().Cluster : entrance.Cluster;
        return plan.Clusters.Single(each => each.Name == name);
    }

    private static List<Hop> HopsOf(PlanCluster to, Dial original) => to.IsOriginalDestination
        ? [new(original, to.Tls)]
        : [.. to.Endpoints.Where(static each => each.IsHealthy)
            .Select(each => new Hop(new(each.Address, each.Address == to.OwnAddress ? ProxyPort : each.Port), to.Tls))];

    /// <summary>Returns null if routes say nothing of what was dialled.</summary>
    private static List<Hop>? ByRoutes(ProxyPlan plan, PlanListener listener, Dial dial)
    {
        if (listener.Entrances.FirstOrDefault(static each => each.Pod is not null) is not { } byRoutes)
            return null;
        var routes = new PodRoutes(plan.Clusters.Single(static each => each.Name == RouteTexts.Service).Endpoints, byRoutes.Pod!);
        var destination = new IPEndPoint(IPAddress.Parse(dial.Address), dial.Port);
        if (routes.Find(destination) is not { } place)
            return null;
        PlanEntrance? ofService = listener.Entrances.LastOrDefault(each => each.ServicePort == place.ServicePort);
        if (ofService is { ServicePort.Length: > 0 } && !(place.HasPolicy && ofService.YieldsToPolicy))
            return HopsOf(ClusterOf(plan, ofService), dial);
        PlanClientTls model = ClusterOf(plan, byRoutes).Tls!;
        PlanClientTls? TlsOf(PodHop hop) => hop.Accounts.Count > 0 ? hop.TlsFrom(model, plan) : null;
        return [.. Enumerable.Range(0, Draws).Select(draw => routes.Choose(destination, draw)).OfType<PodHop>()
            .DistinctBy(static hop => (hop.Target, hop.NamedPort))
            .Select(hop => new Hop(new($"{hop.Target.Address}", hop.Target.Port), TlsOf(hop)))];
    }

    private static bool Allows(PlanEntrance entrance, Call call)
    {
        if (entrance.Access is not { } access)
            return true;
        Intention? first = access.Intentions.FirstOrDefault(each => each.SourceName is "*" || each.SourceName == call.Caller.Identity);
        if (first?.Permissions is not { Count: > 0 } permissions)
            return first?.Allows ?? access.AllowsByDefault;
        return entrance.Hosts is not null
            && permissions.First(each => call.Path.StartsWith(each.Http!.PathPrefix, StringComparison.Ordinal)).Action == "allow";
    }

    /// <summary>Returns the program that takes a connection inside a pod.</summary>
    private static Place? ProgramAt(Pod pod, Dial dial) => pod.BindingOf(dial.Port) switch
    {
        Binding.All or Binding.Pod when dial.Address == pod.Address => new Place(pod, dial.Port),
        Binding.All or Binding.Loopback when dial.Address == "127.0.0.1" => new Place(pod, dial.Port),
        _ => null,
    };

    private List<Hop> Outbound(Call call)
    {
        ProxyPlan plan = mesh.Plans[call.Caller.Key].Plan!;
        PlanListener listener = plan.Listeners.Single(static each => each is { IsInbound: false, IsTransparent: true });
        return ByRoutes(plan, listener, call.Dial)
            ?? (EntranceOf(listener, call.Dial, null) is { } entrance ? HopsOf(ClusterOf(plan, entrance), call.Dial) : []);
    }

    private Place? Arrival(Call call, Hop hop, Place landing)
    {
        Pod pod = landing.Pod;
        // A connection to the pod's own address never leaves it, so no rule for incoming ones applies.
        bool isRedirected = pod.Guards(landing.Port) && hop.Dial.Address != call.Caller.Address;
        if (isRedirected || (pod.Sidecar != Sidecar.None && landing.Port == ProxyPort))
            return Inbound(call, hop.Tls, landing);
        return hop.Tls is null ? ProgramAt(pod, new(pod.Address, landing.Port)) : null;
    }

    private Place? Inbound(Call call, PlanClientTls? tls, Place landing)
    {
        Pod pod = landing.Pod;
        ProxyPlan plan = mesh.Plans[pod.Key].Plan!;
        PlanListener listener = plan.Listeners.Single(static each => each is { IsInbound: true, Port: ProxyPort });
        var destination = new Dial(pod.Address, listener.IsTransparent ? landing.Port : ProxyPort);
        if (EntranceOf(listener, destination, tls?.ServerName) is not { } entrance || (entrance.Tls is null) != (tls is null))
            return null;
        if (tls?.Identities.Contains(plan.Identity, StringComparer.OrdinalIgnoreCase) == false || !Allows(entrance, call))
            return null;
        if (entrance.TakesPortFromServerName)
            destination = destination with { Port = int.Parse(tls!.ServerName.Split('.')[0], CultureInfo.InvariantCulture) };
        PlanCluster local = ClusterOf(plan, entrance);
        return HopsOf(local, destination) is [var hop]
            ? ProgramAt(pod, hop.Dial) ?? ProgramAt(pod, hop.Dial with { Address = local.SecondAddress })
            : null;
    }
}
