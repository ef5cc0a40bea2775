using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Gossip;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Operator;

/// <summary>What operators do to the servers: <c>/v1/operator/raft/</c> (http-core 10). Thread-safe.</summary>
/// <param name="lanMembers">Members of the LAN pool: who a server is by name.</param>
public sealed class OperatorEndpoints(Func<IReadOnlyList<Member>> lanMembers)
{
    private const string NeitherIdNorAddress = "Must specify either ?id with the server's ID or ?address with IP:port of peer to remove";
    private const string BothIdAndAddress = "Must specify only one of ?id or ?address";

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        RouteRules read = RouteRules.Cluster.Needing(AclResource.Operator, AclLevel.Read);
        RouteRules write = RouteRules.Cluster.Needing(AclResource.Operator, AclLevel.Write);
        // GET /v1/operator/raft/configuration: Lists the servers that take part in Raft.
        routes.Map("GET", "/v1/operator/raft/configuration", ConfigurationAsync, read);
        // DELETE /v1/operator/raft/peer: Removes a server from Raft, by its ID or by its address.
        routes.Map("DELETE", "/v1/operator/raft/peer", RemovePeerAsync, write);
        // POST /v1/operator/raft/transfer-leader: Hands the leadership to another server.
        routes.Map("POST", "/v1/operator/raft/transfer-leader", TransferLeaderAsync, write);
        // GET /v1/operator/usage: Counts the nodes, services and instances.
        routes.Map("GET", "/v1/operator/usage", UsageQuery.ReadAsync, read with { HasErrorMetadata = true, ReadsState = true });
        // GET /v1/operator/kv-replication: Shows how far keys are copied from other datacenters.
        routes.Map("GET", "/v1/operator/kv-replication", KeyReplicationEndpoint.AnswerAsync, read);
        // GET /v1/internal/rpc/methods: Lists the names of the calls that servers answer.
        routes.Map("GET", "/v1/internal/rpc/methods", MethodsAsync, read);
        new ComparisonEndpoints(lanMembers).Map(routes, read, write);
        FeatureGateEndpoints.Map(routes, read, write);
    }

    private static ValueTask MethodsAsync(ApiRequest request) =>
        request.RespondJsonAsync(static json => json.StringList([.. Enum.GetNames<ServerMethod>().Order(StringComparer.Ordinal)]));

    private async ValueTask ConfigurationAsync(ApiRequest request)
    {
        bool isStale = request.ReadOptions.Consistency == ReadConsistency.Stale;
        RaftConfiguration configuration = await request.Services.Runtime.ConfigurationAsync(isStale, request.Aborted).ConfigureAwait(false);
        Write(request.BeginJson(), configuration);
        await request.RespondJsonAsync().ConfigureAwait(false);
    }

    private async ValueTask RemovePeerAsync(ApiRequest request)
    {
        (string id, string address) = (request.Query.Get("id"), request.Query.Get("address"));
        if (id.Length > 0 == address.Length > 0)
        {
            await request.RespondErrorAsync(400, id.Length > 0 ? BothIdAndAddress : NeitherIdNorAddress).ConfigureAwait(false);
            return;
        }

        ServerRuntime runtime = request.Services.Runtime;
        if (address.Length > 0)
        {
            RaftConfiguration configuration = await runtime.ConfigurationAsync(isStale: false, request.Aborted).ConfigureAwait(false);
            id = configuration.Servers.FirstOrDefault(server => server.Server.Address == address)?.Server.Id ?? "";
        }

        string? reason = id.Length == 0
            ? $"address \"{address}\" was not found in the Raft configuration"
            : await runtime.RemoveServerAsync(id, request.Aborted).ConfigureAwait(false);
        if (reason is null)
            await request.RespondEmptyAsync().ConfigureAwait(false);
        else
            await request.RespondErrorAsync(500, reason).ConfigureAwait(false);
    }

    private static async ValueTask TransferLeaderAsync(ApiRequest request)
    {
        string? id = request.Query.HasValue("id") ? request.Query.Get("id") : null;
        if (await TransferAsync(request.Services.Runtime, id, request.Aborted).ConfigureAwait(false) is { } reason)
        {
            await request.RespondErrorAsync(500, reason).ConfigureAwait(false);
            return;
        }

        await request.RespondObjectAsync(static json => json.Member("Success"u8, true)).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns null or the refusal. The leader as target is refused before the first attempt. Raft itself accepts it, because an attempt
    /// that is repeated after a lost answer finds the target leading.
    /// </summary>
    private static async Task<string?> TransferAsync(ServerRuntime runtime, string? id, CancellationToken cancellation)
    {
        RaftConfiguration configuration = await runtime.ConfigurationAsync(isStale: false, cancellation).ConfigureAwait(false);
        return configuration.Servers.Any(server => server.IsLeader && server.Server.Id == id)
            ? "cannot transfer leadership to itself"
            : await runtime.TransferLeadershipAsync(id, cancellation).ConfigureAwait(false);
    }

    private void Write(GoJsonWriter json, RaftConfiguration configuration)
    {
        var members = new Dictionary<string, Member>(StringComparer.Ordinal);
        foreach (Member member in lanMembers())
            members[member.Tags.GetValueOrDefault("id", "")] = member;
        json.BeginObject();
        json.Name("Servers"u8);
        json.ObjectList(configuration.Servers, server =>
        {
            members.TryGetValue(server.Server.Id, out Member? member);
            json.Member("ID"u8, server.Server.Id);
            json.Member("Node"u8, member?.Name ?? "(unknown)");
            json.Member("Address"u8, server.Server.Address);
            json.Member("Leader"u8, server.IsLeader);
            json.Member("ProtocolVersion"u8, member?.Tags.GetValueOrDefault("raft_vsn") ?? "unknown");
            json.Member("Voter"u8, server.Server.IsVoter);
            json.Member("LastIndex"u8, server.LastIndex);
        });
        json.Member("Index"u8, configuration.Index);
        json.EndObject();
    }
}
