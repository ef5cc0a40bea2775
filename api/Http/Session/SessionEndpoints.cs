using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Sessions;

namespace Praetor.Api.Http.Session;

/// <summary>Sessions: <c>/v1/session/</c> (http-core 7). Thread-safe.</summary>
/// <param name="ttlMin">session_ttl_min.</param>
/// <param name="newId">A new UUID.</param>
public sealed class SessionEndpoints(TimeSpan ttlMin, Func<Guid> newId)
{
    private const int MaxBodyBytes = 256 * 1024;

    private static readonly long s_ttlMaxNs = GoDuration.FromTimeSpan(TimeSpan.FromHours(24));

    private readonly long _ttlMinNs = GoDuration.FromTimeSpan(ttlMin);

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // PUT /v1/session/create: Creates a session, with which a client can hold locks.
        routes.Map("PUT", "/v1/session/create", CreateAsync, RouteRules.State with { ElsewhereByClients = new Refusal(500, "cross datacenter lock must be created at server agent") });
        // PUT /v1/session/destroy/: Ends a session, and releases or deletes the keys that it holds.
        routes.Map("PUT", "/v1/session/destroy/", PathName.Required("Missing session", DestroyAsync), RouteRules.State);
        // PUT /v1/session/renew/: Starts the TTL of a session again.
        routes.Map("PUT", "/v1/session/renew/", PathName.Required("Missing session", RenewAsync),
            RouteRules.State.Urgent().Repeatable().Quick());
        // GET /v1/session/info/: Reads a session; the list is empty if it does not exist.
        routes.Map("GET", "/v1/session/info/", PathName.Required("Missing session",
            static request => new SessionsQuery(request.Tail, null).AnswerAsync(request)), RouteRules.Read.Quick());
        // GET /v1/session/node/: Lists the sessions of a node.
        routes.Map("GET", "/v1/session/node/", PathName.Required("Missing node name",
            static request => new SessionsQuery(null, request.Tail).AnswerAsync(request)), RouteRules.Read);
        // GET /v1/session/list: Lists all sessions.
        routes.Map("GET", "/v1/session/list", static request => new SessionsQuery(null, null).AnswerAsync(request), RouteRules.Read);
    }

    private async ValueTask CreateAsync(ApiRequest request)
    {
        // Consul ignores a body without an announced length and with it the TTL, so that the lock may never be freed.
        // Chunked and HTTP/2 bodies are read here.
        (bool isRead, SessionBody given) = await JsonBody.DecodeAsync(request, JsonBody.DecodeFailed,
            body => SessionBody.Read(body, newId().ToString(), request.AgentNode), MaxBodyBytes).ConfigureAwait(false);
        if (!isRead)
            return;
        SessionRecord? wanted = given.Accept(_ttlMinNs, s_ttlMaxNs, out string? refusal);
        if (wanted is null)
        {
            await request.RespondErrorAsync(500, refusal!).ConfigureAwait(false);
            return;
        }

        if (await request.ApplyAsync(request.Authorized(new CreateSession(wanted)), "apply failed: ").ConfigureAwait(false) is null)
            return;
        await request.RespondObjectAsync(json => json.Member("ID"u8, wanted.Id)).ConfigureAwait(false);
    }

    private static async ValueTask DestroyAsync(ApiRequest request)
    {
        StateRoot root = await request.Services.Runtime.ReadAsync(Runtime.Server.ReadConsistency.Default, request.Aborted).ConfigureAwait(false);
        if (root.Sessions.Find(request.Tail) is { } session)
            await request.Services.Runtime.ProposeAsync(request.Authorized(new DestroySession(session.Id)), CancellationToken.None).ConfigureAwait(false);
        await request.RespondTrueAsync().ConfigureAwait(false);
    }

    /// <summary>A server leaves the event loop, because a new leader locks the timers while it starts those of all sessions.</summary>
    private static ValueTask RenewAsync(ApiRequest request) => EventLoop.Current is null
        ? RenewHereAsync(request)
        : request.OnPoolAsync(static (request, _) => RenewHereAsync(request), 0);

    private static async ValueTask RenewHereAsync(ApiRequest request)
    {
        if (request.Services.Runtime.Root.Sessions.Find(request.Tail) is { } known)
            request.Caller.RefuseIfMissing(SessionRight.Missing(request.Caller.Authorizer, known));
        if (await request.Services.Runtime.RenewSessionAsync(request.Tail, request.Aborted).ConfigureAwait(false) is not { } session)
        {
            await request.RespondErrorAsync(404, $"Session id '{request.Tail}' not found").ConfigureAwait(false);
            return;
        }

        // A follower may not have had the session. It does not wait for it above, because a late renewal costs locks.
        request.Caller.RefuseIfMissing(SessionRight.Missing(request.Caller.Authorizer, session));
        request.BeginJson().List<SessionRecord>([session], SessionJson.Write);
        await request.RespondJsonAsync().ConfigureAwait(false);
    }
}
