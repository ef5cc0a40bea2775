using Praetor.Core.Codec;

namespace Praetor.Core.Doctor;

/// <summary>The kinds of certificates, which have different remedies. Wire format.</summary>
public enum CertificateUse : byte
{
    /// <summary>An agent's certificate from a file.</summary>
    File = 0,

    /// <summary>An agent's certificate that the servers issue and renew.</summary>
    Renewed = 1,

    /// <summary>The CA of the agents.</summary>
    Authority = 2,

    /// <summary>The active root of the mesh.</summary>
    MeshRoot = 3,
}

/// <summary>The lifetime of a certificate.</summary>
/// <param name="Use">Its kind.</param>
/// <param name="Interface">The block of <c>tls</c> that uses it; empty for the mesh.</param>
/// <param name="Begin">Begin of its validity.</param>
/// <param name="End">End of its validity.</param>
public sealed record CertificateFacts(CertificateUse Use, string Interface, DateTimeOffset Begin, DateTimeOffset End);

/// <summary>What an agent knows of itself at one moment. Zero stands for what it lacks or cannot measure. Immutable.</summary>
public sealed record AgentFacts
{
    /// <summary>Its clock.</summary>
    public DateTimeOffset Now { get; init; }

    /// <summary>It runs with -dev.</summary>
    public bool IsDev { get; init; }

    /// <summary>It has a gossip key, and neither sends nor accepts plain packets.</summary>
    public bool EncryptsGossip { get; init; }

    /// <summary>It calls servers with TLS, and verifies their name. A server also demands certificates.</summary>
    public bool VerifiesRpc { get; init; }

    /// <summary>ACLs are on, and allow what no rule denies.</summary>
    public bool AllowsByDefault { get; init; }

    /// <summary>Size of the disk of its data directory.</summary>
    public long DiskBytes { get; init; }

    /// <summary>What it may still write there.</summary>
    public long FreeBytes { get; init; }

    /// <summary>Median time of the recent syncs of its log.</summary>
    public long SyncMs { get; init; }

    /// <summary>Its heap without garbage.</summary>
    public long HeapBytes { get; init; }

    /// <summary>The heap at which it refuses writes, or ends.</summary>
    public long HeapLimitBytes { get; init; }

    /// <summary>With fewer days left, a certificate is a warning.</summary>
    public int WarningDays { get; init; }

    /// <summary>With fewer it is critical.</summary>
    public int CriticalDays { get; init; }

    /// <summary>The certificates that it depends on.</summary>
    public IReadOnlyList<CertificateFacts> Certificates { get; init; } = [];

    /// <summary>Number of tokens in its state that end soon.</summary>
    public int EndingTokens { get; init; }

    /// <summary>The first of them; none for a caller without acl:read.</summary>
    public IReadOnlyList<string> TokenNames { get; init; } = [];

    /// <summary>It makes backups while it leads.</summary>
    public bool MakesBackups { get; init; }

    /// <summary>It knows of a <c>snapshot agent</c> that makes them.</summary>
    public bool HasBackupAgent { get; init; }

    /// <summary>Interval of the backups.</summary>
    public long BackupIntervalMs { get; init; }

    /// <summary>Time since the last good backup that it knows of, or else since its start.</summary>
    public long BackupAgeMs { get; init; }

    /// <summary>Why its last backup failed; empty after a good one.</summary>
    public string BackupError { get; init; } = "";

    /// <summary>Set if the servers have started empty beside the backups of an earlier cluster. It names the one to restore.</summary>
    public string Unrestored { get; init; } = "";

    /// <summary>A sentence for each setting that has no effect.</summary>
    public IReadOnlyList<string> IdleSettings { get; init; } = [];

    /// <summary>Keys that were changed by a reload, and that only a restart applies.</summary>
    public IReadOnlyList<string> PendingKeys { get; init; } = [];

    /// <summary>A sentence for each kind of harmless settings without effect. It travels at the end of a server's report.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The faults that it sees. They travel after the notes.</summary>
    public IReadOnlyList<Symptom> Symptoms { get; init; } = [];

    /// <summary>The longest pause of its collector in the last hour. It travels at the end of a server's report.</summary>
    public long PauseMs { get; init; }

    /// <summary>The silence of a leader after which this server calls an election. It travels after the pause.</summary>
    public long ElectionTimeoutMs { get; init; }

    internal void Write(FieldWriter writer)
    {
        writer.Int(Now.UtcTicks);
        writer.Bool(IsDev);
        writer.Bool(EncryptsGossip);
        writer.Bool(VerifiesRpc);
        writer.Bool(AllowsByDefault);
        writer.Int(DiskBytes);
        writer.Int(FreeBytes);
        writer.Int(SyncMs);
        writer.Int(HeapBytes);
        writer.Int(HeapLimitBytes);
        writer.Int(WarningDays);
        writer.Int(CriticalDays);
        writer.List(Certificates, static (to, certificate) =>
        {
            to.Byte((byte)certificate.Use);
            to.Text(certificate.Interface);
            to.Int(certificate.Begin.UtcTicks);
            to.Int(certificate.End.UtcTicks);
        });
        writer.Int(EndingTokens);
        writer.TextList(TokenNames);
        writer.Bool(MakesBackups);
        writer.Bool(HasBackupAgent);
        writer.Int(BackupIntervalMs);
        writer.Int(BackupAgeMs);
        writer.Text(BackupError);
        writer.Text(Unrestored);
        writer.TextList(IdleSettings);
        writer.TextList(PendingKeys);
    }

    internal static AgentFacts Read(ref FieldReader reader) => new()
    {
        Now = TimeOf(reader.Int()),
        IsDev = reader.Bool(),
        EncryptsGossip = reader.Bool(),
        VerifiesRpc = reader.Bool(),
        AllowsByDefault = reader.Bool(),
        DiskBytes = reader.Int(),
        FreeBytes = reader.Int(),
        SyncMs = reader.Int(),
        HeapBytes = reader.Int(),
        HeapLimitBytes = reader.Int(),
        WarningDays = reader.Int32(),
        CriticalDays = reader.Int32(),
        Certificates = reader.List(4, ReadCertificate) ?? [],
        EndingTokens = reader.Int32(),
        TokenNames = reader.TextList() ?? [],
        MakesBackups = reader.Bool(),
        HasBackupAgent = reader.Bool(),
        BackupIntervalMs = reader.Int(),
        BackupAgeMs = reader.Int(),
        BackupError = reader.Text(),
        Unrestored = reader.Text(),
        IdleSettings = reader.TextList() ?? [],
        PendingKeys = reader.TextList() ?? [],
    };

    private static CertificateFacts ReadCertificate(ref FieldReader reader) =>
        new((CertificateUse)reader.Byte(), reader.Text(), TimeOf(reader.Int()), TimeOf(reader.Int()));

    private static DateTimeOffset TimeOf(long ticks) => ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
        ? new DateTimeOffset(ticks, TimeSpan.Zero)
        : throw new InvalidDataException($"{ticks} is no time");
}
