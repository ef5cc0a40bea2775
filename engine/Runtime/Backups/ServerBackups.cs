using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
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
/// on a server that does not answer does not count, because its disk may be lost. The directory and the bucket each have a schedule of
/// their own, so that a failure of one neither stops nor hurries the other. Thread-safe.
/// </summary>
public sealed class ServerBackups
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Stores charge for each listing.</summary>
    private static readonly TimeSpan s_bucketPeriod = TimeSpan.FromMinutes(1);

    /// <summary>A new leader first creates tokens and the certificate authority, and the one before may still finish its backup.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(3);

    private readonly ServerRuntime _server;
    private readonly Target[] _targets;
    private readonly TimeProvider _time;
    private readonly Counter<long> _failed;
    private readonly long _started;

    /// <summary>Creates the duty and its metrics. Without a plan it only reports on a <c>snapshot agent</c>.</summary>
    public ServerBackups(ServerRuntime server, BackupPlan[] plans, TimeProvider time, ILogger log, Meter meter)
    {
        (_server, _time, _started) = (server, time, time.GetTimestamp());
        _targets = Array.ConvertAll(plans, plan => new Target(new BackupSchedule(plan, time, log)));
        _failed = meter.CreateCounter<long>("backup.failed"); // Counter: Failed backups of this server.
        _failed.Add(0);
        // Without a leader, the newest backup may be on a server that does not answer.
        // Gauge: Seconds since the cluster's last good backup, or else since the start; NaN without a leader or a schedule.
        meter.CreateObservableGauge("backup.age", () => (server.LeaderId is null ? null : Status.Age?.TotalSeconds) ?? double.NaN);
        // Gauge: Seconds between backups; NaN without a schedule.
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
            BackupStatus? status = _targets.Length == 0 ? external : OwnStatus();
            if (status is null)
                return new BackupStatus();
            if (external?.LastGood > (status.LastGood ?? DateTimeOffset.MinValue) && status.Unrestored is null)
                status = status with { LastGood = external.LastGood };
            TimeSpan age = status.LastGood is { } good ? _time.GetUtcNow() - good : _time.GetElapsedTime(_started);
            return status with
            {
                IsExternal = external is not null,
                Age = age > TimeSpan.Zero ? age : TimeSpan.Zero,
                LastError = status.LastError ?? external?.LastError,
            };
        }
    }

    /// <summary>
    /// Answers another server, which sends its cluster id, the id of the last backup, and whether it asks for the bucket. Empty without
    /// such a plan.
    /// </summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var reader = new FieldReader(request.Span);
        string clusterId = reader.Text();
        long lastId = reader.Int();
        bool isBucket = !reader.AtEnd && reader.Bool();
        if (Array.Find(_targets, each => each.IsBucket == isBucket) is not { } target)
            return default;
        await target.HasLooked.Task.WaitAsync(cancellation).ConfigureAwait(false);
        return ReportOf(target.Schedule, clusterId, lastId).Encode();
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(ServerDirectory directory, IRpcClient calls, CancellationToken cancellation)
    {
        if (_targets.Length == 0)
            return;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] running = Array.ConvertAll(_targets, target => RunAsync(target, directory, calls, ended.Token));
        await Task.WhenAny(running).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running).ConfigureAwait(false);
    }

    private async Task RunAsync(Target target, ServerDirectory directory, IRpcClient calls, CancellationToken cancellation)
    {
        long? settledTerm = null, looked = null;
        var pace = new LoopPace(_time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task changed = _server.NextLeadershipChange;
            if (!target.IsBucket || looked is null || _time.GetElapsedTime(looked.Value) >= s_bucketPeriod
                || target.Schedule.ErrorAfter(long.MaxValue) is not null)
            {
                await target.Schedule.LookAsync(cancellation).ConfigureAwait(false);
                looked = _time.GetTimestamp();
            }

            target.HasLooked.TrySetResult();
            if (_server.ReadyTerm is { } term && term != settledTerm)
            {
                await _time.Delay(s_settling, cancellation).ConfigureAwait(false);
                (settledTerm, looked) = (term, null);
                continue;
            }

            // A server that does not know its cluster yet would take all archives for those of another.
            TimeSpan wait = _server.HasPeers ? s_period : s_settling;
            if (_server.HasPeers)
                await AskOthersAsync(target, directory, calls, cancellation).ConfigureAwait(false);
            if (settledTerm is not null && _server.ReadyTerm == settledTerm)
                wait = await TakeIfDueAsync(target, cancellation).ConfigureAwait(false);
            // Timers count whole milliseconds.
            wait = TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(wait.TotalMilliseconds), 1, s_period.TotalMilliseconds));
            await changed.WithinAsync(wait, _time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
    private async Task<TimeSpan> TakeIfDueAsync(Target target, CancellationToken cancellation)
    {
        BackupSchedule schedule = target.Schedule;
        BackupReport[] reports = Reports(target);
        // A bucket that is shared with another cluster must not spoil a directory that has good backups of this one.
        BackupReport? earlier = Earlier(!target.IsBucket && Array.Exists(reports, static each => each.LastId > 0) ? reports : AllReports());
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

    /// <summary>Of a directory and a bucket, the one that is further behind gives the age.</summary>
    private BackupStatus OwnStatus()
    {
        BackupReport[] reports = AllReports();
        BackupReport? earlier = Earlier(reports);
        long id = long.MaxValue;
        foreach (Target target in _targets)
            id = Math.Min(id, earlier?.EarlierId ?? LastIdOf(Newest(Reports(target), LastIdOf)));
        return new BackupStatus
        {
            IsConfigured = true,
            Interval = _targets[0].Schedule.Plan.Interval,
            LastGood = id > 0 ? BackupFile.TimeOf(id) : null,
            LastError = Array.Find(reports, static report => report.Error is not null) is { } bad ? $"{bad.Node}: {bad.Error}" : null,
            Unrestored = earlier is null ? null : BackupSchedule.Unrestored(earlier.PlaceOf(id)),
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

    private BackupReport[] AllReports() => [.. _targets.SelectMany(Reports)];

    private BackupReport[] Reports(Target target)
    {
        BackupReport[] others = target.Others;
        long lastId = 0;
        foreach (BackupReport other in others)
            lastId = Math.Max(lastId, Math.Max(other.LastId, other.UnrestoredId));
        return [ReportOf(target.Schedule, _server.ClusterId, lastId), .. others];
    }

    /// <summary>A failure before the backup with the id <paramref name="lastId"/> is over.</summary>
    private BackupReport ReportOf(BackupSchedule schedule, string clusterId, long lastId) => new(
        NodeName,
        schedule.Plan.Place,
        schedule.Newest(file => file.ClusterId == clusterId && !file.IsUnrestored),
        schedule.Newest(file => file.ClusterId == clusterId && file.IsUnrestored),
        schedule.EarlierThan(clusterId),
        schedule.ErrorAfter(lastId));

    private async Task AskOthersAsync(Target target, ServerDirectory directory, IRpcClient calls, CancellationToken cancellation)
    {
        byte[] request = FieldWriter.ToBytes(writer =>
        {
            writer.Text(_server.ClusterId);
            writer.Int(Newest(Reports(target), static report => report.LastId).LastId);
            writer.Bool(target.IsBucket);
        });
        IEnumerable<DatacenterServer> others = directory.All.Where(server => server.Id != NodeId && server.Status == MemberStatus.Alive);
        target.Others = [.. (await Task.WhenAll(others.Select(AskAsync)).ConfigureAwait(false)).OfType<BackupReport>()];

        async Task<BackupReport?> AskAsync(DatacenterServer server)
        {
            try
            {
                ReadOnlyMemory<byte> answer =
                    await calls.CallAsync(server.Target, ServerMethod.Backups, request, s_patience, cancellation).ConfigureAwait(false);
                BackupReport? report = answer.IsEmpty ? null : BackupReport.Decode(answer.Span);
                // Only the leader knows which of its uploads have failed their read-back.
                if (report is not null && target.IsBucket && _server.IsReadyLeader)
                    report = report with { LastId = 0, UnrestoredId = 0 };
                // A server may have another bucket.
                return target.IsBucket && report?.Directory != target.Schedule.Plan.Place ? null : report;
            }
            catch (Exception silent) when (silent is ServerCallException or ServerErrorException or InvalidDataException)
            {
                return null;
            }
        }
    }

    /// <summary>The directory or the bucket, with what the other servers say of theirs.</summary>
    private sealed class Target(BackupSchedule schedule)
    {
        public volatile BackupReport[] Others = [];

        public BackupSchedule Schedule => schedule;

        public bool IsBucket => schedule.Plan.Bucket is not null;

        public TaskCompletionSource HasLooked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
