using Microsoft.CodeAnalysis;
using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Collects what is wrong with declarations. Each problem is a compile error.</summary>
internal sealed class Problems
{
    private static readonly DiagnosticDescriptor s_unsupported = Rule(1, "The type of {0} is not supported in the form {1}");
    private static readonly DiagnosticDescriptor s_samePosition = Rule(2, "{0} has position {1}, as {2} has");
    private static readonly DiagnosticDescriptor s_noPosition = Rule(3, "{0} needs a position, or the style Unstored");
    private static readonly DiagnosticDescriptor s_gap = Rule(4, "{0} has no field at position {1}");
    private static readonly DiagnosticDescriptor s_behindIndex = Rule(5, "{0} is stored behind an index, but the indexes end a record");
    private static readonly DiagnosticDescriptor s_sameName = Rule(6, "{0} has two fields with the name {1}");
    private static readonly DiagnosticDescriptor s_unknownName = Rule(7, "{0} names {1}, which is no member of {2}");
    private static readonly DiagnosticDescriptor s_noForm = Rule(8, "{0} must be a partial method with a record and a known form");
    private static readonly DiagnosticDescriptor s_noVersion = Rule(9, "{0} is stored since version {1}, which its record must have");

    private readonly HashSet<Record> _checked = [];

    public List<Diagnostic> Found { get; } = [];

    /// <summary>Returns an expression that stands in for the code of the field.</summary>
    public string Unsupported(Record record, Field field, string form, Location? user = null)
    {
        Add(s_unsupported, field.Location ?? user, $"{record.Name}.{field.Property}", form);
        return "default";
    }

    public void UnknownName(Mapping mapping, string name) =>
        Add(s_unknownName, mapping.Location, mapping.Method, name, mapping.Record.Name);

    public void NoForm(IMethodSymbol method) => Add(s_noForm, method.Locations[0], method.Name);

    public void CheckNames(Record record)
    {
        foreach (IGrouping<string, Field> same in record.Fields.GroupBy(static each => each.Name, StringComparer.OrdinalIgnoreCase))
        {
            if (same.Count() > 1)
                Add(s_sameName, same.Last().Location, record.Name, same.Key);
        }
    }

    /// <summary>The stored form has no tags, so the positions must run from 1 without a gap.</summary>
    public void CheckPositions(Record record)
    {
        if (!_checked.Add(record))
            return;
        foreach (Field field in record.Fields.Where(static each => each.Position <= 0 && !each.Has(FieldStyle.Unstored)))
            Add(s_noPosition, field.Location, $"{record.Name}.{field.Property}");
        foreach (Field field in record.Stored.Where(each => each.Since > record.Version))
            Add(s_noVersion, field.Location, $"{record.Name}.{field.Property}", field.Since);
        Field? previous = null;
        foreach (Field field in record.Numbered)
        {
            int expected = (previous?.Position ?? 0) + 1;
            bool isOriginal = field.Since <= 1;
            if (field.Position < expected)
                Add(s_samePosition, field.Location, $"{record.Name}.{field.Property}", field.Position, previous!.Property);
            else if (field.Position > expected)
                Add(s_gap, field.Location, record.Name, expected);
            else if (isOriginal && previous?.Type.Kind == Kind.Index && field.Type.Kind != Kind.Index)
                Add(s_behindIndex, field.Location, $"{record.Name}.{field.Property}");
            previous = field;
        }
    }

    private static DiagnosticDescriptor Rule(int number, string text) =>
        new($"FIELD{number:000}", "A declaration is wrong", text, "Fields", DiagnosticSeverity.Error, isEnabledByDefault: true);

    private void Add(DiagnosticDescriptor rule, Location? location, params object[] arguments) =>
        Found.Add(Diagnostic.Create(rule, location, arguments));
}
