using System.Runtime.CompilerServices;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Rows;

/// <summary>What is kept for a service that is read, and what a change costs it.</summary>
public class RosterTests
{
    private const int Instances = 400;

    private WatchedRowHeap _heap = null!;
    private StateHarness _state = null!;
    private int _decoded;

    private Roster Web => _state.Catalog.Service("web").Roster;

    [Fact]
    public void A_roster_is_built_without_decoding_a_row()
    {
        Fill();
        _decoded = 0;
        Assert.Equal((Instances, 0), (Web.Count, _decoded));
    }

    [Fact]
    public void The_index_of_a_service_reads_no_row()
    {
        Fill();
        Assert.Equal(0, ReadsOf(() => Assert.Equal(_state.Index, _state.Catalog.Service("web").Index)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Instances / 2)]
    public void Changes_read_only_the_rows_of_their_instances(int changes)
    {
        Fill();
        Roster before = Web;
        for (int i = 0; i < changes; i++)
            Register("web", i, "critical");
        Assert.Equal(2 * changes, ReadsOf(() => Assert.Equal(changes, Web.ChangesSince(before).Count(each => !each.After.NotCritical))));
    }

    [Fact]
    public void A_change_allocates_little_more_in_a_service_of_ten_times_the_size()
    {
        long BytesWith(int instances)
        {
            Fill(instances);
            _ = Web;
            Register("web", 7, "critical");
            long before = GC.GetAllocatedBytesForCurrentThread();
            _ = Web;
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        long small = BytesWith(200);
        Assert.InRange(BytesWith(2000), 1, small * 13 / 10);
    }

    [Fact]
    public void A_change_of_another_service_leaves_the_roster()
    {
        Fill();
        Roster before = Web;
        Register("db", 0);
        Assert.Same(before, Web);
    }

    [Fact]
    public void A_reader_of_an_older_root_does_not_replace_the_newest_roster()
    {
        Fill();
        _ = Web;
        Register("web", 1, "critical");
        CatalogTables older = _state.Catalog;
        Register("web", 2, "critical");
        Roster newest = Web;
        Assert.Single(older.Service("web").Instances, each => !each.NotCritical);
        Assert.Same(newest, Web);
    }

    [Fact]
    public void An_old_root_holds_no_roster()
    {
        Fill();
        CatalogTables old = _state.Catalog;
        WeakReference first = WeakWeb();
        Register("web", 1, "critical");
        _ = Web;
        GC.Collect();
        Assert.False(first.IsAlive);
        GC.KeepAlive(old);
    }

    [Fact]
    public async Task Parallel_readers_share_one_build()
    {
        Fill();
        int before = _heap.Reads;
        Roster[] rosters = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Task.Run(() => Web)));
        Assert.Single(rosters.Distinct());
        Assert.InRange(_heap.Reads - before, 2 * Instances, (2 * Instances) + 1);
    }

    [Fact]
    public void Only_the_first_build_of_a_large_service_is_too_long_for_an_event_loop()
    {
        Fill();
        Assert.False(_state.Catalog.Service("web").IsQuick);
        _ = Web;
        Register("web", 1, "critical");
        Assert.True(_state.Catalog.Service("web").IsQuick);
    }

    [Fact]
    public void A_busy_service_stays_while_others_pass_through_the_budget()
    {
        Fill(instances: 20, budgetBytes: 20_000);
        WeakReference first = WeakWeb();
        for (int other = 0; other < 100; other++)
        {
            Register($"s{other}", 0);
            _ = WeakWeb();
            _ = _state.Catalog.Service($"s{other}").Roster;
            Assert.InRange(_state.Catalog.Budget.KeptBytes, 1, 20_000);
        }

        GC.Collect();
        Assert.True(first.IsAlive);
    }

    [Fact]
    public void An_evicted_roster_is_found_again_while_a_reader_holds_it()
    {
        Fill();
        Roster held = Web;
        _state.Catalog.Budget.EvictAll();
        Assert.Same(held, Web);
    }

    [Fact]
    public void An_instance_never_reads_the_freed_check_of_a_similar_id_in_another_service()
    {
        Fill(instances: 0, budgetBytes: 4000);
        _state.Register(Node("n") with { Service = Service("web", "\u03c3") });
        _state.Register(Node("n") with { Service = Service("db", "\u03c2"), Checks = [Check("c", "passing", "\u03c2")] });
        _ = WeakWeb();
        _state.Apply(new DeregisterRequest("n", "", "c").Encode());
        WatchedRowHeap.Collect(_state.Machine);
        Assert.Empty(Assert.Single(_state.Catalog.Service("web").Instances).Checks);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference WeakWeb() => new(Web);

    private void Fill(int instances = Instances, long budgetBytes = 8 << 20)
    {
        _state = new StateHarness(WatchedRowHeap.Settings(budgetBytes, heap => _heap = heap) with { Decoding = () => _decoded++ });
        for (int i = 0; i < instances; i++)
            Register("web", i);
    }

    private void Register(string service, int number, string status = "passing")
    {
        string id = $"{service}-{number}";
        _state.Register(Node($"n{number / 2}") with { Service = Service(service, id), Checks = [Check(id, status, id)] });
    }

    private int ReadsOf(Action question)
    {
        int before = _heap.Reads;
        question();
        return _heap.Reads - before;
    }
}
