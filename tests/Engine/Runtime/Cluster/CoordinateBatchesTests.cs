using Praetor.Core.State;
using Praetor.Core.State.Coordinates;
using Praetor.Runtime.Cluster;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>The coordinates that wait for their write.</summary>
public sealed class CoordinateBatchesTests
{
    [Fact]
    public async Task Updates_beyond_the_limit_of_bytes_are_dropped_until_the_next_period()
    {
        (var state, var time, var period) = (new StateHarness(), new ManualTime(), TimeSpan.FromSeconds(5));
        using var written = new SemaphoreSlim(0);
        using var stop = new CancellationTokenSource();
        var batches = new CoordinateBatches(() => state.Root, ProposeAsync, period, time, new RecordedLog());
        state.Register(StateHarness.Node("early"));
        state.Register(StateHarness.Node("late"));
        Task running = batches.RunAsync(stop.Token);

        Add("early");
        Add(new string('n', 8 * 1024 * 1024));
        Add("late");
        Assert.Equal((true, false), await FlushAsync());
        Add("late");
        Assert.Equal((true, true), await FlushAsync());

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        void Add(string node) => batches.Add(new NodeCoordinate(node, CoordinateLine.At(1)));

        async Task<(bool HasEarly, bool HasLate)> FlushAsync()
        {
            time.Advance(period);
            Assert.True(await written.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken));
            return (state.Root.Coordinates.Find("early") is not null, state.Root.Coordinates.Find("late") is not null);
        }

        ValueTask<CommandResult> ProposeAsync(CommandBuffer command, CancellationToken cancellation)
        {
            CommandResult result = state.Apply(command);
            written.Release();
            return new(result);
        }
    }
}
