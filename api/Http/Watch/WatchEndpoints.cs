using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime;

namespace Praetor.Api.Http.Watch;

/// <summary>
/// What Consul does not have: <c>/v1/watch</c>, changes as a stream of server-sent events, so that a browser or a script sees them without blocking queries. Each event carries the index up to
/// which it tells everything; <c>Last-Event-ID</c> goes on behind it. Thread-safe.
/// </summary>
public static class WatchEndpoints
{
    /// <summary>Silence after which a comment is sent, so that both ends and what is between them know that the other is there.</summary>
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(15);

    /// <summary>Maps the route.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", "/v1/watch", AnswerAsync, RouteRules.State, isStream: true);

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        if (!TryReadLastEvent(request, out long? last, out Refusal refusal) || !WatchTarget.TryRead(request, out WatchTarget? target, out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        QueryOptions options = request.ReadOptions;
        StateRoot root = await request.Services.Runtime.ReadAsync(options.Consistency, request.Aborted).ConfigureAwait(false);
        await target.AuthorizeAsync(request, root).ConfigureAwait(false);
        using var events = new WatchEvents(request);
        await events.StartAsync().ConfigureAwait(false);
        try
        {
            await RunAsync(request, options, target, events, root, last).ConfigureAwait(false);
        }
        catch (PermissionDeniedException)
        {
            // The token has gone, or has lost the right to watch this. The next connection gets the refusal.
        }
    }

    /// <summary>The state first, or what came after the last event that the client has seen; then change by change until it goes.</summary>
    private static async Task RunAsync(ApiRequest request, QueryOptions options, WatchTarget target, WatchEvents events, StateRoot root, long? last)
    {
        if (last is null)
        {
            last = target.Read.IndexOf(root);
            await target.SendStateAsync(events, root, "state").ConfigureAwait(false);
        }

        while (!events.HasEnded)
        {
            WatchableQuery read = request.Services.Callers is null ? target.Read : new TokenBoundRead(target.Read, request.Caller, root) { FollowsRights = true };
            root = await BlockingQueryRunner.WaitAsync(
                request, read, options with { Index = last.Value, Wait = s_heartbeat }, wasMissing: false).ConfigureAwait(false);
            long index = target.Read.IndexOf(root);
            if (await HaveRightsChangedAsync(request).ConfigureAwait(false))
                await ResyncAsync(events, target, root).ConfigureAwait(false);
            else if (index == last)
                await events.SendCommentAsync().ConfigureAwait(false);
            else if (index < last || !await target.TryWriteChangesAsync(events, root, last.Value).ConfigureAwait(false))
                await ResyncAsync(events, target, root).ConfigureAwait(false);
            last = index;
        }
    }

    /// <summary>Resolves the token again: nothing is sent with rights that it no longer has.</summary>
    /// <exception cref="PermissionDeniedException">It does not exist any longer.</exception>
    private static async ValueTask<bool> HaveRightsChangedAsync(ApiRequest request)
    {
        if (request.Services.Callers is not { } callers)
            return false;
        Authorizer before = request.Caller.Authorizer;
        request.Caller = await callers.ResolveAsync(request.Token, request.Aborted).ConfigureAwait(false);
        return !ReferenceEquals(before, request.Caller.Authorizer);
    }

    /// <summary>What lies between is not kept any more, or was replaced: the client is told to begin anew, with the state to begin with.</summary>
    private static ValueTask ResyncAsync(WatchEvents events, WatchTarget target, StateRoot root) =>
        target.SendStateAsync(events, root, "resync");

    /// <summary>The header that browsers send when they connect again, or <c>index</c> for whoever cannot set headers.</summary>
    private static bool TryReadLastEvent(ApiRequest request, out long? last, out Refusal refusal)
    {
        last = null;
        refusal = default;
        string text = request.Header("Last-Event-ID");
        text = text.Length > 0 ? text : request.Query.Get("index");
        if (text.Length == 0)
            return true;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long index))
        {
            last = index;
            return true;
        }

        refusal = new Refusal(400, "Invalid Last-Event-ID");
        return false;
    }
}
