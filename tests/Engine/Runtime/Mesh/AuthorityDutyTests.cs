using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>What the leader does for the certificate authority (mesh 1.4).</summary>
public sealed class AuthorityDutyTests
{
    [Fact]
    public async Task A_provider_that_does_not_work_is_tried_again_with_growing_pauses()
    {
        await using MeshServer mesh = await MeshServer.StartAsync(isSetUp: false);
        await mesh.Server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        Task running = new AuthorityDuty(mesh.Server, mesh.Authority.Control, new AuthorityConfiguration("aws-pca", "{}"u8.ToArray()), mesh.Time, log).RunAsync(stop.Token);

        await log.UntilAsync("seconds=2 error=could not initialize provider: this version has no CA provider aws-pca");
        await log.UntilAsync("seconds=256", () => mesh.Time.Advance(TimeSpan.FromSeconds(1)));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_secondary_logs_an_error_only_after_half_a_minute_without_the_primary()
    {
        await using MeshServer mesh = await MeshServer.StartAsync(isSetUp: false);
        await mesh.Server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        using var serials = new SerialNumbers(mesh.Server);
        using var leaves = new BuiltInAuthority(serials, mesh.Time);
        var secondary = new SecondaryAuthority(
            leaves, static (_, _, _) => throw new IOException("No path to datacenter"), static () => "", mesh.Time);
        var providers = new Dictionary<string, IAuthorityProvider> { [BuiltInAuthority.Name] = secondary };
        using var control = new AuthorityControl(mesh.Server, providers, mesh.Time, log);
        var first = new AuthorityConfiguration(BuiltInAuthority.Name, "{}"u8.ToArray());
        Task running = new AuthorityDuty(mesh.Server, control, first, mesh.Time, log) { NextRoot = secondary.NextRootAsync }
            .RunAsync(stop.Token);

        await log.UntilAsync("does not work", () => mesh.Time.Advance(TimeSpan.FromSeconds(1)));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        (LogLevel Level, string Text)[] lines = [.. log.Lines.Where(static line => line.Level >= LogLevel.Warning).Take(5)];
        Assert.Equal("Warning Warning Warning Warning Error", string.Join(' ', lines.Select(static line => line.Level)));
        Assert.All(lines, static line => Assert.EndsWith("No path to datacenter", line.Text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_authority_that_expires_within_30_days_is_warned_about_and_metrics_show_the_time_left()
    {
        await using MeshServer mesh = await MeshServer.StartAsync();
        using var meter = new Meter("test");
        using var listener = new MeterListener { InstrumentPublished = (instrument, own) => { if (instrument.Meter == meter) own.EnableMeasurementEvents(instrument); } };
        var secondsLeft = new Dictionary<string, double>();
        listener.SetMeasurementEventCallback<double>((instrument, value, _, _) => secondsLeft[instrument.Name] = value);
        listener.Start();
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        var duty = new AuthorityDuty(mesh.Server, mesh.Authority.Control, mesh.Authority.Now.Configuration!, mesh.Time, log);
        duty.Observe(meter, "dc1");
        mesh.Time.Advance(mesh.Authority.Now.ActiveRoot!.NotAfter - TimeSpan.FromDays(30) - mesh.Time.GetUtcNow());

        Task running = duty.RunAsync(stop.Token);
        listener.RecordObservableInstruments();
        Assert.Equal(new() { ["mesh.active-root-ca.expiry"] = 30 * 86400, ["mesh.active-signing-ca.expiry"] = 30 * 86400 }, secondsLeft);
        await log.UntilAsync("a certificate of the mesh's authority expires soon: certificate=root days=29",
            () => mesh.Time.Advance(TimeSpan.FromHours(1)));

        Assert.Single(log.Lines, static line => line.Level == LogLevel.Warning);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
