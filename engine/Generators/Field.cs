using Microsoft.CodeAnalysis;
using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>The types that a field may have. Each emitter supports some of them.</summary>
internal enum Kind
{
    Unsupported,
    Text,
    Opaque,
    Flag,
    Byte,
    Bytes,
    Int32,
    Int64,
    UInt32,
    UInt64,
    Index,
    Duration,
    OptionalNumber,
    OptionalDuration,
    Real,
    Span,
    Time,
    Record,
    List,
    Map,
}

/// <summary>The type of a field, or of the items of its list or map.</summary>
internal sealed class FieldType(Kind kind, string name, bool isOptional)
{
    public Kind Kind => kind;

    /// <summary>The full name in C#, without a question mark.</summary>
    public string Name => name;

    public bool IsOptional => isOptional;

    /// <summary>Set for a list or map.</summary>
    public FieldType? Item { get; set; }

    /// <summary>Set for a record.</summary>
    public Record? Record { get; set; }

    /// <summary>The expression for a value that sets nothing.</summary>
    public string Zero => isOptional ? "default" : kind switch { Kind.Text => "\"\"", Kind.List => "[]", _ => "default" };

    public void Deconstruct(out Kind outer, out Kind? inner) => (outer, inner) = (kind, Item?.Kind);
}

/// <summary>A property, with what its <c>FieldAttribute</c> and that of its class say.</summary>
internal sealed class Field(string property, string name, FieldType type, FieldStyle style, Location? location)
{
    public string Property => property;

    /// <summary>The name in JSON. With a dot, it is a member of an object that has no record of its own: a group.</summary>
    public string Name => name;

    public FieldType Type => type;

    public FieldStyle Style => style;

    public Location? Location => location;

    /// <summary>Its number in the stored form, from 1; 0 if it has none.</summary>
    public int Position { get; set; }

    /// <summary>The first version of the stored form that has it; 0 if all have it.</summary>
    public int Since { get; set; }

    /// <summary>True if the constructor takes it.</summary>
    public bool IsPositional { get; set; }

    public bool IsRequired { get; set; }

    public string? Alias { get; set; }

    public string? Default { get; set; }

    /// <summary>The member of <c>FieldTypes</c> that a document names for it.</summary>
    public string? DocumentType { get; set; }

    public bool Has(FieldStyle wanted) => (style & wanted) == wanted;
}
