using static Praetor.Generators.Source;

namespace Praetor.Generators;

/// <summary>Emits readers that look each field up by name: in an agent's file, a snapshot of Consul, or the configuration.</summary>
internal sealed class LookupCode(MappingClass owner, Mapping mapping)
{
    private readonly string _from = mapping.Stream;

    public IEnumerable<string> Read() =>
    [
        .. mapping.Members.SelectMany(member => member.Group?.Select(inner => Variable(inner, member)) ?? [Variable(member, null)]),
        mapping.Return(),
    ];

    private string Variable(Member member, Member? group)
    {
        FieldType type = member.Field!.Type;
        bool needsDefault = type is { Kind: Kind.Record or Kind.List or Kind.Map, IsOptional: false };
        string value = member.Hook ?? member.Argument
            ?? $"({Value(member, group)}){(needsDefault ? $" ?? {owner.Empty(mapping.Record)}.{member.Field.Property}" : "")}";
        return $"{type.Name} {member.Variable} = {value};";
    }

    private string Value(Member member, Member? group) => (mapping.Form, group) switch
    {
        (Form.Import, null) => InSnapshot(member, _from),
        (Form.Import, _) => InSnapshot(member, $"{_from}.Inner({NameOf(group)})"),
        (Form.Config, null) => InConfig(member, _from),
        (Form.Config, _) => InConfig(member, $"({_from}.Find({NameOf(group)}) ?? ConfigValue.Null)"),
        (_, null) => InFile(member, _from, NameOf(member)),
        // Consul's files have the group, and this program's are flat.
        _ => $"{InFile(member, $"{_from}.Child({NameOf(group)})?", NameOf(member))}"
            + $" ?? {InFile(member, _from, Literal(group.Name + member.Name))}",
    };

    private string NameOf(Member member) =>
        Literal(member.Names?[0] ?? (mapping.Form == Form.Config ? WithUnderscores(member.Name) : member.Name));

    private string Reader(FieldType type) => owner.MethodFor(mapping, (type.Item ?? type).Record!);

    private string IfFound(Member member, string find) =>
        $"{find} is {{ }} found{member.Field!.Property} ? {Reader(member.Field.Type)}(found{member.Field.Property}) : null";

    private string InFile(Member member, string from, string name) => member.Field!.Type switch
    {
        (Kind.Text, _) => $"{from}.Text({name})",
        (Kind.Flag, _) => $"{from}.Flag({name})",
        (Kind.Int32, _) => $"{from}.Int({name})",
        (Kind.Int64 or Kind.Duration, _) => $"{from}.Number({name})",
        (Kind.Span, _) => $"{from}.Span({name})",
        (Kind.Opaque, _) => $"{from}.Raw({name})",
        (Kind.Record, _) type => IfFound(member, $"{from}.{(type.Record!.IsBlock ? "Block" : "Child")}({name})"),
        (Kind.List, Kind.Text) => $"{from}.TextList({name})",
        (Kind.Map, Kind.Text) => $"{from}.Map({name}, JsonParts.TextOf)",
        (Kind.Map, Kind.List) => $"{from}.Map({name}, static items => JsonParts.Read(items, JsonParts.TextOf))",
        (Kind.List or Kind.Map, Kind.Record) type => $"{from}.{type.Kind}({name}, {Reader(type)})",
        _ => owner.Unsupported(mapping, member.Field),
    };

    private string InSnapshot(Member member, string from) => member.Field!.Type switch
    {
        (Kind.Text or Kind.Flag or Kind.Index, _) type => $"{from}.{type.Kind}({NameOf(member)})",
        (Kind.Int32, _) => $"{from}.Int({NameOf(member)})",
        (Kind.Int64 or Kind.Duration, _) => $"{from}.Long({NameOf(member)})",
        (Kind.UInt64, _) => $"{from}.ULong({NameOf(member)})",
        (Kind.Time, _) type => $"{from}.Time({NameOf(member)}){(type.IsOptional ? "" : " ?? default")}",
        (Kind.Opaque, _) => $"{from}.Json({NameOf(member)})",
        (Kind.Record, _) => IfFound(member, $"{from}.Optional({NameOf(member)})"),
        (Kind.List, Kind.Text) => $"{from}.Texts({NameOf(member)})",
        (Kind.List, Kind.Record) type => $"{from}.Objects({NameOf(member)}, {Reader(type)})",
        (Kind.Map, Kind.Text) => $"{from}.TextMap({NameOf(member)})",
        (Kind.Map, Kind.List) => $"{from}.TextListMap({NameOf(member)})",
        (Kind.Map, Kind.Record) type => $"{from}.Map({NameOf(member)}, static (all, key) => {Reader(type)}(all.Inner(key)))",
        _ => owner.Unsupported(mapping, member.Field),
    };

    private string InConfig(Member member, string from) => member.Field!.Type switch
    {
        (Kind.Text or Kind.Flag, _) type => $"{from}.{type.Kind}({NameOf(member)})",
        (Kind.Int32, _) => $"{from}.Integer({NameOf(member)})",
        (Kind.Span, _) => $"ReadSpan({string.Join(", ", [from, NameOf(member), .. mapping.Extras])})",
        (Kind.Opaque, _) => $"{from}.CompactJson({NameOf(member)})",
        (Kind.Record, _) => IfFound(member, $"{from}.Find({NameOf(member)})"),
        (Kind.List or Kind.Map, Kind.Text) type => $"{from}.{type.Kind}({NameOf(member)}, static item => item.AsString)",
        (Kind.Map, Kind.List) => $"{from}.Map({NameOf(member)}, static items => items.ToArray(static item => item.AsString))",
        (Kind.List or Kind.Map, Kind.Record) type => $"{from}.{type.Kind}({NameOf(member)}, {Reader(type)})",
        _ => owner.Unsupported(mapping, member.Field),
    };
}
