using Microsoft.Extensions.Logging;
using Praetor.Core.Background;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// Deregisters services that have been critical for too long (http-agent 3). Looks every 30 s; the clock of a check starts with
/// its first critical result.
/// </summary>
internal sealed class CriticalReaper(LocalAgent agent, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    /// <summary>Shorter limits are raised to this.</summary>
    public static readonly TimeSpan Minimum = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    private readonly Duties _duties = new(time);
    private PeriodicTimer? _timer;

    /// <summary>Its periods count from here, whenever the loop gets its first thread.</summary>
    public void Start()
    {
        _timer = time.Ticker(s_period);
        _duties.Loop("reaper", _ => RunAsync(_timer));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _duties.DisposeAsync().ConfigureAwait(false);
        _timer?.Dispose();
    }

    /// <summary>Services that are due, each with the check that says so.</summary>
    internal static IReadOnlyDictionary<string, string> Due(LocalSnapshot local, TimeProvider time)
    {
        var due = new SortedList<string, string>(StringComparer.Ordinal);
        foreach (LocalCheck check in local.Checks.Values)
        {
            if (check.Spec is not { } spec || check.Record.ServiceId.Length == 0 || check.CriticalSince is not { } since || spec.DeregisterCriticalServiceAfter <= TimeSpan.Zero)
                continue;
            TimeSpan limit = spec.DeregisterCriticalServiceAfter > Minimum ? spec.DeregisterCriticalServiceAfter : Minimum;
            if (time.GetElapsedTime(since) > limit)
                due.TryAdd(check.Record.ServiceId, check.Record.CheckId);
        }

        return due;
    }

    private async Task RunAsync(PeriodicTimer timer)
    {
        while (await timer.WaitForNextTickAsync(_duties.Stopping).ConfigureAwait(false))
        {
            foreach ((string service, string check) in Due(agent.Snapshot, time))
            {
                AgentLog.ReapedService(logger, service, check);
                await agent.DeregisterServiceAsync(service, _duties.Stopping).ConfigureAwait(false);
            }
        }
    }
}
