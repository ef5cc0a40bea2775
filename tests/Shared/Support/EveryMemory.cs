namespace Praetor.Tests.Support;

/// <summary>The memory of a host in bytes: each power of two from 64 MiB to 2 TiB.</summary>
public sealed class EveryMemory : TheoryData<long>
{
    public EveryMemory()
    {
        for (long bytes = 64 << 20; bytes <= 2L << 40; bytes *= 2)
            Add(bytes);
    }
}
