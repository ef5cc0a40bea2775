using Praetor.Core.Consensus;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Backups;
using Praetor.Tests.Import;
using Praetor.Tests.State;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Backups;

/// <summary>The directory of backups and their schedule, on virtual time (config 5.14).</summary>
public sealed class BackupScheduleTests : IDisposable
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private readonly TemporaryDirectory _folder = new();
    private readonly StateHarness _state = new();
    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Only_the_newest_archives_stay_and_only_their_owner_reads_them()
    {
        BackupSchedule schedule = Schedule(retain: 2);
        BackupFile?[] saved = [await TakeAsync(schedule), await TakeAsync(schedule), await TakeAsync(schedule)];

        Assert.Equal([saved[1]!.Name, saved[2]!.Name], Names());
        Assert.Matches(@"^consul-\d{19}\.snap$", Names()[0]);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Join(_folder.Path, Names()[0])));
    }

    [Fact]
    public async Task A_retain_of_zero_keeps_all()
    {
        BackupSchedule schedule = Schedule(retain: 0);
        await TakeAsync(schedule);
        await TakeAsync(schedule);
        Assert.Equal(2, Names().Length);
    }

    [Theory]
    [InlineData("consul-1.snap")]
    [InlineData("consul-before-upgrade.snap")]
    [InlineData("consul-1000000000000000000.snap.gpg")]
    public async Task A_copy_under_another_name_is_never_removed(string name)
    {
        BackupSchedule schedule = Schedule();
        File.Copy(Path.Join(_folder.Path, (await TakeAsync(schedule))!.Name), Path.Join(_folder.Path, name));
        await TakeAsync(schedule);
        Assert.Contains(name, Names());
    }

    [Fact]
    public async Task What_a_killed_process_has_left_is_removed()
    {
        await File.WriteAllTextAsync(Path.Join(_folder.Path, "consul-1000000000000000000.snap.partial"), "half", Token);
        BackupFile? saved = await TakeAsync(Schedule());
        Assert.Equal([saved!.Name], Names());
    }

    [Fact]
    public async Task A_full_disk_loses_no_archive_and_leaves_no_part()
    {
        BackupSchedule schedule = Schedule();
        BackupFile good = (await TakeAsync(schedule))!;
        _time.Advance(s_hour);

        Assert.Null(await schedule.TakeAsync(Full, null, null, Token));

        Assert.Equal([good.Name], Names());
        Assert.StartsWith($"no space left in {_folder.Path}. Free space", schedule.ErrorAfter(good.Id), StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromMinutes(1), schedule.UntilDue(good.Id));

        static void Full(Stream output)
        {
            output.Write(new byte[100]);
            using var device = new FileStream("/dev/full", FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
            device.WriteByte(0);
        }
    }

    [Fact]
    public async Task An_archive_that_is_cut_short_does_not_count()
    {
        BackupSchedule schedule = Schedule();
        BackupFile good = (await TakeAsync(schedule))!;
        byte[] whole = await File.ReadAllBytesAsync(Path.Join(_folder.Path, good.Name), Token);
        _time.Advance(s_hour);

        Assert.Null(await schedule.TakeAsync(output => output.Write(whole.AsSpan(..^30)), null, null, Token));

        Assert.Equal([good.Name], Names());
        Assert.Contains("is damaged", schedule.ErrorAfter(good.Id), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_directory_is_an_error_until_it_is_there()
    {
        string path = Path.Join(_folder.Path, "volume");
        var schedule = new BackupSchedule(new BackupPlan(path, s_hour, 1, IsStale: false), _time, _log);

        Assert.Null(await TakeAsync(schedule));
        Assert.Equal($"the directory {path} does not exist. Create it, or mount its volume", schedule.ErrorAfter(0));

        Directory.CreateDirectory(path);
        Assert.NotNull(await TakeAsync(schedule));
        Assert.Null(schedule.ErrorAfter(0));
    }

    [Fact]
    public async Task A_restart_keeps_the_time_of_the_next_backup()
    {
        await TakeAsync(Schedule());
        _time.Advance(TimeSpan.FromMinutes(20));

        BackupSchedule restarted = Schedule();
        await restarted.LookAsync(Token);

        Assert.Equal(TimeSpan.FromMinutes(40), restarted.UntilDue(restarted.Newest(static _ => true)));
    }

    [Fact]
    public async Task An_archive_from_the_future_delays_no_backup()
    {
        string name = (await TakeAsync(Schedule()))!.Name;
        File.Move(Path.Join(_folder.Path, name), Path.Join(_folder.Path, "consul-9000000000000000000.snap"));

        BackupSchedule restarted = Schedule();
        await restarted.LookAsync(Token);

        Assert.Equal(TimeSpan.Zero, restarted.UntilDue(restarted.Newest(static _ => true)));
    }

    [Fact]
    public async Task An_archive_that_was_moved_away_causes_no_early_backup()
    {
        BackupSchedule schedule = Schedule();
        File.Delete(Path.Join(_folder.Path, (await TakeAsync(schedule))!.Name));
        await schedule.LookAsync(Token);
        Assert.Equal(s_hour, schedule.UntilDue(schedule.Newest(static _ => true)));
    }

    [Fact]
    public async Task A_cluster_that_has_started_empty_neither_removes_nor_outranks_earlier_archives()
    {
        BackupFile good = (await TakeAsync(Schedule(), "lost"))!;
        BackupSchedule schedule = Schedule();
        await TakeAsync(schedule, "new");
        BackupFile empty = (await TakeAsync(schedule, "new"))!;

        Assert.Equal([good.Name, $"consul-{empty.Id:D19}.snap.unrestored"], Names());
        Assert.True(_log.Contains($"the newest backup of an earlier one is {Path.Join(_folder.Path, good.Name)}"));

        BackupFile restored = (await TakeAsync(schedule, "new", wasRestored: true))!;
        Assert.Equal([good.Name, $"consul-{restored.Id:D19}.snap"], Names());
    }

    [Theory]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(true, true, true)]
    public async Task An_unused_cluster_is_unrestored_only_if_its_clients_knew_another(bool isUnused, bool isReplacement, bool expected) =>
        Assert.Equal(expected, (await TakeAsync(Schedule(), isUnused: isUnused, isReplacement: isReplacement))!.IsUnrestored);

    [Theory]
    [InlineData("", "one")]
    [InlineData("one", "")]
    public async Task An_upgrade_is_not_taken_for_a_start_without_data(string before, string after)
    {
        BackupSchedule schedule = Schedule();
        BackupFile first = (await TakeAsync(schedule, before))!, second = (await TakeAsync(schedule, after))!;

        Assert.Equal([first.Name, $"consul-{second.Id:D19}.snap"], Names());
    }

    [Theory]
    [InlineData("one", ".snap.unrestored")]
    [InlineData("", ".snap")]
    public async Task An_archive_of_Consul_is_never_removed(string cluster, string ending)
    {
        const string OfConsul = "consul-0000000000000000001.snap";
        File.Copy(ConsulArchives.PathOf("noacl.snap"), Path.Join(_folder.Path, OfConsul));

        BackupFile saved = (await TakeAsync(Schedule(), cluster))!;

        Assert.Equal([OfConsul, $"consul-{saved.Id:D19}{ending}"], Names());
    }

    private BackupSchedule Schedule(int retain = 1) => new(new BackupPlan(_folder.Path, s_hour, retain, IsStale: false), _time, _log);

    private string[] Names() =>
        [.. Directory.GetFiles(_folder.Path).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    private Task<BackupFile?> TakeAsync(
        BackupSchedule schedule, string cluster = "one", bool wasRestored = false, bool isUnused = false, bool isReplacement = false)
    {
        _time.Advance(s_hour);
        _state.Put("key", "value");
        var meta = new ArchiveMeta(_state.Root.ClientIndex, 1, 0, ClusterConfiguration.Empty, 0)
        {
            ClusterId = cluster,
            WasRestored = wasRestored,
            IsUnused = isUnused,
            IsReplacement = isReplacement,
        };
        CancellationToken token = Token;
        return schedule.TakeAsync(
            output => SnapshotArchive.Write(_state.Root, _state.Heap, meta, output, token), null, new Pace(token), token);
    }
}
