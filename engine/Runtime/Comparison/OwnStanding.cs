using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Comparison;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>Keeps a server's <see cref="SetAsideRule"/>, and carries out its decisions. Thread-safe.</summary>
internal sealed class OwnStanding(ServerRuntime server, TimeProvider time, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly SetAsideRule _rule = new(server.Freshness.IsSetAside);

    /// <summary>The tables that have ever differed. Their gauges must fall again.</summary>
    private readonly SortedSet<string> _accused = new(StringComparer.Ordinal);
    private bool _isStoredAside = server.Freshness.IsSetAside;
    private long _equalAt = time.GetTimestamp();

    /// <summary>What it knows now, without the healing.</summary>
    public Standing Now
    {
        get
        {
            lock (_gate)
                return new Standing(_rule.Last, (long)time.GetElapsedTime(_equalAt).TotalMilliseconds, server.Freshness.IsSetAside);
        }
    }

    /// <summary>Creates the gauges.</summary>
    public void Observe(Meter meter)
    {
        // Gauge [table]: 1 for each table in which this server's state differs from that of another.
        meter.CreateObservableGauge("state.differs", Differences);
        // Gauge: 1 while this server is set aside because its state differs, otherwise 0.
        meter.CreateObservableGauge("state.set_aside", () => server.Freshness.IsSetAside ? 1L : 0L);
        // Gauge: Seconds since this server's state was found equal to that of a majority, or else since its start; NaN if it is alone.
        meter.CreateObservableGauge("state.unproven_age", () => server.Status.Servers.Count > 1 ? Now.UnprovenMs / 1000.0 : double.NaN);
    }

    /// <summary>Takes a verdict. Returns true if the next one may set the server aside.</summary>
    public Task<bool> TakeAsync(Verdict verdict) => DecideAsync(rule =>
    {
        Likeness before = rule.Last.Likeness;
        rule.Take(verdict);
        _accused.UnionWith(verdict.Tables);
        if (verdict.Likeness == Likeness.Equal)
            _equalAt = time.GetTimestamp();
        if (verdict.Tables.Count > 0 && verdict.Likeness != before)
            ComparisonLog.Differs(log, verdict.Likeness, verdict.Index, string.Join(',', verdict.Tables));
        return rule.AwaitsConfirmation && verdict.Likeness == Likeness.Outvoted;
    });

    /// <inheritdoc cref="DecideAsync"/>
    public Task ChangeAsync(Action<SetAsideRule> change) => DecideAsync(rule =>
    {
        change(rule);
        return true;
    });

    /// <summary>Changes the rule, and then sets the server aside or ends that, as the rule says.</summary>
    public async Task<bool> DecideAsync(Func<SetAsideRule, bool> change)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            bool result;
            lock (_gate)
                result = change(_rule);
            if (_rule.IsSetAside != server.Freshness.IsSetAside)
                await CarryOutAsync(_rule.IsSetAside).ConfigureAwait(false);
            if (_rule.IsSetAside != _isStoredAside)
                await StoreAsync(_rule.IsSetAside).ConfigureAwait(false);
            return result;
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task CarryOutAsync(bool isSetAside)
    {
        await server.SetAsideAsync(isSetAside).ConfigureAwait(false);
        if (isSetAside)
            ComparisonLog.SetAside(log);
        else
            ComparisonLog.Back(log);
    }

    /// <summary>After a failure, the next change of the rule tries again. While the server is set aside, that is within seconds.</summary>
    private async Task StoreAsync(bool isSetAside)
    {
        try
        {
            if (server.Stores.Aside is { } store)
                await StateWork.RunAsync(server, () => store.IsSetAside = isSetAside).ConfigureAwait(false);
            _isStoredAside = isSetAside;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            ComparisonLog.NotStored(log, failure.Message);
        }
    }

    private List<Measurement<long>> Differences()
    {
        lock (_gate)
        {
            // A rule that finds no series cannot tell a healthy server from a misspelt name.
            if (_accused.Count == 0)
                return [new Measurement<long>(0, KeyValuePair.Create<string, object?>("table", ""))];
            return [.. _accused.Select(table =>
                new Measurement<long>(_rule.Last.Tables.Contains(table) ? 1 : 0, KeyValuePair.Create<string, object?>("table", table)))];
        }
    }
}
