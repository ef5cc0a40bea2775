using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>A group of clusters with the same services. It can be read from a document, but only Consul Enterprise stores it (mesh 4.13).</summary>
public sealed partial class SamenessGroup() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<SamenessGroup> Description = new("sameness-group", EntryRights.PublicMesh, Fields);

    /// <summary>Only for compatibility.</summary>
    public bool DefaultForFailover { get; private set; }

    /// <summary>Only for compatibility.</summary>
    public bool IncludeLocal { get; private set; }

    /// <summary>Only for compatibility.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<SamenessGroupMember>? Members { get; private set; }

    internal override void Validate(EntryProblems problems) =>
        problems.AddIfEnterprise(isUsed: true, "", "sameness-groups are an enterprise-only feature");
}

/// <summary>A member of a sameness group.</summary>
public sealed partial class SamenessGroupMember : IDocument
{
    /// <summary>Only for compatibility.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>Only for compatibility.</summary>
    public string Peer { get; private set; } = "";
}
