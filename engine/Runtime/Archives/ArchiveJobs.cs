using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Consensus;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Archives;

/// <summary>An archive whose state waits beside the current one. Disposing it frees that state, unless it is committed.</summary>
/// <param name="server">The leader that has staged it.</param>
/// <param name="commit">Makes it the current one.</param>
/// <param name="index">The archive's index.</param>
/// <param name="import">What is taken from an archive of Consul's; null for one of this program.</param>
public sealed class StagedArchive(ServerRuntime server, CommitRestore commit, long index, ImportReport? import) : IAsyncDisposable
{
    /// <summary>Makes it the current one.</summary>
    public CommitRestore Commit => commit;

    /// <summary>The archive's index.</summary>
    public long Index => index;

    /// <summary>What is taken from an archive of Consul's; null for one of this program.</summary>
    public ImportReport? Import => import;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(server.Restores.EndAsync(commit.Id, isCommitted: server.Root.LastRestore == commit.Id));
}

/// <summary>
/// Writes archives of the state from a pinned root while the server continues, and restores them through the log (http-core 8.4).
/// Thread-safe.
/// </summary>
public sealed class ArchiveJobs(TimeProvider time, ILogger log)
{
    /// <summary>Size of one part of a restore: large enough to be fast, and small enough to let other writes pass in between.</summary>
    private const int RestorePieceBytes = 256 * 1024;

    /// <summary>After a move, new indexes begin so far above the snapshot's. Consul gives some to entries that change no state.</summary>
    private const long IndexMargin = 1_000_000;

    /// <summary>Maximum time for one part of a restore.</summary>
    private static readonly TimeSpan s_restorePatience = TimeSpan.FromMinutes(2);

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
    internal void Write(ServerRuntime server, StateRoot root, Stream output, Pace? pace, CancellationToken ended)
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
        SnapshotArchive.Write(root, server.Heap, meta, output, ended, isThrottled: pace is null, pace);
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

    /// <summary>As <see cref="RestoreAsync"/>, for a move: the caller writes the returned command, in a step of its own.</summary>
    public async Task<StagedArchive> StageAsync(ServerRuntime server, Stream archive, ImportOptions chosen, CancellationToken cancellation)
    {
        StagedArchive? staged = null;
        await OnArchiveThreadAsync(server.Consensus, ended =>
        {
            ArchiveState state = Read(server, archive, chosen, ended);
            staged = new StagedArchive(server, Stage(server, state, IndexMargin, ended), state.Summary.Index, state.Import);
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
            ArchiveState state = Read(server, spool, new ImportOptions(), ended);
            staged = new StagedArchive(server, Stage(server, state, margin: 0, ended), state.Summary.Index, import: null);
        }, cancellation).ConfigureAwait(false);
        return staged;
    }

    private ArchiveState Read(ServerRuntime server, Stream archive, ImportOptions chosen, CancellationToken ended)
    {
        DateTimeOffset now = time.GetUtcNow();
        var options = chosen with
        {
            Datacenter = server.Datacenter,
            Acl = server.Root.Acl,
            MinQuorum = server.Root.Autopilot?.MinQuorum ?? 0,
            AgentsDueBy = now + AwaitedAgents.Patience,
        };
        return ArchiveState.Read(archive, options, now, checksRecords: true, ended);
    }

    /// <summary>The caller must end the restore at <see cref="ServerRuntime.Restores"/>, unless this fails.</summary>
    private CommitRestore Stage(ServerRuntime server, ArchiveState archive, long margin, CancellationToken ended)
    {
        ServerWrites writes = server.Writes;
        using var state = new SnapshotPieces(archive.Open(), RestorePieceBytes);
        bool isEmpty = archive.Summary.IsUnused && archive.Summary.ClusterId == server.ClusterId;
        string id = server.Restores.Begin(isEmpty ? UnusedState.EmptyRestoreSuffix : "");
        try
        {
            Insist(writes, () => new BeginRestore(id, state.HighestIndex + margin).Encode(), ended);
            long pieces = 0;
            for (ReadOnlyMemory<byte> piece; !(piece = state.Next()).IsEmpty; pieces++)
            {
                long number = pieces;
                ReadOnlyMemory<byte> records = piece;
                Insist(writes, () => new RestorePiece(id, number, records.Span).Encode(records.Length), ended);
            }

            return new CommitRestore(id, pieces);
        }
        catch
        {
            // A job has a thread of its own, which may block.
            server.Restores.EndAsync(id, isCommitted: false).GetAwaiter().GetResult();
            throw;
        }
    }

    private void Restore(ServerRuntime server, ArchiveState archive, RestoreCondition? condition, CancellationToken ended)
    {
        (ConsensusView consensus, ServerWrites writes) = (server.Consensus, server.Writes);
        int level = Math.Max(archive.Summary.Level, condition is null ? 0 : CommitRestoreIf.Level);
        // A server of an older release would refuse what it cannot read, and its state would differ from then on.
        if (level > consensus.Root.FeatureLevel && writes.LevelRefusalAsync(level).AsTask().GetAwaiter().GetResult() is { } refusal)
            throw new ArchiveException(refusal);
        bool hasAccessControl = consensus.Root.Acl.IsSetUp;
        CommitRestore commit = Stage(server, archive, margin: 0, ended);
        string id = commit.Id;
        bool isCommitted = false;
        try
        {
            Insist(writes, () => condition is null ? commit.Encode() : new CommitRestoreIf(commit, condition).Encode(), ended);
            isCommitted = true;
        }
        finally
        {
            server.Restores.EndAsync(id, isCommitted).GetAwaiter().GetResult();
        }

        if (archive.Import is { } report)
            ImportLog.Write(log, report);
        // An archive may have no access control. The next request needs what the leader then creates.
        if (hasAccessControl)
        {
            consensus.WaitForStateAsync(static (root, id) => root.LastRestore == id && root.Acl.IsSetUp, id,
                new HoldTime(time, s_policiesHold), ended).GetAwaiter().GetResult();
        }
    }

    /// <summary>Retries a command of a restore until it is applied. All these commands are safe to repeat.</summary>
    private void Insist(ServerWrites writes, Func<CommandBuffer> command, CancellationToken ended)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            ended.ThrowIfCancellationRequested();
            try
            {
                // This thread may block.
                CommandResult result = writes.ProposeAsync(command(), ended).AsTask().GetAwaiter().GetResult();
                if (result.Outcome == CommandOutcome.Refused)
                    throw Ended(result, wasLate: time.GetElapsedTime(start) >= AbandonedRestores.Silence);
                if (result.Outcome == CommandOutcome.NotApplied)
                    throw new ArchiveException("the state has changed since it was read; nothing is restored") { IsConflict = true };
                return;
            }
            catch (Exception again) when (FailedWrite.CanRetry(again) && time.GetElapsedTime(start) < s_restorePatience)
            {
                ended.WaitHandle.WaitOne(LeaderClient.RetryPause);
            }
        }
    }

    /// <summary>The only limit that refuses a part is that of memory.</summary>
    private static ArchiveException Ended(CommandResult refused, bool wasLate)
    {
        bool isForMemory = refused.Kind == FailureKind.Limit;
        string doubt = wasLate && !isForMemory ? ", or the leader has not heard from this server for too long" : "";
        return new ArchiveException($"the restore was ended: {refused.Refusal}{doubt}") { IsForMemory = isForMemory };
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
