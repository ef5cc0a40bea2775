using Praetor.Core.Consensus;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Move;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Consensus;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>The imports of a move, which send only the keys that differ from the copy.</summary>
public sealed class CopyImportTests : IAsyncLifetime
{
    private readonly SmallServer _small = new() { FixedUse = 0 };

    private StateRoot Root => _small.Runtime.Root;

    public async ValueTask InitializeAsync() => await _small.StartAsync();

    public ValueTask DisposeAsync() => _small.DisposeAsync();

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Differences_give_the_snapshot_of_a_whole_import(int seed)
    {
        await using var whole = new SmallServer { FixedUse = 0 };
        await whole.StartAsync();
        var random = new Random(seed);
        byte[][] records = [.. Enumerable.Range(0, 100).Select(slot => Draw(random, slot))];
        for (int round = 0; round < 60; round++)
        {
            for (int changes = random.Next(40); changes > 0; changes--)
            {
                int slot = random.Next(records.Length);
                records[slot] = Draw(random, slot);
            }

            using var archive = new MemoryStream(Archive(records));
            await _small.ImportAsync(archive.ToArray());
            await whole.Archives.RestoreAsync(whole.Runtime, archive, new ImportOptions { IsMove = true }, condition: null, default);
            Assert.Equal(SnapshotOf(whole), SnapshotOf(_small));
        }

        await _small.StartAsync();
        Assert.Equal(SnapshotOf(whole), SnapshotOf(_small));
    }

    [Fact]
    public async Task Only_changed_keys_go_through_the_log()
    {
        await _small.ImportAsync(LargeKeys(20));

        await using StagedArchive staged = await StageAsync(LargeKeys(21));

        Assert.Equal(2, staged.Commit.Pieces);
    }

    [Fact]
    public async Task Replaced_values_are_freed_at_once()
    {
        await _small.ImportAsync(LargeKeys(4));

        await _small.ImportAsync(LargeKeys(1));

        await AgentHarness.UntilAsync(() => _small.Runtime.Heap.Count == 1, "old values stay");
    }

    [Fact]
    public async Task An_import_leaves_the_log_whatever_the_settings_for_Consul_say()
    {
        var rarely = new SnapshotOptions(MinEntries: 16_384, IntervalMs: 3_600_000, MinLogBytes: 1 << 20);
        await _small.Runtime.TuneAsync(new RaftOptions { TrailingBytes = long.MaxValue }, rarely);

        await _small.ImportAsync(LargeKeys(8));

        await AgentHarness.UntilAsync(() => _small.Log.FirstIndex >= Root.Index, "the log keeps the import");
    }

    [Fact]
    public async Task A_difference_for_an_older_revision_changes_nothing()
    {
        await _small.ImportAsync(LargeKeys(1));
        MoveState before = Root.Move!;
        await using StagedArchive staged = await StageAsync(LargeKeys(2));
        await _small.Runtime.ProposeAsLeaderAsync(new SetMove(before.Next(MovePhase.Switched)).Encode());

        Assert.Equal((false, 1), ((await staged.CommitAsync(before.Next(MovePhase.Copying))).IsApplied, Root.Kv.Count));
    }

    [Fact]
    public async Task An_archive_with_a_wrong_sum_leaves_nothing()
    {
        byte[] archive = Tar([.. Files(Key("a", new byte[3 << 20]))[..2], Files()[2]]);

        var refused = await Assert.ThrowsAsync<ArchiveException>(() => StageAsync(archive));

        Assert.Contains("hash check failed", refused.Message, StringComparison.Ordinal);
        Assert.Null(Root.Staged);
    }

    [Fact]
    public async Task An_import_is_refused_while_the_collector_of_a_small_heap_still_has_room()
    {
        (_small.LimitBytes, _small.FixedUse) = (48 << 20, 33 << 20);

        Assert.True((await Assert.ThrowsAsync<ArchiveException>(() => StageAsync(LargeKeys(20)))).IsForMemory);
        Assert.Null(Root.Staged);
    }

    [Fact]
    public async Task New_indexes_lie_above_a_record_that_is_newer_than_its_archive_says()
    {
        await _small.ImportAsync(Archive(Record(2, new { Key = "a", ModifyIndex = 5_000_000 })), MovePhase.Switched);

        Assert.True((await _small.Runtime.ProposeAsync(new SetKey("b"u8, 0, null).Encode(), default)).Index > 6_000_000);
    }

    [Fact]
    public async Task Empty_values_in_the_metadata_of_a_registration_stay()
    {
        await _small.ImportAsync(Archive(Record(0, new { Node = "n", Service = new { ID = "s", Service = "s", Meta = new { a = "" } } })));

        Assert.Equal("", Root.Catalog.FindService("n", "s")!.Meta!["a"]);
    }

    /// <summary>Few values for each field, so that records often differ in only one. Keys and tombstones come and go apart.</summary>
    private static byte[] Draw(Random random, int slot) => random.Next(4) == 0 ? [] : slot switch
    {
        < 60 => Record(2, new
        {
            Key = $"k/{slot:00}",
            Value = new string((char)('a' + random.Next(2)), random.Next(2)),
            CreateIndex = random.Next(1, 3),
            ModifyIndex = random.Next(3, 5),
            LockIndex = random.Next(2),
            Flags = random.Next(2),
            Session = random.Next(5) == 0 ? SessionOf(random.Next(90, 95)) : "",
        }),
        < 90 => Record(5, new { Key = slot == 60 ? "k/" : $"k/{slot - 60:00}", ModifyIndex = random.Next(1, 9) }),
        < 95 => Record(3, new { ID = SessionOf(slot), Node = $"n{slot + 5}", Behavior = random.Next(2) == 0 ? "delete" : "release" }),
        _ => Record(0, new { Node = $"n{slot}", Service = new { ID = "s", Service = $"s{random.Next(3)}", ModifyIndex = random.Next(9) } }),
    };

    private static string SessionOf(int slot) => $"aaaaaaaa-0000-0000-0000-0000000000{slot}";

    private static byte[] LargeKeys(int count) => Archive(Enumerable.Range(10, count).Select(static i => Key($"k{i}", new byte[1 << 18])));

    private static byte[] SnapshotOf(SmallServer server)
    {
        using var bytes = new MemoryStream();
        StateMachine.WriteSnapshot(server.Runtime.Root.ForArchive() with { Index = 0, IndexOffset = 0 }, server.Runtime.Heap, bytes);
        return bytes.ToArray();
    }

    private Task<StagedArchive> StageAsync(byte[] archive) =>
        _small.Archives.StageAsync(_small.Runtime, new MemoryStream(archive), new ImportOptions(), default);
}
