using System.Numerics;
using Praetor.Core.Caching;

namespace Praetor.Core;

/// <summary>
/// Every size that follows the host's memory or cores, so that tests can try each with any host. Memory/README.md lists them in this
/// order. The marks of admission also follow a setting, and <c>MemoryMarks</c> derives them from <see cref="MemoryBytes"/>.
/// </summary>
/// <param name="memoryBytes">The limit of the managed heap.</param>
/// <param name="cores">The processors that the process may use.</param>
public sealed class HostShape(long memoryBytes, int cores = 1)
{
    private const int KiB = 1024;
    private const int MiB = 1024 * KiB;

    /// <summary>From this heap on, lists and views have their full sizes.</summary>
    private const int AmpleBytes = 512 * MiB;

    /// <summary>This process. The runtime takes both figures from a setting, the cgroup or the machine.</summary>
    public static HostShape Current { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, Environment.ProcessorCount);

    /// <summary>The limit of the managed heap.</summary>
    public long MemoryBytes => memoryBytes;

    /// <summary>Most memory for the values of keys. The rest is in a scratch file.</summary>
    public long ValueMemoryBytes => Math.Clamp(RoundedBytes / 4, 8 * MiB, 1024 * MiB);

    /// <summary>Old roots are kept over so many written bytes. The upper bound is a whole window of values of the default limit.</summary>
    public long HistoryWindowBytes => Math.Clamp(memoryBytes / 16, 16 * MiB, 512 * MiB);

    /// <summary>What each kind of account in the ledger may keep, however full the heap is.</summary>
    public long LeastAccountBytes => memoryBytes / 64;

    /// <summary>Most memory for compiled regular expressions, as far as the ledger has room.</summary>
    public long RegexBytes => memoryBytes / 4;

    /// <summary>Most memory for the bodies of requests under way, and for what is made of them.</summary>
    public long RequestBytes => memoryBytes / 8;

    /// <summary>Long heads of requests keep a quarter of this, however full the heap is.</summary>
    public long LongHeadBytes => memoryBytes / 16;

    /// <summary>Most bytes that a server holds of the calls of client agents, and again of servers. The longest call fits.</summary>
    public long CallBytes => Math.Clamp(memoryBytes / 6, 32 * MiB, 128 * MiB);

    /// <summary>Most certificates of services that an agent keeps. Each takes up to 8 KB, and the least recently read makes room.</summary>
    public int CachedLeaves => (int)Math.Clamp(memoryBytes / (128 * KiB), 1024, 16_384);

    /// <summary>The size of <see cref="ReadBudget"/>. Of the quarter that writes leave, collector and connections need 19 MiB.</summary>
    public long ReadBytes => Math.Clamp(Math.Min(memoryBytes / 8, (memoryBytes / 4) - (19 * MiB)), 5 * MiB, 512 * MiB);

    /// <summary>The part of that for answers which clients have not read yet, and for lists on their way.</summary>
    public long UnreadBytes => ReadBytes / 8 * 3;

    /// <summary>Most memory for the rows of one topic of the web UI.</summary>
    public long LiveTopicBytes => ReadBytes / 4;

    /// <summary>Longest list that is rendered whole for one request. Its buffer is a power of two, with room for one more row.</summary>
    public int WholeListBytes => 62_500 << BitOperations.Log2((ulong)Math.Min(ReadBytes / MiB, 64));

    /// <summary>The buffer for a piece of a longer list.</summary>
    public int ListPieceBytes => (int)Math.Clamp(RoundedBytes / 4096, 16 * KiB, 64 * KiB);

    /// <summary>Lists of the whole catalog that are rendered at once. Other reads have as many turns, and one more.</summary>
    public int RenderTurns => (int)Math.Max(memoryBytes / (256 * MiB), 1);

    /// <summary>Longest list in one message to another agent. It is copied several times on its way.</summary>
    public int MessageBytes => memoryBytes < AmpleBytes ? (int)Math.Max(RoundedBytes / 64, MiB) : 32 * MiB;

    /// <summary>Most of a view that a server encodes at once. That takes several times its length, and cannot wait for room.</summary>
    public int ViewPieceBytes => ReadBytes < 16 * MiB ? WholeListBytes : Math.Min(MessageBytes, 16 * MiB);

