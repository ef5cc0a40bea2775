namespace Praetor.Core.Codec;

/// <summary>
/// Has engine/Generators write a partial method, which takes a record to or from the form that its signature tells. The options
/// list fields by their names in JSON, with blanks between them. A method <c>PropertyOfMethod</c> maps that property by hand.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class MappingAttribute : Attribute
{
    /// <summary>Fields that this form does not have.</summary>
    public string? Except { get; set; }

    /// <summary>Another order than that of the properties. The fields that it does not name stand at its <c>*</c>, or at the end.</summary>
    public string? Order { get; set; }

    /// <summary>The fields that are written also when empty, in place of those with <see cref="FieldStyle.Shown"/>.</summary>
    public string? Shown { get; set; }

    /// <summary>The spellings that a reader takes in place of the usual ones, as <c>Field=one|other</c>.</summary>
    public string? Names { get; set; }

    /// <summary>In place of <see cref="RecordAttribute.GoType"/>.</summary>
    public string? GoType { get; set; }
}

/// <summary>What mappings must know of a record beside its fields.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class RecordAttribute : Attribute
{
    /// <summary>The newest version of its stored form, which is the first byte. A record inside another has none.</summary>
    public byte Version { get; set; }

    /// <summary>How the refusal of a body names it after <c>structs.</c>, if not as the class. Empty for <c>struct</c>.</summary>
    public string? GoType { get; set; }

    /// <summary>The same for a list of them, if Go has a type for that.</summary>
    public string? GoList { get; set; }

    /// <summary>The same for its groups, with <c>*</c> for the name of the group, if not <c>*Config</c>.</summary>
    public string? GoGroup { get; set; }
}

/// <summary>Gives a partial ref struct a property for each stored field of a record, which reads it from the stored bytes.</summary>
[AttributeUsage(AttributeTargets.Struct)]
internal sealed class RowOfAttribute(Type record) : Attribute
{
    public Type Record => record;
}
