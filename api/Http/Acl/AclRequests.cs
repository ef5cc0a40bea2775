using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Acl;

/// <summary>Functions that all endpoints of access control use. Stateless.</summary>
internal static class AclRequests
{
    private const int UuidChars = 36;

    /// <summary>Returns the current access control tables.</summary>
    public static async ValueTask<AclTables> TablesAsync(ApiRequest request) =>
        (await request.Services.Runtime.ReadAsync(ReadConsistency.Default, request.Aborted).ConfigureAwait(false)).Acl;

    /// <summary>Returns the current tables for an answer that shows them. The caller is confirmed after a wait.</summary>
    public static async ValueTask<AclTables> ShownTablesAsync(ApiRequest request) =>
        (await request.ConfirmedAfter(request.State.ReadAsync(ReadConsistency.Default, request.Aborted)).ConfigureAwait(false)).Acl;

    /// <summary>Returns what policies allow here.</summary>
    public static Authorizer RightsOf(ApiRequest request, IEnumerable<AclPolicyRecord> policies) =>
        AclPolicyRecord.RightsOf(policies, request.Options.Datacenter, request.Options.DefaultAclPolicy == "allow");

    /// <summary>Executes a write and answers with the stored record.</summary>
    public static async ValueTask SetAsync<T>(ApiRequest request, CommandBuffer command, Action<GoJsonWriter, T> write) where T : class, IAclRecord<T>
    {
        if (await request.ApplyWithCasAsync(command).ConfigureAwait(false) is { } result)
            await request.RespondJsonAsync(json => write(json, AclRecord.Read<T>(result))).ConfigureAwait(false);
    }

    /// <summary>Rules for deletions. An unknown token gets the same answer as an unknown object (acl 4).</summary>
    public static RouteRules Deleting(RouteRules write, string kind) => write with { UnknownToken = NothingToDelete(kind) };

    private static Refusal NothingToDelete(string kind) => new(404, $"Cannot find {kind} to delete");

    /// <summary>Deletes a record, or answers 404 if it does not exist.</summary>
    public static async ValueTask DeleteAsync(ApiRequest request, CommandBuffer command, string kind)
    {
        CommandResult result = await request.Services.Runtime.ProposeAsync(command, CancellationToken.None).ConfigureAwait(false);
        await AnswerDeleteAsync(request, result, kind).ConfigureAwait(false);
    }

    /// <summary>Answers with the result of a delete.</summary>
    public static async ValueTask AnswerDeleteAsync(ApiRequest request, CommandResult result, string kind)
    {
        if (result.Outcome == CommandOutcome.Refused)
            await request.RespondErrorAsync(500, result.Refusal!).ConfigureAwait(false);
        else if (result.Outcome == CommandOutcome.FencedOff)
            await request.RespondErrorAsync(409, result.Refusal!).ConfigureAwait(false);
        else if (result.IsApplied)
            await request.RespondTrueAsync().ConfigureAwait(false);
        else
            await request.RefuseAsync(NothingToDelete(kind)).ConfigureAwait(false);
    }

    /// <summary>Answers with a record, or 404 if it does not exist.</summary>
    public static ValueTask GetAsync<T>(ApiRequest request, string kind, Func<AclTables, AclTable<T>> table, Func<AclTables, T?> find, Action<GoJsonWriter, T, AclTables> write)
        where T : class, IAclRecord<T> =>
        new AclItemQuery<T>(table, find, found => found is null ? new Refusal(404, $"Requested {kind} does not exist: ACL not found") : null, write).AnswerAsync(request);

    /// <summary>Creates a handler for paths that end in an id.</summary>
    /// <param name="missing">Name of the id in the refusal of a path without one.</param>
    /// <param name="kind">Type of the object, for error texts.</param>
    /// <param name="answer">Handles the request.</param>
    public static ApiHandler ById(string missing, string kind, Func<ApiRequest, string, ValueTask> answer) => request =>
        request.Tail.Length == 0 ? request.RespondErrorAsync(400, $"Missing {missing}")
        : request.Tail.Length != UuidChars ? request.RespondErrorAsync(500, MalformedId(kind))
        : answer(request, request.Tail);

    /// <summary>Creates a handler for paths that end in a name. That is decoded again, like a query string (acl 5.3).</summary>
    public static ApiHandler ByName(string kind, Func<ApiRequest, string, ValueTask> answer) => request =>
    {
        byte[] decoded = new byte[request.Tail.Length];
        return PercentCoding.TryDecode(request.Tail, decoded, plusIsSpace: true, out int length) && length > 0
            ? answer(request, Encoding.UTF8.GetString(decoded, 0, length))
            : request.RespondErrorAsync(400, $"Missing {kind} Name");
    };

    /// <summary>Returns the error text for an id of the wrong length.</summary>
    public static string MalformedId(string kind) => $"failed acl {kind} lookup: index error: UUID must be 36 characters";

    /// <summary>True if the id is a UUID.</summary>
    public static bool IsUuid(string id) => NodeIds.Error(id) is null;
}
