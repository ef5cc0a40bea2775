using static Praetor.Tests.Executable.Disk.Reaction;
using Request = System.Func<Praetor.Tests.Executable.Disk.DiskServer, System.Threading.Tasks.Task<bool>>;

namespace Praetor.Tests.Executable.Disk;

/// <summary>What an agent does about a failed call, beside naming the file in its log.</summary>
internal enum Reaction
{
    /// <summary>It does not acknowledge the request, and exits with 1.</summary>
    Stops,

    /// <summary>It refuses the request, and keeps running.</summary>
    Refuses,

    /// <summary>It acknowledges requests as before.</summary>
    Continues,
}

/// <summary>One call that fails.</summary>
/// <param name="Rule">See <see cref="FailingDisk.Fail"/>.</param>
/// <param name="Reaction">What the agent must do.</param>
/// <param name="Request">Causes the call; null if the start does.</param>
internal sealed record DiskFault(string Rule, Reaction Reaction = Stops, Request? Request = null)
{
    /// <summary>The call and the kind of file, as in <see cref="DiskCall.Sort"/>.</summary>
    public string Sort => Rule.Split(" after ")[0];

    /// <summary>True if the server must start with the fault in place.</summary>
    public bool IsFromStart { get; init; } = Request is null;

    /// <summary>True if such a start turns frequent snapshots on.</summary>
    public bool TakesSnapshots { get; init; }

    /// <summary>True if the fault is also tried on a build that needs the JIT, where each start takes seconds.</summary>
    public bool IsAlwaysTried { get; init; }

    /// <summary>Runs before the fault begins. Optional.</summary>
    public Func<DiskServer, Task>? Before { get; init; }
}

/// <summary>Each call of a server on each kind of file. The faults of one list happen one after the other in the same directory.</summary>
internal static class DiskFaults
{
    private const string Segment = "raft/wal/*.log";
    private const string Snapshot = "raft/snapshots/*-*.snapshot";
    private const string Heap = "raft/heap/records.*";

    /// <summary>In the order of a first start, so that each start gets a little further on what the one before has left.</summary>
    public static DiskFault[] FirstStart { get; } =
    [
        .. Always("sync node-id.tmp", Replacing("node-id")),
        new("sync raft/snapshots"),
        new("sync raft"),
        new("sync raft/wal"),
        new("write raft/wal/vote"),
        new("sync raft/wal/vote") { IsAlwaysTried = true },
        .. Replacing(Segment, ".new"),
        .. Replacing("raft/peers.info"),
        .. Replacing("serf/local.keyring"),
        .. Replacing("serf/remote.keyring"),
        new("sync . after mkdir services"),
    ];

    /// <summary>Faults of a server that runs.</summary>
    public static DiskFault[] Requests { get; } =
    [
        .. Always(null, Replacing("services/*", reaction: Refuses, request: static server => server.RegisterAsync())),
        .. Always(null, Replacing("checks/*", reaction: Refuses, request: static server => server.RegisterAsync())),
        .. Always(null,
        [
            new("unlink services/*", Refuses, static server => server.DeregisterAsync()),
            new("sync services after unlink", Refuses, static server => server.DeregisterAsync()),
            new("unlink checks/*", Refuses, static server => server.DeregisterAsync()),
            new("sync checks after unlink", Refuses, static server => server.DeregisterAsync()),
            new("write checks/state/*.tmp", Continues, static server => server.PassCheckAsync()),
            new("rename checks/state/*", Continues, static server => server.PassCheckAsync()),
            new("unlink checks/state/*", Continues, static async server =>
                await server.RegisterAsync() && await server.PassCheckAsync() && await server.RegisterAsync()
                && await server.DeregisterAsync() && await server.DeregisterAsync()),
            new("write restore-*.tmp", Refuses, static server => server.RestoreAsync()),
            new("read restore-*.tmp", Refuses, static server => server.RestoreAsync()),
            new("unlink restore-*.tmp", Refuses, static server => server.RestoreAsync()),
            new("sync serf/local.keyring.tmp", Refuses, static server => server.InstallGossipKeyAsync()),
        ]),
        .. Always(null, Replacing("acl-tokens.json", reaction: Refuses, request: static server => server.SetTokenAsync("dns"))),
        new($"sync {Segment}", Stops, static server => server.PutKeyAsync()) { IsAlwaysTried = true },
        new($"write {Segment}", Stops, static server => server.PutKeyAsync()),
    ];

