using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.State;

namespace Praetor.Api.Http.Watch;

/// <summary>
/// What Consul does not have: <c>/v1/watch</c>, changes as a stream of server-sent events, so that a browser or a script sees them without blocking queries. Each event carries the index up to
/// which it tells everything; <c>Last-Event-ID</c> goes on behind it. Thread-safe.
/// </summary>
public static class WatchEndpoints
{
    /// <summary>Path of the route.</summary>
    internal const string Path = "/v1/watch";

    /// <summary>The header with the index of the last event that a client has.</summary>
    internal const string LastEventId = "Last-Event-ID";

    /// <summary>Most bytes of the answer to a call for writes. A longer one would delay the other calls of its agent.</summary>
    private const int MaxCallBytes = 2 * 1024 * 1024;

    private static readonly Refusal s_invalidId = new(400, "Invalid Last-Event-ID");

    /// <summary>GET /v1/watch: Streams the changes of keys, services, nodes or checks as server-sent events.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", Path,
        static request => request.IsCall ? SendWritesAsync(request) : AnswerAsync(request),
        RouteRules.State, isStream: true);

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        if (!TryReadLastEvent(request, out long? last, out Refusal refusal) || !WatchTarget.TryRead(request, out WatchTarget? target, out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        using var events = new WatchEvents(request);
        var loop = new WatchLoop(events, target) { Last = last, Callers = request.Services.Callers };
        try
        {
            await BeginAsync(events, target, loop).ConfigureAwait(false);
            await loop.RunAsync().ConfigureAwait(false);
        }
        catch (PermissionDeniedException) when (request.HasResponseStarted)
        {
            // The token has gone, or has lost the right to watch this. The next connection gets the refusal.
        }
    }

    /// <summary>A method of its own, so that a stream does not keep its first state in memory.</summary>
    private static async ValueTask BeginAsync(WatchEvents events, WatchTarget target, WatchLoop loop)
    {
        StateRoot root = await events.Request.ReadStateAsync().ConfigureAwait(false);
        await target.AuthorizeAsync(events.Request, root).ConfigureAwait(false);
        await events.StartAsync().ConfigureAwait(false);
        await loop.BeginAsync(root).ConfigureAwait(false);
    }

    /// <summary>
    /// Answers the call of a client agent for the events of keys between two indexes, <c>Last-Event-ID: AFTER-THROUGH</c>.
    /// The status is 410 where a stream would send <c>resync</c>, and 413 if the events are too long for a call.
    /// </summary>
    private static async ValueTask SendWritesAsync(ApiRequest request)
    {
        if (request.Header(LastEventId).Split('-') is not [var first, var second]
            || !TryReadIndex(first, out long after) || !TryReadIndex(second, out long through)
            || !WatchTarget.TryRead(request, out WatchTarget? target, out _) || target is not KvWatchTarget keys)
        {
            await request.RefuseAsync(s_invalidId).ConfigureAwait(false);
            return;
        }

        // The view may come from a server that is ahead of this one.
        if (request.State.Root.ClientIndex < through)
            await request.ReadStateAsync().ConfigureAwait(false);
        using var events = new WatchEvents(request) { MaxBytes = MaxCallBytes };
        bool isWhole = await keys.TrySendWritesAsync(events, after, through).ConfigureAwait(false);
        // The answer to a call leaves as a whole, so its status can follow its body.
        request.StartStream(events.HasEnded ? 413 : isWhole ? 200 : 410);
    }

    /// <summary>The header that browsers send when they connect again, or <c>index</c> for whoever cannot set headers.</summary>
    internal static bool TryReadLastEvent(ApiRequest request, out long? last, out Refusal refusal)
    {
        last = null;
        refusal = default;
        string text = request.Header(LastEventId);
        text = text.Length > 0 ? text : request.Query.Get("index");
        if (text.Length == 0)
            return true;
        if (TryReadIndex(text, out long index))
        {
            last = index;
            return true;
        }

        refusal = s_invalidId;
        return false;
    }

    private static bool TryReadIndex(string text, out long index) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out index);
}
