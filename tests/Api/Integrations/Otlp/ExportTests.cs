using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Integrations.Otlp;
using Praetor.Runtime.Tracing;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Config;
using Praetor.Tests.Support;
using Praetor.Tests.Tracing;

namespace Praetor.Tests.Integrations.Otlp;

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
        collector.Status = 400;
        for (int lost = 1; lost <= 2; lost++)
        {
            Send(exporter, "lost");
            await TestCollector.UntilAsync($"{lost}", () => $"{exporter.Dropped}");
        }

        collector.Status = 200;
        Send(exporter, "taken");

        await TestCollector.UntilAsync("taken", () => string.Concat(collector.Spans.Select(static span => span["name"])));
        Assert.Contains("status 400", Assert.Single(_log.All), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("429 Too Many Requests")]
    [InlineData("502 Bad Gateway")]
    [InlineData("503 Service Unavailable")]
    [InlineData("504 Gateway Timeout")]
    [InlineData(null)]
    public async Task A_batch_is_sent_again_after_a_passing_failure(string? status)
    {
        Outcome outcome = await ExportAsync(status is null ? "" : CannedServer.Answer(status), CannedServer.Answer("200 OK"));

        Assert.Equal((2, 0), (outcome.Posts.Length, outcome.Dropped));
        Assert.Equal(outcome.Posts[0], outcome.Posts[1]);
    }

    [Fact]
    public async Task The_pauses_double_and_the_attempts_are_bounded()
    {
        Outcome outcome = await ExportAsync(CannedServer.Answer("503 Service Unavailable"));

        Assert.Equal((OtlpExporter.MaxAttempts, 3), (outcome.Posts.Length, outcome.Dropped));
        Assert.Equal(OtlpExporter.MaxAttempts - 1, outcome.PausesS.Length);
        Assert.All(outcome.PausesS, static (pause, i) => Assert.InRange(pause, 0.75 * (1 << i), 1.25 * (1 << i)));
    }

    [Theory]
    [InlineData("7", 7)]
    [InlineData("Thu, 01 Jan 2026 00:00:30 GMT", 30)]
    [InlineData("86400", 60)]
    public async Task Retry_After_extends_the_pause_up_to_a_minute(string header, double seconds)
    {
        string refusal = CannedServer.Answer("429 Too Many Requests", headers: $"Retry-After: {header}\r\n");

        Assert.Equal([seconds], (await ExportAsync(refusal, CannedServer.Answer("200 OK"))).PausesS);
    }

    [Theory]
    [InlineData("500 Internal Server Error", "", 3, "status 500")]
    [InlineData("200 OK", """{"partialSuccess": {"rejectedSpans": "2", "errorMessage": "too old"}}""", 2, "too old")]
    [InlineData("200 OK", """{"partialSuccess": {"rejectedSpans": 99}}""", 3, "99 spans rejected")]
    [InlineData("200 OK", """{"partialSuccess": {"errorMessage": "deprecated"}}""", 0, "deprecated")]
    [InlineData("200 OK", """{"partialSuccess": {}}""", 0, null)]
    [InlineData("200 OK", """{"partialSuccess": null}""", 0, null)]
    [InlineData("200 OK", "not json", 0, null)]
    public async Task Rejected_spans_are_counted_and_not_sent_again(string status, string body, long dropped, string? warning)
    {
        Outcome outcome = await ExportAsync(CannedServer.Answer(status, body));

        Assert.Equal((1, dropped), (outcome.Posts.Length, outcome.Dropped));
        Assert.Equal(warning is null ? 0 : 1, _log.All.Count);
        Assert.All(_log.All, line => Assert.Contains(warning!, line, StringComparison.Ordinal));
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

    private OtlpExporter Start(string url, TimeProvider? time = null) => new(
        new OtlpOptions(new Uri(url + "/v1/traces"), new Dictionary<string, string> { ["Key"] = TestCollector.Key }, []),
        time ?? TimeProvider.System, _log.CreateLogger("traces"), null);

    /// <summary>Exports a batch of three spans to a collector that gives these answers, and the last one from then on.</summary>
    private async Task<Outcome> ExportAsync(params string[] answers)
    {
        int posts = 0;
        await using var collector = new CannedServer(_ => answers[Math.Min(posts++, answers.Length - 1)]);
        var time = new SkippedPauses();
        OtlpExporter exporter = Start(collector.Url, time);
        for (int i = 0; i < 3; i++)
            Send(exporter, "a");
        await time.ReleaseAsync(exporter.DisposeAsync);
        return new Outcome([.. collector.Requests], exporter.Dropped, [.. time.PausesS.Skip(1)]);
    }

    private sealed record Outcome(string[] Posts, long Dropped, double[] PausesS);

    /// <summary>A clock on which delays are noted and end at once, and timeouts never pass.</summary>
    private sealed class SkippedPauses : TimeProvider
    {
        private readonly TaskCompletionSource _released = new();
        private readonly AsyncLocal<bool> _isCaller = new();

        public List<double> PausesS { get; } = [];

        /// <summary>Lets the delays end, and runs a call whose own timers never fire.</summary>
        public async Task ReleaseAsync(Func<ValueTask> call)
        {
            _isCaller.Value = true;
            _released.SetResult();
            await call();
        }

        public override DateTimeOffset GetUtcNow() => new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (state is not CancellationTokenSource && !_isCaller.Value)
            {
                PausesS.Add(dueTime.TotalSeconds);
                _ = _released.Task.ContinueWith(_ => callback(state), TaskScheduler.Default);
            }

            return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
