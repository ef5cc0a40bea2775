using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Core.Comparison;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Runtime.Comparison;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Operator;

/// <summary>The comparison of the servers' states: <c>/v1/operator/state</c> (gossip-raft 11). Any server answers. Thread-safe.</summary>
/// <param name="lanMembers">Members of the LAN pool, for the names of the servers.</param>
internal sealed class ComparisonEndpoints(Func<IReadOnlyList<Member>> lanMembers)
{
    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        // GET /v1/operator/state: Compares the states of the servers, and shows the result of each.
        routes.Map("GET", "/v1/operator/state", ListAsync, read);
        // POST /v1/operator/state/heal: Begins to replace the state of a server by that of the majority.
        routes.Map("POST", "/v1/operator/state/heal", request => AskAsync(request, ComparisonRequest.Heal, "heal"), write);
        // POST /v1/operator/state/release: Lets a server that is set aside answer from its state again.
        routes.Map("POST", "/v1/operator/state/release", request => AskAsync(request, ComparisonRequest.Release, "release"), write);
    }

    private static string StatusOf(Likeness likeness) => likeness switch
    {
        Likeness.Equal => "equal",
        Likeness.Outvoted => "differs",
        Likeness.Undecided or Likeness.BetweenReleases => "undecided",
        _ => "not-compared",
    };

    private string NameOf(ServerMember server) => lanMembers().FirstOrDefault(member => member.Id == server.Id)?.Name ?? "(unknown)";

    private async ValueTask ListAsync(ApiRequest request)
    {
        Dictionary<string, ComparisonReport> reports =
            await request.Services.Comparison.CompareAllAsync(request.Aborted).ConfigureAwait(false);
        ConsensusStatus status = request.Services.Runtime.Status;
        await request.RespondObjectAsync(json =>
        {
            json.Name("Servers"u8);
            json.ObjectList(status.Servers, server => Write(json, server, reports.GetValueOrDefault(server.Id)));
            json.Member("Index"u8, status.AppliedIndex);
        }).ConfigureAwait(false);
    }

    private async ValueTask AskAsync(ApiRequest request, ComparisonRequest wanted, string verb)
    {
        string node = request.Query.Get("node");
        if (request.Services.Runtime.Status.Servers.FirstOrDefault(each => each.Id == node || NameOf(each) == node) is not { } server)
        {
            string problem = node.Length == 0 ? "Must specify ?node with a server's name or ID" : $"No server is {GoQuote.Quote(node)}";
            await request.RespondErrorAsync(400, problem).ConfigureAwait(false);
            return;
        }

        try
        {
            ComparisonReport report = await request.Services.Comparison.AskAsync(server.Id, wanted, request.Aborted).ConfigureAwait(false);
            await request.RespondObjectAsync(json => Write(json, server, report)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ServerErrorException or ServerCallException)
        {
            await request.RespondErrorAsync(failure is ServerErrorException ? 409 : 500,
                $"Cannot {verb} {NameOf(server)}: {failure.Message}").ConfigureAwait(false);
        }
    }

    private void Write(GoJsonWriter json, ServerMember server, ComparisonReport? report)
    {
        Standing standing = report?.Standing ?? Standing.None;
        json.Member("ID"u8, server.Id);
        json.Member("Node"u8, NameOf(server));
        json.Member("Answered"u8, report is not null);
        json.Member("Status"u8, StatusOf(standing.Verdict.Likeness));
        json.Member("Index"u8, standing.Verdict.Index);
        json.Name("Tables"u8);
        json.StringListOrEmpty(standing.Verdict.Tables);
        json.Member("SetAside"u8, standing.IsSetAside);
        json.Member("Healing"u8, standing.IsHealing);
        json.Member("HealError"u8, standing.HealError);
        json.Name("Archives"u8);
        json.StringListOrEmpty(standing.Archives);
    }
}
