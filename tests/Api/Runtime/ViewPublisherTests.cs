using System.Diagnostics.Metrics;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Runtime.Views;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>The loop that feeds the views of client agents.</summary>
public sealed class ViewPublisherTests
{
    [Fact]
    public async Task Without_agents_it_still_takes_turns_and_so_keeps_no_old_state_in_memory()
    {
        await using TestServer server = await TestServer.StartAsync(new());
        using var meter = new Meter(nameof(ViewPublisherTests));
        using var stopping = new CancellationTokenSource();
        var time = new ObservedTime();
        var rights = new TokenRights(null, allowsByDefault: true, needsListRight: false);
        var publisher = new ViewPublisher(server.Runtime, rights, new("", "", "dc1", true), time, meter)
        {
            Relays = new ViewRelays(static _ => null, static _ => false, maxBytes: 0, time, meter),
        };
        Task running = publisher.RunAsync(stopping.Token);
        time.Read = new(TaskCreationOptions.RunContinuationsAsynchronously);

        time.Timers.Advance(TimeSpan.FromSeconds(1));

        await time.Read.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await stopping.CancelAsync();
        await running;
    }

    [Fact]
    public async Task With_many_shards_each_agent_finds_its_stream_again()
    {
        await using TestServer server = await TestServer.StartAsync(new());
        using var meter = new Meter(nameof(ViewPublisherTests));
        using var stopping = new CancellationTokenSource();
        var time = new ManualTime();
        var rights = new TokenRights(null, allowsByDefault: true, needsListRight: false);
        var publisher = new ViewPublisher(server.Runtime, rights, new("", "", "dc1", true), time, meter, cores: 256)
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

    /// <summary>Each turn reads the time of day together with the newest state.</summary>
    private sealed class ObservedTime : TimeProvider
    {
        public ManualTime Timers { get; } = new();

        public TaskCompletionSource? Read { get; set; }

        public override DateTimeOffset GetUtcNow()
        {
            Read?.TrySetResult();
            return Timers.GetUtcNow();
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            Timers.CreateTimer(callback, state, dueTime, period);
    }
}
