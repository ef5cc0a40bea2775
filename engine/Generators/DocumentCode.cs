using static Praetor.Generators.Source;

namespace Praetor.Generators;

/// <summary>Emits the property <c>Fields</c> of a document. It is lazy, because the parts of a class initialise in any order.</summary>
internal static class DocumentCode
{
    public static string Of(Record record, IEnumerable<string> ofEnterprise, Problems problems)
    {
        problems.CheckNames(record);
        return $"""
            public static ObjectFields<{record.Name}> Fields => field ??= new(
                new FieldTable([{string.Join(", ", ofEnterprise.Select(Literal))}])
            {string.Join("\n", record.Fields.Select(field => Row($"(({record.Name})owner).{field.Property}", field,
                TypeOf(field.Type, field) ?? problems.Unsupported(record, field, "Document"))))});
            """;
    }

    private static string Row(string property, Field field, string type) => $"""
            .Add({Literal(field.Name)}, {type}, static owner => {property}, static (owner, value) => {property} = value,
                (FieldStyle){(int)field.Style}, {Literal(field.Alias)}, {Literal(field.Default)})
        """;

    private static string? TypeOf(FieldType type, Field field) => type.Kind switch
    {
        _ when field.DocumentType is { } given => $"FieldTypes.{given}",
        Kind.Text or Kind.Flag or Kind.Real or Kind.Duration or Kind.OptionalNumber or Kind.OptionalDuration => $"FieldTypes.{type.Kind}",
        Kind.Int64 => "FieldTypes.Number",
        Kind.List or Kind.Map when TypeOf(type.Item!, field) is { } item => $"new {type.Kind}Type<{type.Item!.Name}>({item})",
        Kind.Record => $"{type.Name}.Fields",
        _ => null,
    };
}
