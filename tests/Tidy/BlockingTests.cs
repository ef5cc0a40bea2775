using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>A thread of the shared pool that waits for a dead target is missing for gossip, checks and calls.</summary>
public partial class BlockingTests
{
    /// <summary>Each of these waits on a thread of its own, in a command, or for a task that has ended.</summary>
    private static readonly string[] s_mayBlock =
    [
        "ApplyMemory", "ArchiveJobs", "BlockingThreads", "FasterRowHeap", "FileAgentStore", "HeapCompaction", "Http1Connection",
        "IRecordHeap", "LoadedState", "LogQueue", "Pace", "PortableChild", "PublishedState", "ReadAheadBody", "RecordParts",
        "RestoreSender", "RetryingDevice", "S3Bucket", "ServerBackups", "SnapshotAgent", "ThreadParker", "ThreadWaitProbe",
        "ThrottledStream", "TiedProcess", "UdpLoop", "ValuePrefetcher", "WindowsService",
    ];

    /// <summary>A banned symbol cannot say this, because each await calls GetResult.</summary>
    [Fact]
    public void Only_known_files_block_a_thread() => Assert.Empty(FilesWith(BlockingWait()).Except(s_mayBlock));

    /// <summary>A socket that is given the end point of an HTTP handler would look its name up on the shared pool.</summary>
    [Fact]
    public void Only_known_files_take_the_end_point_of_an_http_handler() =>
        Assert.Equal(["HttpClientFactory", "HttpProbe", "WatchedConnections"], FilesWith(NamedEndPoint()).Order(StringComparer.Ordinal));

    private static IEnumerable<string> FilesWith(Regex pattern) => Repository.Files("*.cs", ["api", "engine", "transport"])
        .Where(path => pattern.IsMatch(File.ReadAllText(path)))
        .Select(static path => Path.GetFileNameWithoutExtension(path));

    /// <summary>The two exceptions are methods of the product, which do not block.</summary>
    [GeneratedRegex(@"GetAwaiter\(\)\.GetResult\(|Task\(\)\.Result|\.Wait(One|All|Any|ForExit)\(|\.Sleep\(|(?<!report|shuffler)\.Wait\(")]
    private static partial Regex BlockingWait();

    [GeneratedRegex(@"\bDnsEndPoint\b")]
    private static partial Regex NamedEndPoint();
}
