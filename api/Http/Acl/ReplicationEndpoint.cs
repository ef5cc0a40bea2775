using Praetor.Api.Http.Forwarding;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters.Replication;

namespace Praetor.Api.Http.Acl;

/// <summary>How well this datacenter copies access control from the primary: <c>/v1/acl/replication</c> (acl 5.1, datacenters 4.2). Only the leader knows. No state.</summary>
internal static class ReplicationEndpoint
{
    private static readonly DateTimeOffset s_never = DateTimeOffset.MinValue;

    public static ValueTask AnswerAsync(ApiRequest request)
    {
        if (request.Services.Replication.Count == 0)
            return request.RespondJsonAsync(static json => Write(json, [], ""));
        return RequestForwarder.AtLeaderAsync(request, static request => request.RespondJsonAsync(json => Write(json, request.Services.Replication, request.Options.PrimaryDatacenter)));
    }

    /// <summary>The fields that Consul has tell of all tables together: the oldest success and the newest failure. <c>Tables</c> has each.</summary>
    private static void Write(GoJsonWriter json, IReadOnlyList<ReplicationStatus> tables, string primary)
    {
        ReplicationStatus[] acl = [.. tables.Where(static table => table.Table != ReplicatedTable.ConfigEntries.Name)];
        ReplicationStatus? failed = null, oldest = null;
        foreach (ReplicationStatus table in acl)
        {
            if (table.LastError > (failed?.LastError ?? s_never))
                failed = table;
            if (oldest is null || (table.LastSuccess ?? s_never) < oldest.LastSuccess)
                oldest = table;
        }

        json.BeginObject();
        json.Member("Enabled"u8, primary.Length > 0);
        json.Member("Running"u8, primary.Length > 0);
        json.Member("SourceDatacenter"u8, primary);
        json.Member("ReplicationType"u8, primary.Length == 0 ? "" : Find(acl, ReplicatedTable.Tokens) is null ? "policies" : "tokens");
        json.Member("ReplicatedIndex"u8, Find(acl, ReplicatedTable.Policies)?.Index ?? 0);
        json.Member("ReplicatedRoleIndex"u8, Find(acl, ReplicatedTable.Roles)?.Index ?? 0);
        json.Member("ReplicatedTokenIndex"u8, Find(acl, ReplicatedTable.Tokens)?.Index ?? 0);
        Times(json, oldest?.LastSuccess, failed?.LastError, failed?.LastErrorMessage ?? "");
        if (tables.Count > 0)
        {
            json.Name("Tables"u8);
            json.ObjectList(tables, table =>
            {
                json.Member("Name"u8, table.Table);
                json.Member("Index"u8, table.Index);
                Times(json, table.LastSuccess, table.LastError, table.LastErrorMessage);
            });
        }

        json.EndObject();
    }

    private static ReplicationStatus? Find(ReplicationStatus[] tables, ReplicatedTable table) => Array.Find(tables, each => each.Table == table.Name);

    /// <summary>Writes the last success and failure into the open object.</summary>
    public static void Times(GoJsonWriter json, DateTimeOffset? success, DateTimeOffset? error, string message)
    {
        json.Member("LastSuccess"u8, TextOf(success));
        json.Member("LastError"u8, TextOf(error));
        json.Member("LastErrorMessage"u8, message);
    }

    private static string TextOf(DateTimeOffset? time) => GoTime.Format(new DateTimeOffset((time ?? s_never).UtcTicks / TimeSpan.TicksPerSecond * TimeSpan.TicksPerSecond, TimeSpan.Zero));
}
