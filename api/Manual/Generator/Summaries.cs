using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Praetor.Api.Manual.Generator;

/// <summary>Reads the documentation comments of the product's types from their source, as Markdown. Use it on one thread.</summary>
internal sealed partial class Summaries
{
    private readonly Dictionary<Type, TypeDeclarationSyntax[]> _declarations = [];

    /// <summary>Returns the summary of a type; null if it has none.</summary>
    public string? Of(Type type) => MarkdownOf(CommentsOf(type).Elements("summary").FirstOrDefault());

    /// <summary>Returns the summary of a property, or the text of the parameter that declares it; null if it has neither.</summary>
    public string? Of(PropertyInfo property) => MarkdownOf(CommentsOf(property).Elements("summary").FirstOrDefault()
        ?? CommentsOf(property.DeclaringType!).Elements("param").FirstOrDefault(each => each.Attribute("name")?.Value == property.Name));

    /// <summary>Returns the default that the <c>value</c> tag of a property states; null without that tag.</summary>
    public string? DefaultOf(PropertyInfo property) => MarkdownOf(CommentsOf(property).Elements("value").FirstOrDefault());

    private IEnumerable<XElement> CommentsOf(Type type) => DeclarationsOf(type).Select(CommentOf);

    private IEnumerable<XElement> CommentsOf(PropertyInfo property) =>
        from type in DeclarationsOf(property.DeclaringType!)
        from member in type.Members.OfType<PropertyDeclarationSyntax>()
        where member.Identifier.Text == property.Name
        select CommentOf(member);

    /// <summary>Returns all parts of a type. Only the files of its namespace that name it are parsed.</summary>
    private TypeDeclarationSyntax[] DeclarationsOf(Type type)
    {
        if (_declarations.TryGetValue(type, out TypeDeclarationSyntax[]? known))
            return known;
        return _declarations[type] =
        [
            .. from file in Checkout.Sources
               where file.Text.Contains($"namespace {type.Namespace};", StringComparison.Ordinal)
               where Regex.IsMatch(file.Text, $@"\b(class|record|struct) {type.Name}\b")
               from declared in CSharpSyntaxTree.ParseText(file.Text).GetRoot().DescendantNodes().OfType<TypeDeclarationSyntax>()
               where declared.Identifier.Text == type.Name
               select declared,
        ];
    }

    private static XElement CommentOf(SyntaxNode declaration)
    {
        IEnumerable<string> lines = CommentLine().Matches(declaration.GetLeadingTrivia().ToFullString()).Select(static line => line.Value);
        return XElement.Parse($"<comment>{string.Join(' ', lines)}</comment>", LoadOptions.PreserveWhitespace);
    }

    private static string? MarkdownOf(XElement? tag) =>
        tag is null ? null : Blanks().Replace(Citation().Replace(string.Concat(tag.Nodes().Select(MarkdownOf)), ""), " ").Trim();

    private static string MarkdownOf(XNode node) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        _ => throw new FormatException($"A summary that users read may have no tag but <c>: {node.Parent}"),
    };

    [GeneratedRegex("(?<=///).*")]
    private static partial Regex CommentLine();

    /// <summary>A section of the specification, such as <c>(mesh 4.5)</c>.</summary>
    [GeneratedRegex(@"\s+\([a-z-]+ \d[\w\s.,-]*\)")]
    private static partial Regex Citation();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}
