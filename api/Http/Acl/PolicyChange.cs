using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Tells what a policy that is not saved yet would change for the tokens that have it (ui 4.11). Stateless.</summary>
internal static class PolicyChange
{
    private const int MaxQuestions = 64;

    /// <summary>Tokens that are named for each change. The others are counted.</summary>
    private const int MaxNamed = 5;

    /// <summary>
    /// Returns the policies of a token once the draft is saved. It replaces the rules of the policy with its id. Without an id, it is a new policy of the token.
    /// </summary>
    public static IEnumerable<AclPolicyRecord> With(IEnumerable<AclPolicyRecord> policies, AclPolicyRecord draft) => draft.Id.Length == 0
        ? [.. policies, draft]
        : policies.Select(policy => policy.Id.Equals(draft.Id, StringComparison.OrdinalIgnoreCase) ? policy with { Rules = draft.Rules } : policy);

    /// <summary>Answers with the rights that tokens would gain or lose.</summary>
    /// <param name="request">The request.</param>
    /// <param name="draft">The changed policy.</param>
    /// <param name="rules">Its new rules.</param>
    public static async ValueTask AnswerAsync(ApiRequest request, AclPolicyRecord draft, AclRules rules)
    {
        AclTables tables = await AclRequests.ShownTablesAsync(request).ConfigureAwait(false);
        AclRight[] samples = tables.FindPolicy(draft.Id) is { } saved ? [.. AclSamples.Between(saved.Compile().Rules, rules)] : [];
        AclRight[] asked = samples[..Math.Min(samples.Length, MaxQuestions)];
        int count = 0;
        var changes = new Dictionary<(AclRight Right, bool IsAllowed), List<AclToken>>();
        var sets = new PolicySets<(AclRight Right, bool IsAllowed)[]>(tables, policies =>
        {
            (Authorizer before, Authorizer after) = (AclRequests.RightsOf(request, policies), AclRequests.RightsOf(request, With(policies, draft)));
            return [.. asked.Where(right => before.Allows(right) != after.Allows(right)).Select(right => (right, after.Allows(right)))];
        });
        AclGrants? end = await sets.JudgeAsync(Users(tables, draft.Id, request.Services.Time.GetUtcNow()), (holder, changed) =>
        {
            count++;
            foreach ((AclRight, bool) change in changed)
            {
                if (!changes.TryGetValue(change, out List<AclToken>? tokens))
                    changes[change] = tokens = [];
                tokens.Add((AclToken)holder);
            }

            return true;
        }, request.Aborted).ConfigureAwait(false);
        await request.RespondObjectAsync(json =>
        {
            json.Member("Tokens"u8, count);
            json.Name("Changes"u8);
            json.BeginArray();
            foreach (((AclRight right, bool isAllowed), List<AclToken> tokens) in changes.OrderBy(change => Array.IndexOf(asked, change.Key.Right)))
                Write(json, right, isAllowed, tokens);
            json.EndArray();
            json.Member("More"u8, end is not null || asked.Length < samples.Length);
        }).ConfigureAwait(false);
    }

    /// <summary>Returns the tokens with a policy, directly or through a role.</summary>
    private static IEnumerable<AclToken> Users(AclTables tables, string policyId, DateTimeOffset now)
    {
        bool Has(AclGrants grants) => grants.PolicyIds.Contains(policyId, StringComparer.OrdinalIgnoreCase);
        HashSet<string> roles = new(tables.Roles.All().Where(Has).Select(static role => role.Id), StringComparer.OrdinalIgnoreCase);
        return tables.Tokens.Behind("").Where(token => !token.IsExpired(now) && (Has(token) || token.RoleIds.Any(roles.Contains)));
    }

    private static void Write(GoJsonWriter json, AclRight right, bool isAllowed, List<AclToken> tokens)
    {
        json.BeginObject();
        json.Member("Resource"u8, right.Resource.Word());
        json.Member("Segment"u8, right.Name);
        json.Member("Access"u8, right.Access.Word());
        json.Member("Allow"u8, isAllowed);
        json.Member("Count"u8, tokens.Count);
        json.Name("Tokens"u8);
        json.ObjectList(tokens.Take(MaxNamed), token =>
        {
            json.Member("AccessorID"u8, token.AccessorId);
            json.Member("Description"u8, token.Description);
        });
        json.EndObject();
    }
}
