#:package Microsoft.CodeAnalysis.CSharp
#:property IsProduct=false
#:property IsAotCompatible=false
#:property PublishAot=false
#:property RunAnalyzers=true

// For packed.py: finds chains of conditionals and packed assignments in the C# files whose paths it reads, one on a line.
// Each finding is a line with its kind, its first and its last line, and the path.
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

while (Console.ReadLine() is { } path)
{
    SyntaxTree tree = CSharpSyntaxTree.ParseText(File.ReadAllText(path), new CSharpParseOptions(LanguageVersion.Preview));
    foreach (SyntaxNode node in tree.GetRoot().DescendantNodes())
    {
        if (KindOf(node) is not { } kind)
            continue;
        FileLinePositionSpan lines = tree.GetLineSpan(node.Span);
        Console.WriteLine($"{kind} {lines.StartLinePosition.Line + 1} {lines.EndLinePosition.Line + 1} {path}");
    }
}

static string? KindOf(SyntaxNode node) => node switch
{
    ConditionalExpressionSyntax outer when outer.ChildNodes().Any(part => Bare(part) is ConditionalExpressionSyntax) => "chain",
    AssignmentExpressionSyntax assignment when IsPacked(assignment) => "tuple",
    _ => null,
};

// One value that is taken apart packs nothing, and a swap is one thought.
static bool IsPacked(AssignmentExpressionSyntax assignment)
{
    if (Bare(assignment.Right) is not TupleExpressionSyntax values)
        return false;
    if (assignment.Left is TupleExpressionSyntax targets)
        return !TextsOf(targets).SetEquals(TextsOf(values));
    return assignment.Left is DeclarationExpressionSyntax;
}

static HashSet<string> TextsOf(TupleExpressionSyntax tuple) => [.. tuple.Arguments.Select(argument => argument.ToString())];

static SyntaxNode Bare(SyntaxNode node) => node is ParenthesizedExpressionSyntax inner ? Bare(inner.Expression) : node;
