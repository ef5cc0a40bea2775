using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>What a login gets (acl 5.6). Immutable.</summary>
[Record(Version = 1, GoType = "ACLBindingRule"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record BindingRule : IAclRecord<BindingRule>
{
    /// <summary>The UUID of the rule. The servers choose it when the rule is created.</summary>
    [Field(1, "ID")] public string Id { get; init; } = "";

    /// <summary>Free text for people, such as what the rule is for.</summary>
    [Field(2)] public string Description { get; init; } = "";

    /// <summary>The name of the auth method whose logins the rule applies to. It is required, and cannot be changed.</summary>
    [Field(3)] public string AuthMethod { get; init; } = "";

    /// <summary>
    /// A filter expression over the verified fields of a login, such as <c>serviceaccount.namespace == "shop"</c> or
    /// <c>"admins" in list.groups</c>. The rule applies only to the logins that match. Without it, the rule applies to all.
    /// </summary>
    [Field(4)] public string Selector { get; init; } = "";

    /// <summary>
    /// What the token of a login gets: a <c>service</c> or <c>node</c> identity, a link to a <c>role</c> or <c>policy</c>, or a
    /// <c>templated-policy</c>. It is required.
    /// </summary>
    [Field(5)] public string BindType { get; init; } = "";

    /// <summary>
    /// The name of the service, node, role, policy or template, which is required. Except for a template, it may contain variables of the
    /// login, such as <c>${serviceaccount.name}</c>, whose values are put into lower case. A role or policy that does not exist is skipped.
    /// </summary>
    [Field(6)] public string BindName { get; init; } = "";

    /// <summary>
    /// The variable <c>name</c> of the template, allowed only if <c>BindType</c> is <c>templated-policy</c>. Its value may contain
    /// variables of the login, such as <c>${serviceaccount.name}</c>.
    /// </summary>
    /// <remarks>It is BindVars.name in JSON; null if not set.</remarks>
    [Field(7, "BindVars")] public string? BindVariable { get; init; }

    /// <summary>The index of the write that created the rule. The servers set it.</summary>
    [Field(8, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>
    /// The index of the write that last changed the rule. The servers set it. Pass it as <c>cas</c> to write only if nothing has changed
    /// since.
    /// </summary>
    [Field(9, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    static WatchTable IAclRecord<BindingRule>.Table => WatchTable.BindingRules;

    byte[] IAclRecord<BindingRule>.IdKey => CatalogKey.Of(Id);

    byte[] IAclRecord<BindingRule>.NameKey => CatalogKey.Of(Id);

    BindingRule IAclRecord<BindingRule>.Stamped(long createIndex, long modifyIndex) => this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };

    /// <summary>Encodes the record for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial BindingRule Read(ref FieldReader reader);
}
