using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>A proxy that follows its setup. Whatever fails, it goes on with the last one. For one caller at a time.</summary>
internal sealed class FedProxy(ProxyFence fence, TimeProvider time, ILoggerFactory loggers, Meter meter, ProxyOptions? options = null)
    : IAsyncDisposable
{
    /// <summary>A new proxy asks for its plan before the catalog has its registration. That is no reason for a warning.</summary>
    private static readonly TimeSpan s_quietStart = TimeSpan.FromSeconds(1);

    /// <summary>Keeping writes the whole setup, so changed endpoints alone cause it only this often.</summary>
    private static readonly TimeSpan s_keepInterval = TimeSpan.FromSeconds(5);

    /// <summary>Changes that follow each other faster are applied together.</summary>
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(50);

    private readonly MeshProxy _proxy = new(time, loggers, meter, options);
    private readonly ILogger _log = loggers.CreateLogger("proxy");
    private Duties? _following;
    private volatile ProxySetup? _inUse;

    /// <summary>The same as the proxy has it: with lost members of failovers passed over.</summary>
    private ProxySetup? _applied;
    private volatile ProxyProblem[] _problems = [];
    private volatile ProxyStanding _standing = ProxyStanding.None;

    /// <summary>The listeners whose intentions <see cref="_standing"/> has.</summary>
    private IReadOnlyList<PlanListener> _hashed = [];
    private volatile AccessMark? _mark;
    private volatile bool _isForgotten;
    private bool _isUnkept;
    private long _keptAt;

    /// <summary>Receives new setups, and the last one at a stop, as <see cref="SetupJson"/>. Optional.</summary>
    public Action<byte[]>? Keep { get; init; }

    /// <summary>False if its owner serves <see cref="Stats"/>, so that the plan's address for metrics must stay closed.</summary>
    public bool OpensMetricsAddress { get; init; } = true;

    /// <summary>Tells whether an address for metrics is left to an Envoy. Optional.</summary>
    public Func<string, bool>? IsLeftToEnvoy { get; init; }

    /// <summary>The plan in use; null before the first.</summary>
    public ProxyPlan? Plan => _inUse?.Plan;

    /// <summary>What is missing in its setup, or not current.</summary>
    public IReadOnlyList<ProxyProblem> Problems => _problems;

    /// <summary>Which intentions it has, and whether its plan is current.</summary>
    public ProxyStanding Standing => _standing;

    /// <inheritdoc cref="IRefusalGuard.Mark"/>
    public AccessMark? Mark => _mark;

    /// <summary>For the steps of a hand-over, before <see cref="EndAsync"/>.</summary>
    public MeshProxy Proxy => _proxy;

    public ProxyStatus Status => _proxy.Status;

    public IReadOnlyList<StatGroup> Stats => _proxy.Stats;

    /// <summary>True if it has a setup, and all its listeners are open.</summary>
    public bool IsServing => _inUse is not null && _proxy.Status.Listeners.All(static listener => listener.Error.Length == 0);

    /// <summary>True while it has outlived its registration, and so admits no call.</summary>
    public bool IsForgotten => _isForgotten;

    /// <summary>Uses a setup, unless it is the one in use. Before <see cref="FollowAsync"/>, it may be one from before a restart.</summary>
    public async Task UseAsync(ProxySetup setup)
    {
        bool hasMetrics = OpensMetricsAddress && IsLeftToEnvoy?.Invoke(setup.Plan.PrometheusAddress) != true;
        setup = setup with { Plan = fence.Confine(hasMetrics ? setup.Plan : setup.Plan with { PrometheusAddress = "" }) };
        ProxySetup applied = setup with { Plan = Failovers.PassOverLost(setup.Plan) };
        if (_applied is not null && SetupDifference.EndpointsOnly(_applied, applied) is { } changed)
        {
            _proxy.ApplyEndpoints(changed);
            _applied = applied;
            (_inUse, _isUnkept) = (setup, _isUnkept || changed.Count > 0);
            return;
        }

        await _proxy.ApplyAsync(applied).ConfigureAwait(false);
        _applied = applied;
        if (_inUse is null)
            FeedLog.Ready(_log, setup.Plan.Id);
        (_inUse, _isUnkept) = (setup, true);
        KeepSetup();
    }

    /// <summary>Stops following, and closes the address for metrics if it is now left to an Envoy.</summary>
    public async Task LeaveMetricsAsync()
    {
        await StopFollowingAsync().ConfigureAwait(false);
        if (_inUse is { } setup)
            await UseAsync(setup).ConfigureAwait(false);
    }

    /// <summary>Starts to follow a source, in place of the one before. Connections stay.</summary>
    public async Task FollowAsync(ProxySource source)
    {
        await StopFollowingAsync().ConfigureAwait(false);
        _following = new Duties(time);
        _ = _following.Loop("proxy setup", stopping => RunAsync(source, stopping));
        if (source.Reports)
            _ = _following.Loop("proxy reports", end => new LiveReports(this, source, time).RunAsync(end));
    }

    /// <summary>Completes when no further setup will be used or kept.</summary>
    public async Task StopFollowingAsync()
    {
        if (_following is null)
            return;
        await _following.DisposeAsync().ConfigureAwait(false);
        _following = null;
        KeepSetup();
    }

    /// <summary>Closes the listeners, gives open connections time to end, and disposes the proxy.</summary>
    public async Task EndAsync(TimeSpan drainTime)
    {
        await StopFollowingAsync().ConfigureAwait(false);
        await _proxy.DrainAsync(drainTime).ConfigureAwait(false);
        await _proxy.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The same after a deregistration. Callers learn of that a moment later, and must find the port open until then.</summary>
    public async Task RetireAsync(TimeSpan drainTime)
    {
        await StopFollowingAsync().ConfigureAwait(false);
        await time.Delay(TimeSpan.FromSeconds(1)).ConfigureAwait(false);
        await EndAsync(drainTime).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => new(EndAsync(TimeSpan.Zero));

    private async Task RunAsync(ProxySource source, CancellationToken stopping)
    {
        long begun = time.GetTimestamp();
        var changed = new ChangeSignal();
        var presence = new ProxyPresence();
        await using SubscriptionHub? own = source.Agent is null ? new(source.Ask, time, random: Random.Shared) : null;
        SubscriptionHub hub = own ?? source.Agent!.Subscriptions;
        using var inputs = new SnapshotComposer(source, fence, hub, changed.Raise, changed.Raise);
        using IRefusalGuard guard = source.Agent is null ? new OutsideGuard(source, hub, changed.Raise)
            : new InsideGuard(source, time, changed.Raise);
        if (_inUse is not null)
            inputs.Config.Tell(new PlanEvent.Recalled(_inUse.Plan));
        ProxyPlan? lastPlan = null;
        ProxySetup? given = _inUse;
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task change = changed.Next;
            ShownOffer offer = inputs.Config.Offer();
            ProxySetup? setup = inputs.Compose(offer, _inUse, lastPlan, presence, guard.IsRegistered);
            if (setup is not null && offer.Plan is not null)
            {
                inputs.Config.Tell(new PlanEvent.Taken());
                lastPlan = offer.Plan;
            }

            given = setup ?? given;
            ProxySetup? guarded = given is null ? null : guard.Step(inputs.Config.Answer, given);
            bool isForgotten = presence.State == Presence.Forgotten;
            if (guarded is not null && (setup is not null || guard.Refusal.IsRefused))
                await (isForgotten || guard.Refusal.IsClosed ? CloseAsync(guarded) : UseAsync(guarded)).ConfigureAwait(false);
            _isForgotten = isForgotten;
            _mark = guard.Mark;
            NoteStanding(offer, guard.Refusal);
            if (setup is not null || time.GetElapsedTime(begun) > s_quietStart)
                Note(source.Id, ProblemsOf(offer, inputs, isForgotten));
            if (setup is not null)
                await time.Delay(s_shortestPause, stopping).ConfigureAwait(false);
            await KeepWhileAsync(change.WaitAsync(stopping)).ConfigureAwait(false);
        }
    }

    /// <summary>Uses a setup without the listeners that ask intentions.</summary>
    private async Task CloseAsync(ProxySetup setup)
    {
        static bool IsOpen(PlanListener listener) => listener.Entrances.All(static entrance => entrance.Access is null);
        // The connections of a removed listener drain under its last rules, so these must refuse all requests first.
        if (_inUse is { } open && !open.Plan.Listeners.All(IsOpen))
            await UseAsync(open with { Plan = ProxyAccess.Nobody.AppliedTo(open.Plan) }).ConfigureAwait(false);
        await UseAsync(setup with { Plan = setup.Plan with { Listeners = [.. setup.Plan.Listeners.Where(IsOpen)] } }).ConfigureAwait(false);
    }

    private void NoteStanding(ShownOffer offer, ProxyRefusal refusal)
    {
        bool isSame = _inUse is null || _hashed.SequenceEqual(_inUse.Plan.Listeners);
        IReadOnlyList<string> intentions = isSame ? _standing.Intentions : ProxyAccess.Of(_inUse!.Plan).Hashes;
        _hashed = _inUse?.Plan.Listeners ?? [];
        bool isBehind = offer.Failure is not null || refusal.IsRefused;
        _standing = new(intentions, RefusalReport.Of(refusal), isBehind ? _standing.BehindSince ?? time.GetUtcNow() : null)
        {
            LastRefusal = refusal.Since ?? _standing.LastRefusal,
        };
    }

    private ProxyProblem[] ProblemsOf(ShownOffer offer, SnapshotComposer inputs, bool isForgotten)
    {
        ProxyProblem?[] all =
        [
            offer.Problem,
            isForgotten ? FeedLog.Forgotten : null,
            _standing.Refusal is { } refusal ? FeedLog.Refused(refusal) : null,
            .. inputs.Failures,
            .. _inUse?.Plan.Problems ?? [],
            .. _proxy.Problems,
        ];
        return [.. all.OfType<ProxyProblem>().Distinct()];
    }

    private async Task KeepWhileAsync(Task change)
    {
        if (_isUnkept)
        {
            TimeSpan left = s_keepInterval - time.GetElapsedTime(_keptAt);
            if (left > TimeSpan.Zero)
                await change.WithinAsync(left, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (left <= TimeSpan.Zero || !change.IsCompleted)
                KeepSetup();
        }

        await change.ConfigureAwait(false);
    }

    private void KeepSetup()
    {
        if (!_isUnkept)
            return;
        (_isUnkept, _keptAt) = (false, time.GetTimestamp());
        Keep?.Invoke(SetupJson.Write(_inUse!));
    }

    private void Note(string id, ProxyProblem[] problems)
    {
        foreach (ProxyProblem problem in problems.Except(_problems))
            FeedLog.Problem(_log, id, problem.Text);
        _problems = problems;
    }
}
