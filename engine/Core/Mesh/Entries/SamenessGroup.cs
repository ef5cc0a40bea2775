using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// In Consul Enterprise, names a group of partitions and peers whose services of the same name are interchangeable. Praetor refuses to
/// write this kind, and its list is always empty. To fail over to a peer, use <c>Failover</c> in a <c>service-resolver</c> (mesh 4.13).
/// </summary>
public sealed partial class SamenessGroup() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<SamenessGroup> Description = new("sameness-group", EntryRights.PublicMesh, Fields);

    /// <summary>In Consul Enterprise, makes services fail over to the group's members. Here the whole entry is refused.</summary>
    public bool DefaultForFailover { get; private set; }

    /// <summary>In Consul Enterprise, makes the local partition the first member. Here the whole entry is refused.</summary>
    public bool IncludeLocal { get; private set; }

    /// <summary>In Consul Enterprise, the partitions and peers of the group. Here the whole entry is refused.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<SamenessGroupMember>? Members { get; private set; }

    internal override void Validate(EntryProblems problems) =>
        problems.AddIfEnterprise(isUsed: true, "", "sameness-groups are an enterprise-only feature");
}

/// <summary>A member of a sameness group.</summary>
public sealed partial class SamenessGroupMember : IDocument
{
    /// <summary>In Consul Enterprise, a partition that belongs to the group. Here the whole entry is refused.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>In Consul Enterprise, a peer that belongs to the group. Here the whole entry is refused.</summary>
    public string Peer { get; private set; } = "";
}
