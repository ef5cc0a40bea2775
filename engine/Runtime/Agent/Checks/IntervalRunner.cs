using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// Runs a probe again and again: first after a random delay in [0, interval), then one interval after the previous run ended, rounded
/// down to a <see cref="Beat"/>. Waiting holds a timer, never a thread.
/// </summary>
internal sealed class IntervalRunner : ICheckRunner
{
    /// <summary>A built-in sidecar gets extra runs until it first listens, for about 30 s. Only a pass counts in those.</summary>
    private const int MaxExtraRuns = 60;

    private const long NotRunning = long.MinValue;

    private static readonly TimeSpan s_extraPause = TimeSpan.FromMilliseconds(500);

    /// <summary>A check may go to a port of the agent or of its proxies, which open after the checks have begun.</summary>
    private static readonly TimeSpan s_startTime = TimeSpan.FromSeconds(2);

    private readonly string _checkId;
    private readonly ICheckProbe _probe;
    private readonly CheckThresholds _thresholds;

    private readonly TimeSpan _interval;
    private readonly TimeSpan _firstDelay;
    private readonly CheckRunnerOptions _options;
    private readonly ICheckReport _report;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Duties _duties;
    private readonly Lock _gate = new();
    private long _runningSince = NotRunning;
    private TimeSpan _lastBeat;
    private int _extraRuns;
    private bool _hasDelivered;
    private bool _started;
    private bool _isDisposed;

    public IntervalRunner(CheckSpec spec, ICheckProbe probe, CheckRunnerOptions options, ICheckReport report, TimeProvider time, Random random, ILogger logger)
    {
        _duties = new Duties(time);
        _checkId = spec.CheckId;
        _probe = probe;
        _thresholds = new CheckThresholds(spec.SuccessBeforePassing, spec.FailuresBeforeWarning, spec.FailuresBeforeCritical);
        _interval = spec.Interval;
        if (_interval < CheckRules.MinInterval)
        {
            CheckLog.IntervalRaised(logger, _checkId, _interval);
            _interval = CheckRules.MinInterval;
        }

        _firstDelay = TimeSpan.FromTicks(random.NextInt64(_interval.Ticks));
        _extraRuns = options.RunsProxies && Sidecar.IsListeningCheck(spec) ? MaxExtraRuns : 0;
        _options = options;
        _report = report;
        _time = time;
        _logger = logger;
    }

