namespace Praetor.Generators;

/// <summary>Emits the stored form: the version, then the fields by position, and the indexes if <c>withIndexes</c> is true.</summary>
internal sealed class StoredCode(MappingClass owner, Mapping mapping)
{
    /// <summary>The fewest bytes that an item of a list or map takes. They bound what a damaged count can allocate.</summary>
    public static int MinItemBytes(FieldType type) => (type.Kind == Kind.Map ? 1 : 0) + Math.Max(1, type.Item!.Record?.Stored.Length ?? 1);

    public IEnumerable<string> Write() =>
    [
        mapping.Record.Version > 0 ? $"{mapping.Stream}.Byte({mapping.Record.Version});" : "",
        .. mapping.Members.Select(each => $"{each.Hook ?? Write(each.Field!, each.Field!.Type, mapping.Stream, mapping.ValueOf(each))};"),
    ];

    public IEnumerable<string> Read() =>
    [
        mapping.Record.Version > 0 ? $"{mapping.Stream}.Version({mapping.Record.Version});" : "",
        .. mapping.Members.Select(each => $"var {each.Variable} = {each.Hook ?? Read(each.Field!, each.Field!.Type, mapping.Stream)};"),
        mapping.Return(),
    ];

    private string Write(Field field, FieldType type, string to, string value) => type switch
    {
        (Kind.Text, _) => $"{to}.Text({value})",
        (Kind.Opaque, _) => $"{to}.OptionalText({value})",
        (Kind.Flag, _) => $"{to}.Bool({value})",
        (Kind.Int32 or Kind.Int64 or Kind.Duration, _) => $"{to}.Int({value})",
        (Kind.Index, _) => $"if (withIndexes) {to}.Int({value})",
        (Kind.List or Kind.Map, Kind.Text) => $"{to}.Text{type.Kind}({value})",
        (Kind.List or Kind.Map, Kind.Record or Kind.List) =>
            $"{to}.{type.Kind}({value}, static (inner, item) => {Write(field, type.Item!, "inner", "item")})",
        (Kind.Record, _) => (type.IsOptional ? $"{to}.Bool({value} is not null);\nif ({value} is not null) " : "")
            + $"{owner.MethodFor(mapping, type.Record!)}({to}, {value})",
        _ => owner.Unsupported(mapping, field),
    };

    private string Read(Field field, FieldType type, string from) => type switch
    {
        (Kind.Text, _) => $"{from}.Text()",
        (Kind.Opaque, _) => $"{from}.OptionalText()",
        (Kind.Flag, _) => $"{from}.Bool()",
        (Kind.Int32, _) => $"{from}.Int32()",
        (Kind.Int64 or Kind.Duration, _) => $"{from}.Int()",
        (Kind.Index, _) => $"withIndexes ? {from}.Index() : 0",
        (Kind.List or Kind.Map, Kind.Text) => $"{from}.Text{type.Kind}(){OrEmpty(type)}",
        (Kind.List or Kind.Map, Kind.Record or Kind.List) =>
            $"{from}.{type.Kind}({MinItemBytes(type)}, static (ref inner) => {Read(field, type.Item!, "inner")}){OrEmpty(type)}",
        (Kind.Record, _) => (type.IsOptional ? $"!{from}.Bool() ? null : " : "") + $"{owner.MethodFor(mapping, type.Record!)}(ref {from})",
        _ => owner.Unsupported(mapping, field),
    };

    private static string OrEmpty(FieldType type) => type.IsOptional ? "" : " ?? []";
}
