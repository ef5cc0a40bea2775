using System.Text;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Txn;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>Transactions that only read, when values are not in memory: nobody waits for the disk while the state is looked at.</summary>
public sealed class TxnReadTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public async Task Values_on_disk_are_read_together()
    {
        foreach (string key in new[] { "a", "b/1", "b/2" })
            _state.Put(key, $"value of {key}");
        var heap = new DiskHeap(_state.Heap);

        TxnOutcome outcome = await StateMachine.ReadAsync(_state.Root, heap, [Get("a"), new TxnOp { Verb = TxnVerb.KvGetTree, Key = "b/"u8.ToArray() }, Get("a")], TestContext.Current.CancellationToken);

        Assert.Empty(outcome.Errors);
        Assert.Equal(["value of a", "value of b/1", "value of b/2", "value of a"], outcome.Results.Select(static result => Encoding.UTF8.GetString(result.Value!)));
        Assert.Equal(3, heap.Fetched);
    }

    [Fact]
    public async Task Errors_are_reported_even_if_values_are_on_disk()
    {
        _state.Put("a", "x");

        TxnOutcome outcome = await StateMachine.ReadAsync(_state.Root, new DiskHeap(_state.Heap), [Get("a"), Get("none")], TestContext.Current.CancellationToken);

        Assert.Equal([(1, "key \"none\" doesn't exist")], outcome.Errors);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(41, false)]
    [InlineData(41, true)]
    [InlineData(100, false)]
    public void A_write_returns_each_result_once_however_many_were_encoded_on_the_way(int nodes, bool withKey)
    {
        string[] names = [.. Enumerable.Range(0, nodes).Select(static n => $"n{n}")];
        TxnOp[] ops =
        [
            .. names.Select(static name => new TxnOp { Verb = TxnVerb.NodeSet, Node = StateHarness.Node(name, new('a', 1000)).Node }),
            .. withKey ? [new TxnOp { Verb = TxnVerb.KvSet, Key = [1] }] : Array.Empty<TxnOp>(),
        ];

        var outcome = TxnOutcome.Decode(_state.Apply(new RunTxn(ops).Encode()).Payload);

        Assert.Equal(withKey ? [.. names, "key"] : names, outcome.Results.Select(static result => result.Node?.Name ?? "key"));
    }

    private static TxnOp Get(string key) => new() { Verb = TxnVerb.KvGet, Key = StateHarness.Bytes(key) };

    /// <summary>Nothing is in memory.</summary>
    private sealed class DiskHeap(MemoryRecordHeap records) : IRecordHeap
    {
        public int Fetched { get; private set; }

        public long Count => records.Count;

        public long LiveBytes => records.LiveBytes;

        public void Put(long version, ReadOnlySpan<byte> record) => records.Put(version, record);

        public void Append(long version, ReadOnlySpan<byte> bytes) => records.Append(version, bytes);

        public ValueTask<ReadOnlyMemory<byte>> ReadPartAsync(long version, int number, CancellationToken cancellation) => records.ReadPartAsync(version, number, cancellation);

        public int LengthOf(long version) => records.LengthOf(version);

        public void Free(long version) => records.Free(version);

        public RecordRead TryRead<TReader>(long version, ref TReader reader)
            where TReader : struct, IRecordReader => RecordRead.OnDisk;

        public async ValueTask<byte[]?> ReadAsync(long version, CancellationToken cancellation)
        {
            Fetched++;
            await Task.Yield();
            return await records.ReadAsync(version, cancellation);
        }

        public void Dispose() => records.Dispose();
    }
}