    /// <summary>Intervals end on multiples of this, so that checks share a wake-up. Waking threads costs more than a connection.</summary>
    public static TimeSpan Beat { get; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Set it before the start if the agent itself is starting: the delay of an extra run, which confirms the old status.
    /// </summary>
    public TimeSpan? EarlyDelay { get; set; }

    /// <summary>Returns the status from which the thresholds go on. With null, the first result counts.</summary>
    public Func<string?> StatusBefore { get; set; } = static () => null;

    /// <summary>True while a run takes longer than <see cref="ICheckProbe.OverdueAfter"/>. Any thread.</summary>
    public bool IsOverdue => _probe.OverdueAfter is { } limit
        && Volatile.Read(ref _runningSince) is not NotRunning and var since && _time.GetElapsedTime(since) > limit;

    public void Start()
    {
        lock (_gate)
        {
            if (_started || _isDisposed)
                return;
            _started = true;
            _duties.Loop("check", LoopAsync, beginsHere: true);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
        }

        await _duties.DisposeAsync().ConfigureAwait(false);
        _probe.Dispose();
    }

    private async Task LoopAsync(CancellationToken stop)
    {
        (TimeSpan delay, TimeSpan nextDelay) = (_firstDelay, _interval);
        // The random delay follows the early runs, so that the checks of an agent do not stay in step.
        if (EarlyDelay is { } early && await RunEarlyAsync(early, stop).ConfigureAwait(false) is { Ticks: > 0 } left)
            (delay, nextDelay) = (left, _firstDelay > left ? _firstDelay - left : _interval);
        while (true)
        {
            TimeSpan pause = _extraRuns > 0 && s_extraPause < delay ? s_extraPause : delay;
            delay -= pause;
            bool isWholeInterval = pause == _interval;
            await _time.Delay(isWholeInterval ? UntilNextBeat() : pause, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (stop.IsCancellationRequested)
                return;
            var result = await RunOnceAsync(stop).ConfigureAwait(false);
            if (stop.IsCancellationRequested)
                return;
            bool passes = result.Status == CheckStatus.Passing;
            _extraRuns = passes ? 0 : Math.Max(0, _extraRuns - 1);
            if (!passes && delay > TimeSpan.Zero)
                continue;
            DeliverSafely(result);
            (delay, nextDelay) = (nextDelay, _interval);
        }
    }

    /// <summary>Returns the interval, shortened so that it ends on a beat.</summary>
    private TimeSpan UntilNextBeat()
    {
        TimeSpan now = _time.GetElapsedTime(0);
        // A timer may fire a little early. After a run that ended before its own beat, the next would start a beat too soon.
        TimeSpan due = (now > _lastBeat ? now : _lastBeat) + _interval;
        _lastBeat = due - TimeSpan.FromTicks(due.Ticks % Beat.Ticks);
        return _lastBeat - now;
    }

    /// <summary>Returns zero if the check has a result, otherwise the time until a failure counts.</summary>
    private async Task<TimeSpan> RunEarlyAsync(TimeSpan delay, CancellationToken stop)
    {
        long begun = _time.GetTimestamp();
        TimeSpan startTime = _interval < s_startTime ? _interval : s_startTime;
        // By then the catalog has told whether the check was critical.
        if (_thresholds.DelaysSuccess)
            return delay + startTime;
        await _time.Delay(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (stop.IsCancellationRequested)
            return TimeSpan.Zero;
        CheckResult result = await RunOnceAsync(stop).ConfigureAwait(false);
        TimeSpan left = startTime - _time.GetElapsedTime(begun);
        if (result.Status == CheckStatus.Critical && left > TimeSpan.Zero)
            return left;
        if (!stop.IsCancellationRequested)
            DeliverSafely(result);
        return TimeSpan.Zero;
    }

    private void DeliverSafely(CheckResult result)
    {
        try
        {
            Deliver(result);
        }
        catch (Exception fault)
        {
            CheckLog.RunFaulted(_logger, _checkId, fault);
        }
    }

    private async ValueTask<CheckResult> RunOnceAsync(CancellationToken stop)
    {
        using var timeout = _time.Deadline(_probe.Timeout);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        Volatile.Write(ref _runningSince, _time.GetTimestamp());
        try
        {
            return await _probe.RunAsync(deadline.Token).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The border of the loop: a fault in one check is shown as that check's failure and never ends the checking.
        catch (Exception fault) when (!stop.IsCancellationRequested)
        {
            CheckLog.RunFaulted(_logger, _checkId, fault);
            return CheckResult.Critical(fault.Message);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            return default;
        }
#pragma warning restore CA1031
        finally
        {
            Volatile.Write(ref _runningSince, NotRunning);
        }
    }

    private void Deliver(CheckResult result)
    {
        if (!_hasDelivered && StatusBefore() is { } before)
            _thresholds.Resume(before);
        _hasDelivered = true;
        var status = result.BypassesThresholds ? result.Status : _thresholds.Step(result.Status);
        if (status is null)
        {
            if (result.Status == CheckStatus.Critical)
                CheckLog.FailedBelowThreshold(_logger, _checkId, _options.DiscardOutput ? "" : CheckOutput.FirstLine(result.Output));
            else
                CheckLog.PassedBelowThreshold(_logger, _checkId, result.Status);
            return;
        }

        _report.Report(_checkId, status, _options.DiscardOutput ? "" : result.Output);
    }
}
