using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Watch;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Views;

namespace Praetor.Api.Http.Views;

/// <summary>
/// Serves <c>/v1/watch</c> on a client agent. A stream reads from its view while there is one, and from a server's stream in between.
/// Each goes on at the index where the other has stopped. Thread-safe.
/// </summary>
/// <param name="views">The agent's views.</param>
/// <param name="answers">Opens a view for a request.</param>
/// <param name="reads">The routes as a server has them.</param>
/// <param name="streams">Passes a stream on to a server.</param>
/// <param name="writes">Fetches the writes to keys.</param>
internal sealed class ViewWatches(ViewFollower views, ViewAnswers answers, RouteTable reads, StreamForwarder streams, KeyWrites writes)
{
    /// <summary>Returns the handler of the route. A server answers what no view can, and every invalid request.</summary>
    public ApiHandler HandlerOf(Route route) => request =>
        route.Rules.Admits(request, out _) && TopicOf(request) is { } topic
        && WatchEndpoints.TryReadLastEvent(request, out long? last, out _) && WatchTarget.TryRead(request, out WatchTarget? target, out _)
            ? AnswerAsync(request, topic, target, last)
            : streams.ForwardAsync(request);

    /// <summary>A watch has the topic of the read with the same rows.</summary>
    private ViewTopic? TopicOf(ApiRequest watch)
    {
        if (WatchTarget.ReadOf(watch.Query) is not { } target)
            return null;
        ApiRequest read = watch.WithTarget(target);
        RouteMatch match = reads.Find(read.EncodedPath);
        return match.Routes?.Find("GET") is { } route && read.TryDecodeTail(match.TailStart) && read.TryParseQuery()
            ? RequestTopics.Of(route)?.Find(read)
            : null;
    }

    private async ValueTask AnswerAsync(ApiRequest request, ViewTopic topic, WatchTarget target, long? last)
    {
        // The stream keeps its token when the agent's default changes.
        RequestToken.AddDefault(request);
        string token = request.Token;
        using var events = new WatchEvents(request);
        var loop = new WatchLoop(events, target) { Last = last };
        RelayedEvents relay;
        do
        {
            ViewEnd end = views.Find(token, topic, willRepeat: true, waits: true) is { } view
                ? await FollowAsync(events, loop, target, view).ConfigureAwait(false)
                : ViewEnd.None;
            if (events.HasEnded)
                return;
            relay = new RelayedEvents(events, loop.Last, (index, isIdle) => CanReturnAsync(request, token, topic, target, index, isIdle))
            {
                IsResync = request.HasResponseStarted && end is (ViewEnd.Rights or ViewEnd.Replaced),
            };
            await relay.RunAsync(streams).ConfigureAwait(false);
            loop.Last = relay.Last;
        }
        while (relay.HasLeft);
    }

    /// <summary>Sends events while the view can answer. Returns why it has ended, if it has.</summary>
    private async ValueTask<ViewEnd> FollowAsync(WatchEvents events, WatchLoop loop, WatchTarget target, View view)
    {
        ApiRequest request = events.Request;
        try
        {
            if (await answers.OpenAsync(request, view, isCached: false).ConfigureAwait(false) is not { } state)
                return view.End;
            // A server has selected the rows. Without a second filter, all streams of the view share one rendering.
            (request.State, request.Caller) = (state, new Caller(state.Rights.Caller.AccessorId, Authorizer.Everything));
            loop.SendChanges = target is KvWatchTarget ? writes.SenderFor(events, view) : null;
            StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
            views.CountHit();
            if (!request.HasResponseStarted)
            {
                request.SetHeader(HeaderNames.DefaultAclPolicy, state.Rights.AllowsByDefault ? "allow" : "deny");
                await events.StartAsync().ConfigureAwait(false);
            }

            await loop.BeginAsync(root).ConfigureAwait(false);
            await loop.RunAsync().ConfigureAwait(false);
        }
        catch (ViewUnavailableException)
        {
            // A server goes on, maybe for hours. The request must not keep the view's rows for so long.
            request.State = null;
        }
        finally
        {
            view.RemoveWaiter();
        }

        return view.End;
    }

    /// <summary>True if there is a view, the client has caught up with it, and it is not behind the client.</summary>
    private async ValueTask<bool> CanReturnAsync(
        ApiRequest request, string token, ViewTopic topic, WatchTarget target, long last, bool isIdle)
    {
        if (views.Find(token, topic, willRepeat: true, waits: true) is not { } view)
            return false;
        try
        {
            return await answers.OpenAsync(request, view, isCached: false).ConfigureAwait(false) is { } state
                && (isIdle || target.Read.IndexOf(state.Root) <= last)
                && await views.ReadAfterAsync(view, BarrierKind.Default).ConfigureAwait(false) is { } confirmed
                && target.Read.IndexOf(confirmed.Root) >= last;
        }
        catch (ViewUnavailableException)
        {
            return false;
        }
        finally
        {
            view.RemoveWaiter();
        }
    }
}
