using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>
/// Tells which rule gives a token a right or denies it, who has a right, and what a policy would change that is not saved yet: <c>/v1/acl/explain</c> (ui 4.11). Stateless.
/// </summary>
internal static class ExplainEndpoint
{
    public static async ValueTask AnswerAsync(ApiRequest request)
    {
        (bool isRead, Body body) = await JsonBody.ReadAsync(request, "Failed to decode request body", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        bool isOwn = body.AccessorId.Length == 0 || body.AccessorId.Equals(request.Caller.AccessorId, StringComparison.OrdinalIgnoreCase);
        if ((!isOwn || body.IsWho || body.Draft is not null) && !request.May(new AclRight(AclResource.Acl, AclLevel.Read), out Refusal refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        AclRight right = default;
        AclRules? rules = null;
        string? wrong = null;
        // A policy without a question asks for everything that it changes.
        bool isChange = body.Draft is not null && body.Question.Resource.Length == 0;
        bool isWrong;
        using (request.Claims.MeterDecoding())
        {
            isWrong = (!isChange && !body.Question.TryRight(out right, out wrong))
                || (body.Draft is { } draft && !AclRules.TryParse(draft.Rules, out rules, out wrong));
        }

        if (isWrong)
            await request.RespondErrorAsync(400, wrong!).ConfigureAwait(false);
        else if (isChange)
            await PolicyChange.AnswerAsync(request, body.Draft!, rules!).ConfigureAwait(false);
        else if (body.IsWho)
            await HolderSearch.AnswerAsync(request, right, body.After).ConfigureAwait(false);
        else
            await ExplainAsync(request, isOwn ? null : body.AccessorId, right, body.Draft).ConfigureAwait(false);
    }

    /// <summary>Explains one right of one token.</summary>
    private static async ValueTask ExplainAsync(ApiRequest request, string? accessorId, AclRight right, AclPolicyRecord? draft)
    {
        AclTables tables = await AclRequests.ShownTablesAsync(request).ConfigureAwait(false);
        AclToken? token = tables.FindToken(accessorId ?? request.Caller.AccessorId);
        if (accessorId is not null && token?.IsExpired(request.Services.Time.GetUtcNow()) != false)
        {
            string elsewhere = request.Options.IsPrimary ? "" : ". Without token replication this datacenter has no global tokens: ask "
                + $"datacenter {request.Options.PrimaryDatacenter}, or ask here with that token itself";
            await request.RespondErrorAsync(403, TokenEndpoints.NotThere + elsewhere).ConfigureAwait(false);
            return;
        }

        AclPolicyRecord[] policies = token is null ? [] : [.. tables.PoliciesOf(token)];
        AclExplanation saved = (accessorId is null ? request.Caller.Authorizer : AclRequests.RightsOf(request, policies)).Explain(right);
        var writer = new ExplanationJson(tables, token is null ? [] : [.. tables.RolesOf(token)]);
        await request.RespondObjectAsync(json =>
        {
            writer.Fields(json, draft is null ? saved : AclRequests.RightsOf(request, PolicyChange.With(policies, draft)).Explain(right));
            if (draft is not null)
            {
                json.Name("Now"u8);
                json.BeginObject();
                writer.Fields(json, saved);
                json.EndObject();
            }
        }).ConfigureAwait(false);
    }

    private static Body Read(ref GoJsonReader json)
    {
        var body = new Body(new Question());
        if (!json.BeginObject("api.ACLExplainRequest"))
            return body;
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "accessorid": body = body with { AccessorId = json.ReadString(body.AccessorId) }; break;
                case "who": body = body with { IsWho = json.ReadBool(body.IsWho) }; break;
                case "after": body = body with { After = json.ReadString(body.After) }; break;
                case "policy": body = body with { Draft = PolicyEndpoints.Read(ref json).Policy }; break;
                default: body.Question.Read(name, ref json); break;
            }
        }

        return body;
    }

    /// <param name="Question">The right.</param>
    /// <param name="AccessorId">The token that is asked about; empty for that of the request.</param>
    /// <param name="IsWho">True to ask for all roles and tokens that have the right.</param>
    /// <param name="After">End of the page before.</param>
    /// <param name="Draft">A policy that is not saved yet; null if saved ones are asked about.</param>
    private sealed record Body(Question Question, string AccessorId = "", bool IsWho = false, string After = "", AclPolicyRecord? Draft = null);
}
