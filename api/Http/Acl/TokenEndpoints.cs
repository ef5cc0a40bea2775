using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Tokens: <c>/v1/acl/token</c> (acl 5.2). Thread-safe.</summary>
/// <param name="newId">Creates a UUID.</param>
/// <param name="downPolicy">acl.down_policy, for expanded tokens.</param>
/// <param name="hasLocalTokens">This is the primary datacenter, or one that copies its tokens.</param>
internal sealed class TokenEndpoints(Func<Guid> newId, string downPolicy, bool hasLocalTokens)
{
    private const string Kind = "token";
    private const string CloneTail = "/clone";

    /// <summary>The refusal of an accessor that no token has.</summary>
    public const string NotThere = "token does not exist: ACL not found";

    /// <summary>Replaces the refusal of the state, which would quote the secret.</summary>
    private const string SecretAsAccessor = "Cannot find token \"<hidden>\": this is a SecretID, not an AccessorID";

    private static readonly string[] s_filters = ["policy", "role", "authmethod", "servicename"];

    public void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        // Without copies, the primary answers in place of this datacenter. A request for a third one still goes there.
        RouteRules self = RouteRules.Read.Quick() with { IsPublic = true };
        if (!hasLocalTokens)
        {
            read = read with { IsOfPrimary = true };
            self = self with { IsOfPrimary = true };
        }

