extern alias Generators;

using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Praetor.Tests.Generators;

/// <summary>Gives the generator of settings small configurations. The tests of the configuration cover the product's own.</summary>
public class SettingsGeneratorTests
{
    private const string Good = """[Setting("Help.")] public bool Good { get; } = keys.Flag("good");""";

    [Theory]
    [InlineData("""[Setting("Help.")] public bool A { get; }""", "A needs a key, in its attribute or as the first text of its value")]
    [InlineData("""[Setting("{bad,good}", "Help.")] public bool A { get; }""", "{bad,good} is declared twice")]
    [InlineData("""[Setting("aa", "Help.", Shown = "X"), Setting("bb", "B.")] public bool A { get; }""",
        "DebugConfig must show aa by hand, because of its type")]
    [InlineData("""[Setting("aa", "")] public bool A { get; }""", "The help of aa must be a sentence")]
    [InlineData("""[Setting("aa", "Help.", Part = "B")] public string A { get; }""", "A has no part B")]
    [InlineData("""public bool A { get; } = keys.Flag("forgotten");""", "forgotten is read, but no Setting attribute declares it")]
    [InlineData("""class Lost { [Setting("aa", "Help.")] public bool A { get; } }""", "A is in no group of AgentConfig")]
    public void A_wrong_declaration_is_one_error_at_its_place(string members, string expected)
    {
        Diagnostic found = Assert.Single(Generate(members).Diagnostics);
        Assert.Equal(
            (DiagnosticSeverity.Error, expected, "Example.cs"),
            (found.Severity, found.GetMessage(CultureInfo.InvariantCulture), found.Location.GetLineSpan().Path));
    }

    [Slow]
    [Theory]
    [InlineData("""Block("pool", Of(ConfigType.String, "wait"))""")]
    [InlineData("""Declared() => ["pool.wait"]""")]
    [InlineData("""fields["Wait"] = Duration(config.Pool.Wait);""")]
    [InlineData(@"pool.wait\tPool.Wait\t\tHow long.")]
    public void One_property_gives_schema_reload_DebugConfig_and_help(string expected) => Assert.Contains(expected, Generate("""
        public Group Pool { get; } = new(keys, "pool");
        public class Group(Reader keys, string pool)
        {
            [Setting("How long.", Reloads = true, Shown = "Wait")]
            public System.TimeSpan Wait { get; } = keys.Duration($"{pool}.wait");
        }
        """).GeneratedTrees.Single().ToString(), StringComparison.Ordinal);

    private static GeneratorDriverRunResult Generate(string members)
    {
        SyntaxTree source = CSharpSyntaxTree.ParseText($$"""
            namespace Praetor.Api.Config;
            [System.AttributeUsage(System.AttributeTargets.Property, AllowMultiple = true)]
            class SettingAttribute(string key, string help) : System.Attribute
            {
                public SettingAttribute(string help) : this("", help) { }
                public bool Reloads;
                public string Shown, Part;
            }
            class AgentConfig(Reader keys) { {{Good}} {{members}} }
            """, path: "Example.cs");
        MetadataReference runtime = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);
        return CSharpGeneratorDriver.Create(new Generators::Praetor.Generators.SettingsGenerator())
            .RunGenerators(CSharpCompilation.Create("Example", [source], [runtime])).GetRunResult();
    }
}
