namespace Praetor.Tests.Storage;

/// <summary>Values that cannot be compressed.</summary>
internal static class RandomBytes
{
    /// <summary>Returns the same bytes for the same seed.</summary>
    public static byte[] Of(int length, int seed)
    {
        byte[] bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}
