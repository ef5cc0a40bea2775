using System.Text.Json;
using System.Text.RegularExpressions;

namespace Praetor.Tests.Manual;

/// <summary>One method of one path in the OpenAPI document.</summary>
internal sealed record DescribedOperation(string Method, string Path, JsonElement Description)
{
    /// <summary>The path that the agent has mapped: all before the first parameter.</summary>
    public string Route { get; } = Path.Split('{')[0];

    public bool IsRouteOf(string path) => Route == Path ? path == Route : path.StartsWith(Route, StringComparison.Ordinal);

    /// <summary>Returns the path with this text for each of its parameters.</summary>
    public string PathWith(string text) => Regex.Replace(Path, @"\{\w+\}", text);

    /// <summary>True if a request has the form of the path, and the parameters that the operation requires.</summary>
    public bool Fits(string path, string[] parameters) =>
        Regex.IsMatch(path, $"^{PathWith(".+")}$", RegexOptions.Singleline) && !RequiredParameters().Except(parameters).Any();

    private IEnumerable<string> RequiredParameters() => ApiContract.Values(Description, "parameters")
        .Where(static each => ApiContract.Keyword(each, "required") is not null)
        .Select(static each => each.GetProperty("name").GetString()!);
}
