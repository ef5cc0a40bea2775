using Praetor.Core.Codec;

namespace Praetor.Core.State.Sessions;

/// <summary>What happens to a session's keys when it ends. Stored on disk: existing values never change.</summary>
public enum SessionBehavior : byte
{
    /// <summary>The keys are released.</summary>
    Release = 0,

    /// <summary>The keys are deleted.</summary>
    Delete = 1,
}

/// <summary>A check of a service that a session depends on.</summary>
[Record(GoType = "ServiceCheck"), Field(FieldStyle.Shown)]
public sealed record BoundServiceCheck([Field("ID")] string Id, string Namespace);

/// <summary>A session (http-core 7). Immutable. Renewing it writes nothing.</summary>
[Record(Version = 1, GoType = ""), Field(FieldStyle.OneWord)]
public sealed partial record SessionRecord
{
    /// <summary>Maximum effective lock-delay, in nanoseconds. A longer one is stored as given but shortened (http-core 7.1).</summary>
    public const long MaxLockDelayNs = 60_000_000_000;

    /// <summary>Maximum length of an id: that of a UUID.</summary>
    public const int MaxIdChars = 36;

    /// <summary>The feature level that each version of the stored form needs, from version 1 on.</summary>
    private static ReadOnlySpan<int> Levels => [0];

    /// <summary>UUID.</summary>
    [Field(1, "ID", FieldStyle.Shown)] public required string Id { get; init; }

    /// <summary>Name of the session; not unique.</summary>
    [Field(2, FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary>The node that the session depends on.</summary>
    [Field(3, FieldStyle.Shown)] public required string Node { get; init; }

    /// <summary>Lock-delay of its keys, in nanoseconds, as given.</summary>
    [Field(4, FieldStyle.Shown)] public long LockDelayNs { get; init; }

    /// <summary>What happens to its keys when it ends.</summary>
    [Field(5, FieldStyle.Shown)] public SessionBehavior Behavior { get; init; }

    /// <summary>TTL as text; empty without one.</summary>
    [Field(6, "TTL", FieldStyle.Shown)] public string Ttl { get; init; } = "";

    /// <summary>TTL in nanoseconds; 0 without one.</summary>
    [Field(7, "TTLNs")] public long TtlNs { get; init; }

    /// <summary>Node checks that it depends on.</summary>
    [Field(8, FieldStyle.Shown)] public IReadOnlyList<string> NodeChecks { get; init; } = [];

    /// <summary>Service checks that it depends on.</summary>
    [Field(9, FieldStyle.Shown | FieldStyle.ShownAsNull)] public IReadOnlyList<BoundServiceCheck> ServiceChecks { get; init; } = [];

    /// <summary>Checks from the deprecated field.</summary>
    [Field(10)] public IReadOnlyList<string> Checks { get; init; } = [];

    /// <summary>Log index of creation.</summary>
    [Field(11, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>Log index of the last change, which is that of creation.</summary>
    [Field(12, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    /// <summary>Ids of all checks that it depends on.</summary>
    public IEnumerable<string> BoundChecks => NodeChecks.Concat(ServiceChecks.Select(static check => check.Id)).Concat(Checks);

    /// <summary>Writes the session for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial SessionRecord Read(ref FieldReader reader);

    /// <summary>Returns the feature level at which all servers can read what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Its version is not known.</exception>
    public static int LevelOf(ReadOnlySpan<byte> stored) => Levels[new FieldReader(stored).Version((byte)Levels.Length) - 1];

    private void ServiceChecksOfWrite(FieldWriter writer) =>
        writer.TextList([.. ServiceChecks.SelectMany(static check => new[] { check.Id, check.Namespace })]);

    private static BoundServiceCheck[] ServiceChecksOfRead(ref FieldReader reader) =>
        (reader.TextList() ?? []) is var flat && flat.Length % 2 == 0
            ? [.. Enumerable.Range(0, flat.Length / 2).Select(i => new BoundServiceCheck(flat[2 * i], flat[(2 * i) + 1]))]
            : throw new InvalidDataException("a service check without its other half");

    private static SessionBehavior BehaviorOfRead(ref FieldReader reader) =>
        (SessionBehavior)reader.Byte() is <= SessionBehavior.Delete and var known
            ? known
            : throw new InvalidDataException("a session behavior that is not known");
}

/// <summary>
/// The lock-delay of a key that a session has lost. No session can acquire it until the leader ends the delay (http-core 7.3).
/// </summary>
/// <param name="Index">Log index at which the delay began. It prevents that the end of an older delay ends this one.</param>
/// <param name="DelayNs">Duration in nanoseconds.</param>
public readonly record struct LockDelay(long Index, long DelayNs);
