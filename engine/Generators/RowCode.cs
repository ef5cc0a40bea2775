using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Emits the members of a row: a property for each stored field, which skips the fields before it and allocates nothing.</summary>
internal static class RowCode
{
    private const int MaxDepth = 8;

    public static IEnumerable<string> Of(string row, Record record, Problems problems)
    {
        problems.CheckPositions(record);
        Field[] fields = record.Stored;
        int content = fields.Count(static field => field.Type.Kind != Kind.Index);
        return
        [
            "private readonly ReadOnlySpan<byte> _bytes;",
            $"public {row}(ReadOnlySpan<byte> bytes) => _bytes = bytes;",
            $"public int ContentLength => _bytes.Length - Behind({content}).Rest.Length;",
            $"public int Length => _bytes.Length - Behind({fields.Length}).Rest.Length;",
            .. fields.Select(static (field, before) => Property(field, $"Behind({before})")),
            .. fields.Select(field =>
                $"private static void Skip{field.Property}(ref FieldReader from) {{ {Skip(record, field, field.Type, 0, problems)} }}"),
            "private FieldReader Behind(int count)\n" + Source.Block(
            [
                "var from = new FieldReader(_bytes);",
                record.Version > 0 ? $"from.Version({record.Version});" : "",
                .. fields.Select(static (field, before) => $"if (count == {before}) return from;\nSkip{field.Property}(ref from);"),
                "return from;",
            ]),
        ];
    }

    private static string Property(Field field, string reader) => field.Type.Kind switch
    {
        Kind.Text => $"public ReadOnlySpan<byte> {field.Property} => {reader}.Bytes();",
        Kind.Flag => $"public bool {field.Property} => {reader}.Bool();",
        Kind.Int32 => $"public int {field.Property} => {reader}.Int32();",
        Kind.Int64 or Kind.Duration or Kind.Index => $"public long {field.Property} => {reader}.Int();",
        _ => $$"""
            public ReadOnlySpan<byte> {{field.Property}}
            {
                get
                {
                    FieldReader from = {{reader}};
                    ReadOnlySpan<byte> start = from.Rest;
                    Skip{{field.Property}}(ref from);
                    return start[..^from.Rest.Length];
                }
            }
            """ + (field.Type is { Kind: Kind.Record, IsOptional: true } ? $"\npublic bool Has{field.Property} => {reader}.Bool();" : ""),
    };

    private static string Skip(Record record, Field field, FieldType type, int depth, Problems problems) => type.Kind switch
    {
        _ when field.Since > 0 || field.Has(FieldStyle.Appended) => problems.Unsupported(record, field, "Row"),
        Kind.Text when !type.IsOptional => "from.Bytes();",
        Kind.Opaque => "if (from.Bool()) from.Bytes();",
        Kind.Flag => "from.Bool();",
        Kind.Int32 => "from.Int32();",
        Kind.Int64 or Kind.Duration or Kind.Index => "from.UInt();",
        Kind.List or Kind.Map =>
            $"for (int left{depth} = from.OptionalCount({StoredCode.MinItemBytes(type)}); left{depth} > 0; left{depth}--)"
            + $" {{ {(type.Kind == Kind.Map ? "from.Bytes(); " : "")}{Skip(record, field, type.Item!, depth + 1, problems)} }}",
        // A record that holds itself has no end to write out.
        Kind.Record when depth < MaxDepth => (type.IsOptional ? "if (from.Bool()) " : "")
            + Source.Block(type.Record!.Stored.Select(inner => Skip(type.Record, inner, inner.Type, depth + 1, problems))),
        _ => problems.Unsupported(record, field, "Row"),
    };
}
