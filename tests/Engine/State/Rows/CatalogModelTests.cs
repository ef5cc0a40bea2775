using System.Runtime.CompilerServices;
using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Txn;
using Praetor.Storage.Heap;
using Praetor.Tests.Simulation;
using Praetor.Tests.Support;

namespace Praetor.Tests.State.Rows;

/// <summary>Random commands, restarts and reads at old roots, against <see cref="CatalogModel"/>.</summary>
[Slow]
public class CatalogModelTests
{
    private const int Steps = 500;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, TestRun.Setting("PRAETOR_SIM_SEEDS", 3))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Every_root_answers_as_the_model_and_no_row_is_left_over(int seed)
    {
        // No cache, one that is always full, and one that holds all.
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: (seed % 3) switch { 0 => 0, 1 => 8000, _ => 1 << 20 }));
        CatalogModel model = Play(state, new Random(seed));
        Assert.Equal(model.RowCount, WatchedRowHeap.Collect(state.Machine).Count);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_name_outlives_the_rows(int seed)
    {
        var state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 0));
        Play(state, new Random(-seed));
        Assert.NotEqual(0, WatchedRowHeap.Collect(state.Machine).Names.Count);
        foreach (string node in CatalogModel.NodeNames)
            state.Deregister(node);
        Assert.Equal(0, WatchedRowHeap.Collect(state.Machine).Names.Count);
    }

    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void With_any_memory_the_catalog_answers_as_the_model_after_compaction(long memoryBytes)
    {
        // The catalog frees rows only after a collection, so the churn goes straight to a slot that it does not reach.
        const int SpareSlot = 10_000;
        var heap = new FasterRowHeap(memoryBytes, plainBytes: 0);
        var state = new StateHarness(FasterRowHeap.SettingsFor(memoryBytes) with { OpenHeap = () => heap, Budget = new(0) });
        var random = new Random((int)long.Log2(memoryBytes));
        var model = new CatalogModel();
        byte[] row = [.. Enumerable.Repeat((byte)'o', 7500)];
        long churnRows = (new HostShape(memoryBytes).RowPageBytes + (16 << 20)) / row.Length;
        for (int i = 0; i < churnRows; i++)
        {
            if (i % 60 == 0)
                model = Step(state, model, random);
            heap.Put(SpareSlot, row);
            heap.Free(SpareSlot);
        }

        while (heap.Compact())
        {
        }

        Assert.Equal(model.Answers(), CatalogModel.AnswersOf(state.Catalog));
    }

    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void With_the_caches_of_any_memory_every_root_answers_as_the_model(long memoryBytes) =>
        Play(new StateHarness(FasterRowHeap.SettingsFor(memoryBytes)), new Random((int)long.Log2(memoryBytes)), steps: 40);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static CatalogModel Play(StateHarness state, Random random, int steps = Steps)
    {
        var model = new CatalogModel();
        var held = new (CatalogTables Catalog, CatalogModel Model)[5];
        Array.Fill(held, (state.Catalog, model));
        for (int step = 1; step <= steps; step++)
        {
            model = Step(state, model, random);
            Assert.Equal(model.Answers(), CatalogModel.AnswersOf(state.Catalog));
            if (random.Next(20) == 0)
                held[random.Next(held.Length)] = (state.Catalog, model);
            if (step % 170 == 0)
                state.Machine.Restore(new MemoryStream(state.Snapshot()), new ChangeSet());
            if (step % 80 == 0)
                WatchedRowHeap.Collect(state.Machine);
            if (step % 20 == 0)
                Assert.All(held, old => Assert.Equal(old.Model.Answers(), CatalogModel.AnswersOf(old.Catalog)));
        }

        return model;
    }

    private static CatalogModel Step(StateHarness state, CatalogModel model, Random random)
    {
        T Any<T>(params T[] values) => values[random.Next(values.Length)];
        string node = Any(CatalogModel.NodeNames);
        string serviceId = Any("s1", "S1", "s2", "s3", "\u00df\u00fc"), checkId = Any("c1", "C1", "c2", "c3", "\u00e9");
        var service = new ServiceRecord
        {
            Id = serviceId,
            Name = Any(CatalogModel.ServiceNames),
            Port = Any(80, 81),
            Address = Any(["", "", .. CatalogModel.Addresses]),
            Tags = Any<string[]?>(null, [], ["x"], ["y", "x"], ["z", "z"]),
        };
        service = Any(
            service, service, service with { ConnectNative = true },
            service with { Kind = ServiceKinds.ConnectProxy, Proxy = new() { DestinationServiceName = Any(CatalogModel.ServiceNames) } });
        var check = new CheckRecord
        {
            CheckId = checkId,
            Name = Any("http", "HTTP", "", "a longer name", $"name {random.Next(40)}"),
            Status = Any("passing", "passing", "Passing", "warning", "critical", ""),
            ServiceId = Any("", serviceId, serviceId),
            Output = new string('o', Any(0, 10, 3000, 9000)),
        };
        var request = new RegisterRequest
        {
            Node = new NodeRecord { Name = node, Address = random.Next(10) == 0 ? Any(CatalogModel.Addresses) : "10.0.0.1" },
            Service = Any(service, service, null),
            Checks = Any<CheckRecord[]>([], [check], [check]),
        };
        switch (random.Next(10))
        {
            case 0 or 1:
                DeregisterRequest removal = Any<DeregisterRequest>(
                    new(node, "", ""), new(node, serviceId, ""), new(node, serviceId, ""), new(node, "", checkId), new(node, "", checkId));
                state.Apply(removal.Encode());
                return model.Deregister(state.Index, removal);
            case 2:
                Assert.False(state.Apply(new RunTxn(
                [
                    new() { Verb = TxnVerb.NodeSet, Node = request.Node },
                    new() { Verb = TxnVerb.ServiceSet, Service = service with { Node = node } },
                    new() { Verb = TxnVerb.NodeDelete, Node = new NodeRecord { Name = Any(CatalogModel.NodeNames) } },
                    new() { Verb = TxnVerb.KvGet, Key = [1] },
                ]).Encode()).IsApplied);
                return model;
            default:
                bool isUnchanged = state.Catalog.IsUnchangedBy(request);
                CatalogTables before = state.Catalog;
                if (state.Register(request).IsApplied)
                    Assert.Equal(isUnchanged, ReferenceEquals(before, state.Catalog));
                return model.Register(state.Index, request);
        }
    }
}
