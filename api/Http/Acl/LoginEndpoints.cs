using Praetor.Api.AuthMethods;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Replication;

namespace Praetor.Api.Http.Acl;

/// <summary>Exchanges a credential of another system for a token, and gives that token back (acl 5.7). Thread-safe.</summary>
/// <param name="logins">Verifies credentials.</param>
/// <param name="newId">Creates a UUID.</param>
internal sealed partial class LoginEndpoints(LoginMethods logins, Func<Guid> newId)
{
    /// <summary>Marks the answer to a credential that was refused (RFC 6750 3). Its status is that of any failure of a server.</summary>
    public const string RefusalHeader = "WWW-Authenticate";

    private const string Description = "token created via login";

    public void Map(RouteTable routes)
    {
        // POST /v1/acl/login: Exchanges a credential of another system for a token.
        routes.Map("POST", "/v1/acl/login", LoginAsync, RouteRules.State with { IsPublic = true });
        // POST /v1/acl/logout: Deletes the request's token, which must come from a login.
        routes.Map("POST", "/v1/acl/logout", LogoutAsync, RouteRules.State with { WrittenTable = ReplicatedTable.Tokens });
    }

    private async ValueTask LoginAsync(ApiRequest request)
    {
        (bool isRead, LoginBody body) = request.Own?.Request is LoginCall given ? (true, given.Login)
            : await JsonBody.ReadAsync(request, "Failed to decode request body", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        if (tables.FindAuthMethod(body.AuthMethod) is not { } method)
        {
            string text = $"ACL not found: auth method {GoQuote.Quote(body.AuthMethod)} not found";
            throw new PermissionDeniedException(text) { Kind = FailureKind.UnknownToken };
        }

        LoginAnswer answer = await logins.LoginAsync(method.Type, method.ConfigJson, body.BearerToken, request.ClientGone).ConfigureAwait(false);
        string refusal = answer.Refusal;
        AclToken? granted = null;
        if (answer.Fields is not { } fields || !LoginGrants.TryCollect(fields, method.Name, tables, request.Options.Datacenter, out granted, out refusal!))
        {
            if (answer.Fields is null)
                request.SetHeader(RefusalHeader, "Bearer error=\"invalid_token\"");
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
            return;
        }

        if (granted is null)
            throw new PermissionDeniedException();
        foreach ((string key, string value) in answer.Fields.Meta)
            body.Meta[key] = value;
        DateTimeOffset now = request.Services.Time.GetUtcNow();
        AclToken token = granted with
        {
            AccessorId = newId().ToString(),
            SecretId = newId().ToString(),
            Name = TokenNames.Of(method, answer.Fields, (ulong)Random.Shared.NextInt64()),
            Description = body.Meta.Count == 0 ? Description : $"{Description}: {CompactJson.Of(json => json.StringMap(body.Meta))}",
            IsLocal = method.TokenLocality != "global",
            AuthMethod = method.Name,
            CreateTime = now,
            ExpirationTime = method.MaxTokenTtlNs > 0 ? now + GoDuration.ToTimeSpan(method.MaxTokenTtlNs) : null,
        };
        // The login itself is the right to create this token.
        CommandBuffer command = new SetToken(token, AclWrite.Create).EncodeFor(token.AccessorId);
        await AclRequests.SetAsync<AclToken>(request, command, (json, stored) =>
        {
            request.Own?.Token = stored;
            AclJson.Token(json, stored, tables, hasSecret: true);
        }).ConfigureAwait(false);
    }

    private static async ValueTask LogoutAsync(ApiRequest request)
    {
        string secret = request.Token;
        if (secret.Length == 0)
        {
            await request.RespondErrorAsync(401, "Supplied token does not exist").ConfigureAwait(false);
            return;
        }

        AclToken? token = (await AclRequests.TablesAsync(request).ConfigureAwait(false)).FindSecret(secret);
        if (!request.Options.IsPrimary && token is not { IsLocal: true })
        {
            await request.Services.Datacenters!.ForwardReadAsync(request, request.Options.PrimaryDatacenter).ConfigureAwait(false);
            return;
        }

        if (token is null)
            throw new UnknownTokenException();
        if (token.AuthMethod.Length == 0)
            throw new PermissionDeniedException("Permission denied: token wasn't created via login");
        // Whoever holds a token may end it.
        await AclRequests.DeleteAsync(request, new DeleteTokens([token.AccessorId]).EncodeFor(token.AccessorId), "token").ConfigureAwait(false);
    }

    private static LoginBody Read(ref GoJsonReader json) => ReadLogin(ref json, new LoginBody("", "", []));

    [Mapping(GoType = "ACLLoginParams")]
    private static partial LoginBody ReadLogin(ref GoJsonReader json, LoginBody given);

    private static SortedList<string, string> MetaOfLogin(ref GoJsonReader json) => json.ReadStringMap() ?? [];

    [Field(FieldStyle.OneWord)]
    internal sealed record LoginBody(string AuthMethod, string BearerToken, SortedList<string, string> Meta);

    /// <summary>The login of a gRPC client.</summary>
    internal sealed record LoginCall(string Target, LoginBody Login) : DatacenterRequest("POST", Target);
}
