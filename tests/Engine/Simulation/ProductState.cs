using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Storage.Heap;

namespace Praetor.Tests.Simulation;

/// <summary>The real state machine with one node, for sessions, locks and access control. It counts only its own commands, so that all servers number them alike.</summary>
internal sealed class ProductState
{
    public const string Node = "n";

    private readonly MemoryRecordHeap _heap = new();
    private readonly StateMachine _machine;

    public ProductState()
    {
        _machine = new StateMachine(_heap);
        using CommandBuffer command = new RegisterRequest { Node = new NodeRecord { Name = Node, Address = "10.0.0.1", Datacenter = "dc1" } }.Encode();
        Apply(command.Span.ToArray());
    }

    private ProductState(Stream snapshot)
    {
        _machine = new StateMachine(_heap);
        _machine.Restore(snapshot, Changes);
        IsFromSnapshotWithLeases = Root.Leases.Count > 0;
    }

    public StateRoot Root => _machine.Root;

    public bool IsFromSnapshotWithLeases { get; }

    /// <summary>What the last command changed.</summary>
    public ChangeSet Changes { get; } = new();

    /// <summary>The result of the last command.</summary>
    public CommandResult Result { get; private set; }

    public bool Apply(byte[] command)
    {
        var results = new CommandResult[1];
        _machine.Apply([new LogEntry(Root.Index + 1, 1, LogEntryKind.Command, command)], results, Changes);
        Result = results[0];
        return Result.IsApplied;
    }

    public IRecordHeap Heap => _heap;

    /// <summary>The session that holds a key; empty for none.</summary>
    public string HolderOf(ReadOnlySpan<byte> key) => Root.Kv.TryGet(key, out KvEntry? entry) ? entry.Session ?? "" : "";

    public ProductState Copy() => new(new MemoryStream(Snapshot()));

    public bool Same(ProductState other) => Snapshot().AsSpan().SequenceEqual(other.Snapshot());

    private byte[] Snapshot()
    {
        var body = new MemoryStream();
        StateMachine.WriteSnapshot(Root, _heap, body);
        return body.ToArray();
    }
}
