using Microsoft.Extensions.Logging;
using Praetor.Core.Consensus;
using Praetor.Core.Import;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Archives;

/// <summary>
/// Writes archives of the state from a pinned root while the server continues, and restores them through the log (http-core 8.4).
/// Thread-safe.
/// </summary>
public sealed class ArchiveJobs(TimeProvider time, ILogger log)
{
    /// <summary>
    /// After a restore of Consul's archive, new indexes begin so far above it. Consul may have gone on for long, and a watcher that brings
    /// one of its later indexes would miss changes. These are over a hundred days of a thousand writes a second.
    /// </summary>
    private const long ImportMargin = 10_000_000_000;

    /// <summary>Maximum time for the leader to create the built-in policies.</summary>
    private static readonly TimeSpan s_policiesHold = TimeSpan.FromSeconds(2);

    /// <summary>Limits the number of concurrent archives, because each uses its own thread.</summary>
    private readonly SemaphoreSlim _archiveRoom = new(2);

    /// <summary>The number of entries in <c>config_entries.bootstrap</c>, which no client has written.</summary>
    public int ConfiguredEntries { get; init; }

    /// <summary>Tells whether the client agents knew another cluster before this one. Optional.</summary>
    public Func<bool>? IsReplacement { get; init; }

    /// <summary>Writes an archive of a root, at the pace of the output. Pass a current root of the server.</summary>
    /// <exception cref="OperationCanceledException">The call was cancelled, or the server is stopping.</exception>
    public Task WriteAsync(ServerRuntime server, StateRoot root, Stream output, CancellationToken cancellation) =>
        OnArchiveThreadAsync(server.Consensus, ended => Write(server, root, output, pace: null, ended), cancellation);

    /// <summary>Writes an archive of a current root on the calling thread, which must not be one of the pool.</summary>
    /// <exception cref="NoLeaderException">The server was set aside meanwhile, so the archive must not be used.</exception>
    internal void Write(ServerRuntime server, StateRoot root, Stream output, Pace? pace, CancellationToken ended)
    {
        WriteAsItIs(server, root, output, pace, ended);
        if (server.Freshness.IsSetAside)
            throw new NoLeaderException();
    }

    /// <summary>The same, also if the state differs from that of the other servers.</summary>
    internal void WriteAsItIs(ServerRuntime server, StateRoot root, Stream output, Pace? pace, CancellationToken ended)
    {
        using IDisposable pinned = server.Pin(root);
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var servers = new ClusterConfiguration(server.Status.Servers);
        var meta = new ArchiveMeta(root.ClientIndex, server.Consensus.Now.Term, nowMs, servers, Size: 0)
        {
            ClusterId = server.ClusterId,
            WasRestored = root.LastRestore.Length > 0,
            IsUnused = UnusedState.Is(root, ConfiguredEntries),
            IsReplacement = IsReplacement?.Invoke() == true,
        };
        try
        {
            SnapshotArchive.Write(root, server.Heap, meta, output, ended, isThrottled: pace is null, pace);
        }
        catch (UnreadableStateException damage)
        {
            server.Alarm.Raise(damage);
            throw;
        }
    }

    /// <summary>
    /// Replaces the state of the whole datacenter with that of an archive, or changes nothing. The archive is verified completely first.
    /// Its stream must be seekable. For an archive of Consul's it returns the report, and applies the options that the user has chosen.
    /// </summary>
    /// <exception cref="ArchiveException">The archive cannot be restored.</exception>
    /// <exception cref="NoLeaderException">The restore was abandoned without a leader. It may still take effect if its last write was in
    /// progress.</exception>
    public async Task<ImportReport?> RestoreAsync(
        ServerRuntime server, Stream archive, ImportOptions chosen, RestoreCondition? condition, CancellationToken cancellation)
    {
        ImportReport? report = null;
        await OnArchiveThreadAsync(server.Consensus, ended =>
        {
            ArchiveState state = Read(server, archive, chosen, ended);
            Restore(server, state, condition, ended);
            report = state.Import;
        }, cancellation).ConfigureAwait(false);
        return report;
    }

    /// <summary>As <see cref="RestoreAsync"/>, for a move: the caller commits the result, in a step of its own.</summary>
    public async Task<StagedArchive> StageAsync(ServerRuntime server, Stream archive, ImportOptions chosen, CancellationToken cancellation)
    {
        StagedArchive? staged = null;
        await OnArchiveThreadAsync(server.Consensus, ended =>
        {
            staged = ArchiveReader.ReadMeta(archive) is { IsOfConsul: true } meta
                ? new CopyImport(server, archive, OptionsOf(server, chosen), time, ended).Stage(meta.Index)
                : Stage(server, Read(server, archive, chosen, ended), CopyImport.IndexMargin, ended);
        }, cancellation).ConfigureAwait(false);
        return staged!;
    }

