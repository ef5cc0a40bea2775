using Praetor.Api.Proxy;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The time-outs of a call, from the plans of one proxy at each end (mesh 14). Pure.</summary>
internal static class CallTimeouts
{
    /// <summary>Writes them as a member of an explanation. The list is empty without a way.</summary>
    public static void WriteMember(GoJsonWriter json, CallWay? way)
    {
        json.Name("Timeouts"u8);
        json.BeginArray();
        if (way is not null)
        {
            Write(json, way.Caller, way.Start);
            Write(json, way.End, way.End is null ? null : PlanWay.To(way.End, PlanWay.Short(way.EndCluster)));
        }

        json.EndArray();
    }

    private static void Write(GoJsonWriter json, ProxyPlan? plan, PlanWay? way)
    {
        if (plan is null || way is null)
            return;
        Add("connect", Of(ProxyLimits.Of(way.Cluster.ConnectTimeoutNs, ProxyLimits.Connect)));
        if (way.Route is not { } route)
        {
            // A server does not know the settings of the proxy's agent.
            Add("idle, unless connect.tcp_idle_timeout is set there", Of(ProxyLimits.IdleConnection));
            return;
        }

        RouteTimeout request = route.RequestLimit(plan.Kind);
        Add(request.IsDefault ? "head of the response" : "whole response", request);
        Add("idle", route.IdleLimit(plan.Kind));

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
