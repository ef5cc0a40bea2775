using Praetor.Api.AuthMethods;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Runtime.Datacenters.Replication;

namespace Praetor.Api.Http.Acl;

/// <summary>Access control: <c>/v1/acl/</c> (acl 5). Not mapped while it is off. Thread-safe.</summary>
/// <param name="downPolicy">acl.down_policy.</param>
/// <param name="dataDirectory">data_dir; empty for none.</param>
/// <param name="newId">A new UUID.</param>
/// <param name="logins">The types of auth methods.</param>
/// <param name="hasLocalTokens">This is the primary datacenter, or one that copies its tokens.</param>
public sealed class AclEndpoints(string downPolicy, string dataDirectory, Func<Guid> newId, LoginMethods logins, bool hasLocalTokens = true)
{
    /// <summary>The answer to logins in a datacenter that cannot have tokens of its own.</summary>
    internal const string NoLocalTokens = RequestFailure.NoLocalTokens;

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        RouteRules read = RouteRules.Read.Needing(AclResource.Acl, AclLevel.Read);
        RouteRules write = RouteRules.State.Needing(AclResource.Acl, AclLevel.Write);
        // An operator who resets access control may still have a token that no longer exists.
        RouteRules open = RouteRules.State with { IsPublic = true };
        // PUT /v1/acl/bootstrap: Creates the first management token.
        routes.Map("PUT", "/v1/acl/bootstrap", new BootstrapEndpoint(newId, dataDirectory).AnswerAsync, open);
        // GET /v1/acl/replication: Shows how far this datacenter has copied the ACLs of the primary.
        routes.Map("GET", "/v1/acl/replication", ReplicationEndpoint.AnswerAsync, open);
        // POST /v1/internal/acl/authorize: Tells which of up to 64 rights the request's token has.
        routes.Map("POST", "/v1/internal/acl/authorize", AuthorizeEndpoint.AnswerAsync, RouteRules.State.Repeatable());
        // POST /v1/acl/explain: Tells which rule decides about a right, who has the right, or what a draft policy would change.
        routes.Map("POST", "/v1/acl/explain", ExplainEndpoint.AnswerAsync, RouteRules.State.Repeatable());
        new TokenEndpoints(newId, downPolicy, hasLocalTokens).Map(routes, read, write with { WrittenTable = ReplicatedTable.Tokens });
        new PolicyEndpoints(newId).Map(routes, read, write.Writing(ReplicatedTable.Policies));
        new RoleEndpoints(newId).Map(routes, read, write.Writing(ReplicatedTable.Roles));
        TemplateEndpoints.Map(routes, read);
        var ofLogins = new RouteTable();
        new AuthMethodEndpoints(logins).Map(ofLogins, read, write);
        new BindingRuleEndpoints(newId, logins).Map(ofLogins, read, write);
        new LoginEndpoints(logins, newId).Map(ofLogins);
        // POST /v1/acl/login/explain: Tells what the binding rules of an auth method would grant for some claims.
        ofLogins.Map("POST", "/v1/acl/login/explain", new LoginExplainEndpoint(logins).AnswerAsync, read.Repeatable());
        // A login creates a local token.
        routes.AddAll(ofLogins, route => hasLocalTokens ? route : route with { Handler = RefuseLoginAsync });
    }

    private static ValueTask RefuseLoginAsync(ApiRequest request)
    {
        request.Own?.Failure ??= FailureKind.NoLocalTokens;
        return request.RespondErrorAsync(500, NoLocalTokens);
    }
}
