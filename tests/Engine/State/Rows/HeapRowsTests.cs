using System.Runtime.CompilerServices;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Leases;
using Praetor.Storage.Heap;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Rows;

public class HeapRowsTests
{
    private WatchedRowHeap _heap = null!;

    [Fact]
    public void A_root_that_is_kept_holds_its_own_rows_and_none_of_the_later_ones()
    {
        StateHarness state = Filled(instances: 20);
        Register(state, 0, port: 1);
        CatalogTables old = state.Catalog;
        int rows = WatchedRowHeap.Collect(state.Machine).Count;
        for (int port = 2; port < 100; port++)
            Register(state, 0, port);
        // Its own old row, and the one that replaced it in the same epoch.
        Assert.Equal(rows + 2, WatchedRowHeap.Collect(state.Machine).Count);
        Assert.Equal(1, old.FindService("n0", "i0")!.Port);
    }

    [Slow]
    [Fact]
    public void Deleting_the_catalog_gives_its_pages_back()
    {
        StateHarness state = Filled(instances: 3000, output: 4000);
        long full = _heap.MemoryBytes;
        for (int node = 0; node < 300; node++)
            state.Deregister($"n{node}");
        WatchedRowHeap.Collect(state.Machine);
        Assert.InRange(_heap.MemoryBytes, 0, full / 6);
    }

    [Fact]
    public void Names_and_tags_that_rows_repeat_are_stored_once()
    {
        string name = new('x', 200);
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 0, heap => _heap = heap));
        for (int i = 0; i < 100; i++)
        {
            state.Register(Node("node-" + name) with
            {
                Service = Service(name, $"i{i}") with { Tags = [name, "b"] },
                Checks = [Check($"c{i}", "passing", $"i{i}") with { Name = "check-" + name }],
            });
        }

        Assert.InRange(_heap.LiveBytes, 0, 100 * name.Length);
        Assert.Equal([name, "b"], state.Catalog.FindCheck("node-" + name, "c7")!.ServiceTags!);
    }

    [Fact]
    public void Rows_that_wait_for_the_collector_ask_for_one_collection()
    {
        StateHarness state = Filled(instances: 1500, output: 4000);
        CatalogTables old = state.Catalog;
        for (int node = 0; node < 150; node++)
            state.Deregister($"n{node}");
        IRowGarbage garbage = state.Machine.RowGarbage!;
        Assert.Equal((true, true, false), (garbage.IsMuch, garbage.TakeNeedOfCollection(), garbage.TakeNeedOfCollection()));
        GC.KeepAlive(old);
    }

    [Fact]
    public void A_replaced_catalog_goes_whole_with_its_last_root()
    {
        StateHarness state = Filled(instances: 20);
        WeakReference heap = Replace(state);
        GC.Collect();
        Assert.False(heap.IsAlive);
    }

    [Fact]
    public void The_list_of_services_and_the_counts_read_no_row()
    {
        CatalogTables catalog = Filled(instances: 1000, cacheBytes: 0).Catalog;
        Assert.Equal(0, ReadsOf(() => Assert.Equal(50, catalog.TagsByName().Count)));
        Assert.Equal(0, ReadsOf(() => Assert.Equal(1000, catalog.CountInstances(_ => true))));
        Assert.Equal(0, ReadsOf(() => Assert.Equal(1000, catalog.CountChecksByName()["check"])));
    }

    [Fact]
    public void A_service_with_a_tag_for_each_instance_lists_them_in_order_and_reads_them_once()
    {
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 0, heap => _heap = heap));
        for (int i = 10; i < 50; i++)
            state.Register(Node($"n{i}") with { Service = Service("web") with { Tags = ["all", $"id-{99 - i}"] } });
        Assert.Equal(["all", .. Enumerable.Range(10, 40).Select(i => $"id-{99 - i}")], state.Catalog.TagsByName()["web"]);
        state.Register(Node("n10") with { Service = Service("other") });
        Assert.Equal(0, ReadsOf(() => state.Catalog.TagsByName()));
    }

    [Fact]
    public void Checks_in_a_failing_state_read_only_the_failing_ones()
    {
        StateHarness state = Filled(instances: 1000, cacheBytes: 0);
        state.Register(Node("n3") with { Checks = [Check("bad", "critical"), Check("odd", "warning")] });
        Assert.Equal(2, ReadsOf(() => Assert.Single(state.Catalog.ChecksInState("critical"))));
    }

    [Slow]
    [Fact]
    public void A_large_snapshot_loads_as_the_catalog_that_decoding_gives()
    {
        StateHarness state = Filled(instances: 3000, output: 800);
        state.Apply(new RegisterLeased(5000, Node("leased") with { Service = Service("s1") }).Encode());
        CheckRecord session = Check("lock", "critical") with { Type = CheckTypes.Session, Definition = new() { SessionName = "Leader" } };
        state.Register(Node("n1") with { Checks = [session, Check("a", "passing", "i19"), Check("z", "passing", "i10")] });
        state.Register(Node("n2") with { Service = Service("renamed", "i20") });
        byte[] snapshot = state.Snapshot();
        var decoded = new StateMachine(new MemoryRecordHeap());
        decoded.Restore(new MemoryStream(snapshot), new ChangeSet());
        state.Machine.Restore(new MemoryStream(snapshot), new ChangeSet());
        Assert.Equal(IndexesOf(decoded.Root.Catalog), IndexesOf(state.Catalog));
        Assert.Equal(snapshot, state.Snapshot());
    }

    private static IEnumerable<string> IndexesOf(CatalogTables catalog)
    {
        (ServiceTable services, CheckTable checks) = (catalog.ServiceTable, catalog.CheckTable);
        var ofRows = new[]
        {
            services.ByNode, services.ByAddress, catalog.ByName.Members, catalog.Endpoints.Members,
            checks.ByNode, checks.ByInstance, checks.Strays, checks.BySession, checks.Failing,
        };
        return ofRows.SelectMany(index => index.Scan([]).Select(pair => Convert.ToHexString(pair.Key.Span) + Convert.ToHexString(
                Core.Codec.FieldWriter.ToBytes(to => RowCodec.Write(to, catalog.Rows.Read(pair.Value, keep: false))))).Append("end"))
            .Concat(services.Variants.Scan([]).Concat(checks.Names.Scan([]))
            .Select(pair => Convert.ToHexString(pair.Key.Span) + pair.Value));
    }

    private static void Register(StateHarness state, int number, int port = 80, int output = 0)
    {
        string address = number % 3 == 0 ? $"10.1.0.{number % 7}" : "";
        state.Register(Node($"n{number / 10}") with
        {
            Service = Service($"s{number % 50}", $"i{number}", port) with { Tags = ["prod"], Address = address },
            Checks = [Check($"c{number}", "passing", $"i{number}") with { Name = "check", Output = new string('o', output) }],
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference Replace(StateHarness state)
    {
        var heap = new WeakReference(_heap);
        state.Machine.Restore(new MemoryStream(state.Snapshot()), new ChangeSet());
        return heap;
    }

    private StateHarness Filled(int instances, int output = 0, long cacheBytes = 8 << 20)
    {
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes, heap => _heap = heap));
        for (int number = 0; number < instances; number++)
            Register(state, number, output: output);
        return state;
    }

    private int ReadsOf(Action question)
    {
        int before = _heap.Reads;
        question();
        return _heap.Reads - before;
    }
}
