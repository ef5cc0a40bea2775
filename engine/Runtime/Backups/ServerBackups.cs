using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Backups;

/// <summary>
/// Duty of the leader: takes the backups. Each server has a directory of its own, so the servers ask each other what is there. An archive
/// on a server that does not answer does not count, because its disk may be lost. Thread-safe.
/// </summary>
public sealed class ServerBackups
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>A new leader first creates tokens and the certificate authority, and the one before may still finish its backup.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(3);

    private readonly ServerRuntime _server;
    private readonly BackupSchedule? _schedule;
    private readonly TimeProvider _time;
    private readonly Counter<long> _failed;
    private readonly DateTimeOffset _started;
    private readonly TaskCompletionSource _hasLooked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile BackupReport[] _others = [];

    /// <summary>Creates the duty and its metrics. Without a plan it only reports on a <c>snapshot agent</c>.</summary>
    public ServerBackups(ServerRuntime server, BackupPlan? plan, TimeProvider time, ILogger log, Meter meter)
    {
        (_server, _time, _started) = (server, time, time.GetUtcNow());
        _schedule = plan is null ? null : new BackupSchedule(plan, time, log);
        _failed = meter.CreateCounter<long>("backup.failed");
        _failed.Add(0);
        meter.CreateObservableGauge("backup.age", () => Status.Age?.TotalSeconds ?? double.NaN);
        meter.CreateObservableGauge("backup.interval", () => Status is { Age: not null } now ? now.Interval.TotalSeconds : double.NaN);
    }

    /// <summary>Node id of this server.</summary>
    public required string NodeId { get; init; }

    /// <summary>Node name of this server.</summary>
    public required string NodeName { get; init; }

    /// <summary>Writes the archives.</summary>
    public required ArchiveJobs Archives { get; init; }

    /// <summary>The service under which a <c>snapshot agent</c> registers.</summary>
    public string Service { get; init; } = SnapshotAgentCheck.DefaultService;

    /// <summary>What is known now. Asks no disk and no other server.</summary>
    public BackupStatus Status
    {
        get
        {
            BackupStatus? external = SnapshotAgentCheck.Read(_server.Root, Service);
            BackupStatus? status = _schedule is null ? external : StatusOf(_schedule);
            if (status is null)
                return new BackupStatus();
            if (external?.LastGood > (status.LastGood ?? DateTimeOffset.MinValue) && status.Unrestored is null)
                status = status with { LastGood = external.LastGood };
            TimeSpan age = _time.GetUtcNow() - (status.LastGood ?? _started);
            return status with
            {
                IsExternal = external is not null,
                Age = age > TimeSpan.Zero ? age : TimeSpan.Zero,
                LastError = status.LastError ?? external?.LastError,
            };
        }
    }

    /// <summary>Answers another server, which sends its cluster id and the id of the last backup. Empty without a plan.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (_schedule is null)
            return default;
        await _hasLooked.Task.WaitAsync(cancellation).ConfigureAwait(false);
        var reader = new FieldReader(request.Span);
        return ReportOf(_schedule, reader.Text(), reader.Int()).Encode();
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(ServerDirectory directory, IRpcClient calls, CancellationToken cancellation)
    {
        long? settledTerm = null;
        while (_schedule is { } schedule)
        {
            Task changed = _server.NextLeadershipChange;
            await schedule.LookAsync(cancellation).ConfigureAwait(false);
            _hasLooked.TrySetResult();
            if (_server.ReadyTerm is { } term && term != settledTerm)
            {
                await Task.Delay(s_settling, _time, cancellation).ConfigureAwait(false);
                settledTerm = term;
                continue;
            }

            // A server that does not know its cluster yet would take all archives for those of another.
            TimeSpan wait = _server.HasPeers ? s_period : s_settling;
            if (_server.HasPeers)
                await AskOthersAsync(schedule, directory, calls, cancellation).ConfigureAwait(false);
            if (settledTerm is not null && _server.ReadyTerm == settledTerm)
                wait = await TakeIfDueAsync(schedule, cancellation).ConfigureAwait(false);
            // Timers count whole milliseconds.
            wait = TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(wait.TotalMilliseconds), 1, s_period.TotalMilliseconds));
            await changed.WaitAsync(wait, _time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private static BackupReport Newest(BackupReport[] reports, Func<BackupReport, long> idOf)
    {
        BackupReport newest = reports[0];
        foreach (BackupReport report in reports)
            newest = idOf(report) > idOf(newest) ? report : newest;
        return newest;
    }

    /// <summary>Returns the time until the next backup is due.</summary>
    private async Task<TimeSpan> TakeIfDueAsync(BackupSchedule schedule, CancellationToken cancellation)
    {
        BackupReport[] reports = Reports(schedule);
        BackupReport? earlier = Earlier(reports);
        Func<BackupReport, long> idOf = earlier is null ? LastIdOf : static report => report.UnrestoredId;
        long lastId = idOf(Newest(reports, idOf));
        if (schedule.UntilDue(lastId) is { Ticks: > 0 } wait)
            return wait;
        var pace = new Pace(cancellation);
        BackupFile? saved = await schedule.TakeAsync(Write, earlier, pace, cancellation).ConfigureAwait(false);
        if (saved is null)
            _failed.Add(1);
        return schedule.UntilDue(saved?.Id ?? lastId);

        void Write(Stream output)
        {
            // This thread may block.
            ReadConsistency consistency = schedule.Plan.IsStale ? ReadConsistency.Stale : ReadConsistency.Default;
            StateRoot root = _server.ReadAsync(consistency, cancellation).AsTask().GetAwaiter().GetResult();
            Archives.Write(_server, root, output, pace, cancellation);
        }
    }

    private BackupStatus StatusOf(BackupSchedule schedule)
    {
        BackupReport[] reports = Reports(schedule);
        BackupReport? earlier = Earlier(reports);
        BackupReport holder = earlier ?? Newest(reports, LastIdOf);
        long id = earlier?.EarlierId ?? LastIdOf(holder);
        return new BackupStatus
        {
            IsConfigured = true,
            Interval = schedule.Plan.Interval,
            LastGood = id > 0 ? BackupFile.TimeOf(id) : null,
            LastError = Array.Find(reports, static report => report.Error is not null) is { } bad ? $"{bad.Node}: {bad.Error}" : null,
            Unrestored = earlier is null ? null : BackupSchedule.Unrestored(holder.PlaceOf(id)),
        };
    }

    /// <summary>
    /// The archives of an unused cluster count until a restore. So a program that writes to servers that have started empty does not
    /// cause a good-looking backup at once.
    /// </summary>
    private long LastIdOf(BackupReport report) => Math.Max(report.LastId, _server.Root.LastRestore.Length == 0 ? report.UnrestoredId : 0);

    /// <summary>The server with the newest archive of another cluster, unless this one was restored.</summary>
    private BackupReport? Earlier(BackupReport[] reports) =>
        _server.HasHadLeader && _server.HasPeers && _server.Root.LastRestore.Length == 0
        && Newest(reports, static report => report.EarlierId) is { EarlierId: > 0 } holder ? holder : null;

    private BackupReport[] Reports(BackupSchedule schedule)
    {
        BackupReport[] others = _others;
        long lastId = 0;
        foreach (BackupReport other in others)
            lastId = Math.Max(lastId, Math.Max(other.LastId, other.UnrestoredId));
        return [ReportOf(schedule, _server.ClusterId, lastId), .. others];
    }

    /// <summary>A failure before the backup with the id <paramref name="lastId"/> is over.</summary>
    private BackupReport ReportOf(BackupSchedule schedule, string clusterId, long lastId) => new(
        NodeName,
        schedule.Plan.Directory,
        schedule.Newest(file => file.ClusterId == clusterId && !file.IsUnrestored),
        schedule.Newest(file => file.ClusterId == clusterId && file.IsUnrestored),
        schedule.EarlierThan(clusterId),
        schedule.ErrorAfter(lastId));

    private async Task AskOthersAsync(BackupSchedule schedule, ServerDirectory directory, IRpcClient calls, CancellationToken cancellation)
    {
        byte[] request = FieldWriter.ToBytes(writer =>
        {
            writer.Text(_server.ClusterId);
            writer.Int(Newest(Reports(schedule), static report => report.LastId).LastId);
        });
        // Releases before this feature level do not know the question.
        IEnumerable<DatacenterServer> others = directory.All.Where(
            server => server.Id != NodeId && server.Status == MemberStatus.Alive && server.FeatureLevel >= FeatureLevel.Consul2);
        _others = [.. (await Task.WhenAll(others.Select(AskAsync)).ConfigureAwait(false)).OfType<BackupReport>()];

        async Task<BackupReport?> AskAsync(DatacenterServer server)
        {
            try
            {
                ReadOnlyMemory<byte> answer =
                    await calls.CallAsync(server.Target, ServerMethod.Backups, request, s_patience, cancellation).ConfigureAwait(false);
                return answer.IsEmpty ? null : BackupReport.Decode(answer.Span);
            }
            catch (Exception silent) when (silent is ServerCallException or ServerErrorException or InvalidDataException)
            {
                return null;
            }
        }
    }
}
