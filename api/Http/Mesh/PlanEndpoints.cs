using System.Security.Cryptography;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Intentions;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Runtime.Server;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Mesh;

/// <summary>The plans of proxies, their live state, and why a service reaches another (mesh 14). Thread-safe.</summary>
/// <param name="otherwise">The decision about calls without a matching intention.</param>
/// <param name="domain">The DNS domain, without dots at its ends.</param>
public sealed class PlanEndpoints(IntentionDecision otherwise, string domain = "consul")
{
    private static readonly string[] s_proxyParameters = ["service", "listen", "service-addr", "upstreams", "pod"];

    private readonly RecentPlans _recent = new();

    internal LiveProxyEndpoints Live { get; init; } = new(otherwise);

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // GET /v1/internal/mesh/plan/: Returns the plan that a proxy follows, in a form that is private to Praetor.
        routes.Map("GET", "/v1/internal/mesh/plan/", PathName.Required("Missing proxy ID", PlanAsync), RouteRules.State);
        // GET /v1/internal/mesh/explain: Explains whether a call from one service reaches another, and why.
        routes.Map("GET", "/v1/internal/mesh/explain", ExplainAtLeaderAsync, RouteRules.State);
        Live.Map(routes);
    }

    /// <summary>Only the leader has the reports of proxies. Without one, a stale read still gets what the state says.</summary>
    private ValueTask ExplainAtLeaderAsync(ApiRequest request) =>
        request.ReadOptions.Consistency == ReadConsistency.Stale && request.Services.Runtime.LeaderId is null
            ? ExplainAsync(request)
            : RequestForwarder.AtLeaderAsync(request, ExplainAsync);

    private ValueTask PlanAsync(ApiRequest request)
    {
        string node = request.Query.Get("node");
        node = node.Length > 0 ? node : request.AgentNode;
        var plan = new PlanRequest(node, request.Tail, request.Options.Datacenter, otherwise.IsAllowed, domain)
        {
            IsForEnvoy = request.Query.TryGet("envoy", out _),
            IsForPod = request.Query.HasValue("pod"),
        };
        if (request.Query.Get("service") is { Length: > 0 } service)
        {
            request.Require(new AclRight(AclResource.Service, AclLevel.Write, service));
            try
            {
                string[] upstreams = request.Query.Get("upstreams").Split(',', StringSplitOptions.RemoveEmptyEntries);
                plan = plan with { Unregistered = UnregisteredProxy.Parse(plan.Id, service, request.Query.Get("listen"), request.Query.Get("service-addr"), upstreams) with { Node = plan.Node } };
            }
            catch (FormatException wrong)
            {
                return request.RespondErrorAsync(400, wrong.Message);
            }
        }

        return new ProxyPlanQuery(plan, request.Caller.Authorizer) { Subscription = SubscriptionOf(request, plan) }.AnswerAsync(request);
    }

    private PlanSubscription? SubscriptionOf(ApiRequest request, PlanRequest plan)
    {
        if (!request.Query.TryGet("since", out string? since))
            return null;
        string[] names = [plan.Datacenter, plan.Node, plan.Id, $"{plan.IsForEnvoy}", .. s_proxyParameters.Select(request.Query.Get)];
        byte[] proxy = SHA256.HashData(CompactJson.BytesOf(json => json.StringList(names)));
        return new PlanSubscription(Convert.ToHexString(proxy), since, _recent, request.Services.Time);
    }

    /// <summary>Reads <c>peer:east/web</c>, or the name of a local service, for which the caller needs the right.</summary>
    private static IntentionName ServiceOf(ApiRequest request, string text)
    {
        if (IntentionName.TryParse("", text, out IntentionName? name, out _, canHavePeer: true) && name.Peer.Length > 0)
            return name;
        request.Require(new AclRight(AclResource.Service, AclLevel.Read, text));
        return new IntentionName(text, "", "", "");
    }

    private ValueTask ExplainAsync(ApiRequest request)
    {
        string source = request.Query.Get("source"), destination = request.Query.Get("destination"), path = request.Query.Get("path"), method = request.Query.Get("method");
        if (source.Length == 0 || destination.Length == 0)
            return request.RespondErrorAsync(400, "Missing source or destination");
        IntentionName from = ServiceOf(request, source), to = ServiceOf(request, destination);
        if (from.Peer.Length > 0 && to.Peer.Length > 0)
            return request.RespondErrorAsync(400, "Source or destination must belong to this cluster");
        if (ExampleHead.HeadersOf(request.Query.All("header")) is not { } headers)
            return request.RespondErrorAsync(400, ExampleHead.Form);
        var call = new CallQuestion(from.Name, to.Name, path.StartsWith('/') ? path : "/" + path, method.Length > 0 ? method.ToUpperInvariant() : "GET", request.Options.Datacenter, otherwise)
        {
            SourcePeer = from.Peer,
            DestinationPeer = to.Peer,
            Node = request.Query.Has("local") ? request.AgentNode : "",
        };
        return ExplainAsync(request, call, headers);
    }

    private async ValueTask ExplainAsync(ApiRequest request, CallQuestion call, Header[] headers)
    {
        StateRoot visible = (await request.ReadStateAsync().ConfigureAwait(false)).VisibleTo(request.Caller.Authorizer);
        var plans = new PlanRequest("", "", call.Datacenter, otherwise.IsAllowed, domain);
        // The command also sends its default path and method.
        bool isOpen = call is { Path: "/", Method: "GET" } && !request.Query.Has("exact");
        // Others have written the regular expressions of routes and intentions.
        await request.Services.Budgets.Scans.RunAsync(request, () => request.RespondFilteredAsync(json =>
        {
            var example = new ExampleRequest(call, headers, visible, plans, FilterTime.Regexes) { IsOpen = isOpen };
            VisibleReports reports = Live.VisibleTo(request);
            Func<string, bool> isAlive = request.Services.Datacenters?.IsAlive ?? (static _ => true);
            var lost = new LostMembers(call.Source, reports, isAlive, request.Services.Time.GetUtcNow());
            CallQuestion asked = call with { Send = example.Send, HasEnvoy = reports.HasEnvoy, LossOf = lost.LossOf };
            CallExplanation explained = CallExplainer.Explain(visible, asked, FilterTime.Regexes);
            json.BeginObject();
            new CallVerdict(explained, example, reports).WriteMembers(json, visible.Viewer is { HasHidden: true });
            CallWay.WriteMembers(json, explained, example.Entry, visible, plans);
            json.EndObject();
        })).ConfigureAwait(false);
    }
}
