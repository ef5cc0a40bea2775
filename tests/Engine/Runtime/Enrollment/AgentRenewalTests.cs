using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Runtime.Enrollment;
using Praetor.Runtime.Mesh.Local;
using Praetor.Tests.Runtime.Datacenters;
using Praetor.Tests.Runtime.Mesh.Local;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Enrollment;

/// <summary>How a client agent keeps its certificate valid (datacenters 7).</summary>
public sealed class AgentRenewalTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task An_agent_that_knows_no_server_yet_soon_asks_for_the_roots_again()
    {
        var datacenter = new AskedDatacenter();
        using var stop = new CancellationTokenSource();
        var renewal =
            new AgentRenewal(new EnrolledAgent(_time.GetUtcNow()), new(datacenter.AskAsync, _time), _time, 1, NullLogger.Instance);
        Task running = renewal.RunAsync(stop.Token);

        (await datacenter.NextAsync()).Fail("No known Consul servers");
        while (!_time.TimesLeft.Any(static left => left <= TimeSpan.FromSeconds(1)))
            await Task.Delay(5, TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(TrustedRoots.Path, (await datacenter.NextAsync()).Target);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_agent_keeps_its_certificate_while_the_signer_is_ahead()
    {
        var datacenter = new SigningDatacenter(_time) { Ahead = TimeSpan.FromDays(1) };
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        var agent = new EnrolledAgent(_time.GetUtcNow().AddHours(-70));
        Task running = new AgentRenewal(agent, new(datacenter.AskAsync, _time), _time, 1, log).RunAsync(stop.Token);

        _time.Advance(RenewalTimes.Window);

        await log.UntilAsync("one of the clocks is wrong");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
