using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>
/// The guard of a proxy in a process of its own. It fetches a mark while its token works, and shows that to its agent afterwards.
/// </summary>
/// <param name="source">Has no agent.</param>
/// <param name="hub">Runs its subscriptions.</param>
/// <param name="changed">Called on any thread.</param>
internal sealed class OutsideGuard(ProxySource source, SubscriptionHub hub, Action changed) : IRefusalGuard
{
    private IReadOnlyList<PlanListener>? _listeners;
    private ProxyAccess _access = new([]);
    private Subscriber<GivenMarks>? _marking;
    private Subscriber<MarkAnswer>? _asking;
    private GivenMarks? _marks;
    private volatile RefusalReport? _told;

    public ProxyRefusal Refusal { get; } = new();

    public bool IsRegistered =>
        _asking?.Latest.Match(unknown: null, current: static last => last, stale: static last => last, refused: null)?.IsRegistered == true;

    public AccessMark? Mark { get; private set; }

    public ProxySetup Step(SupplyAnswer answer, ProxySetup given)
    {
        Refusal.Hear(answer == SupplyAnswer.Deregistered && IsRegistered ? SupplyAnswer.Refused : answer, hub.Time.GetUtcNow());
        bool hasIntentions = AccessSubject.Of(given.Plan.Kind, given.Plan.Service) is not null;
        var subject = AccessSubject.OfAny(given.Plan.Kind, given.Plan.Service);
        FollowMarks(subject, given.Plan);
        Mark = _marks?.MarkOf(subject, _access);
        if (!hasIntentions)
            Refusal.Protect(Protection.Callees);
        // Also before the verdict, for the first question.
        _told = RefusalReport.Of(Refusal);
        if (answer is SupplyAnswer.Supplied or SupplyAnswer.Away)
        {
            _asking?.Dispose();
            _asking = null;
        }
        else if (Mark is { } mark)
        {
            _asking ??= hub.Subscribe(MarkAnswer.TopicOf(() => new(source.Node, source.Id, mark, _told)), "", changed);
            SubscriptionState<MarkAnswer> last = _asking.Latest;
            // Until the first answer it counts as watched, so that its log does not begin with a false alarm.
            AccessVerdict unknown = last.IsPending ? AccessVerdict.Admits : AccessVerdict.Unknown;
            if (hasIntentions)
                Refusal.Judge(last.Match(unknown, current: static judged => judged.Verdict, stale: _ => unknown, refused: unknown));
            _told = RefusalReport.Of(Refusal);
        }

        return given;
    }

    public void Dispose()
    {
        _marking?.Dispose();
        _asking?.Dispose();
    }

    private void FollowMarks(AccessSubject subject, ProxyPlan plan)
    {
        // An agent that has a token cached gives no digests once the servers have taken its rights away.
        GivenMarks? fresh = _marking?.Latest.Match(unknown: null, current: static all => all, stale: static all => all, refused: null);
        if (fresh is { Seal.Length: > 0 } && fresh != _marks && fresh.MarkOf(subject, _access) is not null)
            _marks = fresh;
        if (_listeners?.SequenceEqual(plan.Listeners) == true)
            return;
        _listeners = plan.Listeners;
        string[] before = _access.Hashes;
        _access = ProxyAccess.Of(plan);
        if (_marking is not null && before.AsSpan().SequenceEqual(_access.Hashes))
            return;
        _marking?.Dispose();
        _marking = hub.Subscribe(GivenMarks.TopicOf(source.Id, subject), "", changed);
    }
}
