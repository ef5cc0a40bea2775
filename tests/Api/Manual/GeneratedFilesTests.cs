using System.Text.Json.Nodes;
using Praetor.Api.Manual.Generator;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>The files that api/Manual/Generator makes.</summary>
public sealed class GeneratedFilesTests
{
    private static readonly JsonNode s_document = JsonNode.Parse(File.ReadAllText(Repository.PathOf(OpenApiDocument.File)))!;

    [Fact]
    public async Task The_generated_files_are_current()
    {
        Dictionary<string, string> made = await GeneratedFiles.AllAsync();
        IEnumerable<string> pagesOfFields = Directory.EnumerateFiles(Repository.PathOf(FieldPages.Folder))
            .Select(static path => Path.GetRelativePath(Repository.Top(), path));

        string[] stale = [.. made.Keys.Union(pagesOfFields).Where(path => made.GetValueOrDefault(path) != CheckedIn(path))];

        Assert.True(stale.Length == 0, $"Stale: {string.Join(", ", stale)}. To renew: {GeneratedFiles.Renew}");
    }

    [Fact]
    public void Every_property_has_a_description() => Assert.Empty(OpenApiDocument.Undescribed(s_document));

    [Fact]
    public void A_property_without_a_description_is_named() => Assert.Equal(["A.List.Bare"], OpenApiDocument.Undescribed(JsonNode.Parse("""
        {"components": {"schemas": {"A": {"properties": {"List": {"description": "Some.", "items": {"properties": {"Bare": {}}}}}}}}}
        """)!));

    [Fact]
    public void Every_integer_has_a_format() => Assert.Empty(Schemas()
        .Where(static each => SchemaText.Texts(each["type"]).Contains("integer"))
        .Where(static each => (string?)each["format"] is not ("int32" or "int64"))
        .Select(static each => each.GetPath()));

    [Fact]
    public void Every_union_has_a_discriminator_unless_it_only_allows_null() => Assert.Empty(Schemas()
        .Where(static each => each["discriminator"] is null)
        .Where(static each => (each["oneOf"] ?? each["anyOf"])?.AsArray().Count(static part => $"{part!["type"]}" != "null") > 1)
        .Select(static each => each.GetPath()));

    /// <summary>The agent takes any value of such a parameter for yes.</summary>
    [Theory]
    [InlineData("recurse")]
    [InlineData("purge")]
    [InlineData("stale")]
    public void A_flag_does_not_offer_false(string name) =>
        Assert.Equal("""{"type":"string","enum":["true"]}""", s_document["components"]!["parameters"]![name]!["schema"]!.ToJsonString());

    private static IEnumerable<JsonObject> Schemas() => SchemaTree.AllIn(s_document).Where(static each => each["type"] is not JsonObject);

    private static string? CheckedIn(string path) =>
        File.Exists(Repository.PathOf(path)) ? File.ReadAllText(Repository.PathOf(path)) : null;
}
