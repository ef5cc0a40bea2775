using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Fairness;

/// <summary>The figures of a <see cref="RouteUsage"/> at one moment.</summary>
internal sealed record TopRow(ClientAccount Client, RouteUsage Usage, double Rate, double Load, long Requests, long CostUs);

/// <summary>Shows which client asks what, and what it costs (http-core 1.8). Thread-safe.</summary>
internal sealed class TopEndpoint(ClientTable clients)
{
    private const int DefaultRows = 20;
    private const int MaxRows = 1000;

    private static readonly string[] s_lanes = ["ordinary", "blocking", "urgent", "lease"];

    /// <summary>Maps one route that this agent answers, and one that a server answers.</summary>
    public void Map(RouteTable ofAgent, RouteTable ofState)
    {
        // GET /v1/agent/top: Lists the clients and routes that cost this agent the most.
        ofAgent.Map("GET", "/v1/agent/top", AnswerAsync, RouteRules.Agent.Needing(AclResource.Operator, AclLevel.Read).Urgent());
        // GET /v1/operator/top: Lists the clients and routes that cost a server the most.
        ofState.Map("GET", "/v1/operator/top", AnswerAsync, RouteRules.Cluster.Needing(AclResource.Operator, AclLevel.Read).Urgent());
    }

    private ValueTask AnswerAsync(ApiRequest request)
    {
        int limit = DefaultRows;
        if (request.Query.TryGet("limit", out string? text) && !(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit) && limit is > 0 and <= MaxRows))
            return request.RespondErrorAsync(400, $"limit must be a number from 1 to {MaxRows}");
        List<TopRow> rows = clients.Rows();
        rows.Sort(static (one, other) => one.Load != other.Load ? other.Load.CompareTo(one.Load) : other.CostUs.CompareTo(one.CostUs));
        GoJsonWriter json = request.BeginJson();
        json.BeginObject();
        json.Member("Node"u8, request.Options.NodeName);
        json.Member("Datacenter"u8, request.Options.Datacenter);
        json.Member("Fairness"u8, clients.IsEnforcing);
        json.Name("Rows"u8);
        json.List(rows.Take(limit), Write);
        if (request.Services.Views?.Figures is { } views)
        {
            json.Name("Views"u8);
            json.BeginObject();
            json.Member("Count"u8, views.Count);
            json.Member("Bytes"u8, views.Bytes);
            json.Member("Hits"u8, views.Hits);
            json.Member("Resets"u8, views.Resets);
            json.Member("LagMilliseconds"u8, views.LagMs);
            json.EndObject();
        }

        json.EndObject();
        return request.RespondJsonAsync();
    }

    private static void Write(GoJsonWriter json, TopRow row)
    {
        json.BeginObject();
        json.Member("Address"u8, row.Client.Address);
        json.Member("Agent"u8, row.Client.Agent);
        json.Member("AccessorID"u8, row.Client.Accessor);
        json.Member("Route"u8, row.Usage.Route);
        json.Member("Lane"u8, s_lanes[(int)row.Usage.Lane]);
        json.Member("RequestsPerSecond"u8, Math.Round(row.Rate));
        json.Member("CPUPercent"u8, Math.Round(row.Load * 100, 1));
        json.Member("Requests"u8, row.Requests);
        json.Member("CPUMilliseconds"u8, row.CostUs / 1000);
        json.Member("Refused"u8, row.Usage.Refused);
        json.Member("Slowed"u8, row.Client.Throttle is not null);
        json.EndObject();
    }
}
