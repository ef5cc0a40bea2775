using Praetor.Api.Proxy;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed.Refusals;

/// <summary>
/// The guard of a proxy in a process of its own. It fetches a mark while its token works, and shows that to its agent afterwards.
/// </summary>
/// <param name="source">Has no agent.</param>
/// <param name="time">Clock.</param>
/// <param name="changed">Called on any thread.</param>
internal sealed class OutsideGuard(ProxySource source, TimeProvider time, Action changed) : IRefusalGuard
{
    /// <summary>An agent that has restarted learns again what the mark stands for, and one with a new key gives a new mark.</summary>
    private static readonly TimeSpan s_markInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_askInterval = TimeSpan.FromMilliseconds(500);

    private readonly Followers _follow = source.FollowersOf(time);
    private IReadOnlyList<PlanListener>? _listeners;
    private ProxyAccess _access = new([]);
    private RunningFollower<GivenMarks>? _marking;
    private RunningFollower<MarkAnswer>? _asking;
    private GivenMarks? _marks;
    private volatile RefusalReport? _told;

    public ProxyRefusal Refusal { get; } = new();

    public bool IsRegistered => _asking?.Latest.Value?.IsRegistered == true;

    public AccessMark? Mark { get; private set; }

    public ProxySetup Step(SupplyAnswer answer, ProxySetup given)
    {
        Refusal.Hear(answer == SupplyAnswer.Deregistered && IsRegistered ? SupplyAnswer.Refused : answer, time.GetUtcNow());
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
            End(ref _asking);
        }
        else if (Mark is { } mark)
        {
            _asking ??= new(_follow.Repeated((_, ended) => AskAsync(mark, ended), MarkAnswer.Read, s_askInterval), changed, time);
            Followed<MarkAnswer> last = _asking.Latest;
            // Until the first answer it counts as watched, so that its log does not begin with a false alarm.
            AccessVerdict otherwise = last.IsPending ? AccessVerdict.Admits : AccessVerdict.Unknown;
            if (hasIntentions)
                Refusal.Judge(last is { Value: { } judged, Failure: null } ? judged.Verdict : otherwise);
            _told = RefusalReport.Of(Refusal);
        }

        return given;
    }

    public async ValueTask DisposeAsync()
    {
        if (_marking is not null)
            await _marking.DisposeAsync().ConfigureAwait(false);
        if (_asking is not null)
            await _asking.DisposeAsync().ConfigureAwait(false);
    }

    private static void End<T>(ref RunningFollower<T>? follower) where T : class
    {
        Duties.OfProcess.Track("end of a proxy input", follower?.DisposeAsync().AsTask());
        follower = null;
    }

    private void FollowMarks(AccessSubject subject, ProxyPlan plan)
    {
        // An agent that has a token cached gives no digests once the servers have taken its rights away.
        if (_marking?.Latest.Value is { Seal.Length: > 0 } fresh && fresh != _marks && fresh.MarkOf(subject, _access) is not null)
            _marks = fresh;
        if (_listeners?.SequenceEqual(plan.Listeners) == true)
            return;
        _listeners = plan.Listeners;
        string[] before = _access.Hashes;
        _access = ProxyAccess.Of(plan);
        if (_marking is not null && before.AsSpan().SequenceEqual(_access.Hashes))
            return;
        End(ref _marking);
        DatacenterRequest request = GivenMarks.RequestOf(source.Id, subject);
        _marking = new(_follow.Repeated((_, ended) => _follow.AskAsync(request, ended), GivenMarks.Read, s_markInterval), changed, time);
    }

    private ValueTask<DatacenterAnswer> AskAsync(AccessMark mark, CancellationToken ended) =>
        _follow.AskAsync(new MarkQuestion(source.Node, source.Id, mark, _told), ended);
}
