using Praetor.Api.Http.Agent.Connect;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Http.Agent;

/// <summary>
/// The agent that was asked, from its own memory: <c>/v1/agent/</c> (http-agent 2). No read waits for the catalog. Thread-safe.
/// </summary>
public static class AgentRoom
{
    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes, AgentDependencies parts)
    {
        LocalAgent agent = parts.Agent;
        // Rights that depend on a service, check or node of the request are the handler's affair.
        RouteRules any = RouteRules.Agent;
        RouteRules read = any.Needing(AclResource.Agent, AclLevel.Read);
        RouteRules write = any.Needing(AclResource.Agent, AclLevel.Write);
        var self = new SelfEndpoints(parts);
        // GET /v1/agent/self: Returns the configuration, membership and statistics of this agent.
        routes.Map("GET", "/v1/agent/self", self.SelfAsync, read);
        // GET /v1/agent/version: Returns the build of this agent, and the version of Consul whose API it serves.
        routes.Map("GET", "/v1/agent/version", SelfEndpoints.VersionAsync, RouteRules.Public);
        var probes = new ProbeEndpoints(parts);
        // GET /v1/agent/ready: Answers 200 if this agent is ready for requests, and otherwise 503 with the reason.
        routes.Map("GET", "/v1/agent/ready", probes.ReadyAsync, RouteRules.Public.Urgent());
        // GET /v1/agent/live: Answers 200 until this agent stops.
        routes.Map("GET", "/v1/agent/live", probes.LiveAsync, RouteRules.Public.Urgent());
        // GET /v1/agent/host: Describes the memory, processors, system and disk of this agent's machine.
        routes.Map("GET", "/v1/agent/host", HostEndpoints.AnswerAsync, any.Needing(AclResource.Operator, AclLevel.Read));

        if (parts.Metrics is { } store)
        {
            var metrics = new MetricsEndpoints(store);
            // GET /v1/agent/metrics: Returns the metrics of this agent, as JSON or for Prometheus.
            routes.Map("GET", "/v1/agent/metrics", metrics.AnswerAsync, read);
            // GET /v1/agent/metrics/stream: Streams the metrics of each interval, one JSON object after the other.
            routes.Map("GET", "/v1/agent/metrics/stream", metrics.StreamAsync, read);
            // GET /v1/internal/ui/metrics-history: Returns the last hour of the metrics that the web UI draws.
            routes.Map("GET", "/v1/internal/ui/metrics-history", metrics.AnswerHistoryAsync, read);
        }

        // GET /v1/internal/ui/resolve: Shows what this agent's DNS interface answers, and which instances it leaves out.
        routes.Map("GET", "/v1/internal/ui/resolve", new ResolveEndpoint(parts.Dns).AnswerAsync, any with { HasDatacenter = true });

        // GET /v1/agent/monitor: Streams the log of this agent.
        if (parts.OpenMonitor is { } monitor)
            routes.Map("GET", "/v1/agent/monitor", new MonitorEndpoint(monitor).StreamAsync, read);

        var members = new MemberEndpoints(parts);
        // GET /v1/agent/members: Lists the members of the gossip pool as this agent sees them.
        routes.Map("GET", "/v1/agent/members", members.ListAsync, any);
        // GET /v1/internal/members: Lists the members of the gossip pool of any datacenter.
        routes.Map("GET", "/v1/internal/members", members.ListAsync, any with { HasDatacenter = true });
        // PUT /v1/agent/join/: Joins the cluster of the agent at an address.
        routes.Map("PUT", "/v1/agent/join/", members.JoinAsync, write);
        // PUT /v1/agent/force-leave/: Marks a failed member as having left.
        routes.Map("PUT", "/v1/agent/force-leave/", members.ForceLeaveAsync, any.Needing(AclResource.Operator, AclLevel.Write));

        var life = new LifecycleEndpoints(parts);
        // PUT /v1/agent/leave: Makes this agent leave the cluster and stop.
        routes.Map("PUT", "/v1/agent/leave", life.LeaveAsync, write);
        // PUT /v1/agent/reload: Makes this agent read its configuration again.
        routes.Map("PUT", "/v1/agent/reload", life.ReloadAsync, write.Urgent());
        // PUT /v1/agent/maintenance: Turns the maintenance mode of this node on or off.
        routes.Map("PUT", "/v1/agent/maintenance", life.MaintenanceAsync, any);

        // PUT /v1/agent/token/: Sets one of the tokens that this agent uses itself.
        routes.Map("PUT", "/v1/agent/token/", new TokenEndpoint(parts).SetAsync, write);

        var services = new ServiceEndpoints(agent, parts.Mesh, parts.Memory);
        // GET /v1/agent/services: Lists the services that are registered with this agent.
        routes.Map("GET", "/v1/agent/services", services.ListAsync, any);
        // GET /v1/agent/service/: Reads a service of this agent; a proxy includes the settings of config entries.
        routes.Map("GET", "/v1/agent/service/", services.GetAsync, any);
        // PUT /v1/agent/service/register: Registers a service with this agent, with its checks and its sidecar.
        routes.Map("PUT", "/v1/agent/service/register", services.RegisterAsync, any);
        // PUT /v1/agent/service/deregister/: Removes a service and its checks from this agent.
        routes.Map("PUT", "/v1/agent/service/deregister/", services.DeregisterAsync, any);
        // PUT /v1/agent/service/maintenance/: Turns the maintenance mode of a service on or off.
        routes.Map("PUT", "/v1/agent/service/maintenance/", services.MaintenanceAsync, any);

        var health = new ServiceHealthEndpoints(agent);
        // GET /v1/agent/health/service/id/: Reports the health of a local instance: 200 passing, 429 warning, 503 critical.
        routes.Map("GET", "/v1/agent/health/service/id/", health.ByIdAsync, any);
        // GET /v1/agent/health/service/name/: Reports the health of a service's local instances; the worst decides the status.
        routes.Map("GET", "/v1/agent/health/service/name/", health.ByNameAsync, any);

        var checks = new CheckEndpoints(agent, parts.Memory);
        // GET /v1/agent/checks: Lists the checks that are registered with this agent.
        routes.Map("GET", "/v1/agent/checks", checks.ListAsync, any);
        // GET /v1/internal/ui/local-checks: Lists the checks of this agent with their targets and newest outputs.
        routes.Map("GET", "/v1/internal/ui/local-checks", request => CheckTargets.AnswerAsync(request, agent), any);
        // PUT /v1/agent/check/register: Registers a check with this agent.
        routes.Map("PUT", "/v1/agent/check/register", checks.RegisterAsync, any);
        // PUT /v1/agent/check/deregister/: Removes a check from this agent.
        routes.Map("PUT", "/v1/agent/check/deregister/", checks.DeregisterAsync, any);
        // PUT /v1/agent/check/pass/: Sets a TTL check to passing.
        routes.Map("PUT", "/v1/agent/check/pass/", checks.PassAsync, any.Urgent());
        // PUT /v1/agent/check/warn/: Sets a TTL check to warning.
        routes.Map("PUT", "/v1/agent/check/warn/", checks.WarnAsync, any.Urgent());
        // PUT /v1/agent/check/fail/: Sets a TTL check to critical.
        routes.Map("PUT", "/v1/agent/check/fail/", checks.FailAsync, any.Urgent());
        // PUT /v1/agent/check/update/: Sets the status and the output of a TTL check.
        routes.Map("PUT", "/v1/agent/check/update/", checks.UpdateAsync, any.Urgent());

        if (parts.Mesh is { } mesh)
            ConnectEndpoints.Map(routes, mesh);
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
}
