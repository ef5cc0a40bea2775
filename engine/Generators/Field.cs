using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Praetor.Generators;

/// <summary>A property as a member of a JSON object, with what its <c>FieldAttribute</c> and that of its class say.</summary>
internal sealed class Field(IPropertySymbol property)
{
    public string Property => property.Name;

    public INamedTypeSymbol Type => (INamedTypeSymbol)property.Type;

    public bool IsDuration => Property.EndsWith("Ns", StringComparison.Ordinal);

    /// <summary>The name in JSON, as a literal.</summary>
    public string Name => Literal(Arguments.Select(static each => each.Value).OfType<string>().FirstOrDefault()
        ?? (IsDuration ? Property.Remove(Property.Length - 2) : Property));

    /// <summary>The bits of its <c>FieldStyle</c>.</summary>
    public int Style => Arguments.Select(static each => each.Value).OfType<int>().Aggregate(0, static (all, each) => all | each);

    /// <summary>Null unless it is positional.</summary>
    public IParameterSymbol? Parameter => property.ContainingType.InstanceConstructors
        .SelectMany(static each => each.Parameters).FirstOrDefault(each => each.Name == Property);

    private IEnumerable<AttributeData> Attributes => ((ISymbol?)Parameter ?? property).GetAttributes()
        .Concat(property.ContainingType.GetAttributes()).Where(static each => each.AttributeClass?.Name == "FieldAttribute");

    private IEnumerable<TypedConstant> Arguments => Attributes.SelectMany(static each => each.ConstructorArguments);

    /// <summary>The fields of a type, in the order in which they are written.</summary>
    public static Field[] Of(INamedTypeSymbol type) => [.. Declared(type).OrderBy(static field => field.Has("Last"))];

    public static bool IsDocument(ITypeSymbol type) => type.AllInterfaces.Any(static each => each.Name == "IDocument");

    public static string NameOf(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public static string Literal(string? text) => text is null ? "null" : SymbolDisplay.FormatLiteral(text, quote: true);

    public bool Has(string style) => Arguments.Any(each =>
        each.Value is int bits && each.Type!.GetMembers(style).Single() is IFieldSymbol { ConstantValue: int bit } && (bits & bit) == bit);

    public string? Option(string name) =>
        Attributes.SelectMany(static each => each.NamedArguments).FirstOrDefault(each => each.Key == name).Value.Value as string;

    private static IEnumerable<Field> Declared(INamedTypeSymbol type) => (IsDocument(type.BaseType!) ? Declared(type.BaseType!) : [])
        .Concat(type.GetMembers().OfType<IPropertySymbol>()
            .Where(static each => each is { DeclaredAccessibility: Accessibility.Public, IsStatic: false, SetMethod: not null })
            .Select(static each => new Field(each)).Where(static field => !field.Has("ByHand")));
}
