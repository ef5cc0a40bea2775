using Praetor.Core.Codec;
using static Praetor.Generators.Source;

namespace Praetor.Generators;

/// <summary>Emits <c>WriteMembers</c> and <c>ReadX</c> for a record X of the mesh's plans, as methods of another class.</summary>
/// <param name="byHand">The names of that class's own members.</param>
/// <param name="problems">Receives fields of unsupported types.</param>
internal sealed class PlanCode(HashSet<string> byHand, Problems problems)
{
    public string Of(Record record)
    {
        problems.CheckNames(record);
        return $"""
            private static void WriteMembers(GoJsonWriter json, {record.FullName} value)
            {Block(record.Fields.Select(field => $"{Write(field, $"{Literal(field.Name)}u8, value.{field.Property}")};"))}
            internal static {record.FullName} Read{record.Name}(DocumentPart part) =>
                {record.Create(field => Read(field, Literal(field.Name)) ?? problems.Unsupported(record, field, "Plan"))};
            """;
    }

    /// <summary>A list that may be null is written also when it is empty, so that the reader can tell the two apart.</summary>
    private string Write(Field field, string member)
    {
        string showsEmpty = field.Has(FieldStyle.Shown) || field.Type.IsOptional ? ", isShownEmpty: true" : "";
        return field.Type switch
        {
            (Kind.List, Kind.Text) => $"json.Texts({member}{showsEmpty})",
            (Kind.List, _) => $"json.Items({member}, {TableOf(field.Type.Item!) ?? "WriteMembers"}{showsEmpty})",
            (Kind.Duration, _) => $"json.Duration({member})",
            _ when field.Has(FieldStyle.Shown) => $"json.Member({member})",
            (Kind.Text, _) => $"json.MemberIfNotEmpty({member})",
            (Kind.Flag, _) => $"json.MemberIfTrue({member})",
            (Kind.Int32 or Kind.Int64, _) => $"json.MemberIfNotZero({member})",
            _ => $"json.Part({member}, {TableOf(field.Type) ?? "WriteMembers"})",
        };
    }

    private string? Read(Field field, string name) => field.Type switch
    {
        (Kind.List, Kind.Text or Kind.Record) list => (list.IsOptional ? $"!part.Has({name}) ? null : " : "")
            + (list.Item!.Kind == Kind.Text ? $"part.Texts({name})" : $"part.Items({name}, {ReaderOf(list.Item)})"),
        (Kind.Duration or Kind.Text or Kind.Flag, _) => $"part.{field.Type.Kind}({name})",
        (Kind.Int32 or Kind.Int64, _) => $"({field.Type.Name})part.Number({name})",
        (Kind.Record, _) => $"part.One({name}, {ReaderOf(field.Type)})",
        _ => null,
    };

    private string ReaderOf(FieldType type) => TableOf(type) ?? $"Read{type.Record!.Name}";

    /// <summary>The fields of a document; null for other types, and for one that the owner reads and writes by hand.</summary>
    private string? TableOf(FieldType type) =>
        type.Record is { IsDocument: true } record && !byHand.Contains($"Read{record.Name}") ? $"{type.Name}.Fields" : null;
}