        // GET /v1/acl/tokens: Lists the tokens.
        routes.Map("GET", "/v1/acl/tokens", ListAsync, read);
        // GET /v1/acl/token/self: Reads the request's own token.
        routes.Map("GET", "/v1/acl/token/self", SelfAsync, self);
        // GET /v1/acl/token/: Reads a token.
        routes.Map("GET", "/v1/acl/token/", AclRequests.ById("token AccessorID", Kind, GetAsync), read);
        // PUT /v1/acl/token: Creates a token.
        routes.Map("PUT", "/v1/acl/token", CreateAsync, write);
        // PUT /v1/acl/token/: Replaces a token.
        routes.Map("PUT", "/v1/acl/token/", PutAsync, write);
        // DELETE /v1/acl/token/: Deletes a token.
        routes.Map("DELETE", "/v1/acl/token/", RecordVersions.AtLeaderWithCas(PathName.Required("Missing token AccessorID", DeleteAsync)),
            AclRequests.Deleting(write, Kind));
    }

    /// <summary>Encodes a write of one token, with the request's <c>cas</c>.</summary>
    private static CommandBuffer WriteOf<T>(ApiRequest request, string id, T command) where T : IClientCommand<T> =>
        request.Authorized(command).WithCas(request, Kind, root => VersionOf(root, id));

    private static StoredVersion? VersionOf(StateRoot root, string id) =>
        root.Acl.FindToken(id) is { } token ? new StoredVersion(token.ModifyIndex, () => token.Hash) : null;

    private static ValueTask ListAsync(ApiRequest request)
    {
        string[] filters = [.. s_filters.Where(request.Query.HasValue)];
        if (filters.Length > 1)
            return request.RespondErrorAsync(500, "can only filter by one of policy, role, serviceName, or methodName at a time");
        string filter = filters.FirstOrDefault("");
        string wanted = request.Query.Get(filter);
        if (filter is "policy" or "role" && !AclRequests.IsUuid(wanted))
            return request.RespondErrorAsync(500, AclRequests.MalformedId(Kind));
        bool IsWanted(AclToken token) => filter switch
        {
            "policy" => Has(token.PolicyIds, wanted),
            "role" => Has(token.RoleIds, wanted),
            "authmethod" => Has([token.AuthMethod], wanted),
            "servicename" => Has(token.ServiceIdentities.Select(static identity => identity.ServiceName), wanted)
                || Has(token.TemplatedPolicies.Where(static use => use.TemplateId == AclTemplate.Service.Id).Select(static use => use.Name), wanted),
            _ => true,
        };
        TimeProvider time = request.Services.Time;
        bool hasSecrets = request.Caller.Authorizer.AclWrite;
        return new AclListQuery<AclToken>(static tables => tables.Tokens, token => !token.IsExpired(time.GetUtcNow()) && IsWanted(token),
            (json, token, tables) => AclJson.Token(json, token, tables, hasSecrets)).AnswerAsync(request);
    }

    private static bool Has(IEnumerable<string> items, string wanted) => items.Contains(wanted, StringComparer.OrdinalIgnoreCase);

    private ValueTask GetAsync(ApiRequest request, string id)
    {
        bool hasSecrets = request.Caller.Authorizer.AclWrite;
        string node = request.Options.NodeName;
        string defaultPolicy = request.Options.DefaultAclPolicy;
        Action<GoJsonWriter, AclToken, AclTables>? expand = !request.Query.Has("expanded") ? null : (json, token, tables) =>
        {
            AclJson.Expansion(json, token, tables);
            json.Member("AgentACLDefaultPolicy"u8, defaultPolicy);
            json.Member("AgentACLDownPolicy"u8, downPolicy);
            json.Member("ResolvedByAgent"u8, node);
        };
        return AnswerAsync(request, tables => tables.FindToken(id),
            (json, token, tables) => AclJson.Token(json, token, tables, hasSecrets, more: expand));
    }

    /// <summary>Returns the token of the request. The secret is sufficient; no right is needed.</summary>
    private static ValueTask SelfAsync(ApiRequest request)
    {
        string secret = request.Token;
        return AnswerAsync(request, tables => tables.FindSecret(secret), static (json, token, tables) => AclJson.Token(json, token, tables, hasSecret: true));
    }

    private static ValueTask AnswerAsync(ApiRequest request, Func<AclTables, AclToken?> find, Action<GoJsonWriter, AclToken, AclTables> write)
    {
        TimeProvider time = request.Services.Time;
        return new AclItemQuery<AclToken>(static tables => tables.Tokens, find, token =>
            token is null ? new Refusal(403, NotThere)
            : token.IsExpired(time.GetUtcNow()) ? new Refusal(403, "token has expired: ACL not found")
            : null, write).AnswerAsync(request);
    }

    private ValueTask PutAsync(ApiRequest request) =>
        request.Tail.Length == 0 ? CreateAsync(request)
        : request.Tail.EndsWith(CloneTail, StringComparison.Ordinal) ? CloneAsync(request, request.Tail[..^CloneTail.Length])
        : RecordVersions.AtLeaderWithCas(at => UpdateAsync(at, at.Tail))(request);

    private async ValueTask CreateAsync(ApiRequest request)
    {
        if (await BodyAsync(request).ConfigureAwait(false) is not { } body || await IsElsewhereAsync(request, body.Token.IsLocal).ConfigureAwait(false))
            return;
        AclToken given = body.Token;
        string? refusal = IdRefusal("AccessorID", given.AccessorId) ?? IdRefusal("SecretID", given.SecretId)
            ?? (given.AuthMethod.Length > 0 ? "AuthMethod field is disallowed outside of login" : null);
        if (refusal is null && body.TryExpire(request.Services.Time.GetUtcNow(), out given, out refusal))
        {
            given = given with
            {
                AccessorId = given.AccessorId.Length > 0 ? given.AccessorId : newId().ToString(),
                SecretId = given.SecretId.Length > 0 ? given.SecretId : newId().ToString(),
            };
            await SetAsync(request, body, given, AclWrite.Create).ConfigureAwait(false);
            return;
        }

        await request.RespondErrorAsync(500, refusal!).ConfigureAwait(false);
    }

    private async ValueTask UpdateAsync(ApiRequest request, string id)
    {
        if (await BodyAsync(request).ConfigureAwait(false) is not { } body || await IsElsewhereAsync(request, id).ConfigureAwait(false))
            return;
        if (body.Token.AccessorId.Length > 0 && body.Token.AccessorId != id)
        {
            await request.RespondErrorAsync(400, "Token Accessor ID in URL and payload do not match").ConfigureAwait(false);
            return;
        }

        if (!AclRequests.IsUuid(id))
        {
            await request.RespondErrorAsync(500, "AccessorID is not a valid UUID").ConfigureAwait(false);
            return;
        }

        DateTimeOffset now = request.Services.Time.GetUtcNow();
        // A TTL would start now and change the expiration time, so the state must refuse it.
        AclToken given = body.Token with { AccessorId = id, CreateTime = now, ExpirationTime = body.TtlNs == 0 ? body.Token.ExpirationTime : now };
        await SetAsync(request, body, given, AclWrite.Update).ConfigureAwait(false);
    }

    private async ValueTask CloneAsync(ApiRequest request, string id)
    {
        if (await BodyAsync(request).ConfigureAwait(false) is not { } body || await IsElsewhereAsync(request, id).ConfigureAwait(false))
            return;
        DateTimeOffset now = request.Services.Time.GetUtcNow();
        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        if (tables.FindToken(id) is not { } original || original.IsExpired(now))
        {
            await request.RespondErrorAsync(403, tables.FindToken(id) is null ? NotThere : "token is expired: ACL not found").ConfigureAwait(false);
            return;
        }

        if (original.AuthMethod.Length > 0)
        {
            await request.RespondErrorAsync(500, "Cannot clone a token created from an auth method").ConfigureAwait(false);
            return;
        }

        AclToken clone = original with
        {
            AccessorId = newId().ToString(),
            SecretId = newId().ToString(),
            Name = "",
            Description = body.Token.Description.Length > 0 ? body.Token.Description : original.Description,
            // The state refuses links to deleted policies and roles.
            PolicyIds = [.. original.PolicyIds.Where(policy => tables.FindPolicy(policy) is not null)],
            RoleIds = [.. original.RoleIds.Where(role => tables.FindRole(role) is not null)],
            CreateTime = now,
        };
        await RespondStoredAsync(request, request.Authorized(new SetToken(clone, AclWrite.Create)), tables).ConfigureAwait(false);
    }

    private async ValueTask DeleteAsync(ApiRequest request)
    {
        string id = request.Tail;
        if (await IsElsewhereAsync(request, id).ConfigureAwait(false))
            return;
        string? refusal = !AclRequests.IsUuid(id) ? "Accessor ID is missing or an invalid UUID"
            : id.Equals(request.Caller.AccessorId, StringComparison.OrdinalIgnoreCase) ? "Deletion of the request's authorization token is not permitted"
            : null;
        if (refusal is null)
            await AclRequests.DeleteAsync(request, WriteOf(request, id, new DeleteTokens([id])), Kind).ConfigureAwait(false);
        else
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
    }

    /// <summary>In a datacenter that is not the primary, all but its local tokens belong to the primary, which then answers.</summary>
    private async ValueTask<bool> IsElsewhereAsync(ApiRequest request, string id) => !request.Options.IsPrimary
        && await IsElsewhereAsync(request, hasLocalTokens && (await AclRequests.TablesAsync(request).ConfigureAwait(false)).FindToken(id) is { IsLocal: true }).ConfigureAwait(false);

    private async ValueTask<bool> IsElsewhereAsync(ApiRequest request, bool isLocal)
    {
        if (request.Options.IsPrimary || (isLocal && hasLocalTokens))
            return false;
        if (isLocal)
        {
            await request.RespondErrorAsync(500, "Local tokens are disabled").ConfigureAwait(false);
            return true;
        }

        await CopiedCondition.AddAsync(request, root => VersionOf(root, request.Tail)).ConfigureAwait(false);
        await request.Services.Datacenters!.ForwardReadAsync(request, request.Options.PrimaryDatacenter).ConfigureAwait(false);
        return true;
    }

    private static async ValueTask SetAsync(ApiRequest request, TokenBody body, AclToken given, AclWrite write)
    {
        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        if (!body.Grants.TryFindRoles(tables, out string[] roles, out string? refusal)
            || !body.Grants.TryApply(given with { RoleIds = roles }, tables, given.IsLocal, out AclToken? wanted, out refusal!))
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
        else if (write == AclWrite.Update && tables.FindToken(given.AccessorId) is null && tables.FindSecret(given.AccessorId) is not null)
            await request.RespondErrorAsync(500, SecretAsAccessor).ConfigureAwait(false);
        else if (write == AclWrite.Update)
            await RespondStoredAsync(request, WriteOf(request, request.Tail, new SetToken(wanted, write)), tables).ConfigureAwait(false);
        else
            await RespondStoredAsync(request, request.Authorized(new SetToken(wanted, write)), tables).ConfigureAwait(false);
    }

    private static ValueTask RespondStoredAsync(ApiRequest request, CommandBuffer command, AclTables tables) =>
        AclRequests.SetAsync<AclToken>(request, command, (json, token) => AclJson.Token(json, token, tables, hasSecret: true));

    private static async ValueTask<TokenBody?> BodyAsync(ApiRequest request) =>
        (await JsonBody.ReadAsync(request, "Token decoding failed", TokenBody.Read).ConfigureAwait(false)).Body;

    /// <summary>Returns why an id from the request is refused, or null.</summary>
    private static string? IdRefusal(string field, string id) =>
        id.Length == 0 ? null
        : !AclRequests.IsUuid(id) ? $"Invalid Token: {field} - not a valid UUID"
        : id.StartsWith(AclBuiltIn.ReservedIds, StringComparison.Ordinal) ? $"Invalid Token: {field} - UUIDs with the prefix \"{AclBuiltIn.ReservedIds}\" are reserved"
        : null;
}
