using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Praetor.Generators;

/// <summary>Finds the settings of a configuration and of its groups, and reports the wrong ones as compile errors.</summary>
internal sealed class SettingParser(Action<Diagnostic> report)
{
    private static readonly DiagnosticDescriptor s_noKey = Rule(1, "{0} needs a key, in its attribute or as the first text of its value");
    private static readonly DiagnosticDescriptor s_twice = Rule(2, "{0} is declared twice");
    private static readonly DiagnosticDescriptor s_noSentence = Rule(3, "The help of {0} must be a sentence");
    private static readonly DiagnosticDescriptor s_noPart = Rule(4, "{0} has no part {1}");
    private static readonly DiagnosticDescriptor s_notShown = Rule(5, "DebugConfig must show {0} by hand, because of its type");
    private static readonly DiagnosticDescriptor s_undeclared = Rule(6, "{0} is read, but no Setting attribute declares it");
    private static readonly DiagnosticDescriptor s_unreached = Rule(7, "{0} is in no group of AgentConfig");

    private readonly List<Setting> _settings = [];
    private readonly List<IPropertySymbol> _reached = [];

    /// <param name="root">AgentConfig.</param>
    /// <param name="declared">All properties with the attribute.</param>
    public List<Setting> Parse(ITypeSymbol root, IEnumerable<ISymbol> declared)
    {
        AddGroup(root, "", "");
        foreach (ISymbol property in declared.Except(_reached, SymbolEqualityComparer.Default))
            Report(s_unreached, property.Locations[0], property.Name);
        HashSet<string> keys = [], shown = [];
        foreach (Setting setting in _settings)
        {
            if (!setting.Keys.All(keys.Add))
                Report(s_twice, setting.Location, setting.Key);
            else if (setting.Shown.Length > 0 && !shown.Add(setting.Shown))
                Report(s_twice, setting.Location, setting.Shown);
        }

        foreach (SyntaxToken read in _reached.SelectMany(Reads).Select(static call => call.ArgumentList.Arguments[0].GetFirstToken()))
        {
            if (!keys.Any(key => $"{key}.".StartsWith($"{read.ValueText}.", StringComparison.Ordinal)))
                Report(s_undeclared, read.GetLocation(), read.ValueText);
        }

        return _settings;
    }

    private void AddGroup(ITypeSymbol group, string path, string prefix)
    {
        foreach (IPropertySymbol property in Properties(group))
        {
            _reached.Add(property);
            AttributeData[] attributes = Attributes(property);
            foreach (AttributeData attribute in attributes)
                Add(attribute, property, path, prefix, isAlone: attributes.Length == 1);
            if (Properties(property.Type).Any(static each => Attributes(each).Length > 0))
                AddGroup(property.Type, $"{path}{property.Name}.", prefix + FirstText(property));
        }
    }

    private void Add(AttributeData attribute, IPropertySymbol property, string path, string prefix, bool isAlone)
    {
        TypedConstant Named(string name) => attribute.NamedArguments.FirstOrDefault(each => each.Key == name).Value;
        string[] texts = [.. attribute.ConstructorArguments.Select(static each => each.Value as string ?? "")];
        if (texts.Length == 0)
            return;
        var setting = new Setting(prefix + (texts.Length == 2 ? texts[0] : FirstText(property)), texts.Last(), property.Locations[0])
        {
            Reloads = Named("Reloads").Value is true,
            Default = Named("Default").Value as string ?? "",
            Shown = Named("Shown").Value as string ?? "",
        };
        string[] parts = (Named("Part").Value as string)?.Split('.') ?? [];
        ITypeSymbol? value = null;
        if (isAlone || parts.Length > 0)
        {
            setting.Path = path + string.Join(".", parts.Prepend(property.Name));
            value = parts.Aggregate<string, ITypeSymbol?>(property.Type, static (type, name) =>
                type?.GetMembers(name).OfType<IPropertySymbol>().FirstOrDefault()?.Type);
        }

        (string type, string? converter) = KindOf(value);
        setting.Converter = converter ?? "";
        setting.Type = Named("Type") is { Type: { } choices, Value: { } chosen }
            ? choices.GetMembers().OfType<IFieldSymbol>().First(each => chosen.Equals(each.ConstantValue)).Name
            : Reads(property).Any(static call => call.Expression.GetLastToken().Text == "Size") ? "Size" : type;
        if (!Regex.IsMatch(setting.Key, "^[a-z{][a-z0-9_.{},]+$"))
            Report(s_noKey, setting.Location, property.Name);
        else if (!setting.Help.EndsWith(".", StringComparison.Ordinal))
            Report(s_noSentence, setting.Location, setting.Key);
        else if (parts.Length > 0 && value is null)
            Report(s_noPart, setting.Location, property.Name, string.Join(".", parts));
        else if (setting.Shown.Length > 0 && converter is null)
            Report(s_notShown, setting.Location, setting.Key);
        else
            _settings.Add(setting);
    }

    /// <summary>What a key holds whose value has this type, and the method with which DebugConfig shows it, if it has one.</summary>
    private static (string Type, string? Converter) KindOf(ITypeSymbol? type) => type?.ToDisplayString().Split('<') switch
    {
        { Length: 1 } plain => plain[0] switch
        {
            "string" => ("String", ""),
            "bool" or "bool?" => ("Bool", ""),
            "int" or "long" => ("Int", "Number"),
            "uint" => ("Uint", "Number"),
            "double" => ("Float", "Number"),
            "System.TimeSpan" => ("String", "Duration"),
            _ => ("String", null),
        },
        { } generic when type.Name == "IReadOnlyList" => ("StringList", generic[1] == "string>" ? "Texts" : null),
        { } generic when type.Name == "IReadOnlyDictionary" => ("StringMap", generic[1] == "string, string>" ? "Map" : null),
        _ => ("String", null),
    };

    private static IEnumerable<IPropertySymbol> Properties(ITypeSymbol type) =>
        type.GetMembers().OfType<IPropertySymbol>().Where(static each => !each.IsStatic && each.DeclaringSyntaxReferences.Length > 0);

    private static AttributeData[] Attributes(ISymbol property) =>
        [.. property.GetAttributes().Where(static each => each.AttributeClass?.Name == "SettingAttribute")];

    private static IEnumerable<SyntaxNode> Initializer(ISymbol property) =>
        (property.DeclaringSyntaxReferences[0].GetSyntax() as PropertyDeclarationSyntax)?.Initializer?.DescendantNodes() ?? [];

    private static string FirstText(ISymbol property) => Initializer(property)
        .FirstOrDefault(static node => node.Kind() is SyntaxKind.StringLiteralExpression or SyntaxKind.InterpolatedStringText)
        ?.GetFirstToken().ValueText ?? "";

    /// <summary>Calls such as <c>keys.Flag("server")</c>.</summary>
    private static IEnumerable<InvocationExpressionSyntax> Reads(ISymbol property) => Initializer(property)
        .OfType<InvocationExpressionSyntax>().Where(static call => Regex.IsMatch(call.ToString(), @"^[kK]eys\.\w+\("""))
        .Where(static call => call.Expression is MemberAccessExpressionSyntax { Expression: IdentifierNameSyntax });

    private static DiagnosticDescriptor Rule(int number, string text) =>
        new($"SETTING00{number}", "A setting is wrong", text, "Settings", DiagnosticSeverity.Error, isEnabledByDefault: true);

    private void Report(DiagnosticDescriptor rule, Location location, params object[] arguments) =>
        report(Diagnostic.Create(rule, location, arguments));
}
