using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Forwarding;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters.Keys;

namespace Praetor.Api.Http.Operator;

/// <summary>How well keys are copied from other datacenters: <c>/v1/operator/kv-replication</c> (datacenters 11.1). Only the leader knows. No state.</summary>
internal static class KeyReplicationEndpoint
{
    public static ValueTask AnswerAsync(ApiRequest request) =>
        RequestForwarder.AtLeaderAsync(request, static request => request.RespondJsonAsync(json => Write(json, request.Services.KeyReplication?.Copies ?? [])));

    private static void Write(GoJsonWriter json, IReadOnlyList<KeyCopy> copies)
    {
        json.ObjectList(copies, copy =>
        {
            json.Member("SourceDatacenter"u8, copy.Rule.Source);
            json.Member("Prefix"u8, copy.Rule.Prefix);
            json.Member("DestinationPrefix"u8, copy.Rule.Destination);
            json.Member("Current"u8, copy.IsCurrent);
            json.Member("LagSeconds"u8, (long)copy.Lag.TotalSeconds);
            json.Member("ReplicatedIndex"u8, copy.Index);
            ReplicationEndpoint.Times(json, copy.Status.LastSuccess, copy.Status.LastError, copy.Status.LastErrorMessage);
        });
    }
}
