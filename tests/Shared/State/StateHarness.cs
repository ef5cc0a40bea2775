using System.Buffers;
using System.Text;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>A state machine that applies one command per batch, with the next log index each time.</summary>
internal sealed class StateHarness
{
    public MemoryRecordHeap Heap { get; }

    public StateMachine Machine { get; }

    public ChangeSet Changes { get; } = new();

    public long Index { get; private set; }

    public StateHarness()
        : this(new MemoryRecordHeap())
    {
    }

    public StateHarness(RowSettings rows)
        : this(new MemoryRecordHeap(), rows)
    {
    }

    private StateHarness(MemoryRecordHeap heap, RowSettings? rows = null)
    {
        Heap = heap;
        Machine = new StateMachine(heap, rows ?? FasterRowHeap.SettingsFor(1L << 30));
    }

    /// <summary>Goes on from a snapshot.</summary>
    public static StateHarness Restored(Stream snapshot, MemoryRecordHeap heap)
    {
        var restored = new StateHarness(heap);
        restored.Machine.Restore(snapshot, restored.Changes);
        restored.Index = restored.Root.Index;
        return restored;
    }

    /// <summary>The same state with clients' indexes ahead of the log's by so many.</summary>
    public StateHarness AheadBy(long offset)
    {
        var heap = new MemoryRecordHeap();
        return Restored(new MemoryStream(Snapshot(Root with { IndexOffset = offset })), heap);
    }

    /// <summary>The state as a snapshot.</summary>
    public byte[] Snapshot() => Snapshot(Root);

    /// <summary>A root with this state's values as a snapshot.</summary>
    public byte[] Snapshot(StateRoot root)
    {
        var output = new MemoryStream();
        StateMachine.WriteSnapshot(root, Heap, output);
        return output.ToArray();
    }

    public StateRoot Root => Machine.Root;

    public KvTable Kv => Root.Kv;

    public CatalogTables Catalog => Root.Catalog;

    public CommandResult Apply(CommandBuffer command)
    {
        using (command)
        {
            var results = new CommandResult[1];
            Machine.Apply([new LogEntry(++Index, 1, LogEntryKind.Command, command.Memory)], results, Changes);
            return results[0];
        }
    }

    /// <summary>A write of "v" to a key that came through another node.</summary>
    public static CommandBuffer Forwarded(byte origin, long number, long settled, string key)
    {
        using CommandBuffer command = new SetKey(Bytes(key), 0, null, "v"u8).Encode();
        return new ForwardedCommand([.. Enumerable.Repeat(origin, 16)], number, settled, command.Span).Encode();
    }

    public CommandResult Put(string key, string value, ulong flags = 0, long? cas = null) => Apply(new SetKey(Bytes(key), flags, cas, Bytes(value)).Encode());

    public CommandResult Delete(string key, long? cas = null) => Apply(new DeleteKey(Bytes(key), cas).Encode());

    public CommandResult DeleteTree(string prefix) => Apply(new DeleteTree(Bytes(prefix)).Encode());

    public KvEntry? Get(string key) => Kv.TryGet(Bytes(key), out KvEntry? entry) ? entry : null;

    public string? Value(string key) => Get(key) is not { } entry ? null : entry.Version == 0 ? "" : ReadText(entry.Version);

    public string[] Keys(string prefix) => [.. Kv.Scan(Bytes(prefix)).Select(pair => Encoding.UTF8.GetString(pair.Key.Span))];

    public long PrefixIndex(string prefix) => Kv.PrefixIndex(Bytes(prefix));

    public CommandResult Register(RegisterRequest request) => Apply(request.Encode());

    public CommandResult Deregister(string node, string service = "", string check = "") =>
        Apply(new DeregisterRequest(node, service, check).Encode());

    public static RegisterRequest Node(string name, string address = "10.0.0.1", string id = "") =>
        new() { Node = new NodeRecord { Name = name, Address = address, Id = id, Datacenter = "dc1" } };

    public static ServiceRecord Service(string name, string? id = null, int port = 80) => new() { Id = id ?? name, Name = name, Port = port };

    public static CheckRecord Check(string id, string status, string service = "") =>
        new() { CheckId = id, Name = id, Status = status, ServiceId = service };

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private string ReadText(long version)
    {
        var reader = default(TextReader);
        Assert.Equal(RecordRead.Found, Heap.TryRead(version, ref reader));
        return reader.Text;
    }

    private struct TextReader : IRecordReader
    {
        public string Text;

        public void OnRecord(ReadOnlySpan<byte> record) => Text = Encoding.UTF8.GetString(record);
    }
}
