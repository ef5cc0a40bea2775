using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Otlp;
using Praetor.Runtime.Tracing;
using Praetor.Tests.Config;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tracing;

public sealed class ExportTests : IDisposable
{
    private readonly LogLines _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_silent_collector_fills_only_the_queue_and_does_not_prevent_the_stop()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using OtlpExporter exporter = Start($"http://{silent.LocalEndpoint}");

        for (int i = 0; i < 3 * OtlpExporter.MaxQueued; i++)
            Send(exporter, "a");

        Assert.InRange(exporter.Dropped, OtlpExporter.MaxQueued, 3 * OtlpExporter.MaxQueued);
    }

    [Fact]
    public async Task Refused_spans_are_counted_with_one_warning_and_the_export_goes_on()
    {
        await using TestCollector collector = await TestCollector.StartAsync();
        await using OtlpExporter exporter = Start(collector.Url);
        collector.Status = 503;
        for (int lost = 1; lost <= 2; lost++)
        {
            Send(exporter, "lost");
            await TestCollector.UntilAsync($"{lost}", () => $"{exporter.Dropped}");
        }

        collector.Status = 200;
        Send(exporter, "taken");

        await TestCollector.UntilAsync("taken", () => string.Concat(collector.Spans.Select(static span => span["name"])));
        Assert.Contains("status 503", Assert.Single(_log.All), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("endpoint", "\"secret:4318\"")]
    [InlineData("endpoint", "\"http://user:secret@collector\"")]
    [InlineData("headers", "{ a = \"secret\\n\" }")]
    [InlineData("sample_ratio", "1.5")]
    [InlineData("max_per_second", "-1")]
    public void A_wrong_setting_is_refused_without_its_value(string key, string value)
    {
        string? error = ConfigLoader.Load(new ConfigInput { Fragments = ["data_dir = \"/nowhere\"", $"telemetry {{ traces {{ {key} = {value} }} }}"] }, ConfigHarness.Host).Error;

        Assert.Contains($"telemetry.traces.{key} must", error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    private static void Send(OtlpExporter exporter, string name) => new Tracer(1, 1, exporter.Add, Random.Shared, TimeProvider.System).Begin(name, default)!.Dispose();

    private OtlpExporter Start(string url) =>
        new(new OtlpOptions(new Uri(url + "/v1/traces"), new Dictionary<string, string> { ["Key"] = TestCollector.Key }, []), TimeProvider.System, _log.CreateLogger("traces"), null);
}
