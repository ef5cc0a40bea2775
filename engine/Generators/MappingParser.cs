using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Praetor.Core.Codec;

namespace Praetor.Generators;

/// <summary>Makes the model of a method with a <c>MappingAttribute</c>: its form by its signature, and its members.</summary>
internal sealed class MappingParser(RecordParser records, Problems problems)
{
    private const string Rest = "*";

    private static readonly SymbolDisplayFormat s_withNulls = SymbolDisplayFormat.FullyQualifiedFormat
        .AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    private static readonly Dictionary<string, Form> s_forms = new()
    {
        ["FieldWriter"] = Form.StoredWrite,
        ["FieldReader"] = Form.StoredRead,
        ["ReadOnlySpan"] = Form.StoredRead,
        ["GoJsonWriter"] = Form.Answer,
        ["GoJsonReader"] = Form.Body,
        ["Utf8JsonWriter"] = Form.FileWrite,
        ["JsonElement"] = Form.FileRead,
        ["PackMap"] = Form.Import,
        ["ConfigValue"] = Form.Config,
    };

    /// <summary>The mapping of an inner record for which no method is declared.</summary>
    public Mapping Implicit(Mapping outer, Record record)
    {
        var mapping = new Mapping(outer.Form, record, outer.Owner, $"Map{record.Name}{outer.Form}")
        {
            Location = outer.Location,
            StreamType = outer.StreamType,
            Given = outer.Given,
        };
        string given = mapping.Given is null ? "" : $", {record.FullName} {mapping.Given}";
        mapping.Signature = "private static " + (
            mapping.Form == Form.Selectors ? $"global::Praetor.Core.Filtering.SelectorSchema<{record.FullName}> {mapping.Method}()"
            : mapping.IsWriter ? $"void {mapping.Method}({mapping.StreamType} {mapping.Stream}, {record.FullName} {mapping.Value})"
            : $"{record.FullName} {mapping.Method}({mapping.StreamType} {mapping.Stream}{given})");
        mapping.Members = MembersOf(mapping, [], []);
        return mapping;
    }

    /// <summary>Returns null if the method is no mapping.</summary>
    public Mapping? Parse(IMethodSymbol method)
    {
        IParameterSymbol? stream = method.Parameters.FirstOrDefault(static each => s_forms.ContainsKey(each.Type.Name));
        IParameterSymbol? value = method.Parameters.FirstOrDefault(each => method.ReturnsVoid && each.Ordinal == stream?.Ordinal + 1);
        (Form form, ITypeSymbol? type) = FormOf(method, stream, value);
        bool encodes = stream is null && !method.IsStatic;
        Mapping? mapping = type is not null && RecordParser.IsRecord(type)
            ? new Mapping(form, records.Parse(type), RecordParser.NameOf(method.ContainingType), method.Name)
            : null;
        if (mapping is null || !method.IsPartialDefinition || !(method.IsStatic || form == Form.StoredWrite)
            || mapping.IsWriter != (method.ReturnsVoid || encodes))
        {
            problems.NoForm(method);
            return null;
        }

        AttributeData[] options = [.. RecordParser.Attributes(method, "Mapping")];
        mapping.Location = method.Locations[0];
        mapping.Signature = $"{SyntaxFacts.GetText(method.DeclaredAccessibility)} {(method.IsStatic ? "static " : "")}partial "
            + $"{method.ReturnType.ToDisplayString(s_withNulls)} {method.Name}"
            + $"({string.Join(", ", method.Parameters.Select(static each => $"{TypeOf(each)} {each.Name}"))})";
        mapping.IsShared = method.DeclaredAccessibility != Accessibility.Private;
        mapping.IsMessage = encodes || stream?.Type.Name == "ReadOnlySpan";
        mapping.Stream = stream?.Name ?? "writer";
        mapping.StreamType = encodes ? "FieldWriter" : mapping.IsMessage ? "ref FieldReader" : stream is null ? "" : TypeOf(stream);
        mapping.Value = method.IsStatic ? value?.Name ?? mapping.Value : "this";
        mapping.Given = method.Parameters
            .FirstOrDefault(each => form == Form.Body && SymbolEqualityComparer.Default.Equals(each.Type, type))?.Name;
        mapping.TakesNull = value?.NullableAnnotation == NullableAnnotation.Annotated;
        mapping.Extras =
            [.. method.Parameters.Select(static each => each.Name).Except([stream?.Name, value?.Name, mapping.Given]).OfType<string>()];
        mapping.GoType = RecordParser.Option(options, "GoType") as string ?? mapping.GoType;
        Dictionary<string, string> hooks = HooksOf(method, !mapping.IsMessage ? (stream?.Type ?? type!).Name
            : encodes ? "FieldWriter" : "FieldReader");
        mapping.OtherHook = mapping.Form == Form.Body ? Take(hooks, "Other") : null;
        mapping.Members = MembersOf(mapping, options, hooks);
        foreach (string unused in hooks.Keys)
            problems.UnknownName(mapping, unused);
        return mapping;
    }

