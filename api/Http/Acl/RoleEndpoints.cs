using System.Text.RegularExpressions;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Roles: <c>/v1/acl/role</c> (acl 5.4). Thread-safe.</summary>
/// <param name="newId">Creates a UUID.</param>
internal sealed partial class RoleEndpoints(Func<Guid> newId)
{
    private const string Kind = "role";

    public void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        write = write with { BeforePrimary = static request => CopiedCondition.AddAsync(request, root => VersionOf(root, request.Tail)) };
        // GET /v1/acl/roles: Lists the roles.
        routes.Map("GET", "/v1/acl/roles", ListAsync, read);
        // GET /v1/acl/role/name/: Reads a role by its name.
        routes.Map("GET", "/v1/acl/role/name/", AclRequests.ByName(Kind,
            static (request, name) => GetAsync(request, tables => tables.FindRoleByName(name))), read);
        // GET /v1/acl/role/: Reads a role by its ID.
        routes.Map("GET", "/v1/acl/role/", AclRequests.ById("role ID", Kind, static (request, id) => GetAsync(request, tables => tables.FindRole(id))), read);
        // PUT /v1/acl/role: Creates a role.
        routes.Map("PUT", "/v1/acl/role", SetAsync, write);
        // PUT /v1/acl/role/: Replaces a role.
        routes.Map("PUT", "/v1/acl/role/", RecordVersions.AtLeaderWithCas(SetAsync), write);
        // DELETE /v1/acl/role/: Deletes a role.
        routes.Map("DELETE", "/v1/acl/role/", RecordVersions.AtLeaderWithCas(AclRequests.ById("role ID", Kind, DeleteAsync)),
            AclRequests.Deleting(write, Kind));
    }

    private static ValueTask DeleteAsync(ApiRequest request, string id) =>
        AclRequests.DeleteAsync(request, WriteOf(request, id, new DeleteRole(id)), Kind);

    /// <summary>Encodes a write of one role, with the request's <c>cas</c>.</summary>
    private static CommandBuffer WriteOf<T>(ApiRequest request, string id, T command) where T : IClientCommand<T> =>
        request.Authorized(command).WithCas(request, Kind, root => VersionOf(root, id));

    private static StoredVersion? VersionOf(StateRoot root, string id) =>
        root.Acl.FindRole(id) is { } role ? new StoredVersion(role.ModifyIndex, () => role.Hash) : null;

    private static ValueTask ListAsync(ApiRequest request)
    {
        string policy = request.Query.Get("policy");
        return new AclListQuery<AclRole>(static tables => tables.Roles, role => policy.Length == 0 || role.PolicyIds.Contains(policy, StringComparer.OrdinalIgnoreCase), AclJson.Role).AnswerAsync(request);
    }

    private static ValueTask GetAsync(ApiRequest request, Func<AclTables, AclRole?> find) => AclRequests.GetAsync(request, Kind, static tables => tables.Roles, find, AclJson.Role);

    private async ValueTask SetAsync(ApiRequest request)
    {
        (bool isRead, (AclRole given, GrantsBody grants)) = await JsonBody.ReadAsync(request, "Role decoding failed", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        string id = request.Tail;
        bool isNew = id.Length == 0;
        if (given.Id.Length > 0 && given.Id != id)
        {
            await request.RespondErrorAsync(400, "Role ID in URL and payload do not match").ConfigureAwait(false);
            return;
        }

        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        string? refusal = Refusal(given.Name, isNew ? null : id);
        if (refusal is not null || !grants.TryApply(given with { Id = isNew ? newId().ToString() : id }, tables, isLocal: false, out AclRole? wanted, out refusal))
        {
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
            return;
        }

        CommandBuffer command = isNew ? request.Authorized(new SetRole(wanted, AclWrite.Create))
            : WriteOf(request, id, new SetRole(wanted, AclWrite.Update));
        await AclRequests.SetAsync<AclRole>(request, command, (json, role) => AclJson.Role(json, role, tables)).ConfigureAwait(false);
    }

    public static (AclRole Role, GrantsBody Grants) Read(ref GoJsonReader json)
    {
        var grants = new GrantsBody(Kind);
        return (ReadRole(ref json, new AclRole(), grants), grants);
    }

    [Mapping(Except = GrantsBody.Fields)]
    private static partial AclRole ReadRole(ref GoJsonReader json, AclRole given, GrantsBody grants);

    private static void OtherOfRole(ref GoJsonReader json, string name, GrantsBody grants) => grants.Read(name, ref json);

    private static string? Refusal(string name, string? id)
    {
        if (name.Length == 0)
            return "Invalid Role: no Name is set";
        if (!ValidName().IsMatch(name))
            return "Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed";
        return id is null || AclRequests.IsUuid(id) ? null : "Role ID invalid UUID";
    }

    [GeneratedRegex(@"^[A-Za-z0-9\-_]{1,256}\z")]
    private static partial Regex ValidName();
}
