using Praetor.Core.Consensus;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Backups;
using Praetor.Tests.State;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Backups;

/// <summary>Backups in a bucket (config 5.14).</summary>
public sealed class BackupBucketTests : IDisposable
{
    private readonly TemporaryDirectory _scratch = new();
    private readonly StateHarness _state = new();
    private readonly ManualTime _time = new();
    private readonly MemoryBucket _bucket = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Retention_removes_only_the_oldest_archives_of_the_cluster()
    {
        const string other = "p/consul-0000000000000000001.snap";
        _bucket.Objects[other] = [1];
        await TakeAsync(Schedule());
        string? newest = await TakeAsync(Schedule());
        Assert.Equal([other, newest!], _bucket.Objects.Keys);
    }

    [Fact]
    public async Task An_empty_cluster_pushes_no_backup_out_and_its_own_are_not_chosen()
    {
        string? good = await TakeAsync(Schedule(), "lost");
        await TakeAsync(Schedule());
        string? empty = await TakeAsync(Schedule());
        Assert.Equal([good!, empty!], _bucket.Objects.Keys);
        Assert.Equal(good, NewestBackup.Download(_bucket, "p/", new MemoryStream(), Assert.Fail, Token));
    }

    [Fact]
    public async Task An_unrestored_archive_does_not_replace_a_good_one_of_the_same_cluster()
    {
        string? good = await TakeAsync(Schedule());
        await TakeAsync(Schedule(), "other", wasRestored: true);
        Assert.EndsWith(".unrestored", await TakeAsync(Schedule()), StringComparison.Ordinal);
        Assert.Contains(good, _bucket.Objects.Keys);
    }

    [Theory]
    [InlineData("p/", "list")]
    [InlineData("p/", "upload")]
    [InlineData("p/", "read")]
    [InlineData("p/", "damage")]
    [InlineData("static", "damage")]
    public async Task A_failing_store_keeps_just_the_last_good_backup(string key, string fault)
    {
        BackupSchedule schedule = Schedule(key);
        await TakeAsync(schedule);
        byte[] good = Assert.Single(_bucket.Objects.Values);
        _bucket.Faults = [fault];
        Assert.Null(await TakeAsync(schedule));
        Assert.Same(good, Assert.Single(_bucket.Objects.Values));
        Assert.Empty(Directory.GetFiles(_scratch.Path));
    }

    [Fact]
    public async Task A_damaged_upload_that_cannot_be_removed_does_not_count()
    {
        BackupSchedule schedule = Schedule();
        _bucket.Faults = ["damage", "remove"];
        await TakeAsync(schedule);
        await TakeAsync(schedule);
        await schedule.LookAsync(Token);
        Assert.Equal(0, schedule.Newest(static _ => true));
    }

    [Fact]
    public async Task The_copy_of_a_damaged_static_name_outlasts_further_failures()
    {
        BackupSchedule schedule = Schedule("static");
        _bucket.Faults = ["static"];
        await TakeAsync(schedule);
        byte[] good = _bucket.Objects["static.partial"];
        _bucket.Faults = ["damage"];
        await TakeAsync(schedule);
        Assert.Same(good, _bucket.Objects["static.partial"]);
    }

    [Fact]
    public async Task An_empty_cluster_does_not_replace_the_static_name()
    {
        await TakeAsync(Schedule("static"), "lost");
        await TakeAsync(Schedule("static"));
        Assert.Equal(["static", "static.unrestored"], _bucket.Objects.Keys);
    }

    [Fact]
    public async Task A_restore_names_a_damaged_archive_and_takes_the_one_before()
    {
        string good = (await TakeAsync(Schedule()))!;
        _bucket.Objects["p/consul-9000000000000000000.snap"] = _bucket.Objects[good][..^30];
        List<string> warnings = [];
        Assert.Equal(good, NewestBackup.Download(_bucket, "p/", new MemoryStream(), warnings.Add, Token));
        Assert.Contains("s3://b/p/consul-9", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private BackupSchedule Schedule(string key = "p/") =>
        new(new BackupPlan(_scratch.Path, TimeSpan.FromHours(1), 1, false) { Bucket = _bucket, Key = key }, _time, new RecordedLog());

    private async Task<string?> TakeAsync(BackupSchedule schedule, string cluster = "one", bool wasRestored = false)
    {
        _time.Advance(TimeSpan.FromHours(1));
        _state.Put("key", "value");
        var meta = new ArchiveMeta(_state.Root.ClientIndex, 1, 0, ClusterConfiguration.Empty, 0)
        {
            ClusterId = cluster,
            WasRestored = wasRestored,
        };
        CancellationToken token = Token;
        BackupFile? saved = await schedule.TakeAsync(
            output => SnapshotArchive.Write(_state.Root, _state.Heap, meta, output, token), null, null, token);
        return saved is null ? null : $"p/{saved.Name}";
    }

    private sealed class MemoryBucket : IObjectStore
    {
        public SortedList<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

        public string[] Faults { get; set; } = [];

        public string Address => "s3://b/";

        public List<StoredObject> List(string prefix, CancellationToken cancellation) =>
        [
            .. For("list").Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(static key => new StoredObject(key, DateTimeOffset.UnixEpoch.AddDays(1))),
        ];

        public void Upload(string key, Stream content, CancellationToken cancellation)
        {
            content.Position = 0;
            bool isDamaged = Faults.Contains("damage") || Faults.Contains(key);
            content.ReadExactly(For("upload")[key] = new byte[content.Length - (isDamaged ? 1 : 0)]);
        }

        public void Download(string key, Stream output, int headBytes, CancellationToken cancellation) => output.Write(For("read")[key]);

        public void Delete(string key, CancellationToken cancellation) => For("remove").Remove(key);

        private SortedList<string, byte[]> For(string operation) => Faults.Contains(operation) ? throw new IOException(operation) : Objects;
    }
}
