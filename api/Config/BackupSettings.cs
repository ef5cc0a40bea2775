using Praetor.Api.Config.Schema;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.S3;
using Praetor.Core.Codec;
using Praetor.Runtime.Backups;
using static Praetor.Api.Config.Schema.ConfigKeys;

namespace Praetor.Api.Config;

/// <summary>The stanza <c>snapshot_agent</c>, with the keys of Consul Enterprise. Servers and <c>snapshot agent</c> read it.</summary>
public sealed class BackupSettings
{
    /// <summary>Name of the stanza.</summary>
    public const string Stanza = "snapshot_agent";

    /// <summary>The way out for other kinds of storage.</summary>
    public const string KnownStores = "backups go only to local_storage and aws_storage";

    /// <summary>The way out for an auth method.</summary>
    public const string LogInFirst = "run the command `login`, and give `snapshot agent` its token file";

    private readonly ConfigValue _keys;
    private readonly List<string> _faults = [];
    private readonly S3Settings _s3;
    private string? _dataDirectory;

    /// <summary>Reads the stanza. A bad value is noted in <see cref="Faults"/>, and its default applies.</summary>
    public BackupSettings(ConfigValue stanza)
    {
        var decoder = new ConfigDecoder();
        _keys = decoder.DecodeBlock(stanza, Schema(), Stanza);
        foreach (string key in decoder.UnknownKeys)
            _faults.Add($"{key} has no effect: there is no such key");
        if (decoder.TypeError(isOneLine: true) is { } error)
            _faults.Add(error);
        // Consul's sample file has all these blocks, with empty values.
        foreach (string key in (string[])["azure_blob_storage.container_name", "google_storage.bucket"])
            Refuse(key.Split('.')[0], Text(key).Length > 0, KnownStores);
        Refuse("backup_destinations", _keys.Find("backup_destinations") is { Members.Count: > 0 }, KnownStores);
        Refuse("login", Text("login.auth_method").Length > 0, LogInFirst);
        _s3 = ReadS3();
        if (HasBucket && _s3.Fault is { } fault)
            _faults.Add($"{Stanza}.aws_storage cannot be used: {fault}");
        Interval = Duration("snapshot.interval", TimeSpan.FromHours(1));
        DeregisterAfter = Duration("snapshot.deregister_after", TimeSpan.FromHours(72));
        Retain = Count("snapshot.retain", 30);
        MaxFailures = Count("snapshot.max_failures", 3);
    }

    /// <summary>Keys and values that cannot be used.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>Zero means once.</summary>
    public TimeSpan Interval { get; }

    /// <summary>Zero means never.</summary>
    public TimeSpan DeregisterAfter { get; }

    /// <summary>0 keeps all archives.</summary>
    public int Retain { get; }

    /// <summary>Failures in a row after which the command gives up its lock.</summary>
    public int MaxFailures { get; }

    /// <summary>The service of the command.</summary>
    public string Service => Text("snapshot.service", SnapshotAgentCheck.DefaultService);

    /// <summary>This agent takes backups while it leads.</summary>
    public bool IsOfServer { get; private set; }

    private bool HasBucket => _s3.Bucket.Length > 0;

    private bool HasDirectory => Text("local_storage.path").Length > 0;

    /// <summary>
    /// Reads the stanza of an agent; null if there is none. Faults are warnings, because Consul's agent ignores the stanza, and may share
    /// its files with a snapshot agent.
    /// </summary>
    public static BackupSettings? OfAgent(ConfigReader keys)
    {
        if (keys.Root.FindPath(Stanza) is not { } stanza)
            return null;
        var settings = new BackupSettings(stanza);
        string? idle = !keys.Flag("server") ? "only servers and the command `snapshot agent` take backups"
            : !settings.HasDirectory && !settings.HasBucket ? "a server needs local_storage.path or aws_storage.s3_bucket"
            : settings.Interval == TimeSpan.Zero ? "only the command `snapshot agent` takes a single backup for the interval 0" : null;
        if (idle is not null)
        {
            // Alone, that key tells a server where to find the command's check.
            if (!keys.Flag("server") || stanza.Members is not [{ Value.Members: [{ Key: "service" }] }])
                keys.Warnings.NoEffect(Stanza, $"{Stanza} has no effect: {idle}");
            return settings;
        }

        settings.IsOfServer = true;
        foreach (string warning in settings.Faults.Concat(settings.Needless()))
            keys.Warnings.Ignore(warning);
        foreach (string key in ("http_addr token datacenter ca_file ca_path cert_file key_file tls_server_name log"
            + " snapshot.deregister_after snapshot.lock_key snapshot.max_failures").Split(' '))
        {
            if (settings._keys.FindPath(key)?.ToString() is { Length: > 0 })
                keys.Warnings.NoEffect($"{Stanza}.{key}", $"{Stanza}.{key} has no effect: only the command `snapshot agent` reads it");
        }

        string data = keys.Text("data_dir");
        settings._dataDirectory = data.Length == 0 ? null : FullPath("", data);
        return settings;
    }