    /// <summary>Faults of what a server writes on its own. Each needs a start, because the next attempt comes much later.</summary>
    public static DiskFault[] Background { get; } =
    [
        .. Always($"sync {Snapshot}.new", Replacing(Snapshot, ".new", Continues, static server => server.PutKeyAsync())
            .Append(new($"unlink {Snapshot}", Continues, static server => server.PutKeyAsync()))
            .Select(static fault => fault with { IsFromStart = true, TakesSnapshots = true })),
        .. Replacing("server_metadata.json", reaction: Continues),
        // Without other members these files are empty, and nothing is written.
        .. Replacing("serf/local.snapshot", reaction: Continues).Skip(1),
        .. Replacing("serf/remote.snapshot", reaction: Continues).Skip(1),
    ];

    /// <summary>Faults of a start on a directory that has every kind of file.</summary>
    public static DiskFault[] Restart { get; } =
    [
        new("read node-id"),
        new("read raft/wal/vote"),
        new("write raft/wal/vote"),
        new($"read {Segment}"),
        new($"sync {Segment}"),
        new($"unlink {Heap}") { Before = static server => server.WriteScratchFileAsync() },
        new($"read {Snapshot}"),
        new("read serf/local.keyring"),
        new("read serf/remote.keyring"),
        new("read services/*") { IsAlwaysTried = true },
        new("read checks/*"),
        new("read checks/state/*", Continues),
        new("read serf/local.snapshot", Continues),
        new("read serf/remote.snapshot", Continues),
        new("read acl-tokens.json", Refuses, static server => server.SetTokenAsync("dns")) { IsFromStart = true, IsAlwaysTried = true },
        new("read raft/peers.json") { Before = static server => server.WritePeersFileAsync() },
        new($"sync raft/wal after unlink {Segment}"),
        new("unlink raft/peers.json"),
        new("sync raft after unlink raft/peers.json"),
    ];

    /// <summary>Faults that need more than a segment of the log, and more values than the heap keeps in memory.</summary>
    public static DiskFault[] LargeState { get; } =
    [
        new($"write {Heap}", Continues, static server => server.PutLargeKeyAsync()) { IsAlwaysTried = true },
        new($"sync {Segment}.new", Stops, static server => RepeatAsync(150, server.PutLargeKeyAsync)) { IsAlwaysTried = true },
        new($"read {Heap}", Stops, static server => server.RepeatLargeKeyAsync()) { IsAlwaysTried = true },
        new($"unlink {Segment}", Continues, static server => server.PutKeyAsync()) { IsFromStart = true, TakesSnapshots = true },
        new($"sync raft/wal after unlink {Segment}", Continues, static server => server.PutKeyAsync()),
    ];

    /// <summary>The fault that needs the heap to compact a whole part of its file away.</summary>
    public static DiskFault[] Compaction { get; } =
    [
        new($"unlink {Heap}", Continues, static server => RepeatAsync(100, server.PutKeyAsync))
        {
            Before = static async server =>
                Assert.True(await RepeatAsync(160, server.PutLargeKeyAsync) && await server.DeleteLargeKeysAsync()),
        },
    ];

    public static IEnumerable<DiskFault> All => [.. FirstStart, .. Requests, .. Background, .. Restart, .. LargeState, .. Compaction];

    /// <summary>The four calls that replace a file.</summary>
    public static DiskFault[] Replacing(string file, string draft = ".tmp", Reaction reaction = Stops, Request? request = null) =>
    [
        new($"write {file}{draft}", reaction, request),
        new($"sync {file}{draft}", reaction, request),
        new($"rename {file}", reaction, request),
        new($"sync {(Path.GetDirectoryName(file) is { Length: > 0 } directory ? directory : ".")} after rename {file}", reaction, request),
    ];

    /// <summary>Marks the fault with a rule, or all, as always tried.</summary>
    private static IEnumerable<DiskFault> Always(string? rule, IEnumerable<DiskFault> faults) =>
        faults.Select(fault => fault with { IsAlwaysTried = rule is null || fault.Rule == rule });

    private static async Task<bool> RepeatAsync(int times, Func<Task<bool>> request)
    {
        for (int i = 0; i < times; i++)
        {
            if (!await request())
                return false;
        }

        return true;
    }
}
