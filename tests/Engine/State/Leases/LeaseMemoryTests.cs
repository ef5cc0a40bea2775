using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Storage.Heap;
using Praetor.Tests.Simulation;
using Praetor.Tests.Support;

namespace Praetor.Tests.State.Leases;

/// <summary>The memory of leases. PRAETOR_LEASES sets their number.</summary>
public sealed class LeaseMemoryTests
{
    private readonly int _count = TestRun.Setting("PRAETOR_LEASES", 3000);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lease_costs_under_100_bytes(bool ofServices)
    {
        long bytes = Measure(ofServices);

        TestContext.Current.TestOutputHelper?.WriteLine($"{bytes} bytes for each of {_count} leases");
        Assert.InRange(bytes, 20, 99);
    }

    private long Measure(bool ofServices)
    {
        StateHarness state = null!;
        long Fill(bool isLeased)
        {
            // Rows as plain arrays: FASTER takes its memory in large steps.
            state = new StateHarness(FasterRowHeap.SettingsFor(0) with { OpenHeap = () => new FasterRowHeap(0, long.MaxValue) });
            for (int i = 0; i < _count; i++)
            {
                var set = new SetKey(StateHarness.Bytes($"service/workers/{i:D8}"), 0, null);
                RegisterRequest service = StateHarness.Node($"node-{i / 10:D5}") with { Service = StateHarness.Service("web", $"web-{i % 10:D4}") };
                state.Apply(ofServices ? isLeased ? new RegisterLeased(30_000, service).Encode() : service.Encode() : isLeased ? new SetLeasedKey(30_000, set).Encode() : set.Encode());
            }

            return ReachableBytes.Of(state.Machine);
        }

        long plain = Fill(isLeased: false);
        return (Fill(isLeased: true) - plain) / state.Root.Leases.Count;
    }
}
