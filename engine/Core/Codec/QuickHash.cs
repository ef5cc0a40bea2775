using System.Runtime.InteropServices;

namespace Praetor.Core.Codec;

/// <summary>A hash for hot tables of bounded size. It differs between processes, and is weaker than that of strings.</summary>
public static class QuickHash
{
    private static readonly ulong s_factor = ((ulong)(uint)HashCode.Combine(1) << 32) | (uint)HashCode.Combine(2) | 1;

    /// <summary>Hashes a text. It may continue an earlier hash.</summary>
    public static int Of(ReadOnlySpan<char> text, int earlier = 0)
    {
        ulong factor = s_factor, hash = factor + (uint)(earlier + text.Length), rest = 0;
        foreach (ulong four in MemoryMarshal.Cast<char, ulong>(text))
            hash = ulong.RotateLeft((hash ^ four) * factor, 29);
        foreach (char each in text[(text.Length & ~3)..])
            rest = (rest << 16) | each;
        return (int)(((hash ^ rest) * factor) >> 32);
    }
}
