using Microsoft.CodeAnalysis;

namespace Praetor.Generators;

/// <summary>Writes <c>WriteMembers</c> and <c>ReadX</c> for an immutable record X, as methods of another class.</summary>
internal sealed class RecordCode(INamedTypeSymbol owner)
{
    public string Of(INamedTypeSymbol record)
    {
        Field[] fields = Field.Of(record);
        ILookup<bool, Field> isPositional = fields.ToLookup(static field => field.Parameter is not null);
        return $$"""
            private static void WriteMembers(GoJsonWriter json, {{Field.NameOf(record)}} value)
            {
                {{string.Join("\n    ", fields.Select(field => $"{Write(field, $"{field.Name}u8, value.{field.Property}")};"))}}
            }
            internal static {{Field.NameOf(record)}} Read{{record.Name}}(DocumentPart part) =>
                new({{string.Join(", ", isPositional[true].Select(field => $"{field.Property}: {Read(field)}"))}})
                { {{string.Join(", ", isPositional[false].Select(field => $"{field.Property} = {Read(field)}"))}} };

            """;
    }

    /// <summary>A list that may be null is written also when it is empty, so that the reader can tell the two apart.</summary>
    private string Write(Field field, string member)
    {
        string showsEmpty = field.Has("Shown") || IsOptional(field) ? ", isShownEmpty: true" : "";
        return (field.Type.Name, field.Type.TypeArguments.FirstOrDefault()) switch
        {
            (_, { Name: "String" }) => $"json.Texts({member}{showsEmpty})",
            (_, { } item) => $"json.Items({member}, {TableOf(item) ?? "WriteMembers"}{showsEmpty})",
            _ when field.IsDuration => $"json.Duration({member})",
            _ when field.Has("Shown") => $"json.Member({member})",
            ("String", _) => $"json.MemberIfNotEmpty({member})",
            ("Boolean", _) => $"json.MemberIfTrue({member})",
            ("Int32" or "Int64", _) => $"json.MemberIfNotZero({member})",
            _ => $"json.Part({member}, {TableOf(field.Type) ?? "WriteMembers"})",
        };
    }

    private string Read(Field field) => (field.Type.Name, field.Type.TypeArguments.FirstOrDefault()) switch
    {
        (_, { } item) => (IsOptional(field) ? $"!part.Has({field.Name}) ? null : " : "")
            + (item.Name == "String" ? $"part.Texts({field.Name})" : $"part.Items({field.Name}, {ReaderOf(item)})"),
        _ when field.IsDuration => $"part.Duration({field.Name})",
        ("String", _) => $"part.Text({field.Name})",
        ("Boolean", _) => $"part.Flag({field.Name})",
        ("Int32" or "Int64", _) => $"({field.Type})part.Number({field.Name})",
        _ => $"part.One({field.Name}, {ReaderOf(field.Type)})",
    };

    private static bool IsOptional(Field field) => field.Type.NullableAnnotation == NullableAnnotation.Annotated;

    private string ReaderOf(ITypeSymbol type) => TableOf(type) ?? $"Read{type.Name}";

    /// <summary>The fields of a document; null for other types, and for one that the owner reads and writes by hand.</summary>
    private string? TableOf(ITypeSymbol type) =>
        Field.IsDocument(type) && owner.GetMembers($"Read{type.Name}").IsEmpty ? $"{Field.NameOf(type)}.Fields" : null;
}
