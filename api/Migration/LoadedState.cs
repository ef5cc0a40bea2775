using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Archives;
using Praetor.Storage.Heap;

namespace Praetor.Api.Migration;

/// <summary>The whole state of an archive, in memory.</summary>
internal sealed class LoadedState : IDisposable
{
    private readonly MemoryRecordHeap _heap = new();

    /// <exception cref="InvalidDataException">The state is malformed.</exception>
    public LoadedState(ArchiveState archive) => (Root, Index, Import) = (archive.Load(_heap), archive.Summary.Index, archive.Import);

    public StateRoot Root { get; }

    /// <summary>No object in it has a higher index.</summary>
    public long Index { get; }

    /// <summary>Null unless Consul wrote the archive.</summary>
    public ImportReport? Import { get; }

    public bool HasAccessControl => Root.Acl.Policies.Count > 0;

    /// <summary>A heap in memory never waits.</summary>
    public byte[] ValueOf(KvEntry entry) => entry.Version == 0 ? [] : _heap.ReadAsync(entry.Version, CancellationToken.None).AsTask().Result!;

    public void Dispose() => _heap.Dispose();
}
