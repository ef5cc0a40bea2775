using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Praetor.Generators;

/// <summary>Finds the declarations, has them parsed, and hands their models to the emitters.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class FieldsGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        context.RegisterSourceOutput(
            context.SyntaxProvider.CreateSyntaxProvider(
                static (node, _) => node is TypeDeclarationSyntax declared && declared.Modifiers.Any(SyntaxKind.PartialKeyword)
                    && (declared.BaseList is not null || declared.AttributeLists.Count > 0),
                static (found, cancel) => (INamedTypeSymbol)found.SemanticModel.GetDeclaredSymbol(found.Node, cancel)!),
            CompleteType);
        context.RegisterSourceOutput(
            context.SyntaxProvider.ForAttributeWithMetadataName(
                "Praetor.Core.Codec.MappingAttribute",
                static (_, _) => true,
                static (found, _) => (IMethodSymbol)found.TargetSymbol).Collect(),
            CompleteMethods);
    }

    private static void CompleteType(SourceProductionContext output, INamedTypeSymbol type)
    {
        var records = new RecordParser();
        var problems = new Problems();
        string[] fields = ["Praetor.Core.Codec", "Praetor.Core.Json", "Praetor.Core.Mesh.Fields"];
        if (RecordParser.IsDocument(type))
        {
            Add(output, type, [DocumentCode.Of(records.Parse(type), Listed<string>(type, "EnterpriseFields"), problems)], fields);
        }
        else if (Listed<ITypeSymbol>(type, "JsonRecords") is { Length: > 0 } listed)
        {
            Add(output, type, listed.Select(records.Parse).Select(new PlanCode([.. type.MemberNames], problems).Of), fields);
        }
        else if (RecordParser.Attributes(type, "RowOf").FirstOrDefault()?.ConstructorArguments[0].Value is ITypeSymbol stored)
        {
            Add(output, type, RowCode.Of(type.Name, records.Parse(stored), problems), "System", "Praetor.Core.Codec");
        }

        problems.Found.ForEach(output.ReportDiagnostic);
    }

    private static void CompleteMethods(SourceProductionContext output, ImmutableArray<IMethodSymbol> methods)
    {
        var problems = new Problems();
        var parser = new MappingParser(new RecordParser(), problems);
        Mapping[] declared = [.. methods.Select(parser.Parse).OfType<Mapping>()];
        foreach (IGrouping<string, IMethodSymbol> owner in methods.GroupBy(static each => RecordParser.NameOf(each.ContainingType)))
        {
            // The extension methods of a reader stand in its namespace.
            IEnumerable<string> ofParameters = owner.SelectMany(static each => each.Parameters)
                .Select(static each => each.Type.ContainingNamespace).Where(static each => each is { IsGlobalNamespace: false })
                .Select(static each => each.ToDisplayString());
            Add(output, owner.First().ContainingType, new MappingClass(owner.Key, declared, parser, problems).Members(),
                [.. ofParameters.Union(["System", "System.Collections.Generic", "Praetor.Core.Codec"])]);
        }

        problems.Found.Distinct().ToList().ForEach(output.ReportDiagnostic);
    }

    private static void Add(
        SourceProductionContext output, INamedTypeSymbol type, IEnumerable<string> members, params string[] namespaces) =>
        output.AddSource($"{type}.g.cs", Source.FileOf(type, members, namespaces));

    private static T[] Listed<T>(ISymbol type, string attribute) => [.. RecordParser.Attributes(type, attribute)
        .SelectMany(static each => each.ConstructorArguments[0].Values).Select(static each => (T)each.Value!)];
}