    /// <summary>The text at a path inside the stanza; <paramref name="unset"/> if it is empty.</summary>
    public string Text(string path, string unset = "") => _keys.FindPath(path)?.AsString is { Length: > 0 } text ? text : unset;

    /// <summary>True if the key at a path inside the stanza is true.</summary>
    public bool Flag(string path) => _keys.FindPath(path)?.AsBool == true;

    /// <summary>What a server does while it leads: a plan for its directory and one for its bucket, where it has them.</summary>
    public BackupPlan[] PlansOfServer(TimeProvider time)
    {
        if (!IsOfServer)
            return [];
        BackupPlan plan = Plan("", new CloudClient(time));
        return HasBucket && HasDirectory ? [PlanIn("", Text("local_storage.path")), plan] : [plan];
    }

    /// <summary>
    /// The plan for the bucket, or else for the directory. A relative path begins at <paramref name="directory"/>, or at the working
    /// directory if that is empty.
    /// </summary>
    internal BackupPlan Plan(string directory, CloudClient cloud)
    {
        if (!HasBucket)
            return PlanIn(directory, Text("local_storage.path", "."));
        string scratch = Text("snapshot.local_scratch_path", _dataDirectory ?? Path.GetTempPath());
        return PlanIn(directory, scratch) with { Bucket = new S3Bucket(_s3, cloud), Key = _s3.Key };
    }

    /// <summary>A warning for each key that is set and not needed.</summary>
    public IEnumerable<string> Needless()
    {
        if (!HasBucket && Text("snapshot.local_scratch_path").Length > 0)
            yield return $"{Stanza}.snapshot.local_scratch_path has no effect: archives are written in local_storage.path itself";
        if (!HasBucket && _s3.Changed.Count > 0)
            yield return $"{Stanza}.aws_storage has no effect: it has no s3_bucket";
        if (HasBucket && HasDirectory && !IsOfServer)
            yield return $"{Stanza}.local_storage.path has no effect: with a bucket, `snapshot agent` saves only there";
        if (_s3.Has("iam_endpoint"))
            yield return $"{Stanza}.aws_storage.iam_endpoint has no effect: no request goes to IAM";
        if (_s3.Has("s3_static_snapshot_name") && _s3.Changed.Contains("s3_key_prefix"))
            yield return $"{Stanza}.aws_storage.s3_key_prefix has no effect: s3_static_snapshot_name is the whole key";
        if (Text("license_path").Length > 0)
            yield return $"{Stanza}.license_path has no effect: no license is needed";
    }

    private static string FullPath(string directory, string path) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Combine(directory, path.Replace('\0', ' '))));

    private static ConfigBlock Schema() => new(
        Strings("http_addr", "token", "datacenter", "ca_file", "ca_path", "cert_file", "key_file", "license_path", "tls_server_name"),
        Block("log", Strings("level", "syslog_facility"), Bools("enable_syslog")),
        Block("snapshot", Strings("interval", "service", "deregister_after", "lock_key", "local_scratch_path"),
            Ints("retain", "max_failures"), Bools("stale")),
        Block("local_storage", Strings("path")),
        Opaque("login", "aws_storage", "azure_blob_storage", "google_storage", "backup_destinations"));

    private BackupPlan PlanIn(string directory, string path) =>
        new(FullPath(directory, path), Interval, Retain, Flag("snapshot.stale")) { DataDirectory = _dataDirectory };

    /// <summary>Not by the decoder, whose errors quote values. A list or block becomes a text that no key accepts.</summary>
    private S3Settings ReadS3()
    {
        Dictionary<string, string> values = [];
        foreach ((string key, ConfigValue value) in _keys.Find("aws_storage")?.Members ?? [])
        {
            if (value.Kind != ConfigKind.Null)
                values[key] = value.Kind is ConfigKind.List or ConfigKind.Object ? "\t" : value.ToString();
        }

        return new S3Settings(values);
    }

    private void Refuse(string key, bool isSet, string wayOut)
    {
        if (isSet)
            _faults.Add($"{Stanza}.{key} is not supported: {wayOut}");
    }

    private TimeSpan Duration(string path, TimeSpan unset)
    {
        if (Text(path) is not { Length: > 0 } text)
            return unset;
        if (GoDuration.TryParse(text, out long nanoseconds, out _) && nanoseconds is 0 or >= 1_000_000_000)
            return GoDuration.ToTimeSpan(nanoseconds);
        _faults.Add($"{Stanza}.{path} must be 0 or a duration of at least 1s, such as \"1h\", and not {GoQuote.Quote(text)}");
        return unset;
    }

    private int Count(string path, int unset)
    {
        double count = _keys.FindPath(path)?.AsNumber ?? unset;
        if (count >= 0)
            return (int)Math.Min(count, int.MaxValue);
        _faults.Add($"{Stanza}.{path} must not be negative");
        return unset;
    }
}
