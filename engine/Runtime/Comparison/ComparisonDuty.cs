using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Comparison;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>Duty of every server: proposes markers, makes its digest at each, and judges it by those of the others. Thread-safe.</summary>
internal sealed class ComparisonDuty(
    ServerRuntime server, string release, ComparisonCalls calls, OwnStanding standing, TimeProvider time, ILogger log)
{
    /// <summary>Each follower lets those before it propose first, so that one marker serves all.</summary>
    private const int TurnMs = 250;

    private const int BehindMs = 1000;

    /// <summary>A server that is set aside looks so often whether most others are, too.</summary>
    private const int MinorityPeriodMs = 5000;

    /// <summary>A server that is far behind is not compared, if its digest takes longer.</summary>
    private static readonly TimeSpan s_digestPatience = TimeSpan.FromMinutes(10);

    private static readonly Backoff s_polls = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(2));

    private readonly Lock _gate = new();
    private readonly ComparisonSchedule _schedule = new((long)time.GetElapsedTime(0).TotalMilliseconds);
    private readonly Digests _digests = new(server);
    private readonly ChangeSignal _woken = new();
    private readonly ChangeSignal _judged = new();
    private long _markedIndex;
    private long _judgedIndex;
    private long? _leadingSinceMs;

    /// <inheritdoc cref="Digests.Report"/>
    public (long SettledIndex, StateDigest[] Digests) Report() => _digests.Report();

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    private ClusterConfiguration Servers => server.Consensus.Now.Servers;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        server.Custody.Marked = OnMarker;
        server.Custody.Loading += OnLoading;
        server.StateReplaced += OnReplaced;
        try
        {
            var pace = new LoopPace(time, cancellation);
            while (await pace.NextRoundAsync().ConfigureAwait(false))
                await RoundAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            server.StateReplaced -= OnReplaced;
            server.Custody.Loading -= OnLoading;
            server.Custody.Marked = null;
            _digests.Abandon();
        }
    }

    /// <summary>Compares unless it has just done so, and waits for the verdict for a limited time.</summary>
    public async Task CompareAsync(TimeSpan patience, CancellationToken cancellation)
    {
        if (Servers.Servers.Count < 2 || server.LeaderId is null)
            return;
        long wantedIndex;
        lock (_gate)
            wantedIndex = _schedule.TryWant(NowMs) ? _markedIndex + 1 : _markedIndex;
        _woken.Raise();
        var hold = new HoldTime(time, patience);
        while (hold.Left is { Ticks: > 0 } left)
        {
            Task next = _judged.Next;
            if (Volatile.Read(ref _judgedIndex) >= wantedIndex)
                return;
            await next.WithinAsync(left, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Asks for a comparison at once.</summary>
    public void WantNow() => Plan(static (schedule, nowMs) => schedule.WantNow(nowMs));

    private void Plan(Action<ComparisonSchedule, long> change)
    {
        lock (_gate)
            change(_schedule, NowMs);
        _woken.Raise();
    }

    private void OnMarker(PinnedState state)
    {
        _digests.Add(state);
        Plan((schedule, nowMs) =>
        {
            _markedIndex = state.Root.Index;
            schedule.OnMarker(nowMs);
        });
    }

    private void OnLoading()
    {
        _digests.Abandon();
        Plan(static (schedule, nowMs) => schedule.WantSoon(nowMs));
    }

    /// <summary>A restore makes all states equal.</summary>
    private void OnReplaced()
    {
        if (_digests.Abandon() || standing.Now is { IsSetAside: true } or { Verdict.Tables.Count: > 0 })
            Plan(static (schedule, nowMs) => schedule.WantSoon(nowMs));
    }

    private async Task RoundAsync(CancellationToken cancellation)
    {
        Task[] events = [_woken.Next, server.NextLeadershipChange, server.Consensus.Signals.Cluster.Next];
        if (_digests.IsDue)
        {
            await CompareNowAsync(cancellation).ConfigureAwait(false);
            return;
        }

        if (server.Freshness.IsSetAside)
            await KeepMinorityAsync(cancellation).ConfigureAwait(false);
        WarnWithoutSuccessor();
        long waitMs = UntilDueMs();
        if (waitMs <= 0)
        {
            await ProposeAsync(cancellation).ConfigureAwait(false);
            return;
        }

        var wait = TimeSpan.FromMilliseconds(server.Freshness.IsSetAside ? Math.Min(waitMs, MinorityPeriodMs) : waitMs);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await Task.WhenAny([.. events, time.Delay(wait, ended.Token)]).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
    }

    private void WarnWithoutSuccessor()
    {
        bool leads = server.Freshness.IsSetAside && server.Consensus.Now.Role == RaftRole.Leader;
        _leadingSinceMs = leads ? _leadingSinceMs ?? NowMs : null;
        if (NowMs - _leadingSinceMs >= MinorityPeriodMs)
        {
            ComparisonLog.NoSuccessor(log);
            _leadingSinceMs = NowMs;
        }
    }

    private long UntilDueMs()
    {
        if (Servers.Servers.Count < 2 || server.LeaderId is null || server.LoadedRoot is null)
            return ComparisonSchedule.PeriodMs;
        // A server that is behind, or is being healed, would not see its marker, and would propose one after the other.
        if (server.Freshness.Age.TotalMilliseconds > BehindMs)
            return BehindMs;
        string id = server.Status.ServerId;
        int turn = server.IsReadyLeader ? 0 : 1 + Servers.Servers.TakeWhile(each => each.Id != id).Count();
        lock (_gate)
            return _schedule.DueMs + (turn * TurnMs) - NowMs;
    }

    private async Task ProposeAsync(CancellationToken cancellation)
    {
        Plan(static (schedule, nowMs) => schedule.OnProposing(nowMs));
        try
        {
            await server.ProposeAsync(SetFeatureLevel.Marker.Encode(), cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (FailedWrite.CanRetry(failure) || failure is Core.Ports.ServerErrorException)
        {
            // It is proposed again unless it arrives.
        }
    }

    private async Task CompareNowAsync(CancellationToken cancellation)
    {
        long begunMs = NowMs;
        if (await _digests.MakeAsync(cancellation).ConfigureAwait(false) is not { } digest)
            return;
        Plan((schedule, nowMs) => schedule.OnDigest(nowMs - begunMs));
        var hold = new HoldTime(time, s_digestPatience);
        for (int polls = 1; ; polls++)
        {
            Dictionary<string, ComparisonReport> reports =
                await calls.AskOthersAsync(ComparisonRequest.Report, cancellation).ConfigureAwait(false);
            var verdict = Verdict.Of(server.Status.ServerId, release, digest, Servers, reports);
            // Before all have reported, a server that differs would make a good one look undecided.
            if (verdict.IsClear || reports.Values.All(report => report.SettledIndex >= digest.Index) || hold.Left <= TimeSpan.Zero)
            {
                await ConcludeAsync(verdict, isWorthRepeating: !verdict.IsClear && reports.Count > 0).ConfigureAwait(false);
                return;
            }

            if (_digests.IsDue)
                return;
            await time.Delay(s_polls.After(polls), cancellation).ConfigureAwait(false);
        }
    }

    private async Task ConcludeAsync(Verdict verdict, bool isWorthRepeating)
    {
        ComparisonLog.Compared(log, verdict.Likeness, verdict.Index);
        Plan((schedule, nowMs) => schedule.OnJudged(isWorthRepeating, nowMs));
        if (await standing.TakeAsync(verdict).ConfigureAwait(false))
            WantNow();
        Volatile.Write(ref _judgedIndex, verdict.Index);
        _judged.Raise();
    }

    private async Task KeepMinorityAsync(CancellationToken cancellation)
    {
        Dictionary<string, ComparisonReport> reports =
            await calls.AskOthersAsync(ComparisonRequest.Report, cancellation).ConfigureAwait(false);
        await standing.ChangeAsync(rule => rule.KeepMinority(server.Status.ServerId, Servers, reports)).ConfigureAwait(false);
    }
}
