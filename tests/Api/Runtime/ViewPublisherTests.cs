using System.Diagnostics.Metrics;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Runtime.Views;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>The loop that feeds the views of client agents.</summary>
public sealed class ViewPublisherTests
{
    [Fact]
    public async Task It_rests_after_its_last_agent_and_ticks_again_for_the_next()
    {
        await using TestServer server = await TestServer.StartAsync(new());
        using var meter = new Meter(nameof(ViewPublisherTests));
        using var stopping = new CancellationTokenSource();
        var time = new ManualTime();
        var rights = new TokenRights(null, allowsByDefault: true, needsListRight: false);
        var publisher = new ViewPublisher(server.Runtime, rights, new("", "", "dc1", true), time, meter)
        {
            Relays = new ViewRelays(static _ => null, static _ => false, maxBytes: 0, time, meter),
        };
        Task running = Task.WhenAll(publisher.RunAsync(stopping.Token), publisher.Relays.RunAsync(stopping.Token));

        for (ulong stream = 1; stream <= 2; stream++)
        {
            await publisher.AnswerAsync(new Caller("agent", ""), new ViewCall(stream) { ResumeIndex = 0 }.Encode(), stopping.Token);
            await UntilTimersAsync(time, count: 1, step: TimeSpan.Zero);
            await UntilTimersAsync(time, count: 0, step: TimeSpan.FromSeconds(5));
        }

        await stopping.CancelAsync();
        await running;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(64)]
    public async Task With_any_number_of_cores_each_agent_finds_its_stream_again(int cores)
    {
        await using TestServer server = await TestServer.StartAsync(new());
        using var meter = new Meter(nameof(ViewPublisherTests));
        using var stopping = new CancellationTokenSource();
        var time = new ManualTime();
        var rights = new TokenRights(null, allowsByDefault: true, needsListRight: false);
        var publisher = new ViewPublisher(server.Runtime, rights, new("", "", "dc1", true), time, meter, new HostShape(0, cores))
        {
            Relays = new ViewRelays(static _ => null, static _ => false, maxBytes: 0, time, meter),
        };
        Task running = publisher.RunAsync(stopping.Token);

        foreach (ViewCall call in new[] { new ViewCall(1) { ResumeIndex = 0 }, new ViewCall(1) })
        {
            for (int agent = 0; agent < 50; agent++)
                Assert.False((await publisher.AnswerAsync(new Caller($"agent-{agent}", ""), call.Encode(), stopping.Token)).IsEmpty);
        }

        await stopping.CancelAsync();
        await running;
    }

    private static async Task UntilTimersAsync(ManualTime time, int count, TimeSpan step)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (time.ActiveTimers != count)
        {
            time.Advance(step);
            await Task.Delay(1, limit.Token);
        }
    }
}
