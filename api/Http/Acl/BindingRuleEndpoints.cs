using Praetor.Api.AuthMethods;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Binding rules: <c>/v1/acl/binding-rule</c> (acl 5.6). Thread-safe.</summary>
/// <param name="newId">A new UUID.</param>
/// <param name="logins">Knows which fields a login has.</param>
internal sealed partial class BindingRuleEndpoints(Func<Guid> newId, LoginMethods logins)
{
    private const string Kind = "binding rule";

    public void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        // GET /v1/acl/binding-rules: Lists the binding rules.
        routes.Map("GET", "/v1/acl/binding-rules", ListAsync, read);
        // GET /v1/acl/binding-rule/: Reads a binding rule.
        routes.Map("GET", "/v1/acl/binding-rule/", AclRequests.ById("binding rule ID", Kind, static (request, id) =>
            AclRequests.GetAsync(request, Kind, static tables => tables.BindingRules, tables => tables.FindBindingRule(id), static (json, rule, _) => AclJson.Rule(json, rule))), read);
        // PUT /v1/acl/binding-rule: Creates a binding rule.
        routes.Map("PUT", "/v1/acl/binding-rule", SetAsync, write);
        // PUT /v1/acl/binding-rule/: Replaces a binding rule.
        routes.Map("PUT", "/v1/acl/binding-rule/", RecordVersions.AtLeaderWithCas(SetAsync), write);
        // DELETE /v1/acl/binding-rule/: Deletes a binding rule.
        routes.Map("DELETE", "/v1/acl/binding-rule/",
            RecordVersions.AtLeaderWithCas(AclRequests.ById("binding rule ID", Kind, DeleteAsync)), AclRequests.Deleting(write, Kind));
    }

    private static ValueTask DeleteAsync(ApiRequest request, string id) =>
        AclRequests.DeleteAsync(request, WriteOf(request, id, new DeleteBindingRule(id)), Kind);

    /// <summary>Encodes a write of one binding rule, with the request's <c>cas</c>.</summary>
    private static CommandBuffer WriteOf<T>(ApiRequest request, string id, T command) where T : IClientCommand<T> =>
        request.Authorized(command).WithCas(request, Kind, root => VersionOf(root, id));

    private static StoredVersion? VersionOf(StateRoot root, string id) =>
        root.Acl.FindBindingRule(id) is { } rule ? new StoredVersion(rule.ModifyIndex) : null;

    private static ValueTask ListAsync(ApiRequest request)
    {
        string method = request.Query.Get("authmethod");
        return new AclListQuery<BindingRule>(static tables => tables.BindingRules, rule => method.Length == 0 || rule.AuthMethod.Equals(method, StringComparison.OrdinalIgnoreCase),
            static (json, rule, _) => AclJson.Rule(json, rule)).AnswerAsync(request);
    }

    private async ValueTask SetAsync(ApiRequest request)
    {
        (bool isRead, BindingRule given) = await JsonBody.ReadAsync(request, "BindingRule decoding failed", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        string id = request.Tail;
        bool isNew = id.Length == 0;
        if (given.Id.Length > 0 && given.Id != id)
        {
            await request.RespondErrorAsync(400, "BindingRule ID in URL and payload do not match").ConfigureAwait(false);
            return;
        }

        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        BindingRule wanted = given with { Id = isNew ? newId().ToString() : id };
        if (Refusal(wanted, isNew, tables) is { } refusal)
        {
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
            return;
        }

        CommandBuffer command = isNew ? request.Authorized(new SetBindingRule(wanted, AclWrite.Create))
            : WriteOf(request, id, new SetBindingRule(wanted, AclWrite.Update));
        await AclRequests.SetAsync<BindingRule>(request, command, AclJson.Rule).ConfigureAwait(false);
    }

    public static BindingRule Read(ref GoJsonReader json) => ReadRule(ref json, new BindingRule());

    [Mapping]
    private static partial BindingRule ReadRule(ref GoJsonReader json, BindingRule given);

    private static string? BindVariableOfRule(ref GoJsonReader json) => GrantsBody.ReadVariables(ref json);

    /// <summary>What is wrong with a rule; null if nothing is, or if the write will find out.</summary>
    private string? Refusal(BindingRule rule, bool isNew, AclTables tables)
    {
        if (!AclRequests.IsUuid(rule.Id))
            return "Binding Rule ID invalid UUID";
        if (isNew && rule.AuthMethod.Length == 0)
            return "Invalid Binding Rule: no AuthMethod is set";
        string? method = isNew ? rule.AuthMethod : tables.FindBindingRule(rule.Id)?.AuthMethod;
        return method is not null && tables.FindAuthMethod(method) is { } found ? LoginBinding.Refusal(rule, logins.ExampleOf(found.Type, found.ConfigJson)) : null;
    }
}
