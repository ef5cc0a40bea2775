using Praetor.Api.Http;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// Checks a request against the proxy's plan, which is read with the request's token. A proxy asks for all its inputs at once, so plans
/// are cached briefly. A request that the cached plan does not allow causes a new read. Thread-safe.
/// </summary>
internal sealed class RecentNeeds(SubscriptionHub hub, IReadOnlyList<string> domains)
{
    /// <summary>How long a proxy can still get what was removed from its plan.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(10);

    private const int MaxPlans = 1024;
    private const int MaxKeyLength = 4096;

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Plan> _plans = [];

    /// <summary>Returns null if the proxy needs it; otherwise the answer to its request.</summary>
    public async Task<Refusal?> RefusalAsync(string id, string node, string token, Func<ProxyNeeds, bool> isNeeded)
    {
        var key = new Key(id, node, token);
        Task<Outcome> reading;
        lock (_gate)
        {
            if (!_plans.TryGetValue(key, out Plan? plan) || (plan.Outcome.IsCompleted && !Allows(plan, isNeeded)))
            {
                if (_plans.Count >= MaxPlans)
                    _plans.Clear();
                _plans[key] = plan = new Plan(Task.Run(() => ReadAsync(key)), hub.Time.GetTimestamp());
            }

            reading = plan.Outcome;
        }

        (ProxyNeeds? needs, DatacenterFailure? failure) = await reading.ConfigureAwait(false);
        // Failures and long keys are not cached: any client can cause them.
        if (needs is null || id.Length + node.Length + token.Length > MaxKeyLength)
        {
            lock (_gate)
                _plans.Remove(key);
        }

        if (needs is not null)
            return isNeeded(needs) ? null : new Refusal(403, "the plan of this proxy does not call for that");
        // At 403 or 404 a proxy drops what it has, which a plan that is missing for a moment must not cause.
        return new Refusal(failure!.Rejection == Rejection.Forbidden ? 403 : 503, failure.Text);
    }

    private bool Allows(Plan plan, Func<ProxyNeeds, bool> isNeeded) =>
        hub.Time.GetElapsedTime(plan.AskedAt) < s_lifetime && plan.Outcome.Result.Needs is { } needs && isNeeded(needs);

    private async Task<Outcome> ReadAsync(Key key)
    {
        try
        {
            ViewTopic topic = ViewTopic.OfPlan(key.Node, key.Id, isForEnvoy: false);
            using ITopicWatch? watch = hub.Watches is { } watches ? await watches.OpenAsync(key.Token, topic, "", default) : null;
            if (watch?.Read()?.Computed is PlanLayout { Plan: { } plan })
                return new(new ProxyNeeds(plan, domains), null);
            DatacenterAnswer answer = await hub.Send(new WantedPlan(key.Node, key.Id) { Token = key.Token }, default);
            return answer.ValueOf(static body => PlanReader.Read(body.Span)) is { } asked
                ? new(new ProxyNeeds(asked, domains), null)
                : new(null, answer.Failure);
        }
#pragma warning disable CA1031 // Several requests wait for the result: every failure must reach them.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return new(null, new(failure.Message));
        }
    }

    private sealed record Key(string Id, string Node, string Token);

    private sealed record Plan(Task<Outcome> Outcome, long AskedAt);

    private sealed record Outcome(ProxyNeeds? Needs, DatacenterFailure? Failure);
}
