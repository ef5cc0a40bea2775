namespace Praetor.Transport.Framing;

/// <summary>The body of an outgoing frame, in the places where its parts lie. They are joined only in the frame.</summary>
public readonly ref struct FrameBody
{
    private readonly ReadOnlySpan<ReadOnlyMemory<byte>> _rest;

    public FrameBody(ReadOnlySpan<byte> head, ReadOnlySpan<ReadOnlyMemory<byte>> rest = default)
    {
        Head = head;
        _rest = rest;
        Length = head.Length;
        foreach (ref readonly ReadOnlyMemory<byte> part in rest)
            Length = checked(Length + part.Length);
    }

    /// <summary>The first part.</summary>
    public ReadOnlySpan<byte> Head { get; }

    public int Length { get; }

    public static implicit operator FrameBody(ReadOnlySpan<byte> whole) => new(whole);

    public static implicit operator FrameBody(byte[] whole) => new(whole);

    public void CopyTo(Span<byte> target)
    {
        Head.CopyTo(target);
        int at = Head.Length;
        foreach (ref readonly ReadOnlyMemory<byte> part in _rest)
        {
            part.Span.CopyTo(target[at..]);
            at += part.Length;
        }
    }
}
