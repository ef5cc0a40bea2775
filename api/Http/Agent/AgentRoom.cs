using Praetor.Api.Http.Agent.Connect;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Http.Agent;

/// <summary>
/// The agent that was asked, from its own memory: <c>/v1/agent/</c> (http-agent 2). No read waits for the catalog. Thread-safe.
/// </summary>
public static class AgentRoom
{
    /// <summary>Longest body read; a registration is at most a few kilobytes.</summary>
    private const int MaxBodyBytes = 8 * 1024 * 1024;

    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes, AgentDependencies parts)
    {
        LocalAgent agent = parts.Agent;
        // Rights that depend on a service, check or node of the request are the handler's affair.
        RouteRules any = RouteRules.Agent;
        RouteRules read = any.Needing(AclResource.Agent, AclLevel.Read);
        RouteRules write = any.Needing(AclResource.Agent, AclLevel.Write);
        var self = new SelfEndpoints(parts);
        routes.Map("GET", "/v1/agent/self", self.SelfAsync, read);
        routes.Map("GET", "/v1/agent/version", SelfEndpoints.VersionAsync, RouteRules.Public);
        var probes = new ProbeEndpoints(parts);
        routes.Map("GET", "/v1/agent/ready", probes.ReadyAsync, RouteRules.Public.Urgent());
        routes.Map("GET", "/v1/agent/live", probes.LiveAsync, RouteRules.Public.Urgent());
        routes.Map("GET", "/v1/agent/host", HostEndpoints.AnswerAsync, any.Needing(AclResource.Operator, AclLevel.Read));

        if (parts.Metrics is { } store)
        {
            var metrics = new MetricsEndpoints(store);
            routes.Map("GET", "/v1/agent/metrics", metrics.AnswerAsync, read);
            routes.Map("GET", "/v1/agent/metrics/stream", metrics.StreamAsync, read);
            routes.Map("GET", "/v1/internal/ui/metrics-history", metrics.AnswerHistoryAsync, read);
        }

        routes.Map("GET", "/v1/internal/ui/resolve", new ResolveEndpoint(parts.Dns).AnswerAsync, any with { HasDatacenter = true });

        if (parts.OpenMonitor is { } monitor)
            routes.Map("GET", "/v1/agent/monitor", new MonitorEndpoint(monitor).StreamAsync, read);

        var members = new MemberEndpoints(parts);
        routes.Map("GET", "/v1/agent/members", members.ListAsync, any);
        routes.Map("PUT", "/v1/agent/join/", members.JoinAsync, write);
        routes.Map("PUT", "/v1/agent/force-leave/", members.ForceLeaveAsync, any.Needing(AclResource.Operator, AclLevel.Write));

        var life = new LifecycleEndpoints(parts);
        routes.Map("PUT", "/v1/agent/leave", life.LeaveAsync, write);
        routes.Map("PUT", "/v1/agent/reload", life.ReloadAsync, write.Urgent());
        routes.Map("PUT", "/v1/agent/maintenance", life.MaintenanceAsync, any);

        routes.Map("PUT", "/v1/agent/token/", new TokenEndpoint(parts).SetAsync, write);

        var services = new ServiceEndpoints(agent, parts.Mesh);
        routes.Map("GET", "/v1/agent/services", services.ListAsync, any);
        routes.Map("GET", "/v1/agent/service/", services.GetAsync, any);
        routes.Map("PUT", "/v1/agent/service/register", services.RegisterAsync, any);
        routes.Map("PUT", "/v1/agent/service/deregister/", services.DeregisterAsync, any);
        routes.Map("PUT", "/v1/agent/service/maintenance/", services.MaintenanceAsync, any);

        var health = new ServiceHealthEndpoints(agent);
        routes.Map("GET", "/v1/agent/health/service/id/", health.ByIdAsync, any);
        routes.Map("GET", "/v1/agent/health/service/name/", health.ByNameAsync, any);

        var checks = new CheckEndpoints(agent);
        routes.Map("GET", "/v1/agent/checks", checks.ListAsync, any);
        routes.Map("GET", "/v1/internal/ui/local-checks", request => CheckTargets.AnswerAsync(request, agent), any);
        routes.Map("PUT", "/v1/agent/check/register", checks.RegisterAsync, any);
        routes.Map("PUT", "/v1/agent/check/deregister/", checks.DeregisterAsync, any);
        routes.Map("PUT", "/v1/agent/check/pass/", checks.PassAsync, any.Urgent());
        routes.Map("PUT", "/v1/agent/check/warn/", checks.WarnAsync, any.Urgent());
        routes.Map("PUT", "/v1/agent/check/fail/", checks.FailAsync, any.Urgent());
        routes.Map("PUT", "/v1/agent/check/update/", checks.UpdateAsync, any.Urgent());

        if (parts.Mesh is { } mesh)
            ConnectEndpoints.Map(routes, mesh);
    }

    /// <summary>Reads and decodes the body; null once the request was refused.</summary>
    internal static async ValueTask<T?> ReadBodyAsync<T>(ApiRequest request, Decoder<T> decode) where T : class
    {
        byte[]? body = await request.ReadBodyAsync(MaxBodyBytes).ConfigureAwait(false);
        Refusal refusal;
        try
        {
            if (body is not null)
                return decode(body);
            refusal = new Refusal(413, $"Request body too large, max allowed is {MaxBodyBytes} bytes");
        }
        catch (GoJsonException broken)
        {
            refusal = new Refusal(400, $"Request decode failed: {broken.Message}");
        }

        await request.RespondErrorAsync(refusal.Status, refusal.Text).ConfigureAwait(false);
        return null;
    }

    /// <summary>Reads <c>enable</c> and <c>reason</c> of a maintenance request.</summary>
    internal static bool TryReadMaintenance(ApiRequest request, out bool enable, out string reason, out Refusal refusal)
    {
        enable = false;
        refusal = default;
        reason = request.Query.Get("reason");
        if (!request.Query.TryGet("enable", out string? text))
            refusal = new Refusal(400, "Missing value for enable");
        else if (!GoStrconv.TryParseBool(text, out enable, out _))
            refusal = new Refusal(400, $"Invalid value for enable: {GoQuote.Quote(text)}");
        return refusal.Text is null;
    }

    /// <summary>The empty answer of a write, or its refusal.</summary>
    internal static ValueTask AnswerAsync(ApiRequest request, AgentRefusal? refusal) => refusal is null
        ? request.RespondEmptyAsync()
        : request.RespondErrorAsync(refusal.Kind == AgentRefusalKind.NotFound ? 404 : 500, refusal.Text);

    /// <summary>Decodes a body.</summary>
    internal delegate T Decoder<out T>(ReadOnlySpan<byte> body);
}
