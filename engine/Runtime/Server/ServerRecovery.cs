using Microsoft.Extensions.Logging;
using Praetor.Core.Consensus;
using Praetor.Core.Doctor;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Server;

/// <summary>The state recovered from disk.</summary>
/// <param name="Start">Durable state of Raft.</param>
/// <param name="State">State machine, restored from the newest snapshot.</param>
/// <param name="SnapshotTerm">Term of the snapshot's last entry.</param>
internal sealed record ServerRecovery(RaftStart Start, StateMachine State, long SnapshotTerm)
{
    /// <summary>Size of the snapshot that was loaded; 0 without one.</summary>
    public long SnapshotBytes { get; private init; }

    /// <summary>Number of log bytes to read at once when applying the whole log.</summary>
    private const int ReadBytes = 4 * 1024 * 1024;

    /// <summary>Restores the snapshot, bootstraps an empty server if configured, and finds the newest configuration.</summary>
    public static ServerRecovery Run(ServerOptions options, ServerStores stores, RecentDamage found, ILogger logger)
    {
        var state = new StateMachine(stores.Heap, stores.Rows is { } rows ? rows with { Unreadable = stores.Alarm.Raise } : null);
        SnapshotMeta? snapshot = LoadSnapshot(stores, state, options.Progress, found, logger, out long snapshotBytes);
        if (snapshot is not null && state.Root.Index != snapshot.Index)
            throw new InvalidDataException($"snapshot {snapshot.Index} holds the state of index {state.Root.Index}");

        IRaftLog log = stores.Log;
        long snapshotIndex = snapshot?.Index ?? 0;
        ClusterConfiguration servers = snapshot is null ? ClusterConfiguration.Empty : ClusterConfiguration.Decode(snapshot.Configuration);
        if (log is { LastIndex: 0, HardState.Term: 0 } && servers.IsOnlyVoter(options.ServerId) && options.RecoveredServers is null)
            throw new InvalidDataException($"the log and {log.VotePlace} are missing, with all writes after the last snapshot");
        if (log.LastIndex < snapshotIndex)
            log.Reset(snapshotIndex);
        if (log.FirstIndex > snapshotIndex + 1)
            throw new InvalidDataException($"the log begins at {log.FirstIndex}, the newest snapshot ends at {snapshotIndex}: entries between them are missing");
        if (log.LastIndex == 0 && snapshot is null && options.Bootstrap)
            Bootstrap(options, log);

        var configurations = new List<(long Index, ClusterConfiguration Servers)>();
        LogMetadata shape = Scan(log, snapshotIndex, snapshot?.Term ?? 0, configurations, options.Progress);
        if (snapshot is not null && shape.TermAt(snapshotIndex) != snapshot.Term)
        {
            // The server stopped after it had stored a leader's snapshot, but before it dropped the replaced log.
            log.Reset(snapshotIndex);
            shape = new LogMetadata(snapshotIndex, snapshot.Term);
            configurations.Clear();
        }

        if (options.RecoveredServers is { } survivors)
            return TakeOver(configurations.Aggregate(servers, static (before, next) => next.Servers.After(before)).TakenOverBy(survivors.Servers), options, stores, state, shape);
        ClusterConfiguration newest = configurations.Count > 0 ? configurations[^1].Servers : servers;
        if (newest.Servers.Count > 0 && !newest.IsOnlyVoter(options.ServerId))
            options.BeforeRejoin?.Invoke();
        options.Progress?.ExpectReplay(snapshotIndex, log.LastIndex);
        var start = new RaftStart(options.ServerId, servers, configurations, log.HardState, shape, snapshotIndex) { NewClusterId = options.NewClusterId };
        return new ServerRecovery(RecordLoss(start, log, found, logger), state, snapshot?.Term ?? 0) { SnapshotBytes = snapshotBytes };
    }

    /// <summary>Loads the newest snapshot that is not damaged, as far as the log reaches back.</summary>
    private static SnapshotMeta? LoadSnapshot(
        ServerStores stores, StateMachine state, StartProgress? progress, RecentDamage found, ILogger logger, out long bytes)
    {
        for (bool isIntact = false; ;)
        {
            try
            {
                using ISnapshotSource? source = stores.Snapshots.OpenForLoading((done, total) => progress?.LoadedSnapshot(done, total));
                try
                {
                    if (source is not null)
                        state.Restore(source.Body, new ChangeSet());
                }
                catch (InvalidDataException)
                {
                    // Only the rest of the file tells damage from records that this release does not know.
                    source!.Body.CopyTo(Stream.Null);
                    isIntact = true;
                    throw;
                }

                bytes = source?.Bytes ?? 0;
                return source?.Meta;
            }
            catch (InvalidDataException damage) when (!isIntact)
            {
                // A log without a vote is a new one, which begins at 1 but replaces nothing.
                if (stores.Log.HardState.Term == 0 || !stores.Snapshots.TrySetAsideLatest(stores.Log.FirstIndex))
                    throw;
                RuntimeLog.SnapshotSetAside(logger, damage.Message);
                found.Add(DiskDamage.Snapshot);
            }
        }
    }

