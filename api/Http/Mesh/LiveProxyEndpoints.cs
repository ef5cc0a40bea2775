using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Mesh;

/// <summary>The live state of proxies (mesh 14). They report it to the leader, so that any agent can show it. Thread-safe.</summary>
/// <param name="otherwise">The decision about calls without a matching intention.</param>
internal sealed class LiveProxyEndpoints(IntentionDecision otherwise)
{
    private const int MaxReportBytes = 256 * 1024;

    private readonly ProxyReports _reports = new(ProxyReports.Lifetime);
    private readonly ProxyReports _envoys = new(EnvoyReportRules.Lifetime);
    private readonly ProxyLives _lives = new();

    /// <summary>Makes the short hash of a token that members show in their tags; empty for one that is no UUID.</summary>
    public Func<string, string> MarkOf { get; init; } = static _ => "";

    /// <summary>The pods that report without an entry. Only the leader has any.</summary>
    public CutOffPods CutOffPods { get; } = new();

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // Reports write no state, and must not use up the limit of real writes.
        RouteRules free = RouteRules.State with { IsLimited = false };
        // PUT /v1/internal/mesh/report/: Takes the report of a built-in proxy about its state.
        routes.Map("PUT", OwnReport.Path, request => RequestForwarder.AtLeaderAsync(request, at => ReportAsync(at, false)), free);
        // PUT /v1/internal/mesh/envoy/: Takes the report of an agent about an Envoy.
        routes.Map("PUT", OwnReport.EnvoyPath, request => RequestForwarder.AtLeaderAsync(request, at => ReportAsync(at, true)), free);
        // GET /v1/internal/mesh/live/: Lists the newest reports of the proxies of a service.
        routes.Map("GET", "/v1/internal/mesh/live/", request => RequestForwarder.AtLeaderAsync(request, ListAsync), RouteRules.State);
        // GET /v1/internal/mesh/troubles: Lists what is wrong in the mesh, the worst first.
        routes.Map("GET", "/v1/internal/mesh/troubles", request => RequestForwarder.AtLeaderAsync(request, TroublesAsync),
            RouteRules.State);
        // GET /v1/internal/mesh/pinned: Lists the Envoys whose bootstrap has a root of the mesh.
        routes.Map("GET", "/v1/internal/mesh/pinned", request => RequestForwarder.AtLeaderAsync(request, PinnedAsync), RouteRules.State);
        // GET /v1/internal/mesh/holders: Lists the running proxies, each with a short hash of its token.
        routes.Map("GET", "/v1/internal/mesh/holders", request => RequestForwarder.AtLeaderAsync(request, HoldersAsync), RouteRules.State);
        // GET /v1/internal/mesh/traffic/: Lists the rates of calls to a service and from it.
        routes.Map("GET", "/v1/internal/mesh/traffic/", request => RequestForwarder.AtLeaderAsync(request, TrafficAsync), RouteRules.State);
        // GET /v1/internal/mesh/calls: Lists the rates of all calls within the datacenter.
        routes.Map("GET", "/v1/internal/mesh/calls", request => RequestForwarder.AtLeaderAsync(request, at => CallsAsync(at, null)),
            RouteRules.State);
    }

    /// <summary>Returns the reports that the caller may see. Only the leader has any.</summary>
    public VisibleReports VisibleTo(ApiRequest request) => VisibleTo(
        request.Services.Runtime.Root, request.Services.Runtime.ReadyTerm, request.Caller.Authorizer, Moment.Of(request.Services.Time));

    /// <inheritdoc cref="VisibleTo(ApiRequest)"/>
    public VisibleReports VisibleTo(StateRoot root, long? term, Authorizer rights, Moment now) =>
        new(_reports.All(now).Concat(_envoys.All(now).Where(Counts(root, term, now))), _lives, root, rights, now) { Term = term };

    /// <summary>Selects reports about Envoys. Those of an earlier term may have been overtaken by reports to another leader.</summary>
    private Func<ProxyReport, bool> Counts(StateRoot root, long? term, Moment now) => envoy => Find(root, envoy.Node, envoy.Id) is not null
        && (envoy.Term == term || EnvoyReportRules.IsRecent(envoy, now))
        && (now - envoy.Arrived <= EnvoyReportRules.Afterlife || !(IsTakenOver(envoy, now) || HasFailed(root, envoy.Node)));

    private static bool HasFailed(StateRoot root, string node) =>
        root.Catalog.FindCheck(node, MemberReconciliation.SerfCheckId) is { Status: CheckStatus.Critical };

    private bool IsTakenOver(ProxyReport envoy, Moment now) =>
        _reports.Before(envoy) is { Facts.LacksPort: false } own && now - own.Arrived <= ProxyReports.Lifetime;

    private ValueTask TroublesAsync(ApiRequest request) => request.Services.Budgets.Scans.RunAsync(request, () =>
        request.RespondJsonAsync(new MeshTroubles(VisibleTo(request), request.Options.Datacenter, otherwise).Write));

    private ValueTask PinnedAsync(ApiRequest request)
    {
        request.Require(new AclRight(AclResource.Operator, AclLevel.Read));
        ServerRuntime server = request.Services.Runtime;
        return request.Services.Budgets.Scans.RunAsync(request, () => request.RespondJsonAsync(json =>
        {
            VisibleReports all = VisibleTo(server.Root, server.ReadyTerm, Authorizer.Everything, Moment.Of(request.Services.Time));
            new PinnedEnvoys(all).Write(json, request.Caller.Authorizer);
        }));
    }

    private ValueTask HoldersAsync(ApiRequest request)
    {
        request.Require(new AclRight(AclResource.Acl, AclLevel.Read));
        return request.Services.Budgets.Scans.RunAsync(request, () =>
            request.RespondJsonAsync(json => ProxyHolders.Write(json, VisibleTo(request), MarkOf)));
    }

    private ValueTask TrafficAsync(ApiRequest request)
    {
        if (request.Tail.Length == 0)
            return request.RespondErrorAsync(400, "Missing service name");
        request.Require(new AclRight(AclResource.Service, AclLevel.Read, request.Tail));
        return CallsAsync(request, request.Tail);
    }

    private ValueTask CallsAsync(ApiRequest request, string? service) => request.Services.Budgets.Scans.RunAsync(request, () =>
        request.RespondJsonAsync(
            json => new MeshTroubles(VisibleTo(request), request.Options.Datacenter, otherwise).WriteTraffic(json, service)));

    /// <summary>Keeps a report, or returns why not. A failure without a text is answered without a body.</summary>
    /// <param name="root">The whole state.</param>
    /// <param name="caller">The sender.</param>
    /// <param name="report">The report.</param>
    /// <param name="serverIds">Of the Raft servers, whose tokens may report that any proxy is refused.</param>
    /// <exception cref="PermissionDeniedException">The caller may neither act as the proxy, nor tell of its refusal.</exception>
    public DatacenterFailure? Take(StateRoot root, Caller caller, ProxyReport report, IEnumerable<string>? serverIds = null)
    {
        SortedList<string, object?>? content = report.Read();
        Authorizer rights = caller.Authorizer;
        bool IsAgentOf(string node) => ReportRights.IsOfAgent(root, rights, node, serverIds ?? []);
        if (content is null || RefusalReport.In(content) is null || !IsAgentOf(report.Node))
            return Keep(root, Admit(root, caller, report.Node, report.Id), report, content);
        // The catalog finds a node by any spelling, but a right is for one.
        ServiceRecord? proxy = Find(root, report.Node, report.Id) is { } found && IsAgentOf(found.Node) ? found : null;
        DatacenterFailure? failure = Keep(root, proxy, report, content);
        // The answer is the same for a hidden proxy and for a missing one.
        bool mayKnow = ProxyRights.Known(proxy, rights) is not null || (rights.ServiceReadAll && rights.NodeRead(report.Node));
        return mayKnow ? failure : null;
    }

    private DatacenterFailure? Keep(StateRoot root, ServiceRecord? proxy, ProxyReport report, SortedList<string, object?>? content)
    {
        if (proxy is null)
        {
            CutOffPods.Note(root.Acl.FindToken(report.Sender), report.Arrived);
            return new("", Rejection.NotFound);
        }

        if (content is null)
            return new($"a report is a JSON object of up to {MaxReportBytes} bytes", Rejection.Invalid);
        report = report with { Node = proxy.Node, Id = proxy.Id, Service = ProxyRights.ServiceOf(proxy), Kind = proxy.Kind };
        bool hasEnded = report.IsOfEnvoy && content.GetValueOrDefault("Connected") is not true;
        if (!hasEnded)
            NoteSender(root, proxy, report, content);
        _envoys.SweepIfDue(report.Arrived, Counts(root, report.Term, report.Arrived));
        if (!report.IsOfEnvoy)
            return _reports.TryPut(report) ? null : new("", Rejection.Busy);
        if (!EnvoyReportRules.Replaces(report, _envoys.Before(report))
            || (content.GetValueOrDefault("Repeated") is true && IsTakenOver(report, report.Arrived)))
        {
            return hasEnded ? new("", Rejection.Conflict) : null;
        }

        // The agent's own proxy has given way to this Envoy. If it returns, it reports again at once.
        if (!hasEnded && _reports.Before(report) is { Facts.IsInAgent: true } replaced)
            _reports.Drop(replaced);
        return _envoys.TryPut(report) ? null : new("", Rejection.Busy);
    }

    /// <summary>The token of a report about a refusal is the agent's, and says nothing about the proxy's.</summary>
    private void NoteSender(StateRoot root, ServiceRecord proxy, ProxyReport report, SortedList<string, object?> content)
    {
        bool isOfAgent = RefusalReport.In(content) is not null;
        if (isOfAgent && _lives.SenderOf(proxy) is not null)
            return;
        AclToken? token = isOfAgent ? null : root.Acl.FindToken(report.Sender);
        _lives.Note(root.Catalog, new ProxySender(proxy)
        {
            AccessorId = token?.AccessorId,
            Secret = token?.SecretId ?? "",
            IsInAgent = content.GetValueOrDefault("InAgent") is true,
            IsEnvoy = report.IsOfEnvoy,
            LogsIn = content.GetValueOrDefault("LogsIn") is true,
            Heard = report.Arrived,
            Term = report.Term,
        });
    }

    private static ServiceRecord? Find(StateRoot root, string node, string id) =>
        root.Catalog.FindService(node, id) is { Kind.Length: > 0 } proxy ? proxy : null;

    private static ServiceRecord? Admit(StateRoot root, Caller caller, string node, string id)
    {
        ServiceRecord? proxy = ProxyRights.Known(Find(root, node, id), caller.Authorizer);
        caller.RefuseIfMissing(caller.Authorizer.Missing(ProxyRights.Needed(proxy is null ? null : ProxyRights.ServiceOf(proxy))));
        return proxy;
    }

    private async ValueTask ReportAsync(ApiRequest request, bool isOfEnvoy)
    {
        string node = request.Query.Get("node") is { Length: > 0 } given ? given : request.AgentNode;
        ServerRuntime server = request.Services.Runtime;
        IEnumerable<string> serverIds = ReportRights.ServerIdsOf(server);
        // The body of a caller that could send no report at all is not read.
        if (!request.Caller.Authorizer.Allows(ProxyRights.Needed(null))
            && !ReportRights.IsOfAgent(server.Root, request.Caller.Authorizer, node, serverIds))
        {
            Admit(server.Root, request.Caller, node, request.Tail);
        }

        byte[] body = await request.Body.ReadAsync(MaxReportBytes).ConfigureAwait(false) ?? [];
        var report = new ProxyReport(node, request.Tail, "", request.Caller.AccessorId, body, Moment.Of(request.Services.Time));
        report = report with { IsOfEnvoy = isOfEnvoy, Term = server.ReadyTerm };
        DatacenterFailure? refusal = Take(server.Root, request.Caller, report, serverIds);
        if (refusal is { Text.Length: > 0 })
            await request.RespondErrorAsync(refusal.Status, refusal.Text).ConfigureAwait(false);
        else
            await request.RespondStatusAsync(refusal?.Status ?? 200).ConfigureAwait(false);
    }

    private ValueTask ListAsync(ApiRequest request)
    {
        request.Require(new AclRight(AclResource.Service, AclLevel.Read, request.Tail));
        Authorizer rights = request.Caller.Authorizer;
        var now = Moment.Of(request.Services.Time);
        Func<ProxyReport, bool> counts = Counts(request.Services.Runtime.Root, request.Services.Runtime.ReadyTerm, now);
        void Write(GoJsonWriter json, ProxyReports reports, Func<ProxyReport, SortedList<string, object?>> show)
        {
            foreach (ProxyReport report in reports.Of(request.Tail, now).Where(report => !report.IsOfEnvoy || counts(report))
                .Where(report => rights.NodeRead(report.Node) && Find(request.Services.Runtime.Root, report.Node, report.Id) is not null)
                .OrderBy(static report => $"{report.Node} {report.Id}", StringComparer.Ordinal))
            {
                SortedList<string, object?> shown = show(report);
                (shown["Node"], shown["ID"], shown["ReportedAt"]) = (report.Node, report.Id, GoTime.Format(report.Arrived.Wall));
                json.Any(shown);
            }
        }

        return request.RespondJsonAsync(json =>
        {
            json.BeginArray();
            Write(json, _reports, report => Shown(report, rights));
            Write(json, _envoys, report => new(StringComparer.Ordinal) { ["Envoy"] = EnvoyReportRules.Shown(report, rights, now) });
            json.EndArray();
        });
    }

    private static SortedList<string, object?> Shown(ProxyReport report, Authorizer rights)
    {
        SortedList<string, object?> shown = report.Read()!;
        shown.Remove(ProxyFacts.IntentionsMember);
        // The proxy's token may read services that the caller may not.
        (shown.GetValueOrDefault("Upstreams") as List<object?>)?.RemoveAll(upstream =>
            !((upstream as SortedList<string, object?>)?.GetValueOrDefault("Service") is string { Length: > 0 } called
                ? rights.ServiceRead(called)
                : rights.ServiceReadAll));
        ProblemJson.Show(shown, TextOf);
        if (shown.GetValueOrDefault("Certificates") is SortedList<string, object?> certificates)
        {
            foreach (string name in certificates.Keys.ToArray())
            {
                if (name.Split('/', 2) is ["leaf", string service] && !rights.ServiceRead(service))
                    certificates.Remove(name);
            }
        }

        return shown;

        string TextOf(ProxyProblem problem) => problem.Kind != ProblemKind.Calls
            && ProxyFault.OfProblem(problem, report, static _ => true).Called is { Length: > 0 } called && !rights.ServiceRead(called)
                ? "a problem concerns a service that this token may not read"
                : problem.ShownTo(rights);
    }
}
