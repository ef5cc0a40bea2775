using Praetor.Api.ProxyFeed;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The way of the largest part of some calls, through one proxy at each end (mesh 14). Immutable.</summary>
internal sealed class CallWay
{
    private readonly CallExplanation _explained;
    private readonly CallPart _part;
    private readonly GatewayEntry? _entry;

    private CallWay(CallExplanation explained, CallPart part, GatewayEntry? entry, StateRoot visible, PlanRequest plans)
    {
        (_explained, _part, _entry) = (explained, part, entry);
        if (explained.Proxy is { } caller)
            Caller = entry?.Plan ?? ProxyPlanner.Make(visible, plans with { Node = caller.Node, Id = caller.Id }).Layout;
        Cluster = CalledBy(Caller, PlanWay.Short(part.Cluster));
        // Other upstreams may lead to the same cluster, by other routes.
        List<PlanWay> ways = Caller is null ? [] : PlanWay.All(Caller).FindAll(way => PlanWay.NameOf(way.Cluster) == Cluster);
        List<PlanWay> own = ways.FindAll(way => entry is null
            ? way.Listener.Id.Split('?')[0].Equals(explained.Call.Destination, StringComparison.OrdinalIgnoreCase)
            : ReferenceEquals(way.Entrance, entry.Entrance) && ReferenceEquals(way.Route, entry.Route));
        ways = own.Count > 0 ? own : ways;
        Start = ways.Find(way => explained.Match is { } match && way.Route?.Match == match) ?? ways.LastOrDefault();
        if (part is { Service.Length: > 0, Instances: [var end, ..] })
        {
            End = ProxyPlanner.Make(visible, plans with { Node = end.Node, Id = end.Id }).Layout;
            EndCluster = end.Gateway.Length > 0 ? part.Cluster : MeshPorts.LocalApp;
        }
    }

    /// <summary>The plan of the caller's proxy; null if it has none.</summary>
    public ProxyPlan? Caller { get; }

    /// <summary>Where that proxy sends the calls.</summary>
    public string Cluster { get; }

    /// <summary>The way through that proxy; null if it has none.</summary>
    public PlanWay? Start { get; }

    /// <summary>The plan of the called sidecar or terminating gateway; null if there is none.</summary>
    public ProxyPlan? End { get; }

    /// <summary>Where that proxy sends the calls.</summary>
    public string EndCluster { get; } = "";

    /// <summary>Returns null if the calls go nowhere.</summary>
    /// <param name="explained">The call.</param>
    /// <param name="entry">Where it enters a gateway. Optional.</param>
    /// <param name="visible">The state as the caller sees it.</param>
    /// <param name="plans">A request for a plan, without its proxy.</param>
    public static CallWay? Of(CallExplanation explained, GatewayEntry? entry, StateRoot visible, PlanRequest plans)
    {
        CallPart? part = null;
        foreach (CallPart each in explained.Parts)
            part = part is null || each.Percent > part.Percent ? each : part;
        return part is null ? null : new CallWay(explained, part, entry, visible, plans);
    }

    /// <summary>Writes where a probe is to begin, as a member of an explanation.</summary>
    public void WriteMember(GoJsonWriter json)
    {
        json.Name("Way"u8);
        json.BeginObject();
        json.Member("Node"u8, _explained.Proxy?.Node ?? "");
        json.Member("ID"u8, _explained.Proxy?.Id ?? "");
        json.Member("Cluster"u8, Cluster);
        if (_part.IsAllowed is { } isAllowed)
            json.Member("Allowed"u8, isAllowed);
        if (_part.Request is { Status: > 0 } refused)
            json.Member("Status"u8, refused.Status);
        if (Start is { } start)
        {
            json.Member("Listener"u8, start.Listener.Name);
            json.Member("Entrance"u8, start.Listener.Entrances.TakeWhile(each => !ReferenceEquals(each, start.Entrance)).Count());
        }

        json.MemberIfNotEmpty("Host"u8, _entry?.Host ?? "");
        json.MemberIfNotEmpty("Method"u8, _entry?.Method ?? "");
        json.MemberIfNotEmpty("Path"u8, _entry?.Path ?? "");
        json.EndObject();
    }

    /// <summary>Returns the cluster of a target's default port, or that of a named port if the proxy calls only such ports.</summary>
    private static string CalledBy(ProxyPlan? plan, string target)
    {
        List<string> called = plan is null ? [] : PlanWay.All(plan).ConvertAll(static way => PlanWay.NameOf(way.Cluster));
        return called.Contains(target) ? target : called.Find(each => MeshPorts.Split(each).Target == target) ?? target;
    }
}
