using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Emits the reader of a record in a request's body, with Go's rules and the names of Go's types for refusals.</summary>
internal sealed class BodyCode(MappingClass owner, Mapping mapping)
{
    private readonly string _json = mapping.Stream;

    public IEnumerable<string> Read() =>
    [
        $"if (!{_json}.BeginObject({(mapping.GoType == "" ? "" : $"\"structs.{mapping.GoType}\"")})) return {mapping.Given ?? "null"};",
        .. mapping.Leaves.Select(each => $"var {each.Variable} = {DefaultOf(each)};"),
        Loop(mapping.Members, "name", mapping.OtherHook),
        mapping.Return(),
    ];

    private static IEnumerable<string> NamesOf(Member member) => member.Names ?? new[]
    {
        member.Name.ToLowerInvariant(),
        member.Field?.Has(FieldStyle.OneWord) == true ? null : Source.WithUnderscores(member.Name),
        member.Field?.Alias,
    }.OfType<string>().Distinct();

    private static string GoListOf(Record item) => item.GoList is null ? $"[]structs.{item.GoType}" : $"structs.{item.GoList}";

    private string DefaultOf(Member member) => $"{mapping.Given ?? owner.Empty(mapping.Record)}.{member.Field!.Property}";

    private string Loop(List<Member> members, string name, string? other) =>
        $"while ({_json}.NextField(out string {name})) switch ({name})\n" + Source.Block(
        [
            .. members.Select(each => $"case {string.Join(" or ", NamesOf(each).Select(Source.Literal))}: {{ {Member(each)} break; }}"),
            $"default: {other ?? $"{_json}.UnknownField()"}; break;",
        ]);

    private string Member(Member member) => member switch
    {
        { Hook: not null } => (member.Hook.Contains("current") ? $"var current = {member.Variable}; " : "")
            + $"{member.Variable} = {member.Hook};",
        // In a new record, a group of one is a single value, which a repeated name replaces. All others are merged.
        { Group: { } group } => (group.Count == 1 && mapping.Given is null ? $"{group[0].Variable} = {DefaultOf(group[0])}; " : "")
            + $"if ({_json}.BeginObject(\"structs.{mapping.Record.GoGroup.Replace("*", member.Name)}\")) {Loop(group, "inner", null)}",
        _ when member.Field!.Has(FieldStyle.Status) => $"{_json}.SkipValue();",
        _ when mapping.Given is not null && Change(member, member.Field.Type) is { } change => change,
        { Field.Type: (Kind.List, Kind.Record) list } => $$"""
            List<{{list.Item!.Name}}>? items = null;
            if ({{_json}}.BeginArray("{{GoListOf(list.Item.Record!)}}"))
                while ({{_json}}.NextElement()) (items ??= []).Add({{Item(list)}});
            {{member.Variable}} = items?.ToArray() ?? {{DefaultOf(member)}};
            """,
        // It is sorted once at the end, so that a hostile order of keys costs n log n.
        { Field.Type: (Kind.Map, Kind.Record) map } => $$"""
            var items = {{_json}}.BeginObject("map[string]structs.{{map.Item!.Record!.GoType}}")
                ? new Dictionary<string, {{map.Item.Name}}>(StringComparer.Ordinal) : null;
            while (items is not null && {{_json}}.NextKey(out string key)) items[key] = {{Item(map)}};
            {{member.Variable}} = items is null ? {{DefaultOf(member)}}
                : new SortedList<string, {{map.Item.Name}}>(items, StringComparer.Ordinal);
            """,
        _ => $"{(member.Field!.Has(FieldStyle.FromServers) ? "_" : member.Variable)} = {Value(member, member.Field)};",
    };

    /// <summary>In a given record, an inner one is merged, and a list or map is replaced, also by null or by an empty one.</summary>
    private string? Change(Member member, FieldType type) => type switch
    {
        (Kind.Record, _) when !type.IsOptional => $"{member.Variable} = {Inner(type.Record!, member.Variable)};",
        (Kind.List or Kind.Map, Kind.Text) => $"{member.Variable} = {_json}.ReadString{type.Kind}(){(type.IsOptional ? "" : " ?? []")};",
        (Kind.List, Kind.Record) => $$"""
            List<{{type.Item!.Name}}>? items = {{_json}}.BeginArray("{{GoListOf(type.Item.Record!)}}") ? [] : null;
            while (items is not null && {{_json}}.NextElement()) items.Add({{Inner(type.Item.Record!, owner.Empty(type.Item.Record!))}});
            {{member.Variable}} = items?.ToArray(){{(type.IsOptional ? "" : " ?? []")}};
            """,
        (Kind.Record or Kind.List or Kind.Map, _) => $"_ = {owner.Unsupported(mapping, member.Field!)};",
        _ => null,
    };

    private string Item(FieldType outer) => $"{Inner(outer.Item!.Record!)} ?? {owner.Empty(outer.Item.Record!)}";

    private string Inner(Record record, string? given = null) =>
        $"{owner.MethodFor(mapping, record)}(ref {_json}{(given is null ? "" : $", {given}")})";

    private string Value(Member member, Field field) => field.Type switch
    {
        (Kind.Text, _) => $"{_json}.ReadString({member.Variable})",
        (Kind.Flag, _) => $"{_json}.ReadBool({member.Variable})",
        (Kind.Int32, _) => $"{_json}.ReadInt({member.Variable})",
        (Kind.Int64, _) => $"{_json}.ReadLong({member.Variable})",
        (Kind.UInt64, _) => $"{_json}.ReadULong({member.Variable})",
        (Kind.Index, _) => $"(long)Math.Min({_json}.ReadULong(), long.MaxValue)",
        (Kind.Duration, _) => $"{_json}.ReadDurationNs({member.Variable})",
        (Kind.Span, _) => $"ReadSpan(ref {_json}, {member.Variable})",
        (Kind.Opaque, _) => IfSet(member, $"{_json}.ReadRawObject()", "not (null or \"{}\") and var"),
        (Kind.List, Kind.Text) => IfSet(member, $"{_json}.ReadStringList()", "{ Length: > 0 }"),
        (Kind.Map, Kind.Text) => IfSet(member, $"{_json}.ReadStringMap()", "{ Count: > 0 }"),
        (Kind.Map, Kind.List) => IfSet(member, $"{_json}.ReadStringListMap()", "{ Count: > 0 }"),
        // Answers show an absent one as empty, and clients send that back.
        { Kind: Kind.Record, IsOptional: true, Record: { } record } when field.Has(FieldStyle.Shown) =>
            $"{Inner(record)} is {{ }} read && read != {owner.Empty(record)} ? read : null",
        (Kind.Record, _) => $"{Inner(field.Type.Record!)} ?? {DefaultOf(member)}",
        _ => owner.Unsupported(mapping, field),
    };

    /// <summary>Where answers leave an empty value out, it says no more than none.</summary>
    private string IfSet(Member member, string read, string isSet) =>
        member.Field!.Has(FieldStyle.Shown) ? read : $"{read} is {isSet} read ? read : {DefaultOf(member)}";
}
