namespace Praetor.Generators;

/// <summary>Emits the members of a record in an agent's files, as calls of <c>JsonParts</c>. A group is flat there.</summary>
internal sealed class FileCode(MappingClass owner, Mapping mapping)
{
    public IEnumerable<string> Write() => mapping.Members.SelectMany(
        member => member.Group?.Select(inner => Member(inner, member.Name + inner.Name)) ?? [Member(member, member.Name)]);

    private string Member(Member member, string name)
    {
        if (member.Hook is not null)
            return $"{member.Hook};";
        FieldType type = member.Field!.Type;
        string value = mapping.ValueOf(member);
        string arguments = $"{Source.Literal(type.Kind == Kind.Span ? name + "Ticks" : name)}, {value}";
        string Inner(FieldType inner) => owner.MethodFor(mapping, inner.Record!);
        string call = type switch
        {
            (Kind.Text, _) => $"{(member.IsShown ? "WriteString" : "TextIfAny")}({arguments})",
            (Kind.Flag, _) => $"{(member.IsShown ? "WriteBoolean" : "FlagIfSet")}({arguments})",
            (Kind.Int32 or Kind.Int64 or Kind.Duration, _) => $"{(member.IsShown ? "WriteNumber" : "IntIfAny")}({arguments})",
            (Kind.Span, _) => $"IntIfAny({arguments}.Ticks)",
            (Kind.Opaque, _) => $"RawIfAny({arguments})",
            (Kind.Record, _) => $"Object({arguments}, {Inner(type)})",
            (Kind.List, Kind.Text) => $"TextList({arguments}{(type.IsOptional ? "" : $" is [] ? null : {value}")})",
            (Kind.List, Kind.Record) => $"Objects({arguments}, {Inner(type.Item!)})",
            (Kind.Map, Kind.Text) => $"Map({arguments}, static (to, key, item) => to.WriteString(key, item))",
            (Kind.Map, Kind.List) => $"Map({arguments}, static (to, key, item) => to.TextList(key, item))",
            (Kind.Map, Kind.Record) => $"Map({arguments}, static (to, key, item) => to.Object(key, item, {Inner(type.Item!)}))",
            _ => owner.Unsupported(mapping, member.Field),
        };
        return $"{mapping.Stream}.{call};";
    }
}
