using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Runtime.Archives;

namespace Praetor.Runtime.Backups;

/// <summary>
/// Takes the backups of one process, be it a leader or <c>snapshot agent</c>, and says when the next is due. The names of the files are
/// its only memory, so a restart changes nothing. One call at a time; any thread may read the properties.
/// </summary>
public sealed class BackupSchedule(BackupPlan plan, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_retry = TimeSpan.FromMinutes(1);

    /// <summary>How far the clock of another machine may be ahead.</summary>
    private static readonly TimeSpan s_skew = TimeSpan.FromMinutes(1);

    /// <summary>Counts from the second failure in a row, and lapses on a server that no longer makes the backups.</summary>
    private readonly DutyState _pruning = new("old backups") { Patience = plan.Interval / 2, Lapse = 2 * plan.Interval };

    private readonly BackupStore _store = plan.Bucket is null ? new BackupFolder(plan) : new BackupBucket(plan, plan.Bucket, time);
    private volatile BackupFile[] _files = [];
    private volatile string? _unusable;
    private volatile string? _failure;
    private BackupFile? _saved;
    private long _failedId;

    /// <summary>Where backups go, and how often.</summary>
    public BackupPlan Plan => plan;

    /// <summary>
    /// Why the directory cannot be used, or why the last attempt failed. Null if neither holds, or if a backup with a later id exists.
    /// </summary>
    public string? ErrorAfter(long id) => _unusable ?? (Volatile.Read(ref _failedId) > id ? _failure : null);

    /// <summary>The id of the newest archive that matches; 0 if there is none. Archives of the future do not count.</summary>
    public long Newest(Predicate<BackupFile> matches)
    {
        long latest = BackupFile.IdOf(time.GetUtcNow() + s_skew);
        return Array.FindLast(_files, file => file.Id <= latest && matches(file))?.Id ?? 0;
    }

    /// <summary>The time until the next attempt, given the id of the last backup. Zero or less if it is due.</summary>
    public TimeSpan UntilDue(long lastId)
    {
        DateTimeOffset now = time.GetUtcNow();
        TimeSpan Left(long id, TimeSpan pause) => now - BackupFile.TimeOf(id) is var ago && ago > -s_skew ? pause - ago : TimeSpan.Zero;
        TimeSpan due = lastId == 0 ? TimeSpan.Zero : Left(lastId, plan.Interval);
        TimeSpan retry = Left(_failedId, plan.Interval < s_retry ? plan.Interval : s_retry);
        return due > retry ? due : retry;
    }

    /// <summary>Reads which archives the directory has.</summary>
    public Task LookAsync(CancellationToken cancellation) => OnThreadAsync(() => Look(cancellation)).WaitAsync(cancellation);

    /// <summary>Takes a backup, removes old ones, and logs the outcome. Returns null if it has failed.</summary>
    /// <param name="write">Writes the archive, on a thread that may block.</param>
    /// <param name="earlierElsewhere">Where another server has the newest archive of an earlier cluster, and its id. Optional.</param>
    /// <param name="pace">Slows the verification down. Optional.</param>
    /// <param name="cancellation">Ends it, and leaves no file.</param>
    public async Task<BackupFile?> TakeAsync(
        Action<Stream> write, BackupReport? earlierElsewhere, Pace? pace, CancellationToken cancellation)
    {
        BackupFile? saved = null;
        await OnThreadAsync(() => saved = Take(write, earlierElsewhere, pace, cancellation)).ConfigureAwait(false);
        if (saved is null)
            cancellation.ThrowIfCancellationRequested();
        return saved;
    }

    /// <summary>The warning for a cluster that has started empty, given the newest archive of the one before.</summary>
    public static string Unrestored(string archive) =>
        $"this cluster has started empty, and the newest backup of an earlier one is {archive}. Restore that with `snapshot restore`, or"
        + $" move the earlier archives away. Until then the names of new backups end in {BackupFile.UnrestoredEnding}";

    /// <summary>The path of the archive with an id.</summary>
    public string PathOf(long id) => BackupFile.PathIn(plan.Place, id);

    /// <summary>
    /// The id of the newest archive of another cluster; 0 if there is none. An older release names no cluster, so its archives may be
    /// this one's from before an upgrade, and restoring one would lose all later writes.
    /// </summary>
    public long EarlierThan(string clusterId) => clusterId.Length == 0 ? 0
        : Array.FindLast(_files, file => !file.IsUnrestored && file.ClusterId.Length > 0 && file.ClusterId != clusterId)?.Id ?? 0;

    private static Task OnThreadAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Look(CancellationToken cancellation)
    {
        // A bucket that does not answer has lost nothing.
        BackupFile[] files = plan.Bucket is null ? [] : _files;
        try
        {
            files = _store.List(cancellation);
            _unusable = null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _unusable = _store.Explain(failure);
        }

        // A job may move each archive away at once, which must not cause the next backup.
        _files = _saved is null || Array.IndexOf(files, _saved) >= 0 ? files : [.. files, _saved];
    }

    private BackupFile? Take(Action<Stream> write, BackupReport? elsewhere, Pace? pace, CancellationToken cancellation)
    {
        // On a clock that stands still, no archive may replace the one before.
        long id = BackupFile.IdOf(time.GetUtcNow());
        id = _saved is not null && id <= _saved.Id && _saved.Id - id < TimeSpan.NanosecondsPerTick ? _saved.Id + 1 : id;
        BackupFile saved;
        try
        {
            Look(cancellation);
            // Without the list, an empty cluster could not see the backups of the one before.
            if (_unusable is { } unusable)
                throw new IOException(unusable);
            saved = _store.Save(id, write, cluster => elsewhere is not null || EarlierThan(cluster) > 0, pace, cancellation);
        }
#pragma warning disable CA1031 // Whatever has failed is reported and tried again.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            if (cancellation.IsCancellationRequested)
                return null;
            _failure = _store.Explain(failure);
            Volatile.Write(ref _failedId, BackupFile.IdOf(time.GetUtcNow()));
            BackupLog.Failed(log, _failure);
            return null;
        }

        (_saved, _failure) = (saved, null);
        string path = BackupFile.PathIn(plan.Place, id, saved.IsUnrestored);
        BackupLog.Saved(log, id, path);
        long here = EarlierThan(saved.ClusterId);
        if (saved.IsUnrestored && elsewhere is null && here == 0)
            BackupLog.Unused(log);
        else if (saved.IsUnrestored)
            BackupLog.Unrestored(log, Unrestored(elsewhere?.EarlierId > here ? elsewhere.PlaceOf(elsewhere.EarlierId) : PathOf(here)));

        try
        {
            _store.Prune(saved, cancellation);
            _pruning.Set(null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            BackupLog.NotPruned(log, _store.Explain(failure));
            _pruning.Set(_store.Explain(failure));
        }

        Look(cancellation);
        return saved;
    }
}

/// <summary>Log events of backups.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Saved snapshot: id={Id} path={Path}")]
    public static partial void Saved(ILogger log, long id, string path);

    [LoggerMessage(Level = LogLevel.Error, Message = "Snapshot failed: error={Error}")]
    public static partial void Failed(ILogger log, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    public static partial void Unrestored(ILogger log, string warning);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Client agents knew another cluster, and this one is empty, so its backups end in .snap.unrestored")]
    public static partial void Unused(ILogger log);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Old snapshots were not removed: error={Error}")]
    public static partial void NotPruned(ILogger log, string error);
}
