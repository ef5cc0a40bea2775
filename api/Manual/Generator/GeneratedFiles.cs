using System.Text.Json.Nodes;

namespace Praetor.Api.Manual.Generator;

/// <summary>The files of api/Manual that are made from the code, and checked in.</summary>
internal static class GeneratedFiles
{
    /// <summary>The command that writes them.</summary>
    public const string Renew = "dotnet run --project api/Manual/Generator -c Release";

    /// <summary>The first line of a generated page.</summary>
    public const string Notice = $"<!-- Generated from the code; do not edit. To renew it: {Renew} -->";

    /// <summary>Returns the text of each file, by its path from the top of the checkout.</summary>
    /// <exception cref="FormatException">A route or a field lacks its description, or a description is malformed.</exception>
    public static async Task<Dictionary<string, string>> AllAsync()
    {
        Operation[] operations = Operation.AllOf(await AllRoutes.ReadAsync());
        JsonObject schemas = Schemas.All();
        JsonObject document = OpenApiDocument.Of(operations, schemas);
        Dictionary<string, string> files = new()
        {
            [OpenApiDocument.File] = OpenApiDocument.TextOf(document),
            ["api/Manual/routes.md"] = RoutesPage.Of(operations),
            ["api/Manual/commands.md"] = CommandsPage.Text(),
            ["api/Manual/settings.md"] = SettingsPage.Text(),
            ["api/Manual/metrics.md"] = MetricsPage.Text(),
        };
        IEnumerable<string> published = document["components"]!["schemas"]!.AsObject().Select(static schema => schema.Key);
        foreach ((string name, string text) in FieldPages.Of(schemas, published))
            files.Add($"{FieldPages.Folder}/{name}", text);
        return files;
    }
}
