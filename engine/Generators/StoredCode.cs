using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Emits the stored form: the version, then the fields by position. The indexes may depend on <c>withIndexes</c>.</summary>
internal sealed class StoredCode(MappingClass owner, Mapping mapping)
{
    private readonly bool _asksForIndexes = mapping.Extras.Contains("withIndexes");

    /// <summary>The members that older versions lack, from the oldest to the newest.</summary>
    private readonly Member[] _later =
        [.. mapping.Members.Where(static each => each.Field!.Since > 1).OrderBy(static each => each.Field!.Since)];

    /// <summary>The fewest bytes that an item of a list or map takes. They bound what a damaged count can allocate.</summary>
    public static int MinItemBytes(FieldType type) => (type.Kind == Kind.Map ? 1 : 0) + Math.Max(1, type.Item!.Record?.Stored.Length ?? 1);

    public IEnumerable<string> Write() =>
        mapping.IsMessage ? [$"return FieldWriter.ToBytes({mapping.Stream} =>\n{Source.Block(WriteFields())});"] : WriteFields();

    public IEnumerable<string> Read()
    {
        string from = mapping.IsMessage ? "reader" : mapping.Stream;
        return
        [
            mapping.IsMessage ? $"var {from} = new FieldReader({mapping.Stream});" : "",
            mapping.Record.Version > 0 ? $"{(_later.Length > 0 ? "byte version = " : "")}{from}.Version({mapping.Record.Version});" : "",
            .. mapping.Members.Select(each =>
                $"var {each.Variable} = {IfStored(each.Field!, from)}{each.Hook ?? Read(each.Field!, each.Field!.Type, from)};"),
            mapping.Return(),
        ];
    }

    private static string IfStored(Field field, string from) =>
        field.Since > 1 ? $"version < {field.Since} ? {field.Type.Zero} : "
        : field.Has(FieldStyle.Appended) ? $"{from}.AtEnd ? {field.Type.Zero} : " : "";

    /// <summary>A record has the oldest version that holds all that it sets, so that a new field changes no other record.</summary>
    private IEnumerable<string> WriteFields() =>
    [
        _later.Length > 0 ? $"byte version = {_later[0].Field!.Since - 1};" : "",
        .. _later.Select(each => $"if ({owner.IsSet(each.Field!.Type, mapping.ValueOf(each))}) version = {each.Field.Since};"),
        mapping.Record.Version > 0 ? $"{mapping.Stream}.Byte({(_later.Length > 0 ? "version" : mapping.Record.Version)});" : "",
        .. from each in mapping.Members
           let write = $"{each.Hook ?? Write(each.Field!, each.Field!.Type, mapping.Stream, mapping.ValueOf(each))};"
           select each.Field!.Since > 1 ? $"if (version >= {each.Field.Since}) {{ {write} }}" : write,
    ];

    private string Write(Field field, FieldType type, string to, string value) => type switch
    {
        (Kind.Text or Kind.Time, _) => $"{to}.{(type.IsOptional ? "Optional" : "")}{type.Kind}({value})",
        (Kind.Opaque, _) => $"{to}.OptionalText({value})",
        (Kind.Flag, _) => $"{to}.Bool({value})",
        (Kind.Int32 or Kind.Int64 or Kind.Duration, _) => $"{to}.Int({value})",
        (Kind.OptionalNumber, _) => $"{to}.OptionalInt({value})",
        (Kind.UInt32 or Kind.UInt64, _) => $"{to}.UInt((ulong){value})",
        (Kind.Span, _) => $"{to}.Int({value}.Ticks)",
        (Kind.Byte, _) => $"{to}.Byte((byte){value})",
        (Kind.Bytes, _) => $"{to}.Bytes({value}{(type.Name == "byte[]" ? "" : ".Span")})",
        (Kind.Index, _) => $"{(_asksForIndexes ? "if (withIndexes) " : "")}{to}.Int({value})",
        (Kind.List or Kind.Map, Kind.Text) => $"{to}.Text{type.Kind}({value})",
        (Kind.List or Kind.Map, Kind.Record or Kind.List) or (Kind.List, Kind.Int32 or Kind.UInt64) =>
            $"{to}.{type.Kind}({value}, static (inner, item) => {Write(field, type.Item!, "inner", "item")})",
        (Kind.Record, _) => (type.IsOptional ? $"{to}.Bool({value} is not null);\nif ({value} is not null) " : "")
            + (owner.MappingFor(mapping, type.Record!) is { Value: "this" } own ? $"{value}.{own.Method}({to})"
                : $"{owner.MethodFor(mapping, type.Record!)}({to}, {value})"),
        _ => owner.Unsupported(mapping, field),
    };

    private string Read(Field field, FieldType type, string from) => type switch
    {
        (Kind.Text or Kind.Time, _) => $"{from}.{(type.IsOptional ? "Optional" : "")}{type.Kind}()",
        (Kind.Opaque, _) => $"{from}.OptionalText()",
        (Kind.Flag, _) => $"{from}.Bool()",
        (Kind.Int32, _) => $"{from}.Int32()",
        (Kind.Int64 or Kind.Duration, _) => $"{from}.Int()",
        (Kind.OptionalNumber, _) => $"{from}.OptionalInt()",
        (Kind.UInt32 or Kind.UInt64, _) => $"({type.Name}){from}.UInt()",
        (Kind.Span, _) => $"new {type.Name}({from}.Int())",
        (Kind.Byte, _) => $"({type.Name}){from}.Byte()",
        (Kind.Bytes, _) => $"{from}.Bytes().ToArray()",
        (Kind.Index, _) => _asksForIndexes ? $"withIndexes ? {from}.Index() : 0" : $"{from}.Index()",
        (Kind.List or Kind.Map, Kind.Text) => $"{from}.Text{type.Kind}(){OrEmpty(type)}",
        (Kind.List or Kind.Map, Kind.Record or Kind.List) or (Kind.List, Kind.Int32 or Kind.UInt64) =>
            $"{from}.{type.Kind}({MinItemBytes(type)}, static (ref inner) => {Read(field, type.Item!, "inner")}){OrEmpty(type)}",
        (Kind.Record, _) => (type.IsOptional ? $"!{from}.Bool() ? null : " : "") + $"{owner.MethodFor(mapping, type.Record!)}(ref {from})",
        _ => owner.Unsupported(mapping, field),
    };

    private static string OrEmpty(FieldType type) => type.IsOptional ? "" : " ?? []";
}
