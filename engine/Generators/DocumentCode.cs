using Microsoft.CodeAnalysis;

namespace Praetor.Generators;

/// <summary>Writes the property <c>Fields</c> of a document. It is lazy, because the parts of a class initialise in any order.</summary>
internal static class DocumentCode
{
    public static string Of(INamedTypeSymbol type, IEnumerable<string> ofEnterprise) => $"""
        public static ObjectFields<{type.Name}> Fields => field ??= new(
            new FieldTable([{string.Join(", ", ofEnterprise.Select(Field.Literal))}])
        {string.Join("\n", Field.Of(type).Select(field => Row($"(({type.Name})owner).{field.Property}", field)))});
        """;

    private static string Row(string property, Field field) => $"""
            .Add({field.Name}, {TypeOf(field.Type, field)}, static owner => {property}, static (owner, value) => {property} = value,
                (FieldStyle){field.Style}, {Field.Literal(field.Option("Alias"))}, {Field.Literal(field.Option("Default"))})
        """;

    private static string TypeOf(INamedTypeSymbol type, Field field) => (type.Name, type.TypeArguments.LastOrDefault()) switch
    {
        _ when field.Option("Type") is { } given => $"FieldTypes.{given}",
        ("String", _) => "FieldTypes.Text",
        ("Boolean", _) => "FieldTypes.Flag",
        ("Double", _) => "FieldTypes.Real",
        ("Int64", _) => field.IsDuration ? "FieldTypes.Duration" : "FieldTypes.Number",
        ("Nullable", _) => field.IsDuration ? "FieldTypes.OptionalDuration" : "FieldTypes.OptionalNumber",
        ("IReadOnlyList", INamedTypeSymbol item) => $"new ListType<{Field.NameOf(item)}>({TypeOf(item, field)})",
        ("IReadOnlyDictionary", INamedTypeSymbol item) => $"new MapType<{Field.NameOf(item)}>({TypeOf(item, field)})",
        _ => $"{Field.NameOf(type)}.Fields",
    };
}
