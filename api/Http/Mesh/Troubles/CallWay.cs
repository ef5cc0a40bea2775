using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The way of the largest part of some calls, through one proxy at each end (mesh 14). Pure.</summary>
internal static class CallWay
{
    /// <summary>Writes its time-outs, and where a probe is to begin.</summary>
    /// <param name="json">Gets the members.</param>
    /// <param name="explained">The call.</param>
    /// <param name="entry">Where it enters a gateway. Optional.</param>
    /// <param name="visible">The state as the caller sees it.</param>
    /// <param name="plans">A request for a plan, without its proxy.</param>
    public static void WriteMembers(GoJsonWriter json, CallExplanation explained, GatewayEntry? entry, StateRoot visible, PlanRequest plans)
    {
        ProxyPlan? PlanOf(string node, string id) => ProxyPlanner.Make(visible, plans with { Node = node, Id = id }).Layout;
        (CallPart? part, ServiceRecord? proxy) = (explained.Parts.MaxBy(static each => each.Percent), explained.Proxy);
        ProxyPlan? caller = part is null || proxy is null ? null : entry?.Plan ?? PlanOf(proxy.Node, proxy.Id);
        PlanWay? start = caller is null ? null : StartIn(caller, PlanWay.Short(part!.Cluster), explained, entry);
        json.Name("Timeouts"u8);
        json.BeginArray();
        WriteTimeouts(json, caller, start);
        if (part is { Service.Length: > 0, Instances: [var end, ..] } && PlanOf(end.Node, end.Id) is { } called)
            WriteTimeouts(json, called, PlanWay.To(called, end.Gateway.Length > 0 ? PlanWay.Short(part.Cluster) : MeshPorts.LocalApp));
        json.EndArray();
        if (part is null)
            return;
        json.Name("Way"u8);
        json.BeginObject();
        json.Member("Node"u8, proxy?.Node ?? "");
        json.Member("ID"u8, proxy?.Id ?? "");
        json.Member("Cluster"u8, start is null ? PlanWay.Short(part.Cluster) : PlanWay.NameOf(start.Cluster));
        if (part.IsAllowed is { } isAllowed)
            json.Member("Allowed"u8, isAllowed);
        json.MemberIfNotZero("Status"u8, part.Request?.Status ?? 0);
        if (start is not null)
        {
            json.Member("Listener"u8, start.Listener.Name);
            json.Member("Entrance"u8, start.Listener.Entrances.TakeWhile(each => !ReferenceEquals(each, start.Entrance)).Count());
        }

        // A scheduler gives its proxies a network of their own. The same port of the node is another program's.
        bool isScheduled = proxy?.Meta?.ContainsKey("external-source") == true
            || proxy?.Id.StartsWith("_nomad-task-", StringComparison.Ordinal) == true;
        if (proxy?.Node == explained.Call.Node && !isScheduled)
            json.Member("Address"u8, Texts.FirstOf(proxy.Address, visible.Catalog.FindNode(proxy.Node)?.Address));
        json.MemberIfNotEmpty("Host"u8, entry?.Host ?? "");
        json.MemberIfNotEmpty("Method"u8, entry?.Method ?? "");
        json.MemberIfNotEmpty("Path"u8, entry?.Path ?? "");
        json.EndObject();
    }

    /// <summary>Finds the way to a target's default port, or to a named port if the proxy calls only such ports.</summary>
    private static PlanWay? StartIn(ProxyPlan plan, string target, CallExplanation explained, GatewayEntry? entry)
    {
        ILookup<string, PlanWay> all = PlanWay.All(plan).ToLookup(static way => PlanWay.NameOf(way.Cluster));
        List<PlanWay> ways = [.. all.Contains(target) ? all[target]
            : all.FirstOrDefault(each => MeshPorts.Split(each.Key).Target == target) ?? Enumerable.Empty<PlanWay>()];
        // Other upstreams may lead to the same cluster, by other routes.
        List<PlanWay> own = ways.FindAll(way => entry is null
            ? way.Listener.Id.Split('?')[0].Equals(explained.Call.Destination, StringComparison.OrdinalIgnoreCase)
            : ReferenceEquals(way.Entrance, entry.Entrance) && ReferenceEquals(way.Route, entry.Route));
        ways = own.Count > 0 ? own : ways;
        return ways.Find(way => explained.Match is { } match && way.Route?.Match == match) ?? ways.LastOrDefault();
    }

    private static void WriteTimeouts(GoJsonWriter json, ProxyPlan? plan, PlanWay? way)
    {
        if (plan is null || way is null)
            return;
        Add("connect", Of(ProxyLimits.Of(way.Cluster.ConnectTimeoutNs, ProxyLimits.Connect)));
        if (way.Route is not { } route)
        {
            // A server does not know the settings of the proxy's agent.
            if (plan.IdleTimeoutNs == 0)
                Add("idle, unless connect.tcp_idle_timeout is set there", Of(ProxyLimits.IdleConnection));
            else
                Add("idle", new RouteTimeout(plan.IdleTimeoutNs, RouteTimeout.IdleOfProxy, IsDefault: false));
            return;
        }

        RouteTimeout request = route.RequestLimit(plan.Kind);
        Add(request.IsDefault ? "head of the response" : "whole response", request);
        Add("idle", route.IdleLimit(plan.Kind, plan.IdleTimeoutNs));

        static RouteTimeout Of(TimeSpan time) => new(time.Ticks * TimeSpan.NanosecondsPerTick, Setting: "", IsDefault: true);

        void Add(string name, RouteTimeout timeout)
        {
            json.BeginObject();
            json.Member("At"u8, plan.Service);
            json.Member("Name"u8, name);
            json.Member("Value"u8, timeout.Value);
            json.MemberIfNotEmpty("Setting"u8, timeout.Setting);
            json.EndObject();
        }
    }
}
