using System.Runtime.CompilerServices;
using FASTER.core;
using Praetor.Core.Ports;

namespace Praetor.Storage.Heap;

/// <summary>
/// Tells FASTER the lengths of values. It allocates the length that it finds in the scratch file before any checksum is verified, so a
/// garbled sector would look like a lack of memory. A length that no value has breaks the heap instead.
/// </summary>
/// <param name="maxBytes">Length of the longest value.</param>
/// <param name="device">The scratch file.</param>
internal sealed unsafe class CheckedLengths(int maxBytes, RetryingDevice device) : IVariableLengthStruct<SpanByte>
{
    public int GetInitialLength() => sizeof(int);

    public int GetLength(ref SpanByte value)
    {
        if (value.Length > maxBytes)
            Reject(ref value);
        return sizeof(int) + value.Length;
    }

    public void Serialize(ref SpanByte source, void* destination) => source.CopyTo((byte*)destination);

    public ref SpanByte AsRef(void* source) => ref Unsafe.AsRef<SpanByte>(source);

    public void Initialize(void* source, void* end) => default(SpanByteVarLenStruct).Initialize(source, end);

    /// <summary>Empties the value, so that nothing reads beyond its buffer. An exception would leave the read pending.</summary>
    private void Reject(ref SpanByte value)
    {
        device.Fail(new UnreadableStateException($"a record in {device.FileName} has a garbled length"));
        value.Length = 0;
    }
}
