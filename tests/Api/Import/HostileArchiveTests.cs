using System.Formats.Tar;
using Praetor.Core.Import;
using Praetor.Runtime.Archives;
using Praetor.Storage.Heap;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>Archives with correct sums and hostile content (consul-snapshot 6).</summary>
public sealed class HostileArchiveTests
{
    [Theory]
    [InlineData("02dbffffffff", "it is longer than the rest of the file")]
    [InlineData("00ddffffffff", "it is longer than the rest of the file")]
    [InlineData("40dfffffffff", "it is longer than the rest of the file")]
    [InlineData("02", "it is longer than the rest of the file")]
    [InlineData("16a6a0ddffffffff", "a value is longer than its record")]
    [InlineData("00c1", "byte 193 begins no value that Consul writes")]
    [InlineData("0290", "a field has an unexpected type")]
    [InlineData("1380", "ID is missing")]
    public void A_broken_record_is_refused_with_its_place_and_without_much_memory(string hex, string cause)
    {
        byte[] record = Convert.FromHexString(hex);
        long before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal($"failed to import snapshot of Consul: record 1 of type {record[0]} at byte 16: {cause}", Refusal(Archive(record)));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
    }

    [Fact]
    public void Deep_nesting_is_refused() => Assert.EndsWith("nested more than 48 times", Refusal(Archive([0], [.. Enumerable.Repeat((byte)0x91, 1_000_000)], [0xc0])));

    [Fact]
    public void A_record_of_a_million_values_is_refused() => Assert.EndsWith("more than 524288 values", Refusal(Archive([0, 0xdd, 0, 0x10, 0, 0], new byte[1 << 20])));

    [Fact]
    public void A_compression_bomb_is_refused() => Assert.Contains("expands more than 400 times", Refusal(Archive(new byte[17 << 20])));

    [Fact]
    public void A_flood_of_unreadable_records_is_refused() => Assert.Contains("record 1001 of type 0", Refusal(Archive(new byte[10_000])));

    [Fact]
    public void Objects_beyond_the_memory_limit_are_refused() =>
        Assert.Contains("more than the 1 MB", Refusal(Archive(Enumerable.Range(0, 3000).Select(static i => Record(0, new { Node = $"n{i}" }))), new ImportOptions { MaxMemoryBytes = 1 << 20 }));

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public void An_index_beyond_the_range_of_clients_is_refused(int type) => Assert.EndsWith("is out of range", Refusal(Archive(Record(type, new { Key = "a", ModifyIndex = long.MaxValue }))));

    [Fact]
    public void A_repeated_key_is_refused() => Assert.Contains("repeated", Refusal(Archive(Record(2, new { Key = "a" }), Record(2, new { Key = "a" }))));

    [Fact]
    public void Unreadable_intentions_are_refused() => Assert.EndsWith("Sources has an unexpected value", Refusal(Archive(Entry("service-intentions", new { Name = "db", Sources = 1 }))));

    [Fact]
    public void A_second_state_cannot_hide_from_the_sums() => Assert.EndsWith("state.bin occurs twice in snapshot", Refusal(Tar([Files(Record(2, new { Key = "a" }))[1], .. Files()])));

    /// <summary>The runtime has a limit of its own, just above ours.</summary>
    [Theory]
    [InlineData((1 << 20) - 200, "unexpected EOF")]
    [InlineData(2 << 20, "greater than the expected length.")]
    public void A_huge_tar_header_is_not_read(int bytes, string reason)
    {
        var huge = new PaxTarEntry(TarEntryType.RegularFile, "x", [new("comment", new string('x', bytes))]);

        Assert.EndsWith(reason, Refusal(Tar([huge, .. Files()])));
    }

    [Slow]
    [Fact]
    public void Altered_records_are_refused_or_give_a_state_that_loads()
    {
        var random = new Random(24);
        List<byte[]> records = FixtureRecords().FindAll(static record => record.Length < 5000);
        int loaded = 0;
        for (int round = 0; round < 300; round++)
        {
            List<byte[]> some = [.. records.Where(record => record[0] is 13 or 14 or 15 || random.Next(10) == 0).Select(static record => record.ToArray())];
            foreach (byte[] record in random.GetItems(some.ToArray(), 2))
                record[random.Next(record.Length)] ^= (byte)(1 << random.Next(8));
            try
            {
                Read(Archive(some)).Load(new MemoryRecordHeap());
                loaded++;
            }
            catch (ArchiveException)
            {
                // No other exception may leave an import.
            }
        }

        Assert.True(loaded > 50);
    }

    private static string Refusal(byte[] archive, ImportOptions? options = null) => Assert.Throws<ArchiveException>(() => Read(archive, options)).Message;
}
