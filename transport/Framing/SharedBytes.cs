using System.Buffers;

namespace Praetor.Transport.Framing;

/// <summary>
/// Bytes that many answers contain, each behind a short head of its own. They are not copied for an answer, and compressed only once.
/// They travel as ordinary memory, so only the two ends know of this type. Thread-safe.
/// </summary>
public sealed class SharedBytes : MemoryManager<byte>
{
    /// <summary>The borders of blocks depend on the length of the head. The heads of equal answers have few lengths.</summary>
    private const int KeptForms = 4;

    private readonly byte[] _bytes;
    private readonly Lock _gate = new();
    private readonly List<CompressedForm> _forms = [];

    private SharedBytes(byte[] bytes) => _bytes = bytes;

    /// <summary>Marks bytes as shared, if they are long enough to gain from it. They must not change afterwards.</summary>
    public static ReadOnlyMemory<byte> Of(byte[] bytes) =>
        bytes.Length < CompressedBody.MinBodyBytes ? bytes : new SharedBytes(bytes).Memory;

    /// <summary>Returns a head and a body as one piece of memory. The body is copied, unless it is a result of <see cref="Of"/>.</summary>
    public static ReadOnlyMemory<byte> Join(ReadOnlySpan<byte> head, ReadOnlyMemory<byte> body) =>
        head.Length <= CompressedBody.MaxHeadBytes && Behind<SharedBytes>(body) is { } shared
            ? new PrefixedBytes(head.ToArray(), shared).Memory
            : (byte[])[.. head, .. body.Span];

    /// <inheritdoc/>
    public override Span<byte> GetSpan() => _bytes;

    /// <inheritdoc/>
    public override MemoryHandle Pin(int elementIndex = 0) => _bytes.AsMemory(elementIndex).Pin();

    /// <inheritdoc/>
    public override void Unpin()
    {
        // The handle unpins the array.
    }

    /// <summary>Returns the owner of this memory, if it has this type and the memory is all of it; otherwise null.</summary>
    internal static T? Behind<T>(ReadOnlyMemory<byte> memory) where T : MemoryManager<byte> =>
        System.Runtime.InteropServices.MemoryMarshal.TryGetMemoryManager(memory, out T? owner) && owner.Memory.Length == memory.Length
            ? owner
            : null;

    /// <summary>Returns the input of <see cref="CompressedBody.InsertHead"/>; empty if compression does not pay.</summary>
    internal byte[] CompressedBehind(int headBytes)
    {
        lock (_gate)
        {
            foreach (CompressedForm form in _forms)
            {
                if (form.HeadBytes == headBytes)
                    return form.Bytes;
            }

            byte[] room = ArrayPool<byte>.Shared.Rent(CompressedBody.MaxCompressedBytes(headBytes + _bytes.Length));
            byte[] compressed = room[..CompressedBody.TryCompress(_bytes, room, headBytes)];
            ArrayPool<byte>.Shared.Return(room);
            if (_forms.Count == KeptForms)
                _forms.RemoveAt(0);
            _forms.Add(new CompressedForm(headBytes, compressed));
            return compressed;
        }
    }

    /// <inheritdoc/>
    protected override bool TryGetArray(out ArraySegment<byte> segment)
    {
        segment = _bytes;
        return true;
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        // The bytes are an ordinary array.
    }

    private sealed record CompressedForm(int HeadBytes, byte[] Bytes);
}

/// <summary>A head and shared bytes. A connection sends the two parts. Any other reader gets a copy of both. Thread-safe.</summary>
internal sealed class PrefixedBytes(byte[] head, SharedBytes rest) : MemoryManager<byte>
{
    private byte[]? _whole;

    public byte[] Head => head;

    public SharedBytes Rest => rest;

    public override Memory<byte> Memory => CreateMemory(head.Length + rest.GetSpan().Length);

    private byte[] Whole => _whole ??= [.. head, .. rest.GetSpan()];

    public override Span<byte> GetSpan() => Whole;

    public override MemoryHandle Pin(int elementIndex = 0) => Whole.AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
        // The handle unpins the array.
    }

    protected override void Dispose(bool disposing)
    {
        // The bytes are ordinary arrays.
    }
}
