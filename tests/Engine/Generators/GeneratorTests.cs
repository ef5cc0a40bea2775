extern alias Generators;

using System.Globalization;
using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;

namespace Praetor.Tests.Generators;

/// <summary>Compiles small declarations with the generator. <c>PinnedMappingTests</c> covers the product's own.</summary>
public class GeneratorTests
{
    private const string Stores = "[Mapping] private static partial void Write(FieldWriter to, Item item);";

    private static readonly CSharpParseOptions s_language = new(LanguageVersion.Latest);

    private static readonly MetadataReference[] s_references =
    [
        .. new[] { "System.Private.CoreLib", "System.Runtime", "System.Collections", "Praetor.Core" }
            .Select(static each => MetadataReference.CreateFromFile(Assembly.Load(each).Location)),
    ];

    [Slow]
    [Theory]
    [InlineData("[Field(1)] int A, [Field(1)] int B", Stores, "Item.B has position 1, as A has")]
    [InlineData("[Field(1)] int A, int B", Stores, "Item.B needs a position, or the style Unstored")]
    [InlineData("[Field(1)] int A, [Field(3)] int B", Stores, "Item has no field at position 2")]
    [InlineData("[Field(1, FieldStyle.Index)] long A, [Field(2)] int B", Stores,
        "Item.B is stored behind an index, but the indexes end a record")]
    [InlineData("[Field(1, Since = 2)] int A", Stores, "Item.A is stored since version 2, which its record must have")]
    [InlineData("[Field(1)] System.Guid A", Stores, "The type of Item.A is not supported in the form StoredWrite")]
    [InlineData("[Field(1)] double[] A", Stores, "The type of Item.A is not supported in the form StoredWrite")]
    [InlineData("int A, [Field(\"a\")] int B", "[Mapping] private static partial void Show(GoJsonWriter json, Item item);",
        "Item has two fields with the name A")]
    [InlineData("int A", "[Mapping(Except = \"B\")] private static partial void Show(GoJsonWriter json, Item item);",
        "Show names B, which is no member of Item")]
    [InlineData("int A", "[Mapping(Order = \"B *\")] private static partial void Show(GoJsonWriter json, Item item);",
        "Show names B, which is no member of Item")]
    [InlineData("int A",
        "[Mapping] private static partial void Show(GoJsonWriter json, Item item); static void BOfShow(GoJsonWriter json) { }",
        "Show names B, which is no member of Item")]
    [InlineData("int A", "[Mapping] private static partial void Show(string text, Item item);",
        "Show must be a partial method with a record and a known form")]
    [InlineData("int A", "[Mapping] private static partial void Read(ref FieldReader from, Item item);",
        "Read must be a partial method with a record and a known form")]
    public void A_wrong_declaration_is_one_error_at_its_place(string fields, string methods, string expected)
    {
        Diagnostic found = Assert.Single(Generate(fields, methods, out _));
        Assert.Equal(
            (DiagnosticSeverity.Error, expected, "Example.cs"),
            (found.Severity, found.GetMessage(CultureInfo.InvariantCulture), found.Location.GetLineSpan().Path));
    }

    [Fact]
    public void The_stored_form_follows_the_positions_and_not_the_properties() => Assert.Equal("0178010401", Run(
        "[Field(2)] Inner? B, [Field(FieldStyle.Unstored)] int C, [Field(1)] string A",
        Stores + """
        public static string Run() => System.Convert.ToHexString(FieldWriter.ToBytes(to => Write(to, new(new(2, true), 9, "x"))));
        """));

    [Theory]
    [InlineData("", "01020E")]
    [InlineData("x", "020201780E")]
    public void A_field_of_a_later_version_takes_the_next_number_and_is_stored_before_the_indexes(string value, string expected) =>
        Assert.Equal(expected, Run("[Field(1)] int A, [Field(2, FieldStyle.Index)] long Index, [Field(3, Since = 2)] string B", $$"""
            {{Stores}}
            public static string Run() => System.Convert.ToHexString(FieldWriter.ToBytes(to => Write(to, new(1, 7, "{{value}}"))));
            """, "[Record(Version = 2)]"));

