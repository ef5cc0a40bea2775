using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Emits a record as a JSON object for clients. The code calls no delegate, because answers are a hot path.</summary>
internal sealed class AnswerCode(MappingClass owner, Mapping mapping)
{
    private readonly string _json = mapping.Stream;

    public IEnumerable<string> Write() =>
        [mapping.TakesNull ? $"{mapping.Value} ??= {owner.Empty(mapping.Record)};" : "", .. Object(mapping.Members)];

    private IEnumerable<string> Object(List<Member> members) =>
        [$"{_json}.BeginObject();", .. members.Select(Member), $"{_json}.EndObject();"];

    private string Member(Member member)
    {
        string name = $"{Source.Literal(member.Name)}u8";
        if (member.Hook is not null)
            return $"{member.Hook};";
        if (member.Group is not null)
            return string.Join("\n", [$"{_json}.Name({name});", .. Object(member.Group)]);

        Field field = member.Field!;
        string value = mapping.ValueOf(member);
        string? condition = member.IsShown ? null : owner.IsSet(field.Type, value);
        string write = field.Type.Kind switch
        {
            Kind.Duration when field.Has(FieldStyle.AsText) => $"{_json}.Member({name}, GoDuration.Format({value}));",
            Kind.Text or Kind.Flag or Kind.Int32 or Kind.Int64 or Kind.UInt64 or Kind.Index or Kind.Duration =>
                $"{_json}.Member({name}, {value});",
            Kind.Time when !(member.IsShown && field.Type.IsOptional) =>
                $"{_json}.Member({name}, GoTime.Format({value}{(field.Type.IsOptional ? ".Value" : "")}));",
            Kind.List when member.IsShown && field.Has(FieldStyle.ShownAsNull) => $"{_json}.Name({name});\n"
                + $"if ({owner.IsSet(field.Type, value)}) {Source.Block([Value(field, field.Type, value, mayBeNull: false)])}\n"
                + $"else {_json}.Null();",
            _ => Source.Block([$"{_json}.Name({name});", Value(field, field.Type, value, member.IsShown && field.Type.IsOptional)]),
        };
        return condition is null ? write : $"if ({condition}) {write}";
    }

    /// <summary>A record that is absent is shown as an empty one, and all else as null.</summary>
    private string Value(Field field, FieldType type, string value, bool mayBeNull) => type switch
    {
        (Kind.List or Kind.Map, Kind.Text) => $"{_json}.String{type.Kind}({value});",
        (Kind.Record, _) when mayBeNull && type.Record!.IsBlock =>
            $"if ({value} is null) {Source.Block(Object([]))}\nelse {Value(field, type, value, mayBeNull: false)}",
        (Kind.Record, _) =>
            $"{owner.MethodFor(mapping, type.Record!)}({_json}, {value}{(mayBeNull ? $" ?? {owner.Empty(type.Record!)}" : "")});",
        _ when mayBeNull => $"if ({value} is null) {_json}.Null();\nelse {Source.Block([Value(field, type, value, mayBeNull: false)])}",
        (Kind.Opaque, _) => $"{_json}.Raw(global::System.Text.Encoding.UTF8.GetBytes({value}));",
        (Kind.List, Kind.Record) => $$"""
            {{_json}}.BeginArray();
            foreach (var item in {{value}}) {{Value(field, type.Item!, "item", mayBeNull: false)}}
            {{_json}}.EndArray();
            """,
        (Kind.Map, Kind.Record or Kind.List) => $$"""
            {{_json}}.BeginObject();
            foreach (var pair in {{value}}) { {{_json}}.Name(pair.Key); {{Value(field, type.Item!, "pair.Value", mayBeNull: false)}} }
            {{_json}}.EndObject();
            """,
        _ => owner.Unsupported(mapping, field),
    };
}
