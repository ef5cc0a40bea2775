using Praetor.Core.Import;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Archives;
using Praetor.Storage.Heap;

namespace Praetor.Api.Migration;

/// <summary>The whole state of an archive, in memory.</summary>
internal sealed class LoadedState
{
    /// <exception cref="InvalidDataException">The state is malformed.</exception>
    public LoadedState(ArchiveState archive)
    {
        (Machine, Index, Import) = (new StateMachine(Heap), archive.Summary.Index, archive.Import);
        Machine.Restore(archive.Open(), new ChangeSet());
    }

    public IRecordHeap Heap { get; } = new MemoryRecordHeap();

    public StateMachine Machine { get; }

    public StateRoot Root => Machine.Root;

    /// <summary>No object in it has a higher index.</summary>
    public long Index { get; }

    /// <summary>Null unless Consul wrote the archive.</summary>
    public ImportReport? Import { get; }

    public bool HasAccessControl => Root.Acl.Policies.Count > 0;

    /// <summary>A heap in memory never waits, and has a restored value in one part.</summary>
    public ReadOnlyMemory<byte> ValueOf(KvEntry entry) => entry.Version == 0 ? default : Heap.ReadPartAsync(entry.Version, 0, CancellationToken.None).AsTask().Result;
}