    /// <summary>Stages a move's copy once more, with only the keys that lock-delays need. Null if it has no others.</summary>
    /// <param name="server">The leader. Its state takes no writes.</param>
    /// <param name="spool">An empty file.</param>
    /// <param name="cancellation">Cancels it.</param>
    public async Task<StagedArchive?> StageWithoutKeysAsync(ServerRuntime server, Stream spool, CancellationToken cancellation)
    {
        StagedArchive? staged = null;
        await OnArchiveThreadAsync(server.Consensus, ended =>
        {
            StateRoot whole = server.Root, rest = DelayImport.WithoutOtherKeys(whole);
            if (rest.Kv.Count == whole.Kv.Count)
                return;
            Write(server, rest, spool, pace: null, ended);
            staged = Stage(server, Read(server, spool, new ImportOptions(), ended), margin: 0, ended);
        }, cancellation).ConfigureAwait(false);
        return staged;
    }

    private ArchiveState Read(ServerRuntime server, Stream archive, ImportOptions chosen, CancellationToken ended) =>
        ArchiveState.Read(archive, OptionsOf(server, chosen), time.GetUtcNow(), checksRecords: true, ended);

    private ImportOptions OptionsOf(ServerRuntime server, ImportOptions chosen) => chosen with
    {
        Datacenter = server.Datacenter,
        Acl = server.Root.Acl,
        MinQuorum = server.Root.Autopilot?.MinQuorum ?? 0,
        AgentsDueBy = time.GetUtcNow() + AwaitedAgents.Patience,
    };

    private StagedArchive Stage(ServerRuntime server, ArchiveState archive, long margin, CancellationToken ended) =>
        new(server, Send(server, archive, margin, static sender => sender.Finish(), ended), archive.Summary.Index, archive.Import);

    private T Send<T>(ServerRuntime server, ArchiveState archive, long margin, Func<RestoreSender, T> finish, CancellationToken ended)
    {
        using var state = new SnapshotPieces(archive.Open(), RestoreSender.PieceBytes);
        bool isEmpty = archive.Summary.IsUnused && archive.Summary.ClusterId == server.ClusterId;
        using var sender = new RestoreSender(server, isEmpty ? UnusedState.EmptyRestoreSuffix : "", time, ended);
        sender.Begin(state.HighestIndex, margin);
        sender.SendAll(state);
        return finish(sender);
    }

    private void Restore(ServerRuntime server, ArchiveState archive, RestoreCondition? condition, CancellationToken ended)
    {
        (ConsensusView consensus, ServerWrites writes) = (server.Consensus, server.Writes);
        int level = archive.Summary.Level;
        // A server below that level would refuse what it cannot read, and its state would differ from then on.
        if (level > consensus.Root.FeatureLevel && writes.LevelRefusalAsync(level).AsTask().GetAwaiter().GetResult() is { } refusal)
            throw new ArchiveException(refusal);
        bool hasAccessControl = consensus.Root.Acl.IsSetUp;
        string id = Send(server, archive, archive.Import is null ? 0 : ImportMargin, sender => sender.Commit(condition), ended);
        if (archive.Import is { } report)
            ImportLog.Write(log, report);
        // An archive may have no access control. The next request needs what the leader then creates.
        if (hasAccessControl)
        {
            consensus.WaitForStateAsync(static (root, id) => root.LastRestore == id && root.Acl.IsSetUp, id,
                new HoldTime(time, s_policiesHold), ended).GetAwaiter().GetResult();
        }
    }

    /// <summary>Runs long disk reads and encoding on a thread outside the pool.</summary>
    private async Task OnArchiveThreadAsync(ConsensusView consensus, Action<CancellationToken> work, CancellationToken cancellation)
    {
        consensus.ThrowIfStopped();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, consensus.Stopping);
        await _archiveRoom.WaitAsync(ended.Token).ConfigureAwait(false);
        try
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var thread = new Thread(() =>
            {
                try
                {
                    work(ended.Token);
                    done.SetResult();
                }
                catch (OutOfMemoryException)
                {
                    done.SetException(new ArchiveException("the server has too little memory for this archive") { IsForMemory = true });
                }
#pragma warning disable CA1031 // Whatever ends the work reaches its caller.
                catch (Exception cause)
#pragma warning restore CA1031
                {
                    done.SetException(cause);
                }
            })
            { Name = "praetor-archive", IsBackground = true };
            thread.Start();
            await done.Task.ConfigureAwait(false);
        }
        finally
        {
            _archiveRoom.Release();
        }
    }
}
