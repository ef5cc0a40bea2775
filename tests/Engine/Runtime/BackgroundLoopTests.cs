using System.Diagnostics.Metrics;
using Praetor.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Background duties outlive their failures.</summary>
public sealed class BackgroundLoopTests
{
    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();

    [Fact]
    public async Task A_failed_duty_is_logged_counted_and_restarted()
    {
        using var meter = new Meter("Praetor");
        using var listener = new MeterListener { InstrumentPublished = (instrument, own) => { if (instrument.Meter == meter) own.EnableMeasurementEvents(instrument); } };
        var counted = new List<string>();
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => counted.Add($"{instrument.Name} {tags[0].Value}"));
        listener.Start();
        int runs = 0;
        Task duty = BackgroundLoop.Run("sweep", () => ++runs < 3 ? throw new InvalidOperationException($"attempt {runs}") : Task.CompletedTask, _time, _log, meter, CancellationToken.None);
        await _log.UntilAsync("attempt 1");
        await _log.UntilAsync("attempt 2", () => _time.Advance(TimeSpan.FromSeconds(1)));
        while (!duty.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await duty;
        Assert.Equal(3, runs);
        Assert.Equal(["background.failed sweep", "background.failed sweep"], counted);
    }

    [Fact]
    public async Task A_stopped_duty_ends_without_a_log_line()
    {
        using var stopping = new CancellationTokenSource();
        Task duty = BackgroundLoop.Run("sweep", () => Task.Delay(Timeout.InfiniteTimeSpan, _time, stopping.Token), _time, _log, meter: null, stopping.Token);
        await stopping.CancelAsync();
        await duty;
        Assert.Empty(_log.Lines);
    }
}
