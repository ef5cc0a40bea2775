using System.Diagnostics.Metrics;
using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

public sealed class StreamSlotsTests
{
    /// <summary>Row 15 of the checklist (dataplane 14).</summary>
    [Fact]
    public void Of_300_streams_at_one_of_three_servers_those_above_110_are_drained_one_a_second()
    {
        (var time, int servers, int drained) = (new ManualTime(), 1, 0);
        using var meter = new Meter("test");
        using var slots = new StreamSlots(() => new XdsCapacity(300, servers), time, meter);
        StreamSlots.Slot[] taken = [.. Enumerable.Range(0, 300).Select(_ => slots.Take(() => drained++)!)];

        servers = 3;
        time.Advance(TimeSpan.FromSeconds(10.5));
        Assert.Equal(10, drained);
        time.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal(110, taken.Count(static slot => !slot.IsDrained));
        Assert.Null(slots.Take(static () => { }));
        slots.Leave(taken.First(static slot => !slot.IsDrained));
        Assert.NotNull(slots.Take(static () => { }));
    }
}
