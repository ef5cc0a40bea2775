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
/// <param name="Id">The ID of a check on the session's node.</param>
/// <param name="Namespace">A field of Consul Enterprise. A value is stored and shown, but has no effect.</param>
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

    /// <summary>The UUID of the session, with which it is renewed or destroyed and acquires locks. The servers choose it.</summary>
    [Field(1, "ID", FieldStyle.Shown)] public required string Id { get; init; }

    /// <summary>A name for people to read. It need not be unique.</summary>
    [Field(2, FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary>
    /// The node that the session belongs to, which must be in the catalog. The session ends when that node is deregistered.
    /// </summary>
    /// <value>the agent's node</value>
    [Field(3, FieldStyle.Shown)] public required string Node { get; init; }

    /// <summary>
    /// How long no session can acquire the keys that this session held when it ended, so that their former holder has time to notice the
    /// loss. <c>0s</c> turns the delay off, and at most <c>60s</c> take effect. In a request, a number below 1000 means seconds.
    /// </summary>
    /// <value>15s</value>
    /// <remarks>In nanoseconds, as given.</remarks>
    [Field(4, FieldStyle.Shown)] public long LockDelayNs { get; init; }

    /// <summary>
    /// What happens to the keys that the session holds when it ends: <c>release</c> unlocks them, and <c>delete</c> deletes them.
    /// </summary>
    /// <value>release</value>
    [Field(5, FieldStyle.Shown)] public SessionBehavior Behavior { get; init; }

    /// <summary>
    /// Makes the session end unless it is renewed within this time; the servers may wait up to twice as long. It must be between
    /// <c>session_ttl_min</c>, by default <c>10s</c>, and <c>24h</c>. Without it, the session needs no renewal.
    /// </summary>
    /// <remarks>As text; empty without one.</remarks>
    [Field(6, "TTL", FieldStyle.Shown)] public string Ttl { get; init; } = "";

    /// <summary>TTL in nanoseconds; 0 without one.</summary>
    [Field(7, "TTLNs")] public long TtlNs { get; init; }

    /// <summary>
    /// The IDs of checks on the node that end the session when they become critical or are removed. Each must exist and not be critical
    /// when the session is created. The default ends the session when the node's agent fails; an empty list turns that off.
    /// </summary>
    /// <value>["serfHealth"]</value>
    [Field(8, FieldStyle.Shown)] public IReadOnlyList<string> NodeChecks { get; init; } = [];

    /// <summary>Checks of services on the node that end the session in the same way as <c>NodeChecks</c>.</summary>
    [Field(9, FieldStyle.Shown | FieldStyle.ShownAsNull)] public IReadOnlyList<BoundServiceCheck> ServiceChecks { get; init; } = [];

    /// <summary>
    /// Deprecated: use <c>NodeChecks</c> and <c>ServiceChecks</c>. These check IDs count in addition to <c>NodeChecks</c>. If either of the
    /// two lists is given as empty, both are emptied.
    /// </summary>
    [Field(10)] public IReadOnlyList<string> Checks { get; init; } = [];

    /// <summary>The index of the write that created the session. The servers set it.</summary>
    [Field(11, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>The same as <c>CreateIndex</c>, because a session never changes. The servers set it.</summary>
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
