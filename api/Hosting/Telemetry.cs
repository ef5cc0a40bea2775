using System.Diagnostics.Metrics;
using Praetor.Api.Config;
using Praetor.Api.Integrations.Otlp;
using Praetor.Api.Integrations.Statsd;
using Praetor.Core;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Hosting;

/// <summary>Stores the agent's metrics and sends them to the configured daemons. Starts the export of traces.</summary>
internal sealed class Telemetry : IDisposable
{
    private readonly Meter _meter;

    private Telemetry(AgentContext context)
    {
        _meter = context.Meter;
        Store = new MetricStore(_meter, OptionsOf(context.Config), context.Time)
        {
            Announced =
            [
                "agent.tls.file.expiry", "agent.tls.cert.expiry", "leaf-certs.cert_expiry", "leaf-certs.cert_renewal_failure",
                "kubernetes.duty.failing",
            ],
        };
        context.OnReload(config => Store.Filter(config.Telemetry.Filters, context.Config.Telemetry.FilterDefault));
    }

    /// <summary>The stored metrics.</summary>
    public MetricStore Store { get; }

    /// <summary>Starts to collect and send metrics.</summary>
    /// <exception cref="AgentStartException">A daemon is unreachable, and the configuration does not allow retries.</exception>
    public static async Task<Telemetry> StartAsync(AgentContext context, CancellationToken cancellation)
    {
        AgentConfig config = context.Config;
        Telemetry telemetry = context.Keep(new Telemetry(context));
        List<StatsdSink> sinks = [];
        foreach (StatsdOptions sink in SinksOf(config.Telemetry))
        {
            if (!config.Telemetry.RetryFailedConnection && await StatsdSink.TryAsync(sink, cancellation).ConfigureAwait(false) is { } refusal)
                throw new AgentStartException($"Failed to start metrics: {sink.Address}: {refusal}");
            sinks.Add(context.Keep(StatsdSink.Start(sink, telemetry.Store, context.Time, context.Log)));
        }

        if (sinks.Count > 0)
            // Gauge: Measurements since the start that could not be sent to statsd, statsite or DogStatsD.
            context.Meter.CreateObservableGauge("statsd.dropped", () => sinks.Sum(static sink => sink.Dropped));
        // Gauge: Connections since the start that were closed because few file handles were left.
        context.Meter.CreateObservableGauge("connections.refused", static () => HandleReserve.Refused);
        context.Failures.Observe(context.Meter);
        if (config.Telemetry.WatchesCertificates)
            context.Leaves.Observe(context.Meter, config.Datacenter, context.Time);
        if (config.Telemetry.PrometheusRetention > TimeSpan.Zero)
            AnnounceMeshCounters(context.Meter);
        ProcessGauges.Create(context.Meter, ProductVersion.ConsulLevel);
        context.Memory.Measure(context.Meter);
        context.Pauses = context.Keep(new CollectorPauses(context.Meter, context.Time));
        if (config.Telemetry.OfHost)
            HostGauges.Create(context.Meter, config.DataDirectory);
        context.Tracer = StartTraces(context);
        return telemetry;
    }

    /// <summary>Returns why <see cref="StartAsync"/> would fail whichever daemons run, or null.</summary>
    public static string? Refusal(TelemetrySettings given) => given.RetryFailedConnection ? null : SinksOf(given)
        .Select(static sink => StatsdSink.Refusal(sink) is { } refusal ? $"Failed to start metrics: {sink.Address}: {refusal}" : null)
        .FirstOrDefault(static refusal => refusal is not null);

    /// <summary>Adds autopilot's gauges. As in Consul, they are NaN on agents that do not lead (config 8).</summary>
    public static void Observe(AgentContext context, Func<AutopilotState?> autopilot)
    {
        // Gauge: 1 if all servers are healthy, otherwise 0; NaN on agents that do not lead.
        context.Meter.CreateObservableGauge("autopilot.healthy", () => autopilot() is { } state ? (state.IsHealthy ? 1 : 0) : double.NaN);
        // Gauge: Servers that may fail before the quorum is lost; NaN on agents that do not lead.
        context.Meter.CreateObservableGauge("autopilot.failure_tolerance", () => autopilot()?.FailureTolerance ?? double.NaN);
    }

    public void Dispose()
    {
        Store.Dispose();
        _meter.Dispose();
    }

    /// <summary>A proxy creates a counter with its first count. Alerts and dashboards need these before that.</summary>
    private static void AnnounceMeshCounters(Meter meter)
    {
        meter.CreateCounter<long>("envoy_cluster_upstream_cx_total"); // Counter: Connections that built-in proxies opened to upstreams.
        // Counter: Connections of built-in proxies to upstreams that failed.
        meter.CreateCounter<long>("envoy_cluster_upstream_cx_connect_fail");
        // Counter: Responses of upstreams to built-in proxies, by class of status.
        meter.CreateCounter<long>("envoy_cluster_upstream_rq_xx");
        // Counter: Calls that built-in proxies refused for an intention, a JWT or a failed handshake, by caller.
        meter.CreateCounter<long>("mesh_proxy_refused_calls");
    }

    private static Tracer? StartTraces(AgentContext context)
    {
        AgentConfig config = context.Config;
        if (config.Telemetry.Traces is not { Endpoint: { } url } traces)
            return null;
        SpanTag[] resource =
            [new("service.name", "praetor"), new("service.version", ProductVersion.Own), new("service.instance.id", config.NodeId), new("praetor.node", config.NodeName), new("praetor.datacenter", config.Datacenter)];
        OtlpExporter exporter = context.Keep(new OtlpExporter(new OtlpOptions(url, traces.Headers, resource), context.Time, context.LogOf("agent.traces"), context.Meter));
        return new Tracer(traces.SampleRatio, traces.MaxPerSecond, exporter.Add, Random.Shared, context.Time);
    }

    private static MetricOptions OptionsOf(AgentConfig config) => new(config.Telemetry.Prefix, config.Telemetry.DisableHostName ? "" : Environment.MachineName,
        config.Telemetry.PrometheusRetention, config.Telemetry.Filters, config.Telemetry.FilterDefault);

    private static IEnumerable<StatsdOptions> SinksOf(TelemetrySettings given)
    {
        if (given.StatsdAddress.Length > 0)
            yield return new StatsdOptions(StatsdDialect.Statsd, given.StatsdAddress, []);
        if (given.StatsiteAddress.Length > 0)
            yield return new StatsdOptions(StatsdDialect.Statsite, given.StatsiteAddress, []);
        if (given.DogstatsdAddress.Length > 0)
            yield return new StatsdOptions(StatsdDialect.Dogstatsd, given.DogstatsdAddress, given.DogstatsdTags);
    }
}
