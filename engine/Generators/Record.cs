using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>A class whose properties are fields.</summary>
internal sealed class Record(string name, string fullName, bool isDocument)
{
    public string Name => name;

    public string FullName => fullName;

    public bool IsDocument => isDocument;

    /// <summary>In the order in which answers have them.</summary>
    public List<Field> Fields { get; } = [];

    /// <summary>The newest version of its stored form; 0 for a record that is stored only inside another.</summary>
    public int Version { get; set; }

    public string GoType { get; set; } = "";

    public string? GoList { get; set; }

    public string GoGroup { get; set; } = "";

    /// <summary>The fields that have a position, in its order.</summary>
    public Field[] Numbered => [.. Fields.Where(static each => each.Position > 0).OrderBy(static each => each.Position)];

    /// <summary>The fields of the stored form. The indexes stay at its end, so a later field need not take their positions.</summary>
    public Field[] Stored => [.. Numbered.OrderBy(static each => each.Type.Kind == Kind.Index)];

    /// <summary>True if it is <c>{}</c> when it sets nothing, which then counts as absent.</summary>
    public bool IsBlock => !Fields.Exists(static each => each.Has(FieldStyle.Shown) || each.Name.Contains('.'));

    /// <summary>The expression that creates one. A field for which the function returns null keeps its default.</summary>
    public string Create(Func<Field, string?> valueOf)
    {
        ILookup<bool, string> parts = Fields
            .Select(field => (field, Value: valueOf(field) ?? (field.IsPositional || field.IsRequired ? field.Type.Zero : null)))
            .Where(static each => each.Value is not null)
            .ToLookup(static each => each.field.IsPositional,
                static each => $"{each.field.Property}{(each.field.IsPositional ? ":" : " =")} {each.Value}");
        return $"new {fullName}({string.Join(", ", parts[true])}) {{ {string.Join(", ", parts[false])} }}";
    }
}
