namespace Praetor.Generators;

/// <summary>Emits the selectors of a record for filters. A schema is built once, and shared by those that contain it.</summary>
internal sealed class SelectorCode(MappingClass owner, Mapping mapping)
{
    private readonly string _schema = $"global::Praetor.Core.Filtering.SelectorSchema<{mapping.Record.FullName}>";

    public IEnumerable<string> Build() => [$"return {owner.Cache(mapping, _schema)} ??= {Schema(mapping.Members)};"];

    private string Schema(List<Member> members) => $"new {_schema}(){string.Concat(members.Select(each => $"\n    .{Member(each)}"))}";

    private string Member(Member member)
    {
        string name = Source.Literal(member.Name);
        if (member.Group is not null)
            return $"Object({name}, static value => value, {Schema(member.Group)})";
        FieldType type = member.Field!.Type;
        string get = $"{name}, static value => {member.Hook ?? mapping.ValueOf(member)}";
        return type switch
        {
            (Kind.Text, _) => $"String({get})",
            (Kind.Flag, _) => $"Bool({get})",
            (Kind.Int32 or Kind.Int64, _) => $"Int({get})",
            (Kind.List or Kind.Map, Kind.Text) => $"String{type.Kind}({get})",
            (Kind.List or Kind.Map, Kind.Record) => $"Object{type.Kind}({get}, {owner.MethodFor(mapping, type.Item!.Record!)}())",
            (Kind.Record, _) =>
                $"Object({get}{(type.IsOptional ? $" ?? {owner.Empty(type.Record!)}" : "")}, {owner.MethodFor(mapping, type.Record!)}())",
            _ => owner.Unsupported(mapping, member.Field),
        };
    }
}
