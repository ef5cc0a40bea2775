using System.Buffers.Binary;
using System.Security.Cryptography;
using Praetor.Core.Comparison;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Archives;

namespace Praetor.Runtime.Comparison;

/// <summary>Hashes the tables of a state as a snapshot would write them.</summary>
public static class StateHasher
{
    /// <summary>Returns the digest of a root whose records are kept. It blocks, and takes half a core at most.</summary>
    /// <exception cref="UnreadableStateException">A value has changed in the heap.</exception>
    public static StateDigest DigestOf(StateRoot root, IRecordHeap heap, CancellationToken cancellation)
    {
        List<TableHash> tables = [];
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        // Combines the many small records. Not disposed, because that would write the rest after a cancellation.
        var gathered = new BufferedStream(new ThrottledStream(new PassingStream(Stream.Null, hash), cancellation), 64 * 1024);
        StateMachine.WriteCompared(root, heap, gathered, table =>
        {
            gathered.Flush();
            tables.Add(new TableHash(table, BinaryPrimitives.ReadInt64LittleEndian(hash.GetHashAndReset())));
        });
        return new StateDigest(root.Index, tables);
    }
}
