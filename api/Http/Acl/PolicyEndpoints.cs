using System.Text.RegularExpressions;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Policies: <c>/v1/acl/policy</c> (acl 5.3). Thread-safe.</summary>
/// <param name="newId">Creates a UUID.</param>
internal sealed partial class PolicyEndpoints(Func<Guid> newId)
{
    private const string Kind = "policy";
    private const int MaxNameLength = 128;

    public void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        write = write with { BeforePrimary = static request => CopiedCondition.AddAsync(request, root => VersionOf(root, request.Tail)) };
        // GET /v1/acl/policies: Lists the policies, without their rules.
        routes.Map("GET", "/v1/acl/policies", static request =>
            new AclListQuery<AclPolicyRecord>(static tables => tables.Policies, static _ => true, static (json, policy, _) => AclJson.ListedPolicy(json, policy)).AnswerAsync(request), read);
        // GET /v1/acl/policy/name/: Reads a policy by its name.
        routes.Map("GET", "/v1/acl/policy/name/", AclRequests.ByName(Kind,
            static (request, name) => GetAsync(request, tables => tables.FindPolicyByName(name))), read);
        // GET /v1/acl/policy/: Reads a policy by its ID.
        routes.Map("GET", "/v1/acl/policy/", AclRequests.ById("policy ID", Kind, static (request, id) => GetAsync(request, tables => tables.FindPolicy(id))), read);
        // PUT /v1/acl/policy: Creates a policy.
        routes.Map("PUT", "/v1/acl/policy", SetAsync, write);
        // PUT /v1/acl/policy/: Replaces a policy.
        routes.Map("PUT", "/v1/acl/policy/", RecordVersions.AtLeaderWithCas(SetAsync), write);
        // DELETE /v1/acl/policy/: Deletes a policy.
        routes.Map("DELETE", "/v1/acl/policy/", RecordVersions.AtLeaderWithCas(AclRequests.ById("policy ID", Kind, DeleteAsync)),
            AclRequests.Deleting(write, Kind));
    }

    private static ValueTask DeleteAsync(ApiRequest request, string id) =>
        AclRequests.DeleteAsync(request, WriteOf(request, id, new DeletePolicy(id)), Kind);

    /// <summary>Encodes a write of one policy, with the request's <c>cas</c>.</summary>
    private static CommandBuffer WriteOf<T>(ApiRequest request, string id, T command) where T : IClientCommand<T> =>
        request.Authorized(command).WithCas(request, Kind, root => VersionOf(root, id));

    private static StoredVersion? VersionOf(StateRoot root, string id) =>
        root.Acl.FindPolicy(id) is { } policy ? new StoredVersion(policy.ModifyIndex, () => policy.Hash) : null;

    private static ValueTask GetAsync(ApiRequest request, Func<AclTables, AclPolicyRecord?> find) =>
        AclRequests.GetAsync(request, Kind, static tables => tables.Policies, find, static (json, policy, _) => AclJson.Policy(json, policy));

    private async ValueTask SetAsync(ApiRequest request)
    {
        (bool isRead, (AclPolicyRecord given, bool hasDatacenters)) = await JsonBody.ReadAsync(request, "Policy decoding failed", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        string id = request.Tail;
        bool isNew = id.Length == 0;
        if (given.Id.Length > 0 && given.Id != id)
        {
            await request.RespondErrorAsync(400, isNew ? "Cannot specify the ID when creating a new policy" : "Policy ID in URL and payload do not match").ConfigureAwait(false);
            return;
        }

        AclPolicyRecord wanted = given with { Id = isNew ? newId().ToString() : id };
        if (request.Claims.MeterCheck(() => Refusal(wanted, hasDatacenters)) is { } refusal)
        {
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
            return;
        }

        CommandBuffer command = isNew ? request.Authorized(new SetPolicy(wanted, AclWrite.Create))
            : WriteOf(request, id, new SetPolicy(wanted, AclWrite.Update));
        if (AclRules.IgnoredIn(wanted.Rules) is [var ignored, ..])
            HttpLog.PolicyWarning(request.Services.Log, wanted.Name, ignored);
        await AclRequests.SetAsync<AclPolicyRecord>(request, command, AclJson.Policy).ConfigureAwait(false);
    }

    /// <summary>Reads a policy.</summary>
    /// <exception cref="GoJsonException">The body is malformed.</exception>
    public static (AclPolicyRecord Policy, bool HasDatacenters) Read(ref GoJsonReader json)
    {
        bool hasDatacenters = false;
        return (ReadPolicy(ref json, new AclPolicyRecord(), ref hasDatacenters), hasDatacenters);
    }

    [Mapping]
    private static partial AclPolicyRecord ReadPolicy(ref GoJsonReader json, AclPolicyRecord given, ref bool hasDatacenters);

    private static string[] DatacentersOfPolicy(ref GoJsonReader json, ref bool hasDatacenters)
    {
        string[]? datacenters = json.ReadStringList();
        hasDatacenters = datacenters is not null;
        return datacenters ?? [];
    }

    /// <summary>Returns why a policy is refused, or null. The state checks what depends on other policies.</summary>
    private static string? Refusal(AclPolicyRecord policy, bool hasDatacenters)
    {
        if (policy.Name.Length == 0)
            return "Invalid Policy: no Name is set";
        if (policy.Name.Length > MaxNameLength)
            return $"Invalid Policy: invalid Name. Length must be greater than 0 and less than {MaxNameLength}";
        if (policy.Name.StartsWith('/') || policy.Name.StartsWith("builtin/", StringComparison.Ordinal))
            return "Invalid Policy: invalid Name. Names cannot be prefixed with '/' or 'builtin/'";
        if (!ValidName().IsMatch(policy.Name))
            return "Invalid Policy: invalid Name. Only alphanumeric characters, a single '/', '-' and '_' are allowed";
        if (!AclRequests.IsUuid(policy.Id))
            return "Policy ID invalid UUID";
        if (hasDatacenters && AclBuiltIn.FindPolicy(policy.Id) is { } builtIn)
            return $"Changing the Datacenters of the {builtIn.Name} policy is not permitted";
        return AclRules.TryParse(policy.Rules, out _, out string? wrong) ? null : wrong;
    }

    [GeneratedRegex(@"^[A-Za-z0-9\-_]+\/?[A-Za-z0-9\-_]*\z")]
    private static partial Regex ValidName();
}
