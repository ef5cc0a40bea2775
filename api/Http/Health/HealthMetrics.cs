using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.State;
using Praetor.Core.State.Catalog.Selecting;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Health;

/// <summary>health/metrics: the instances of each service by status, in Prometheus' text form (http-agent 6.2). No state.</summary>
internal static class HealthMetrics
{
    private static ReadOnlySpan<byte> Head => """
        # HELP consul_service_instances The instances of a service that have a status.
        # TYPE consul_service_instances gauge

        """u8;

    /// <summary>Answers a scrape.</summary>
    public static async ValueTask AnswerAsync(ApiRequest request)
    {
        if (request.Query.HasValue("filter") || request.Query.HasValue("peer"))
        {
            var refusal = new Refusal(400, "health/metrics counts all local services, and takes no filter or peer");
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        QueryOptions options = request.ReadOptions;
        if (BlockingQueryRunner.IsTooStale(request, options))
            options = options with { Consistency = ReadConsistency.Default };
        StateRoot root = await request.ConfirmedAfter(request.State.ReadAsync(options.Consistency, request.Aborted)).ConfigureAwait(false);
        request.SetMetadata(root.ClientIndex, options, effectiveConsistency: true);
        await request.Services.Budgets.Scans.RunAsync(request, () => CountAndSendAsync(request, root)).ConfigureAwait(false);
    }

    private static async ValueTask CountAndSendAsync(ApiRequest request, StateRoot root)
    {
        using var body = new StreamedJson(request) { ContentType = ContentTypes.Prometheus };
        long countBytes = (long)ServiceHealth.Bytes * root.Catalog.ServiceNameCount;
        if (countBytes > UnreadAnswers.MinBytes)
            body.HoldRoom(countBytes);
        StateRoot visible = root.VisibleTo(request.Caller.Authorizer);
        IReadOnlyCollection<ServiceHealth> services = ServiceHealth.OfAll(visible.Catalog);
        if (visible.Viewer is { HasHidden: true })
            request.SetFilteredHeader();
        body.Piece.Append(Head);
        foreach (ServiceHealth service in services)
        {
            Write(body.Piece, service.Name, "passing"u8, service.Passing);
            Write(body.Piece, service.Name, "warning"u8, service.Warning);
            Write(body.Piece, service.Name, "critical"u8, service.Critical);
            Write(body.Piece, service.Name, "maintenance"u8, service.Maintenance);
            await body.FlushIfFullAsync().ConfigureAwait(false);
        }

        await body.EndAsync().ConfigureAwait(false);
    }

    private static void Write(PooledBuffer text, string service, ReadOnlySpan<byte> status, int count)
    {
        text.Append("consul_service_instances{service="u8).AppendLabel(service);
        text.Append(",status=\""u8).Append(status).Append("\"} "u8).Append(count).Append("\n"u8);
    }
}
