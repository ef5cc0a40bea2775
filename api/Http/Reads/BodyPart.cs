namespace Praetor.Api.Http.Reads;

/// <summary>Consecutive bytes of a <see cref="SharedBody"/>. Immutable.</summary>
internal class BodyPart(byte[] bytes)
{
    /// <summary>The length to aim at. It fills one packet of the kernel, and is no large object to the garbage collector.</summary>
    public const int UsualBytes = 60_000;

    /// <summary>A body of this length is not divided, so that an event loop sends it in one call.</summary>
    public const int UndividedBytes = ApiRequest.MaxLoopBytes;

    /// <summary>The JSON.</summary>
    public byte[] Bytes => bytes;

    /// <summary>Its memory.</summary>
    public virtual long HeldBytes => bytes.Length;

    /// <summary>Returns it compressed.</summary>
    public virtual DeflatedPart Deflate() => new(bytes);
}