    /// <summary>Most bytes of long messages that other agents have not accepted yet.</summary>
    public long UnsentBytes => memoryBytes < AmpleBytes ? memoryBytes / 16 : ReadBytes;

    /// <summary>Addresses in the ring of the catalog's log. It exceeds the memory, because FASTER drops a page of a full ring.</summary>
    public long RowRingBytes => 4 * Math.Max(RoundedBytes, 64 * MiB);

    /// <summary>A page of that log. It grows with the ring, because each unused page costs 40 bytes.</summary>
    public long RowPageBytes => Math.Max(RowRingBytes >> 17, 128 * KiB);

    /// <summary>The hash index of that log.</summary>
    public long RowIndexBytes => Math.Min(RowRingBytes / 1024, 16 * MiB);

    /// <summary>Longest list that requests share. It still fits into the answer to another agent's call.</summary>
    public int SharedListBytes => (int)Math.Clamp(memoryBytes / 32, 4_000_000, 31_000_000);

    /// <summary>Most memory for converting a snapshot of Consul.</summary>
    public long ImportBytes => memoryBytes / 2;

    /// <summary>Longest gRPC message that is received. Decoding needs no token, and can take over 20 times its size.</summary>
    public int GrpcMessageBytes => (int)Math.Min(memoryBytes / 64, 8 * MiB);

    /// <summary>Most bytes that all long gRPC messages may hold while they arrive.</summary>
    public int GrpcArrivingBytes => (int)Math.Min(memoryBytes / 16, 128 * MiB);

    /// <summary>The flow-control window of a gRPC connection.</summary>
    public int GrpcWindowBytes => (int)Math.Clamp(memoryBytes / 2048, 64 * KiB, MiB);

    /// <summary>Most gRPC calls that wait for their request. Each may hold 64 KB in headers and bytes that do not count.</summary>
    public int GrpcUnbegunCalls => (int)Math.Min(memoryBytes / 16 / (64 * KiB), int.MaxValue);

    /// <summary>Most gRPC connections without a successful request. Each takes about 30 KB, and what its window allows.</summary>
    public int GrpcUnprovenConnections => (int)Math.Min(memoryBytes / (512 * KiB), int.MaxValue);

    /// <summary>Most threads for lookups of names that have answered, and again for new names. They exist only while they wait.</summary>
    public int LookupThreads => (int)Math.Clamp(memoryBytes / MiB, 16, 512);

    /// <summary>The processors that the process may use.</summary>
    public int Cores => cores;

    /// <summary>Most event loops for requests, and again for proxies.</summary>
    public int EventLoops => cores;

    /// <summary>Pools of HTTP exchanges, so that processors share none.</summary>
    public int ExchangePools => cores;

    /// <summary>Longest buffer of an answer that the runtime's pool keeps.</summary>
    public int PooledArrayBytes => 1 << BitOperations.Log2((ulong)Math.Clamp(memoryBytes / cores / 1024, 4 * KiB, 4 * MiB));

    /// <summary>Work items that deliver the results of one batch of writes, if it has enough for each.</summary>
    public int ResultWorkers => cores;

    /// <summary>
    /// Most UDP threads for an address of DNS. Clients need the other cores. Where the threads share a socket, more than four would only
    /// wait for its lock.
    /// </summary>
    public int UdpThreads => Math.Clamp(cores / 2, 1, OperatingSystem.IsLinux() ? 32 : 4);

    /// <summary>Publishers of views. Each encodes all changes by itself, so one for each core would waste more than it gains.</summary>
    public int ViewShards => Math.Clamp(cores / 2, 1, Math.Min(RenderTurns, 8));

    /// <summary>Slow filters that run at once. Half of the processors stay free for all other requests.</summary>
    public int FilterTurns => Math.Clamp(cores / 2, 1, RenderTurns);

    /// <summary>The processor time of all slow filters together.</summary>
    public double FilterCores => cores / 8.0;

    /// <summary>The load that fairness counts as a busy agent. Writes cannot use more than eight processors.</summary>
    public int BusyCores => Math.Min(cores, 8);

    /// <summary>The memory, rounded down to a power of two, as FASTER needs its sizes.</summary>
    private long RoundedBytes => 1L << BitOperations.Log2((ulong)memoryBytes);
}
