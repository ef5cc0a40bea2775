using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.State;

namespace Praetor.Api.Http;

/// <summary>The <c>cas</c> parameter of ACL records and prepared queries (acl 5.9). Stateless.</summary>
internal static class RecordVersions
{
    /// <summary>
    /// Returns a handler that runs at the leader if the request has <c>cas</c>, because only the leader can check it. The request may be
    /// sent twice, so this does not suit a write that makes a new ID.
    /// </summary>
    public static ApiHandler AtLeaderWithCas(ApiHandler write) => request =>
    {
        if (!WriteCondition.TryRead(request.Query, out long? expected, out _))
            return request.RespondErrorAsync(400, "cas must be an index");
        return expected is null ? write(request) : RequestForwarder.AtLeaderAsync(request, write.Invoke);
    };

    /// <summary>Makes a command depend on <c>cas</c>, if the request has one.</summary>
    /// <param name="command">The write.</param>
    /// <param name="request">Its request.</param>
    /// <param name="kind">What is written, for the refusal.</param>
    /// <param name="find">Returns the record in a state; null if that has none.</param>
    public static CommandBuffer WithCas(this CommandBuffer command, ApiRequest request, string kind, Func<StateRoot, StoredVersion?> find)
    {
        if (WriteCondition.TryRead(request.Query, out long? cas, out _) && cas is { } expected)
            command.Condition = root => ConflictOf(request, kind, find(root), expected);
        return command;
    }

    /// <summary>Executes a write. Returns null after it has answered a refusal, which is 409 for an outdated <c>cas</c>.</summary>
    public static async ValueTask<CommandResult?> ApplyWithCasAsync(this ApiRequest request, CommandBuffer command, string errorPrefix = "")
    {
        CommandResult? result = await request.ApplyAsync(command, errorPrefix).ConfigureAwait(false);
        if (result is not { Outcome: CommandOutcome.FencedOff, Refusal: { } conflict })
            return result;
        await request.RespondErrorAsync(409, conflict).ConfigureAwait(false);
        return null;
    }

    private static string? ConflictOf(ApiRequest request, string kind, StoredVersion? stored, long expected)
    {
        if ((stored?.Index ?? 0) == CopiedCondition.At(request, stored, expected))
            return null;
        if (stored is null)
            return $"The {kind} does not exist, and cas is {expected}";
        return expected == 0
            ? $"The {kind} exists already, and cas is 0"
            : $"The {kind} has changed since index {expected}: its ModifyIndex in {request.Options.Datacenter} is {stored.Index}. "
                + "Read it again: after a change of the leader, this request may have made that change itself";
    }
}
