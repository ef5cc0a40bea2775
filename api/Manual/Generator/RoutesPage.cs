using System.Text;
using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>Makes api/Manual/routes.md.</summary>
internal static class RoutesPage
{
    private const string Introduction = $"""
        {GeneratedFiles.Notice}
        # HTTP routes

        Every agent answers these routes, by default at port 8500. [openapi.json](openapi.json) describes them as OpenAPI 3.1, with the
        schemas of bodies and answers. An agent serves that document at `/v1/openapi.json`, without the routes that it has turned off.

        - Send a token in the header `X-Consul-Token`, or as `Authorization: Bearer`. Rights count only while ACLs are enabled.
        - An error is plain text. Every route can answer 400, 403, 429 and 500, and a write also 503.
        - `pretty` indents any answer in JSON. The other parameters are explained [at the end](#parameters); bold ones are required.
        - A parameter that turns something on, such as `recurse` or `stale`, needs no value. Any value counts as yes, also `false`.
        - A route that takes `index` is a blocking query: it waits until its answer has changed.

        """;

    public static string Of(Operation[] operations)
    {
        Mistakes.Refuse(operations.Select(static each => each.Tag).Except(OpenApiDocument.Tags.Select(static tag => tag.Name))
            .Select(static tag => $"Add {tag} to the tags of OpenApiDocument."));
        var table = new ParameterTable();
        var page = new StringBuilder(Introduction);
        foreach ((string tag, string subject) in OpenApiDocument.Tags)
        {
            page.Append($"\n## {tag}\n\n{subject}\n\n");
            foreach (Operation operation in operations.Where(each => each.Tag == tag))
            {
                Item(page, $"`{operation.Method} {operation.Path}`: {operation.Sentence} {operation.Description}"
                    + Listed("Parameters", table.Expand(operation.Parameters).Select(Shown))
                    + Listed("Body", TypesIn([operation.Body ?? ""]))
                    + Listed("Answer", TypesIn([.. operation.Clauses["200"], .. operation.OtherAnswers.Select(static each => each.Type)])));
            }
        }

        page.Append("\n## Parameters\n\n");
        ILookup<string, Operation> users = operations
            .SelectMany(operation => table.Expand(operation.Parameters).Select(key => (Key: key.TrimEnd('!'), Operation: operation)))
            .ToLookup(static use => use.Key, static use => use.Operation);
        Mistakes.Refuse(table.Keys.Where(key => key != "pretty" && !users.Contains(key))
            .Select(static key => $"No route takes the parameter {key} of parameters.txt."));
        foreach (string key in users.Select(static each => each.Key).Order(StringComparer.Ordinal))
        {
            string[] paths = [.. users[key].Select(static each => $"`{each.Route.Path}`").Distinct()];
            string place = key.Contains('.', StringComparison.Ordinal) ? $" of {string.Join(", ", paths)}" : "";
            Item(page, $"`{ParameterTable.NameOf(key)}`{place}: {table.MeaningOf(key)}");
        }

        return page.ToString();
    }

    private static string Shown(string key) => key[^1] == '!' ? $"**`{ParameterTable.NameOf(key)}`**" : $"`{ParameterTable.NameOf(key)}`";

    /// <summary>Returns links to the named types in the contents of clauses.</summary>
    private static IEnumerable<string> TypesIn(string[] contents) =>
        from content in contents
        from type in Regex.Matches(content, @"\b(?<name>[A-Z]\w+)(?<brackets>\[\]|\{\})?")
        let container = type.Groups["brackets"].Value switch { "[]" => "list of ", "{}" => "map of ", _ => "" }
        select container + FieldPages.LinkTo(type.Groups["name"].Value, "fields/");

    private static string Listed(string title, IEnumerable<string> items) =>
        string.Join(", ", items) is { Length: > 0 } list ? $" {title}: {list}." : "";

    private static void Item(StringBuilder page, string text) => page.Append(Markdown.Wrap($"- {text}", "  ")).Append('\n');
}