    /// <summary>A term is always durable before its entries (Raft figure 2). So a term behind the log is a lost vote.</summary>
    private static RaftStart RecordLoss(RaftStart start, IRaftLog log, RecentDamage found, ILogger logger)
    {
        bool isVoteLost = log.HardState.Term < start.Log.LastTerm, hasLostWrites = log.HasLostWrites;
        if (isVoteLost || hasLostWrites)
        {
            log.SaveHardState(start.AfterLoss());
            found.Add(hasLostWrites && !log.HardState.IsRecovering ? DiskDamage.DroppedWrite : DiskDamage.LostData);
        }

        if (log.HardState.IsRecovering)
        {
            RuntimeLog.Recovering(logger, isVoteLost ? $"vote file {log.VotePlace} is empty, missing or older than the log"
                : hasLostWrites ? "the last write to the log or the vote file is damaged" : "it was stopped before it had caught up");
        }
        else if (isVoteLost)
        {
            RuntimeLog.VoteLost(logger, log.VotePlace);
        }
        else if (hasLostWrites)
        {
            RuntimeLog.WritesLost(logger, log.LastIndex);
        }

        return start with { HardState = log.HardState };
    }

    /// <summary>
    /// Recovers from the permanent loss of a majority: an operator names the surviving servers (gossip-raft 5). All log entries count as
    /// committed and become a snapshot with the new configuration. The log restarts after it, so that the survivors' logs never hold
    /// different entries with the same index and term.
    /// </summary>
    private static ServerRecovery TakeOver(ClusterConfiguration survivors, ServerOptions options, ServerStores stores, StateMachine state, LogMetadata shape)
    {
        IRaftLog log = stores.Log;
        var changes = new ChangeSet();
        long first = state.Root.Index;
        while (state.Root.Index < log.LastIndex)
        {
            IReadOnlyList<LogEntry> entries = log.Read(state.Root.Index + 1, ReadBytes);
            if (entries.Count == 0)
                throw new InvalidDataException($"log entry {state.Root.Index + 1} is missing");
            state.Apply([.. entries], new CommandResult[entries.Count], changes);
            foreach (long version in changes.Superseded)
                stores.Heap.Free(version);
            options.Progress?.Replayed(state.Root.Index - first, log.LastIndex - first);
        }

        (long last, long term) = (log.LastIndex, shape.LastTerm);
        using (ISnapshotSink sink = stores.Snapshots.Create(new SnapshotMeta(last, term, survivors.Encode())))
        {
            Stream body = options.Progress?.WatchSnapshot(sink.Body, StateMachine.MeasureSnapshot(state.Root)) ?? sink.Body;
            var gathered = new BufferedStream(body, 64 * 1024);
            StateMachine.WriteSnapshot(state.Root, stores.Heap, gathered);
            gathered.Flush();
            sink.Commit();
        }

        log.Reset(last);
        options.Progress?.ExpectReplay(last, last);
        // All survivors start a new log, so a lost vote is harmless. Those that lack entries must still not outvote one that has them.
        bool isRecovering = (log.HardState.IsRecovering || log.HasLostWrites || last == 0) && !survivors.IsOnlyVoter(options.ServerId);
        log.SaveHardState((log.HardState.Term < term ? new HardState(term, null) : log.HardState) with { IsRecovering = isRecovering });
        var start = new RaftStart(options.ServerId, survivors, [], log.HardState, new LogMetadata(last, term), last) { NewClusterId = options.NewClusterId };
        return new ServerRecovery(start, state, term);
    }

    /// <summary>Reads terms, sizes and configurations from the log.</summary>
    private static LogMetadata Scan(IRaftLog log, long snapshotIndex, long snapshotTerm,
        List<(long Index, ClusterConfiguration Servers)> configurations, StartProgress? progress)
    {
        LogMetadata? shape = log.FirstIndex == snapshotIndex + 1 ? new LogMetadata(snapshotIndex, snapshotTerm) : null;
        long first = log.FirstIndex, next = first, count = log.LastIndex + 1 - first;
        log.Walk(entry =>
        {
            if (entry.Index != next++)
                throw new InvalidDataException($"log entry {next - 1} is missing");
            progress?.ReadLog(next - first, count);
            // If the log begins before the snapshot, only the term of the first entry is needed.
            if (shape is null)
                shape = new LogMetadata(entry.Index, entry.Term);
            else
                shape.Append(entry.Term, entry.Payload.Length);
            if (entry.Kind == LogEntryKind.Configuration && entry.Index > snapshotIndex)
                configurations.Add((entry.Index, ClusterConfiguration.Decode(entry.Payload.Span)));
        });
        if (next <= log.LastIndex)
            throw new InvalidDataException($"log entry {next} is missing");
        return shape ?? new LogMetadata(snapshotIndex, snapshotTerm);
    }

    /// <summary>Writes the first entry of a new cluster: its configuration, in term 1.</summary>
    private static void Bootstrap(ServerOptions options, IRaftLog log)
    {
        var servers = new ClusterConfiguration([new ServerMember(options.ServerId, options.RpcAddress, IsVoter: true)]) { ClusterId = options.NewClusterId };
        log.SaveHardState(new HardState(1, null));
        log.Append([new LogEntry(1, 1, LogEntryKind.Configuration, servers.Encode())]);
    }
}
