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
public sealed record BoundServiceCheck(string Id, string Namespace);

/// <summary>A session (http-core 7). Immutable. Renewing it writes nothing.</summary>
public sealed record SessionRecord
{
    /// <summary>Maximum effective lock-delay, in nanoseconds. A longer one is stored as given but shortened (http-core 7.1).</summary>
    public const long MaxLockDelayNs = 60_000_000_000;

    /// <summary>Maximum length of an id: that of a UUID.</summary>
    public const int MaxIdChars = 36;

    private const byte Format = 1;

    /// <summary>UUID.</summary>
    public required string Id { get; init; }

    /// <summary>Name of the session; not unique.</summary>
    public string Name { get; init; } = "";

    /// <summary>The node that the session depends on.</summary>
    public required string Node { get; init; }

    /// <summary>Lock-delay of its keys, in nanoseconds, as given.</summary>
    public long LockDelayNs { get; init; }

    /// <summary>What happens to its keys when it ends.</summary>
    public SessionBehavior Behavior { get; init; }

    /// <summary>TTL as text; empty without one.</summary>
    public string Ttl { get; init; } = "";

    /// <summary>TTL in nanoseconds; 0 without one.</summary>
    public long TtlNs { get; init; }

    /// <summary>Node checks that it depends on.</summary>
    public IReadOnlyList<string> NodeChecks { get; init; } = [];

    /// <summary>Service checks that it depends on.</summary>
    public IReadOnlyList<BoundServiceCheck> ServiceChecks { get; init; } = [];

    /// <summary>Checks from the deprecated field.</summary>
    public IReadOnlyList<string> Checks { get; init; } = [];

    /// <summary>Log index of creation.</summary>
    public long CreateIndex { get; init; }

    /// <summary>Log index of the last change, which is that of creation.</summary>
    public long ModifyIndex { get; init; }

    /// <summary>Ids of all checks that it depends on.</summary>
    public IEnumerable<string> BoundChecks => NodeChecks.Concat(ServiceChecks.Select(static check => check.Id)).Concat(Checks);

    /// <summary>Writes the session for the log, snapshots and other nodes.</summary>
    public void Write(FieldWriter writer)
    {
        writer.Byte(Format);
        writer.Text(Id);
        writer.Text(Name);
        writer.Text(Node);
        writer.Int(LockDelayNs);
        writer.Byte((byte)Behavior);
        writer.Text(Ttl);
        writer.Int(TtlNs);
        writer.TextList(NodeChecks);
        writer.TextList([.. ServiceChecks.SelectMany(static check => new[] { check.Id, check.Namespace })]);
        writer.TextList(Checks);
        writer.Int(CreateIndex);
        writer.Int(ModifyIndex);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    public static SessionRecord Read(ref FieldReader reader)
    {
        reader.Version(Format);
        return new SessionRecord
        {
            Id = reader.Text(),
            Name = reader.Text(),
            Node = reader.Text(),
            LockDelayNs = reader.Int(),
            Behavior = reader.Byte() switch { 0 => SessionBehavior.Release, 1 => SessionBehavior.Delete, _ => throw new InvalidDataException("a session behavior that is not known") },
            Ttl = reader.Text(),
            TtlNs = reader.Int(),
            NodeChecks = reader.TextList() ?? [],
            ServiceChecks = Pairs(reader.TextList() ?? []),
            Checks = reader.TextList() ?? [],
            CreateIndex = reader.Index(),
            ModifyIndex = reader.Index(),
        };
    }

    private static BoundServiceCheck[] Pairs(string[] flat) => flat.Length % 2 == 0
        ? [.. Enumerable.Range(0, flat.Length / 2).Select(i => new BoundServiceCheck(flat[2 * i], flat[(2 * i) + 1]))]
        : throw new InvalidDataException("a service check without its other half");
}

/// <summary>
/// The lock-delay of a key that a session has lost. No session can acquire it until the leader ends the delay (http-core 7.3).
/// </summary>
/// <param name="Index">Log index at which the delay began. It prevents that the end of an older delay ends this one.</param>
/// <param name="DelayNs">Duration in nanoseconds.</param>
public readonly record struct LockDelay(long Index, long DelayNs);
