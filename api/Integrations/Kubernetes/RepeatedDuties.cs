using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Repeats the duties that follow Kubernetes, and keeps their failures for the doctor and the metrics. Thread-safe.</summary>
internal sealed partial class RepeatedDuties
{
    /// <summary>An election, the start of the agent or an expired watch fails a duty for less than this.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(5));

    /// <summary>A sentence for each duty that runs; empty while it works.</summary>
    private readonly ConcurrentDictionary<string, string> _failures = new();
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private volatile CatalogSync? _sync;

    public RepeatedDuties(Meter meter, TimeProvider time, ILogger log)
    {
        (_time, _log) = (time, log);
        // Gauge [duty]: 1 while a duty that follows Kubernetes fails, otherwise 0.
        meter.CreateObservableGauge("kubernetes.duty.failing", () => _failures.Select(static each =>
            new Measurement<long>(each.Value.Length > 0 ? 1 : 0, KeyValuePair.Create<string, object?>("duty", each.Key))));
        // Gauge: Services and pods that the catalog sync cannot write as they ask, up to about 20.
        meter.CreateObservableGauge("kubernetes.sync.problems", () => (long)Problems.Count);
    }

    /// <summary>An attempt at a duty. It calls <paramref name="works"/> whenever it sees that it works.</summary>
    public delegate Task Duty(Action works, CancellationToken cancellation);

    /// <summary>A sentence for each duty that fails, in the form <c>DUTY fails: CAUSE</c>.</summary>
    public IEnumerable<string> Failures => _failures.Values.Where(static text => text.Length > 0).Order(StringComparer.Ordinal);

    /// <inheritdoc cref="CatalogSync.Problems"/>
    public List<string> Problems => _sync?.Problems() ?? [];

    /// <summary>Repeats the catalog sync, with a new object for each attempt.</summary>
    public Task RepeatSyncAsync(Func<CatalogSync> next, Action? works, CancellationToken stopping) =>
        RepeatAsync("sync", "The catalog sync", (own, ended) => (_sync = next()).RunAsync(own + works, ended), stopping);

    /// <summary>Repeats a duty until it is cancelled.</summary>
    /// <param name="name">Its label in the metrics.</param>
    /// <param name="title">The subject of sentences about it.</param>
    /// <param name="attempt">One attempt.</param>
    /// <param name="stopping">Ends it.</param>
    public async Task RepeatAsync(string name, string title, Duty attempt, CancellationToken stopping)
    {
        (int failures, long since) = (0, 0);
        _failures[name] = "";
        void Works()
        {
            failures = 0;
            if (_failures[name].Length > 0)
                WorksAgain(_log, title);
            _failures[name] = "";
        }

        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await attempt(Works, stopping);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                since = failures++ == 0 ? _time.GetTimestamp() : since;
                string text = $"{title} fails: {failure.Message}";
                if (_time.GetElapsedTime(since) >= s_patience && _failures[name] != text)
                {
                    _failures[name] = text;
                    Fails(_log, title, failure.Message);
                }

                await _time.Delay(s_backoff.After(failures), stopping);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Duty} fails, and is tried again: error={Error}")]
    private static partial void Fails(ILogger log, string duty, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Duty} works again")]
    private static partial void WorksAgain(ILogger log, string duty);
}
