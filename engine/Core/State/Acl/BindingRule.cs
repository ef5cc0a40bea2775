using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Acl;

/// <summary>What a login gets (acl 5.6). Immutable.</summary>
[Record(Version = 1, GoType = "ACLBindingRule"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record BindingRule : IAclRecord<BindingRule>
{
    /// <summary>UUID.</summary>
    [Field(1, "ID")] public string Id { get; init; } = "";

    /// <summary>What it is for.</summary>
    [Field(2)] public string Description { get; init; } = "";

    /// <summary>Name of the auth method that it belongs to.</summary>
    [Field(3)] public string AuthMethod { get; init; } = "";

    /// <summary>Filter for the fields of a login; empty: it applies to all.</summary>
    [Field(4)] public string Selector { get; init; } = "";

    /// <summary><c>service</c>, <c>node</c>, <c>role</c>, <c>policy</c> or <c>templated-policy</c>.</summary>
    [Field(5)] public string BindType { get; init; } = "";

    /// <summary>Name of what is bound, with variables.</summary>
    [Field(6)] public string BindName { get; init; } = "";

    /// <summary>BindVars.name: value for the variable of a template, with variables itself; null if not set.</summary>
    [Field(7, "BindVars")] public string? BindVariable { get; init; }

    /// <summary>Log index of creation.</summary>
    [Field(8, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>Log index of the last change.</summary>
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
