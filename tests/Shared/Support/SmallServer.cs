using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.Import;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Agent;
using Praetor.Tests.State;

namespace Praetor.Tests.Support;

/// <summary>A single server on a manual clock. By default it has room for ten keys or nodes. Each is one part of a restore.</summary>
internal sealed class SmallServer : IManagedHeap, IAsyncDisposable
{
    private const int PartBytes = 256 * 1024;

    private readonly MemoryLog _log = new();
    private readonly MemorySnapshotStore _snapshots = new();

    public IRaftLog Log => _log;

    public ManualTime Time { get; } = new();

    public ServerRuntime Runtime { get; private set; } = null!;

    public ArchiveJobs Archives => field ??= new ArchiveJobs(Time, NullLogger.Instance);

    /// <summary>Called before each part of a restore is admitted.</summary>
    public Action? OnLook { get; set; }

    /// <summary>The memory in use, whatever the state is. Optional.</summary>
    public long? FixedUse { get; set; }

    public long LimitBytes { get; set; } = 100 << 20;

    public long UsedBytes
    {
        get
        {
            OnLook?.Invoke();
            // The server asks before its start has returned.
            StateRoot root = Runtime?.Root ?? StateRoot.Empty;
            return FixedUse ?? (root.Kv.Count + root.Catalog.NodeCount + (root.Staged?.Next ?? 0)) * (LimitBytes / 10);
        }
    }

    /// <summary>Returns an archive with so many keys and nodes, and whatever <paramref name="add"/> writes.</summary>
    public static MemoryStream Archive(int keys, int nodes = 0, Action<StateHarness>? add = null)
    {
        var state = new StateHarness();
        string filling = new('x', PartBytes);
        for (int i = 0; i < keys; i++)
            state.Put($"key/{i}", filling);
        for (int i = 0; i < nodes; i++)
            state.Register(StateHarness.Node($"n{i}") with { Checks = [StateHarness.Check("c", "passing") with { Notes = filling }] });
        add?.Invoke(state);
        var archive = new MemoryStream();
        var meta = new ArchiveMeta(state.Index, 1, 0, ClusterConfiguration.Empty, 0);
        SnapshotArchive.Write(state.Root, state.Heap, meta, archive, CancellationToken.None, isThrottled: false);
        archive.Position = 0;
        return archive;
    }

    /// <summary>Starts the server, or restarts it with its log.</summary>
    public async Task StartAsync()
    {
        if (Runtime is not null)
            await Runtime.DisposeAsync();
        var options = new ServerOptions
        {
            ServerId = "s1",
            RpcAddress = "127.0.0.1:8300",
            Bootstrap = true,
            Admission = TestMemory.AdmissionOf(this, Time),
        };
        Runtime = ServerRuntime.Start(options, new ServerStores(_log, new MemoryRecordHeap(), _snapshots), Time, NullLogger.Instance);
        await AgentHarness.UntilAsync(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(1));
            return Runtime.IsReadyLeader;
        }, "no leader");
        await Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), default);
    }

    /// <summary>Imports an archive as a move does.</summary>
    public async Task ImportAsync(byte[] archive, MovePhase phase = MovePhase.Copying, string[]? givenUp = null)
    {
        var options = new ImportOptions { IsMove = true, GivenUp = givenUp };
        await using StagedArchive staged = await Archives.StageAsync(Runtime, new MemoryStream(archive), options, default);
        Assert.True((await staged.CommitAsync((Runtime.Root.Move ?? new MoveState()).Next(phase))).IsApplied);
    }

    public Task<long> CollectAsync() => Task.FromResult(UsedBytes);

    public async ValueTask DisposeAsync()
    {
        await Runtime.DisposeAsync();
        _log.Dispose();
    }
}