    [Fact]
    public void An_answer_follows_the_order_groups_and_hooks_of_its_mapping() => Assert.Equal(
        """{"Last":7,"ID":"","G":{"X":1},"B":{"Number":2},"Own":true}""",
        Run("""[Field("ID", FieldStyle.Shown)] string A, string Empty, [Field("G.X")] int X, Inner? B, int Hidden, int Last""", """
            [Mapping(Except = "Hidden", Order = "Last * Own")] private static partial void Show(GoJsonWriter json, Item item, int last);
            static void OwnOfShow(GoJsonWriter json) => json.Member("Own"u8, true);
            public static string Run() => CompactJson.Of(json => Show(json, new("", "", 1, new(2, false), 3, 4), last: 7));
            """));

    [Slow]
    [Theory]
    [InlineData("""{"TLS_Name":"a","oneword":2,"b":{"flag":true}}""",
        "Item { TLSName = a, OneWord = 2, B = Inner { Number = 0, Flag = True } }")]
    [InlineData("""{"one_word":2}""", "json: unknown field \"one_word\"")]
    public void A_body_takes_underscores_unless_a_name_is_one_word(string body, string expected) => Assert.Equal(expected, Run(
        "string TLSName, [Field(FieldStyle.OneWord)] int OneWord, Inner? B", $$"""""
        [Mapping] private static partial Item? Read(ref GoJsonReader json);
        public static string Run()
        {
            var json = new GoJsonReader(""""{{body}}""""u8);
            try { return Read(ref json)!.ToString(); } catch (GoJsonException refusal) { return refusal.Message; }
        }
        """""));

    [Fact]
    public void A_message_may_end_before_an_appended_field() => Assert.Equal("Item { A = 3, B =  }", Run(
        "[Field(1)] int A, [Field(2, FieldStyle.Appended)] string B", """
        [Mapping] private static partial Item Decode(System.ReadOnlySpan<byte> bytes);
        public static string Run() => Decode([6]).ToString();
        """));

    [Fact]
    public void A_body_changes_only_what_it_names_in_a_given_record() => Assert.Equal(
        "Item { A = kept, B = Inner { Number = 2, Flag = True } }",
        Run("string A, Inner B", """"
            [Mapping] private static partial Item Read(ref GoJsonReader json, Item given);
            public static string Run()
            {
                var json = new GoJsonReader("""{"B":{"Number":2}}"""u8);
                return Read(ref json, new("kept", new(1, true))).ToString();
            }
            """"));

    private static Diagnostic[] Generate(string fields, string methods, out Compilation completed, string attributes = "")
    {
        SyntaxTree source = CSharpSyntaxTree.ParseText($$"""
            #nullable enable
            using Praetor.Core.Codec;
            using Praetor.Core.Json;
            namespace Example;
            public sealed record Inner([Field(1)] int Number, [Field(2)] bool Flag);
            {{attributes}} public sealed record Item({{fields}});
            public static partial class Owner { {{methods}} }
            """, s_language, path: "Example.cs");
        ISourceGenerator generator = new Generators::Praetor.Generators.FieldsGenerator().AsSourceGenerator();
        CSharpGeneratorDriver.Create([generator], parseOptions: s_language).RunGeneratorsAndUpdateCompilation(
            CSharpCompilation.Create("Example", [source], s_references, new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary)),
            out completed, out var found);
        return [.. found];
    }

    private static object? Run(string fields, string methods, string attributes = "")
    {
        Assert.Empty(Generate(fields, methods, out Compilation completed, attributes));
        using var image = new MemoryStream();
        EmitResult result = completed.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return Assembly.Load(image.ToArray()).GetType("Example.Owner")!.GetMethod("Run")!.Invoke(null, null);
    }
}
