using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh;

/// <summary>The live state of proxies (mesh 14). They report it to the leader, so that any agent can show it. Thread-safe.</summary>
internal sealed class LiveProxyEndpoints
{
    private const int MaxReportBytes = 256 * 1024;

    private readonly ProxyReports _reports = new();

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // Reports write no state, and must not use up the limit of real writes.
        routes.Map("PUT", LiveReports.Path, request => RequestForwarder.AtLeaderAsync(request, ReportAsync), RouteRules.State with { IsLimited = false });
        routes.Map("GET", "/v1/internal/mesh/live/", request => RequestForwarder.AtLeaderAsync(request, ListAsync), RouteRules.State);
    }

    private static ServiceRecord? Find(ApiRequest request, string node, string id) => request.Services.Runtime.Root.Catalog.FindService(node, id) is { Kind.Length: > 0 } proxy ? proxy : null;

    private async ValueTask ReportAsync(ApiRequest request)
    {
        string node = request.Query.Get("node") is { Length: > 0 } given ? given : request.AgentNode;
        if (ProxyRights.Known(Find(request, node, request.Tail), request.Caller.Authorizer) is not { } proxy)
        {
            request.Require(ProxyRights.Needed(null));
            await request.RespondStatusAsync(404).ConfigureAwait(false);
            return;
        }

        string service = ProxyRights.ServiceOf(proxy);
        request.Require(ProxyRights.Needed(service));
        if (await request.ReadBodyAsync(MaxReportBytes).ConfigureAwait(false) is not { } body || ObjectOf(body) is null)
            await request.RespondErrorAsync(400, $"a report is a JSON object of up to {MaxReportBytes} bytes").ConfigureAwait(false);
        else
            await request.RespondStatusAsync(_reports.TryPut(new ProxyReport(proxy.Node, proxy.Id, service, request.Caller.AccessorId, body, request.Services.Time.GetUtcNow())) ? 200 : 429).ConfigureAwait(false);
    }

    private ValueTask ListAsync(ApiRequest request)
    {
        request.Require(new AclRight(AclResource.Service, AclLevel.Read, request.Tail));
        Authorizer rights = request.Caller.Authorizer;
        IEnumerable<ProxyReport> reports = _reports.Of(request.Tail, request.Services.Time.GetUtcNow())
            .Where(report => rights.NodeRead(report.Node) && Find(request, report.Node, report.Id) is not null).OrderBy(static report => $"{report.Node} {report.Id}", StringComparer.Ordinal);
        return request.RespondJsonAsync(json =>
        {
            json.BeginArray();
            foreach (ProxyReport report in reports)
            {
                SortedList<string, object?> shown = ObjectOf(report.Json)!;
                (shown["Node"], shown["ID"], shown["ReportedAt"]) = (report.Node, report.Id, GoTime.Format(report.Arrived));
                // The proxy's token may read services that the caller may not.
                (shown.GetValueOrDefault("Upstreams") as List<object?>)?.RemoveAll(upstream =>
                    !((upstream as SortedList<string, object?>)?.GetValueOrDefault("Service") is string { Length: > 0 } called ? rights.ServiceRead(called) : rights.ServiceReadAll));
                if (shown.GetValueOrDefault("Problems") is List<object?> problems)
                    shown["Problems"] = problems.ConvertAll(each => each is string text ? ProxyRights.Shown(text, rights) : each);
                json.Any(shown);
            }

            json.EndArray();
        });
    }

    private static SortedList<string, object?>? ObjectOf(byte[] body)
    {
        try
        {
            return new GoJsonReader(body).ReadAny() as SortedList<string, object?>;
        }
        catch (GoJsonException)
        {
            return null;
        }
    }
}
