using Microsoft.CodeAnalysis;
using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Makes the model of a record, and of those inside it. They may be of the compiled project or of one that it refers to.</summary>
internal sealed class RecordParser
{
    private readonly Dictionary<ITypeSymbol, Record> _records = new(SymbolEqualityComparer.Default);

    public static bool IsDocument(ITypeSymbol? type) => type is not null && type.AllInterfaces.Any(static each => each.Name == "IDocument");

    public static string NameOf(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public static IEnumerable<AttributeData> Attributes(ISymbol symbol, string name) =>
        symbol.GetAttributes().Where(each => each.AttributeClass?.Name == $"{name}Attribute");

    public static object? Option(IEnumerable<AttributeData> attributes, string name) =>
        attributes.SelectMany(static each => each.NamedArguments).FirstOrDefault(each => each.Key == name).Value.Value;

    /// <summary>False for the types of .NET, and for value types.</summary>
    public static bool IsRecord(ITypeSymbol type) => type is INamedTypeSymbol { TypeKind: TypeKind.Class, IsGenericType: false }
        && type.ContainingNamespace.ToDisplayString().Split('.')[0] != "System";

    public Record Parse(ITypeSymbol type)
    {
        if (_records.TryGetValue(type, out Record? record))
            return record;
        // It is known before its fields are, because one of them may lead back to it.
        record = _records[type] = new Record(type.Name, NameOf(type), IsDocument(type));
        AttributeData[] attributes = [.. Attributes(type, "Record")];
        record.Version = Option(attributes, "Version") as byte? ?? 0;
        record.GoType = Option(attributes, "GoType") as string ?? type.Name;
        record.GoList = Option(attributes, "GoList") as string;
        record.GoGroup = Option(attributes, "GoGroup") as string ?? "*Config";
        record.Fields.AddRange(Declared(type).Select(FieldOf).OfType<Field>().OrderBy(static field => field.Has(FieldStyle.Last)));
        // The fields of a base record follow, also in the stored form.
        int own = record.Stored.Length;
        foreach (Field field in (type.BaseType is { IsRecord: true } shared ? Declared(shared) : []).Select(FieldOf).OfType<Field>())
        {
            field.Position += field.Position > 0 ? own : 0;
            record.Fields.Add(field);
        }

        return record;
    }

    private static IEnumerable<IPropertySymbol> Declared(ITypeSymbol type) => (IsDocument(type.BaseType) ? Declared(type.BaseType!) : [])
        .Concat(type.GetMembers().OfType<IPropertySymbol>()
            .Where(static each => each is { DeclaredAccessibility: Accessibility.Public, IsStatic: false, SetMethod: not null }));

    private Field? FieldOf(IPropertySymbol property)
    {
        IParameterSymbol? parameter = property.ContainingType.InstanceConstructors
            .SelectMany(static each => each.Parameters).FirstOrDefault(each => each.Name == property.Name);
        AttributeData[] attributes =
            [.. Attributes((ISymbol?)parameter ?? property, "Field"), .. Attributes(property.ContainingType, "Field")];
        TypedConstant[] arguments = [.. attributes.SelectMany(static each => each.ConstructorArguments)];
        FieldStyle style = arguments.Where(static each => each.Kind == TypedConstantKind.Enum)
            .Aggregate(FieldStyle.Plain, static (all, each) => all | (FieldStyle)(int)each.Value!);
        if (style.HasFlag(FieldStyle.ByHand))
            return null;
        object?[] plain = [.. arguments.Where(static each => each.Kind == TypedConstantKind.Primitive).Select(static each => each.Value)];
        bool isDuration = property.Name.EndsWith("Ns", StringComparison.Ordinal);
        string name = plain.OfType<string>().FirstOrDefault() ?? property.Name.Substring(0, property.Name.Length - (isDuration ? 2 : 0));
        FieldType type = TypeOf(property.Type, style, isDuration);
        return new Field(property.Name, name, type, style, property.Locations.FirstOrDefault(static each => each.IsInSource))
        {
            Position = plain.OfType<int>().FirstOrDefault(),
            Since = Option(attributes, "Since") as byte? ?? 0,
            IsPositional = parameter is not null,
            IsRequired = property.IsRequired,
            Alias = Option(attributes, "Alias") as string,
            Default = Option(attributes, "Default") as string,
            DocumentType = Option(attributes, "Type") as string,
        };
    }

    private FieldType TypeOf(ITypeSymbol type, FieldStyle style, bool isDuration)
    {
        ITypeSymbol? inner = (type as IArrayTypeSymbol)?.ElementType ?? (type as INamedTypeSymbol)?.TypeArguments.LastOrDefault();
        Kind kind = type.Name switch
        {
            "String" => style.HasFlag(FieldStyle.Opaque) ? Kind.Opaque : Kind.Text,
            "Boolean" => Kind.Flag,
            "Double" => Kind.Real,
            "Int32" => Kind.Int32,
            "Int64" => style.HasFlag(FieldStyle.Index) ? Kind.Index : isDuration ? Kind.Duration : Kind.Int64,
            "Nullable" when inner!.Name == "Int64" => isDuration ? Kind.OptionalDuration : Kind.OptionalNumber,
            "UInt64" => Kind.UInt64,
            "TimeSpan" => Kind.Span,
            "DateTimeOffset" => Kind.Time,
            "Nullable" when inner!.Name == "DateTimeOffset" => Kind.Time,
            "" or "ReadOnlyMemory" when inner?.Name == "Byte" => Kind.Bytes,
            _ when ((type as INamedTypeSymbol)?.EnumUnderlyingType ?? type).Name == "Byte" => Kind.Byte,
            _ when ((type as INamedTypeSymbol)?.EnumUnderlyingType ?? type).Name == "UInt32" => Kind.UInt32,
            "IReadOnlyList" => Kind.List,
            "IReadOnlyDictionary" when ((INamedTypeSymbol)type).TypeArguments[0].Name == "String" => Kind.Map,
            _ when type is IArrayTypeSymbol => Kind.List,
            _ => IsRecord(type) ? Kind.Record : Kind.Unsupported,
        };
        return new FieldType(kind, NameOf(type), type.NullableAnnotation == NullableAnnotation.Annotated)
        {
            Item = kind is Kind.List or Kind.Map ? TypeOf(inner!, style, isDuration) : null,
            Record = kind == Kind.Record ? Parse(type) : null,
        };
    }
}
