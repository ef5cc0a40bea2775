namespace Praetor.Core.Codec;

/// <summary>
/// A class whose public properties with a setter are its fields, in their order, after those of a base class that is a document.
/// If it is partial, engine/Generators gives it a static <c>Fields</c>. A number whose name ends in <c>Ns</c> is a duration.
/// </summary>
internal interface IDocument;

/// <summary>Describes a field that is not plain, or not named as its property. On a class, it is for all fields declared there.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Parameter | AttributeTargets.Class)]
public sealed class FieldAttribute(string? name = null, FieldStyle style = default) : Attribute
{
    public FieldAttribute(FieldStyle style)
        : this(null, style)
    {
    }

    public FieldAttribute(int position, string? name = null, FieldStyle style = default)
        : this(name, style) => Position = position;

    public FieldAttribute(int position, FieldStyle style)
        : this(position, null, style)
    {
    }

    /// <summary>The number of the field in the stored form, from 1. It never changes: a new field takes the next one.</summary>
    public int Position { get; }

    /// <summary>The name in JSON. In a mapping, <c>Expose.Checks</c> is the member <c>Checks</c> of an object <c>Expose</c>.</summary>
    public string? Name => name;

    public FieldStyle Style => style;

    /// <summary>The first version of the stored form that has it. A record that leaves it empty is stored in an older version.</summary>
    public byte Since { get; set; }

    /// <summary>A member of <c>FieldTypes</c>, if the type of the property does not tell it.</summary>
    public string? Type { get; set; }

    /// <summary>Another name, which is accepted wherever the one with underscores is.</summary>
    public string? Alias { get; set; }

    /// <summary>What is in force without the field. This is help for editors (ui 4.10), and changes no entry.</summary>
    public string? Default { get; set; }
}

/// <summary>Names fields of Consul Enterprise that clients send empty. They are never stored, and refused with content.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class EnterpriseFieldsAttribute(params string[] names) : Attribute
{
    public string[] Names => names;
}

/// <summary>Has <c>WriteMembers</c> and <c>ReadX</c> generated into a class for each record X. Only names and styles count.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class JsonRecordsAttribute(params Type[] records) : Attribute
{
    public Type[] Records => records;
}
