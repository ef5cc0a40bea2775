using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Memory;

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
public sealed record CertificateFacts(
    [Field(1)] CertificateUse Use, [Field(2)] string Interface, [Field(3)] DateTimeOffset Begin, [Field(4)] DateTimeOffset End);

/// <summary>What an agent knows of itself at one moment. Zero stands for what it lacks or cannot measure. Immutable.</summary>
public sealed partial record AgentFacts
{
    /// <summary>Its clock.</summary>
    [Field(1)] public DateTimeOffset Now { get; init; }

    /// <summary>It runs with -dev.</summary>
    [Field(2)] public bool IsDev { get; init; }

    /// <summary>It has a gossip key, and neither sends nor accepts plain packets.</summary>
    [Field(3)] public bool EncryptsGossip { get; init; }

    /// <summary>It calls servers with TLS, and verifies their name. A server also demands certificates.</summary>
    [Field(4)] public bool VerifiesRpc { get; init; }

    /// <summary>ACLs are on, and allow what no rule denies.</summary>
    [Field(5)] public bool AllowsByDefault { get; init; }

    /// <summary>Size of the disk of its data directory.</summary>
    [Field(6)] public long DiskBytes { get; init; }

    /// <summary>What it may still write there.</summary>
    [Field(7)] public long FreeBytes { get; init; }

    /// <summary>Median time of the recent syncs of its log.</summary>
    [Field(8)] public long SyncMs { get; init; }

    /// <summary>Its heap without garbage.</summary>
    [Field(9)] public long HeapBytes { get; init; }

    /// <summary>The heap at which it refuses writes, or ends.</summary>
    [Field(10)] public long HeapLimitBytes { get; init; }

    /// <summary>With fewer days left, a certificate is a warning.</summary>
    [Field(11)] public int WarningDays { get; init; }

    /// <summary>With fewer it is critical.</summary>
    [Field(12)] public int CriticalDays { get; init; }

    /// <summary>The certificates that it depends on.</summary>
    [Field(13)] public IReadOnlyList<CertificateFacts> Certificates { get; init; } = [];

    /// <summary>Number of tokens in its state that end soon.</summary>
    [Field(14)] public int EndingTokens { get; init; }

    /// <summary>The first of them; none for a caller without acl:read.</summary>
    [Field(15)] public IReadOnlyList<string> TokenNames { get; init; } = [];

    /// <summary>It makes backups while it leads.</summary>
    [Field(16)] public bool MakesBackups { get; init; }

    /// <summary>It knows of a <c>snapshot agent</c> that makes them.</summary>
    [Field(17)] public bool HasBackupAgent { get; init; }

    /// <summary>Interval of the backups.</summary>
    [Field(18)] public long BackupIntervalMs { get; init; }

    /// <summary>Time since the last good backup that it knows of, or else since its start.</summary>
    [Field(19)] public long BackupAgeMs { get; init; }

    /// <summary>Why its last backup failed; empty after a good one.</summary>
    [Field(20)] public string BackupError { get; init; } = "";

    /// <summary>Set if the servers have started empty beside the backups of an earlier cluster. It names the one to restore.</summary>
    [Field(21)] public string Unrestored { get; init; } = "";

    /// <summary>A sentence for each setting that has no effect.</summary>
    [Field(22)] public IReadOnlyList<string> IdleSettings { get; init; } = [];

    /// <summary>Keys that were changed by a reload, and that only a restart applies.</summary>
    [Field(23)] public IReadOnlyList<string> PendingKeys { get; init; } = [];

    /// <summary>A sentence for each kind of harmless settings without effect. It travels at the end of a server's report.</summary>
    [Field(FieldStyle.Unstored)] public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The faults that it sees. They travel after the notes.</summary>
    [Field(FieldStyle.Unstored)] public IReadOnlyList<Symptom> Symptoms { get; init; } = [];

    /// <summary>The longest pause of its collector in the last hour. It travels at the end of a server's report.</summary>
    [Field(FieldStyle.Unstored)] public long PauseMs { get; init; }

    /// <summary>The silence of a leader after which this server calls an election. It travels after the pause.</summary>
    [Field(FieldStyle.Unstored)] public long ElectionTimeoutMs { get; init; }

    /// <summary>How far the state of a server is behind, and why. It travels after the election timeout.</summary>
    [Field(FieldStyle.Unstored)] public Holdup Holdup { get; init; }

    /// <summary>The account of its ledger that has the most bytes. It travels after the standing of a server.</summary>
    [Field(FieldStyle.Unstored)] public AccountKind LargestAccount { get; init; }

    /// <summary>The bytes of that account.</summary>
    [Field(FieldStyle.Unstored)] public long LargestAccountBytes { get; init; }

    [Mapping]
    internal partial void Write(FieldWriter writer);

    [Mapping]
    internal static partial AgentFacts Read(ref FieldReader reader);
}
