using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>A policy as clients write it and the state stores it (acl 5.3). <see cref="Compile"/> parses its rules. Immutable.</summary>
[Record(Version = 1, GoType = "ACLPolicy"), Field(FieldStyle.OneWord)]
public sealed partial record AclPolicyRecord : IAclRecord<AclPolicyRecord>
{
    /// <summary>The UUID of the policy. The servers choose it when the policy is created.</summary>
    [Field(1, "ID", FieldStyle.Shown)] public string Id { get; init; } = "";

    /// <summary>
    /// The name of the policy, which is required and must be unique, ignoring case. It has up to 128 letters, digits, <c>-</c> and
    /// <c>_</c>, and may contain one <c>/</c>, but cannot begin with <c>/</c> or <c>builtin/</c>.
    /// </summary>
    [Field(2, FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary>Free text for people, such as what the policy is for.</summary>
    [Field(3, FieldStyle.Shown)] public string Description { get; init; } = "";

    /// <summary>
    /// What the policy allows and denies, in HCL or JSON, such as <c>key_prefix "app/" { policy = "read" }</c>. The rules of a built-in
    /// policy cannot be changed.
    /// </summary>
    /// <remarks>The original text.</remarks>
    [Field(4, FieldStyle.Shown)] public string Rules { get; init; } = "";

    /// <summary>The datacenters in which the policy applies; without any, it applies in all.</summary>
    [Field(5, FieldStyle.ShownAsNull)] public IReadOnlyList<string> Datacenters { get; init; } = [];

    /// <summary>A hash of the content, which changes with it. The servers set it, and ignore it in a request.</summary>
    [Field(FieldStyle.Shown | FieldStyle.Status | FieldStyle.Unstored)] public string Hash { get; init; } = "";

    /// <summary>The index of the write that created the policy. The servers set it.</summary>
    [Field(6, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>
    /// The index of the write that last changed the policy. The servers set it. Pass it as <c>cas</c> to write only if nothing has changed
    /// since.
    /// </summary>
    [Field(7, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    /// <summary>Converts a built-in or generated policy.</summary>
    public static AclPolicyRecord Of(AclPolicy policy) =>
        new AclPolicyRecord { Id = policy.Id, Name = policy.Name, Description = policy.Description, Rules = policy.Rules.Text, Datacenters = policy.Datacenters }.Hashed();

    /// <summary>True if it applies in a datacenter (acl 3.2).</summary>
    public bool CountsIn(string datacenter) => Datacenters.Count == 0 || Datacenters.Contains(datacenter);

    /// <summary>Returns a copy with its current hash (acl 2).</summary>
    public AclPolicyRecord Hashed() => this with { Hash = AclHash.Of([Name, Description, Rules, .. Datacenters]) };

    /// <summary>Parses the rules. If they are invalid, the result denies everything.</summary>
    public AclPolicy Compile() => new(Id, Name, Description, AclRules.OfStored(Rules), Datacenters);

    /// <summary>Returns what policies allow in a datacenter.</summary>
    public static Authorizer RightsOf(IEnumerable<AclPolicyRecord> policies, string datacenter, bool allowsByDefault) =>
        new(policies.Where(policy => policy.CountsIn(datacenter)).Select(static policy => policy.Compile()), allowsByDefault);

    static WatchTable IAclRecord<AclPolicyRecord>.Table => WatchTable.AclPolicies;

    byte[] IAclRecord<AclPolicyRecord>.IdKey => CatalogKey.Of(Id);

    byte[] IAclRecord<AclPolicyRecord>.NameKey => CatalogKey.Of(Name);

    AclPolicyRecord IAclRecord<AclPolicyRecord>.Stamped(long createIndex, long modifyIndex) => this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };

    /// <summary>Encodes the record for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial AclPolicyRecord Read(ref FieldReader reader);
}
