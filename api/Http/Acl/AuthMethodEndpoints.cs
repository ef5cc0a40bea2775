using System.Text.RegularExpressions;
using Praetor.Api.AuthMethods;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Acl;

/// <summary>Auth methods: <c>/v1/acl/auth-method</c> (acl 5.5). Thread-safe.</summary>
/// <param name="logins">Checks their settings.</param>
internal sealed partial class AuthMethodEndpoints(LoginMethods logins)
{
    private const string Kind = "auth method";

    private static readonly long s_minimumTtlNs = GoDuration.FromTimeSpan(TimeSpan.FromMinutes(1));

    public void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        // GET /v1/acl/auth-methods: Lists the auth methods, without their configuration.
        routes.Map("GET", "/v1/acl/auth-methods", static request =>
            new AclListQuery<AuthMethod>(static tables => tables.AuthMethods, static _ => true, static (json, method, _) => AclJson.Method(json, method, isListed: true)).AnswerAsync(request), read);
        // GET /v1/acl/auth-method/: Reads an auth method.
        routes.Map("GET", "/v1/acl/auth-method/", static request => WithName(request, static (request, name) => AclRequests.GetAsync(
            request, Kind, static tables => tables.AuthMethods, tables => tables.FindAuthMethod(name), static (json, method, _) => AclJson.Method(json, method, isListed: false))), read);
        // PUT /v1/acl/auth-method: Creates an auth method.
        routes.Map("PUT", "/v1/acl/auth-method", RecordVersions.AtLeaderWithCas(SetAsync), write);
        // PUT /v1/acl/auth-method/: Replaces an auth method.
        routes.Map("PUT", "/v1/acl/auth-method/", RecordVersions.AtLeaderWithCas(SetAsync), write);
        // DELETE /v1/acl/auth-method/: Deletes an auth method.
        routes.Map("DELETE", "/v1/acl/auth-method/", RecordVersions.AtLeaderWithCas(static request => WithName(request, DeleteAsync)),
            AclRequests.Deleting(write, Kind));
    }

    /// <summary>Encodes a write of one auth method, with the request's <c>cas</c>.</summary>
    private static CommandBuffer WriteOf<T>(ApiRequest request, string name, T command) where T : IClientCommand<T> =>
        request.Authorized(command).WithCas(request, Kind, root => VersionOf(root, name));

    private static StoredVersion? VersionOf(StateRoot root, string name) =>
        root.Acl.FindAuthMethod(name) is { } method ? new StoredVersion(method.ModifyIndex) : null;

    private static ValueTask WithName(ApiRequest request, Func<ApiRequest, string, ValueTask> answer) =>
        request.Tail.Length == 0 ? request.RespondErrorAsync(400, "Missing auth method name") : answer(request, request.Tail);

    private static async ValueTask DeleteAsync(ApiRequest request, string name)
    {
        CommandBuffer whole = WriteOf(request, name, new DeleteAuthMethod(name));
        CommandResult result = await request.Services.Runtime.ProposeAsync(whole, CancellationToken.None).ConfigureAwait(false);
        // A limit refuses before the condition is checked, and a removal in steps has none.
        if (result.Kind == FailureKind.Limit && whole.Condition?.Invoke(request.Services.Runtime.Root) is { } conflict)
        {
            result = result with { Outcome = CommandOutcome.FencedOff, Refusal = conflict };
        }
        else if (result.Kind == FailureKind.Limit)
        {
            result = await LargeRemovals.DeleteAuthMethodAsync(request.Services.Runtime, name, request.Caller.AccessorId)
                .ConfigureAwait(false);
        }

        await AclRequests.AnswerDeleteAsync(request, result, Kind).ConfigureAwait(false);
    }

    private async ValueTask SetAsync(ApiRequest request)
    {
        (bool isRead, AuthMethod given) = await JsonBody.ReadAsync(request, "AuthMethod decoding failed", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        string name = request.Tail;
        if (name.Length > 0 && given.Name.Length > 0 && given.Name != name)
        {
            await request.RespondErrorAsync(400, "AuthMethod Name in URL and payload do not match").ConfigureAwait(false);
            return;
        }

        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        AuthMethod wanted = given with { Name = given.Name.Length > 0 ? given.Name : name };
        if (wanted.Type.Length == 0)
            wanted = wanted with { Type = tables.FindAuthMethod(wanted.Name)?.Type ?? "" };
        string? refusal = Refusal(wanted)
            ?? (wanted.TokenLocality == "global" && !request.Options.IsPrimary ? "Invalid Auth Method: TokenLocality 'global' can only be used in the primary datacenter" : null)
            ?? await logins.RefusalAsync(wanted.Type, wanted.ConfigJson).ConfigureAwait(false)
            ?? TokenNames.Refusal(wanted, logins.ExampleOf(wanted.Type, wanted.ConfigJson));
        if (refusal is not null)
        {
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
            return;
        }

        CommandBuffer command = WriteOf(request, wanted.Name, new SetAuthMethod(wanted));
        await AclRequests.SetAsync<AuthMethod>(request, command, static (json, method) => AclJson.Method(json, method, isListed: false))
            .ConfigureAwait(false);
    }

    public static AuthMethod Read(ref GoJsonReader json) => ReadMethod(ref json, new AuthMethod());

    [Mapping]
    private static partial AuthMethod ReadMethod(ref GoJsonReader json, AuthMethod given);

    private static string ConfigJsonOfMethod(ref GoJsonReader json) => json.ReadRawObject() ?? "null";

    private static string? Refusal(AuthMethod method)
    {
        if (method.Name.Length == 0)
            return "Invalid Auth Method: no Name is set";
        if (!ValidName().IsMatch(method.Name))
            return "Invalid Auth Method: invalid Name. Only alphanumeric characters, '-' and '_' are allowed";
        if (LoginMethods.TypeRefusal(method.Type) is { } unknown)
            return $"Invalid Auth Method: {unknown}";
        if (method.MaxTokenTtlNs != 0 && method.MaxTokenTtlNs < s_minimumTtlNs)
            return $"MaxTokenTTL {GoDuration.Format(method.MaxTokenTtlNs)} cannot be less than {GoDuration.Format(s_minimumTtlNs)}";
        return method.TokenLocality is "" or "local" or "global" ? null : "Invalid Auth Method: TokenLocality should be one of 'local' or 'global'";
    }

    [GeneratedRegex(@"^[A-Za-z0-9\-_]{1,128}\z")]
    private static partial Regex ValidName();
}
