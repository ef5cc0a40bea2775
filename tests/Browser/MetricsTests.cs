using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Praetor.Tests.Browser;

/// <summary>Numbers about traffic come from the operator's metrics store (ui 5).</summary>
public sealed class MetricsTests(Chromium chromium, MetricsTests.Registered registered, MetricsTests.BuiltIn builtIn) : IClassFixture<MetricsTests.Registered>, IClassFixture<MetricsTests.BuiltIn>
{
    [Fact]
    public Task A_provider_file_written_for_consul_draws_and_a_missing_method_is_named() => chromium.WalkAsync(registered.Ui, static async person =>
    {
        await person.OpenAsync("dc1/services/web/topology");
        await person.SeeAsync("RPS 12 of web at https://metrics.example");
        await person.SeeAsync("The metrics provider \"test\" has no method downstreamRecentSummaryStats.");
    });

    [Fact]
    public Task Prometheus_is_asked_through_the_agent() => chromium.WalkAsync(builtIn.Ui, static async person =>
    {
        await person.OpenAsync("dc1/services/web/topology");
        await person.SeeAsync("Connections/s 4.50");
        await person.SeeAsync("New connections per second");
    });

    /// <summary>An agent with a script that registers a provider as Consul's documentation shows.</summary>
    public sealed class Registered : DevAgent
    {
        private readonly string _file = Path.GetTempFileName();

        protected override string Configuration => $$"""ui_config { metrics_provider = "test", metrics_provider_files = ["{{_file}}"], metrics_provider_options_json = "{\"url\": \"https://metrics.example\"}" }""";

        protected override Task FillAsync() => RegisterAsync("m1", "web", "passing", "");

        public override async ValueTask InitializeAsync()
        {
            await File.WriteAllTextAsync(_file, """
                (function () {
                  var provider = {
                    init: function (options) { this.options = options; },
                    serviceRecentSummarySeries: function () { return Promise.resolve({ unitSuffix: "", labels: {}, data: [] }); },
                    serviceRecentSummaryStats: function (dc, namespace, service) {
                      return Promise.resolve({ stats: [{ label: "RPS", desc: "<b>requests</b>", value: "12 of " + service + " at " + this.options.providerOptions.url }] });
                    },
                    upstreamRecentSummaryStats: function () { return Promise.resolve({ stats: {} }); }
                  };
                  window.consul.registerMetricsProvider("test", provider);
                }());
                """);
            await base.InitializeAsync();
        }

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            File.Delete(_file);
        }
    }

    /// <summary>An agent beside a small Prometheus that knows one number.</summary>
    public sealed class BuiltIn : DevAgent
    {
        private readonly WebApplication _prometheus = Quiet(WebApplication.CreateSlimBuilder()).Build();

        private static WebApplicationBuilder Quiet(WebApplicationBuilder builder)
        {
            builder.Logging.ClearProviders();
            return builder;
        }

        protected override string Configuration => $$"""ui_config { metrics_provider = "prometheus", metrics_proxy { base_url = "{{_prometheus.Urls.First()}}" } }""";

        protected override Task FillAsync() => RegisterAsync("m1", "web", "passing", "");

        public override async ValueTask InitializeAsync()
        {
            _prometheus.Urls.Add("http://127.0.0.1:0");
            _prometheus.MapGet("/api/v1/query", static () => Results.Text("""{"status": "success", "data": {"resultType": "vector", "result": [{"metric": {}, "value": [1, "4.5"]}]}}""", "application/json"));
            _prometheus.MapGet("/api/v1/query_range", static () => Results.Text("""{"status": "success", "data": {"resultType": "matrix", "result": [{"metric": {}, "values": [[1, "4"], [2, "5"]]}]}}""", "application/json"));
            await _prometheus.StartAsync();
            await base.InitializeAsync();
        }

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            await _prometheus.DisposeAsync();
        }
    }
}
