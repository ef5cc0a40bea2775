using Praetor.Core.Acl;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Finds the roles and tokens that have a right, each with the rule that gives it (ui 4.11). Stateless.</summary>
internal static class HolderSearch
{
    private const int MaxHolders = 100;
    private const string Role = "role";
    private const string Token = "token";

    /// <summary>Answers with one page: roles first, then tokens.</summary>
    /// <param name="request">The request.</param>
    /// <param name="right">The right.</param>
    /// <param name="after">Where the page before has ended: <c>role:ID</c> or <c>token:ID</c>; empty for the first page.</param>
    public static async ValueTask AnswerAsync(ApiRequest request, AclRight right, string after)
    {
        AclTables tables = await AclRequests.ShownTablesAsync(request).ConfigureAwait(false);
        DateTimeOffset now = request.Services.Time.GetUtcNow();
        (string kind, string id) = after.Split(':', 2) is [var first, var last] ? (first, last) : (Role, "");
        IEnumerable<AclGrants> roles = kind == Role ? tables.Roles.Behind(id) : [];
        IEnumerable<AclGrants> tokens = tables.Tokens.Behind(kind == Token ? id : "").Where(token => !token.IsExpired(now));
        var found = new List<(AclGrants Holder, AclExplanation Why)>();
        var sets = new PolicySets<AclExplanation>(tables, policies => AclRequests.RightsOf(request, policies).Explain(right));
        AclGrants? end = await sets.JudgeAsync(roles.Concat(tokens), (holder, why) =>
        {
            if (why.IsAllowed)
                found.Add((holder, why));
            return found.Count < MaxHolders;
        }, request.Aborted).ConfigureAwait(false);
        await request.RespondObjectAsync(json =>
        {
            json.Name("Who"u8);
            json.BeginArray();
            foreach ((AclGrants holder, AclExplanation why) in found)
            {
                json.BeginObject();
                json.Member("Kind"u8, KindOf(holder));
                json.Member("ID"u8, IdOf(holder));
                json.Member("Name"u8, (holder as AclRole)?.Name ?? holder.Description);
                new ExplanationJson(tables, holder is AclToken token ? [.. tables.RolesOf(token)] : []).Rule(json, why);
                json.EndObject();
            }

            json.EndArray();
            ExplanationJson.Default(json, request.Options.DefaultAclPolicy == "allow");
            json.MemberIfNotEmpty("After"u8, end is null ? "" : $"{KindOf(end)}:{IdOf(end)}");
        }).ConfigureAwait(false);
    }

    private static string KindOf(AclGrants holder) => holder is AclToken ? Token : Role;

    private static string IdOf(AclGrants holder) => holder is AclToken token ? token.AccessorId : ((AclRole)holder).Id;
}
