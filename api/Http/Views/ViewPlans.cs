using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Api.Http.Views;

/// <summary>
/// Lets proxies with a process of their own wait for the changes of their plans at a client agent, so that they share its endpoint
/// sets. A server answers their first request, and all while something fails. Thread-safe.
/// </summary>
internal sealed class ViewPlans(ViewFollower views, SubscriptionHub hub)
{
    private static readonly string[] s_parameters = ["since", "index", "wait", "node"];

    /// <summary>Returns the handler of the route.</summary>
    public ApiHandler HandlerOf(Route route, ApiHandler forward) => async request =>
    {
        // Other clients than proxies may rely on a rising index.
        bool waits = s_parameters.Count(request.Query.Has) == request.Query.Count && request.Query.HasValue("since")
            && request.Header(ProxyTopics.ProxyHeader).Length > 0 && route.Rules.Admits(request, out _) && request.ReadOptions.Index > 0;
        if (!waits || !await TryAnswerAsync(request).ConfigureAwait(false))
            await forward(request).ConfigureAwait(false);
    };

    /// <summary>Publishes each config with the one before, which a proxy that keeps up has.</summary>
    private async Task PublishAsync(ProxySource source, Subscription<Step> subscription, CancellationToken stopping)
    {
        var changed = new ChangeSignal();
        using var config = new ConfigSubscription(source, hub, changed.Raise);
        Step? last = null;
        var pace = new LoopPace(hub.Time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task change = changed.Next;
            if (config.Whole() is { IsPending: false } offer)
            {
                if (offer.Failure is null)
                    last = new Step(last?.Plan, PlannedProxy.Of(offer.Plan!));
                subscription.Publish(last, offer.Failure);
                await hub.Time.Delay(SubscriptionPolicy.ProxyConfig.RequestPause, stopping).ConfigureAwait(false);
            }

            await change.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryAnswerAsync(ApiRequest request)
    {
        // Hashing a plan is no work for an event loop.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        (string token, string since) = (request.Token, request.Query.Get("since"));
        string node = request.Query.HasValue("node") ? request.Query.Get("node") : request.Options.NodeName;
        ViewTopic topic = ViewTopic.OfPlan(node, request.Tail, isForEnvoy: false);
        // Only a token that may act as the proxy makes the agent follow its sets.
        if (views.Find(token, topic, willRepeat: true, waits: false) is not { } view
            || (view.Content ?? await views.BeginAsync(view, ViewAnswers.SnapshotLimit).ConfigureAwait(false))
            is not { Root.Computed: PlanLayout { Plan: not null } })
            return false;
        var changed = new ChangeSignal();
        ProxySource source = ProxySource.In(new FeedingAgent(hub, token, node), request.Tail);
        var steps = new Topic<Step>(topic.Name, SubscriptionPolicy.Shared)
        {
            Compute = (subscription, stopping) => PublishAsync(source, subscription, stopping),
            Lingers = true,
        };
        using Subscriber<Step> subscriber = hub.Subscribe(steps, token, changed.Raise);
        using var limit = request.Services.Time.Deadline(request.ReadOptions.Wait);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted, limit.Token);
        for (bool hasWaited = false; ; hasWaited = true)
        {
            Task change = changed.Next;
            SubscriptionState<Step> state = subscriber.Latest;
            bool isOver = over.IsCancellationRequested;
            Step? step = state.Match(unknown: null, current: static each => each, stale: static _ => null, refused: null);
            // A layout that is not known here may be newer than the view, and have a deny.
            if (view.End != ViewEnd.None || state.Failure is not null
                || (step is null ? isOver : !step.Plan.HasLayoutOf(since) && step.Before?.HasLayoutOf(since) != true))
            {
                if (hasWaited)
                    request.RemoveParameter("index");
                return false;
            }

            if (step is not null && (isOver || step.Plan.ContentHash != since))
            {
                await RespondAsync(request, step, since).ConfigureAwait(false);
                return true;
            }

            using (request.Park())
                await change.WaitAsync(over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            request.Aborted.ThrowIfCancellationRequested();
        }
    }

    private ValueTask RespondAsync(ApiRequest request, Step step, string since)
    {
        views.CountHit();
        // These views have no index. With the one of the request, a server that is asked next misses no change.
        request.SetHeader(HeaderNames.Index, request.ReadOptions.Index.ToString(CultureInfo.InvariantCulture));
        PlannedProxy? before = step.Plan.ContentHash == since ? step.Plan : step.Before?.ContentHash == since ? step.Before : null;
        return request.RespondJsonAsync(json => PlanChanges.Write(json, step.Plan, since, before));
    }

    private sealed record Step(PlannedProxy? Before, PlannedProxy Plan);
}
