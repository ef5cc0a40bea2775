using System.Collections.Concurrent;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Store;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// The runners behind the checks. Starting and stopping is done by one caller at a time; the questions are thread-safe.
/// </summary>
internal sealed class RunningChecks(LocalState state, AgentParts parts, Random random) : IAsyncDisposable
{
    private const int EarlyAtOnce = 16;
    private const int MinEarlySteps = 20;

    private static readonly TimeSpan s_earlySpread = TimeSpan.FromSeconds(3);

    private readonly CheckRunnerOptions _options = parts.CheckOptions;
    private readonly ConcurrentDictionary<string, Running> _running = new(StringComparer.Ordinal);

    /// <summary>Raised when a token may have become known. Aliases that wait for theirs try again.</summary>
    public ChangeSignal TokenNews { get; } = new();

    /// <summary>
    /// Runs a check under its id, in place of what ran there. A runner whose definition did not change runs on, so that a registration
    /// repeated more often than the interval does not put its check off for ever.
    /// </summary>
    /// <param name="spec">The check.</param>
    /// <param name="renewsTtl">True for a registration that is a sign of life. A reload is none.</param>
    public async ValueTask StartAsync(CheckSpec spec, bool renewsTtl)
    {
        bool isRepeated = _running.TryGetValue(spec.CheckId, out Running? before)
            && before.FallsBack == FallsBack(spec)
            && AgentFiles.AreEqual(before.Spec, spec);
        if (isRepeated && !(renewsTtl && before!.Runner is TtlCheck))
            return;
        await StopAsync(spec.CheckId).ConfigureAwait(false);
        ICheckRunner? runner = Add(spec, isResumed: false);
        if (runner is TtlCheck ttl)
            ttl.IsRenewal = isRepeated;
        runner?.Start();
    }

    /// <summary>Runs the checks that a start has loaded. Those with an interval run within seconds, a few at a time.</summary>
    public void Resume()
    {
        List<CheckSpec> specs = [.. state.Snapshot.Checks.Values.Select(static check => check.Spec).OfType<CheckSpec>()];
        TimeSpan step = s_earlySpread / Math.Max(MinEarlySteps, specs.Count / EarlyAtOnce);
        int early = 0;
        foreach (CheckSpec spec in specs)
        {
            ICheckRunner? runner = Add(spec, isResumed: true);
            if (runner is IntervalRunner repeated)
                (repeated.EarlyDelay, repeated.StatusBefore) = (step * (early++ / EarlyAtOnce), () => StatusBefore(spec.CheckId));
            runner?.Start();
        }
    }

    /// <summary>Stops what runs under that id; nothing is reported for it afterwards.</summary>
    public async ValueTask StopAsync(string checkId)
    {
        if (_running.TryRemove(checkId, out Running? running))
            await running.Runner.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The TTL check of that id; null if there is none, or it is of another type.</summary>
    public TtlCheck? FindTtl(string checkId) => _running.TryGetValue(checkId, out Running? running) ? running.Runner as TtlCheck : null;

    /// <summary>The ids of the checks whose present run has outlasted a timeout that cannot end it, in order.</summary>
    public List<string> Overdue()
    {
        List<string> ids = [];
        foreach ((string id, Running running) in _running)
        {
            if (running.Runner is IntervalRunner { IsOverdue: true })
                ids.Add(id);
        }

        ids.Sort(StringComparer.Ordinal);
        return ids;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (string id in _running.Keys)
            await StopAsync(id).ConfigureAwait(false);
    }

    private ICheckRunner? Add(CheckSpec spec, bool isResumed)
    {
        ICheckRunner? runner = CheckRules.KindThatRuns(spec) switch
        {
            CheckKind.Ttl => new TtlCheck(spec.CheckId, spec, _options.OutputMaxSizeBytes, state, parts.Time, parts.Logger),
            CheckKind.Alias => new AliasCheck(spec, state, parts, TokenNews, isResumed),
            _ when FallsBack(spec) =>
                CheckRunners.CreateWithFallback(spec, HasPortFromMove(spec), _options, state, parts.Time, random, parts.Logger),
            _ => CheckRunners.Create(spec, _options, state, parts.Time, random, parts.Logger),
        };
        if (runner is not null)
            _running[spec.CheckId] = new Running(runner, spec, FallsBack(spec));
        return runner;
    }

    private bool FallsBack(CheckSpec spec) => state.Snapshot.Checks.GetValueOrDefault(spec.CheckId)?.IsCentrallyExposed == true;

    private bool HasPortFromMove(CheckSpec spec) => state.Snapshot.Checks.GetValueOrDefault(spec.CheckId)?.HasPortFromMove == true;

    /// <summary>An undecided check may pass in the catalog, so it has to fail as often as one that passes.</summary>
    private string? StatusBefore(string checkId) => state.Snapshot.Checks.GetValueOrDefault(checkId) switch
    {
        { IsUndecided: true } => CheckStatus.Passing,
        { HasResult: true } check => check.Record.Status,
        _ => null,
    };

    private sealed record Running(ICheckRunner Runner, CheckSpec Spec, bool FallsBack);
}