    /// <summary>Returns the form that a signature tells, and the type of its record; null if it has none.</summary>
    private static (Form, ITypeSymbol?) FormOf(IMethodSymbol method, IParameterSymbol? stream, IParameterSymbol? value)
    {
        if (!method.IsStatic)
            return (stream is null ? Form.StoredWrite : s_forms[stream.Type.Name], method.ContainingType);
        if (stream is not null)
            return (s_forms[stream.Type.Name], value?.Type ?? method.ReturnType);
        return (Form.Selectors, method.ReturnType is INamedTypeSymbol { Name: "SelectorSchema" } schema ? schema.TypeArguments[0] : null);
    }

    private static string Ref(IParameterSymbol parameter) => parameter.RefKind == RefKind.Ref ? "ref " : "";

    private static string TypeOf(IParameterSymbol parameter) => Ref(parameter) + parameter.Type.ToDisplayString(s_withNulls);

    private static string CallOf(IMethodSymbol hook) =>
        $"{hook.Name}({string.Join(", ", hook.Parameters.Select(static each => Ref(each) + each.Name))})";

    /// <summary>The calls of the methods <c>XOfStem</c> that take the same stream, by X. Arguments are passed by their names.</summary>
    private static Dictionary<string, string> HooksOf(IMethodSymbol method, string stream)
    {
        string verb = Array.Find(["Read", "Write"], each => method.Name.StartsWith(each, StringComparison.Ordinal)) ?? "";
        string ending = "Of" + (method.Name == verb ? verb : method.Name.Substring(verb.Length));
        return method.ContainingType.GetMembers().OfType<IMethodSymbol>()
            .Where(each => each.Name.EndsWith(ending, StringComparison.Ordinal) && !each.IsPartialDefinition
                && each.Parameters.Any(parameter => parameter.Type.Name == stream))
            .ToDictionary(each => each.Name.Remove(each.Name.Length - ending.Length), CallOf);
    }

    private static string? Take(Dictionary<string, string> hooks, string name) =>
        hooks.TryGetValue(name, out string? call) && hooks.Remove(name) ? call : null;

    private static string[]? Words(AttributeData[] options, string name) =>
        (RecordParser.Option(options, name) as string)?.Split([' '], StringSplitOptions.RemoveEmptyEntries);

    private static IEnumerable<Field> FieldsOf(Mapping mapping) => mapping.Form switch
    {
        Form.StoredWrite or Form.StoredRead => mapping.Record.Stored,
        Form.Answer or Form.Body or Form.Import => mapping.Record.Fields,
        Form.Selectors => mapping.Record.Fields.Where(static field => field.Type.Kind is not (Kind.Index or Kind.Opaque)),
        _ => mapping.Record.Fields.Where(static field => field.Type.Kind != Kind.Index),
    };

    private List<Member> MembersOf(Mapping mapping, AttributeData[] options, Dictionary<string, string> hooks)
    {
        List<Member> members = Grouped(mapping, hooks);
        Member? Named(string name)
        {
            Member? member = members.Find(each => each.Name == name);
            if (member is null)
                problems.UnknownName(mapping, name);
            return member;
        }

        foreach (string name in Words(options, "Except") ?? [])
            members.Remove(Named(name)!);
        foreach (string[] pair in (Words(options, "Names") ?? []).Select(static each => each.Split('=')))
            Named(pair[0])?.Names = pair[pair.Length - 1].Split('|');
        if (Words(options, "Shown")?.Select(Named).ToArray() is { } shown)
            members.ForEach(member => member.IsShown = shown.Contains(member));

        string[] order = Words(options, "Order") ?? [];
        foreach (string name in order.Where(name => mapping.Form == Form.Answer && hooks.ContainsKey(name)))
            members.Add(new Member(name, null) { Hook = Take(hooks, name) });
        return [.. (order.Contains(Rest) ? order : [.. order, Rest])
            .SelectMany(name => name == Rest ? members.Where(each => !order.Contains(each.Name)) : new[] { Named(name) }.OfType<Member>())];
    }

    private List<Member> Grouped(Mapping mapping, Dictionary<string, string> hooks)
    {
        bool isStored = mapping.Form is Form.StoredWrite or Form.StoredRead;
        if (isStored)
            problems.CheckPositions(mapping.Record);
        else
            problems.CheckNames(mapping.Record);
        List<Member> members = [];
        foreach (Field field in FieldsOf(mapping))
        {
            string? hook = Take(hooks, field.Property);
            string[] path = field.Name.Split('.');
            bool isGrouped = path.Length > 1 && hook is null && !isStored;
            if (isGrouped && !members.Exists(each => each.Name == path[0]))
                members.Add(new Member(path[0], null) { Group = [] });
            (isGrouped ? members.Find(each => each.Name == path[0]).Group! : members).Add(new Member(path[isGrouped ? 1 : 0], field)
            {
                Hook = hook,
                IsShown = mapping.Form == Form.FileWrite ? field.IsPositional : field.Has(FieldStyle.Shown),
                Argument = Array.Find(mapping.Extras, each => each.Equals(field.Property, StringComparison.OrdinalIgnoreCase)),
            });
        }

        return members;
    }
}
