using System.Globalization;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Server;
using Praetor.Runtime.Views;

namespace Praetor.Api.Http.Views;

/// <summary>
/// Answers reads on a client agent from its views, with the handlers of a server. What a view cannot answer exactly is forwarded, and so
/// is every refusal of a right. Thread-safe.
/// </summary>
/// <param name="views">The agent's views.</param>
/// <param name="maxBlindTime">How long the rights of a token count without a server.</param>
internal sealed class ViewAnswers(ViewFollower views, TimeSpan maxBlindTime)
{
    /// <summary>A request does not wait longer for the first snapshot of its view.</summary>
    public static readonly TimeSpan SnapshotLimit = TimeSpan.FromSeconds(2);

    /// <summary>Returns the handler of a route of the state.</summary>
    /// <param name="route">The route as a server has it.</param>
    /// <param name="forward">Passes a request on to a server.</param>
    public ApiHandler HandlerOf(Route route, ApiHandler forward)
    {
        if (RequestTopics.Of(route) is not { } way)
            return forward;
        // Only servers know which datacenters exist.
        RouteRules anywhere = route.Rules with { HasDatacenter = false };
        return request => way.Find(request) is { } topic && anywhere.Admits(request, out _)
            ? AnswerAsync(request, route, topic, way.IsCacheable && request.ReadOptions.Cached, forward)
            : forward(request);
    }

    private async ValueTask AnswerAsync(ApiRequest request, Route route, ViewTopic topic, bool isCached, ApiHandler forward)
    {
        bool waits = request.ReadOptions.Index > 0;
        string elsewhere = CommonParameters.OtherDatacenterOf(request);
        long begun = request.Services.Time.GetTimestamp();
        View? ended = null;
        while (elsewhere != AllDatacenters.Name
            && views.Find(request.Token, topic, willRepeat: isCached, waits, elsewhere, out bool wasKnown) is { } view)
        {
            RouteRules forwarded = request.Rules;
            bool wasResumed = request.Interrupted is not null;
            ViewState? state = null;
            try
            {
                if ((state = await OpenAsync(request, view, isCached).ConfigureAwait(false)) is not null)
                {
                    if (wasResumed && view.RightsIndex == 0)
                        view.RightsIndex = view.Follower.Progress.Index;
                    state.IsHit &= wasKnown;
                    (request.State, request.Caller, request.Rules) = (state, state.Rights.Caller, route.Rules);
                    request.SetHeader(HeaderNames.DefaultAclPolicy, state.Rights.AllowsByDefault ? "allow" : "deny");
                    if (elsewhere.Length > 0)
                        ForeignAnswer.ForbidScripts(request.Answer);
                    await route.Handler(request).ConfigureAwait(false);
                    views.CountHit();
                    return;
                }
            }
            catch (Exception left) when (left is ViewUnavailableException or PermissionDeniedException or RightsChangedException
                && !request.HasResponseStarted)
            {
                (request.Caller, request.Rules) = (Caller.Unrestricted, forwarded);
                if (elsewhere.Length > 0)
                    request.Answer.ToList().Remove(HeaderNames.SecurityPolicy);
                if (waits && state?.RootOfOldRights is not null)
                    request.Interrupted ??= InterruptedWait.Over(request.ReadOptions.Index);
                state?.RootOfOldRights = null;
                // The wait goes on in a view with the new rights.
                if (left is RightsChangedException)
                {
                    ended = view;
                    views.Readmit(view);
                    continue;
                }
            }
            finally
            {
                if (waits)
                    view.RemoveWaiter();
            }

            ended = view;
            break;
        }

        if (waits && ended is not null)
            ShortenWait(request, ended, request.Services.Time.GetElapsedTime(begun));
        await forward(request).ConfigureAwait(false);
    }

    /// <summary>Returns null if the view has no content in time.</summary>
    /// <exception cref="ViewUnavailableException">Only a server can answer.</exception>
    public async ValueTask<ViewState?> OpenAsync(ApiRequest request, View view, bool isCached)
    {
        ViewContent? content = view.Content;
        var state = new ViewState(views, view, request.Services.Time, maxBlindTime) { IsHit = content is not null };
        if ((content ?? await views.BeginAsync(view, SnapshotLimit).ConfigureAwait(false)) is not { } begun)
            return null;
        state.Take(begun);
        long maxAgeSeconds = isCached ? request.ReadOptions.MaxCacheSeconds ?? long.MaxValue : -1;
        state.IsHit &= state.Age.TotalSeconds <= maxAgeSeconds;
        // A stale read becomes a default one when it exceeds max_stale. It must then get its barrier.
        if (request.ReadOptions.Consistency == ReadConsistency.Default)
            state.MaxAgeSeconds = maxAgeSeconds;
        // An idle stream has heard nothing since its last pulse, although its server may be in contact with the leader.
        if (request.ReadOptions is { Consistency: ReadConsistency.Stale, MaxStale.Ticks: > 0 } options
            && state.SinceLeaderContact > options.MaxStale)
            state.Take(await views.ReadAfterAsync(view, BarrierKind.Default).ConfigureAwait(false));
        return state;
    }

    /// <summary>A server goes on with what is left of a wait. A restore ends it, and so do new rights that no view can show.</summary>
    private static void ShortenWait(ApiRequest request, View view, TimeSpan waited)
    {
        var unknown = new QuerySight(ResultIndex: 0, view.Follower.Progress.Index, RestoredAt: 0);
        request.LeastIndex = request.Interrupted?.Wait.AfterRights(unknown, before: null, now: null) ?? 1;
        long leftMs = (long)(request.ReadOptions.Wait - waited).TotalMilliseconds;
        bool isOver = leftMs <= 0 || view.End == ViewEnd.Replaced || request.Interrupted is not null;
        request.RemoveParameter(isOver ? "index" : "wait");
        if (!isOver)
            request.AddParameter("wait", string.Create(CultureInfo.InvariantCulture, $"{leftMs}ms"));
    }
}
