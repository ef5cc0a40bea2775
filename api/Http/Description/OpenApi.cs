using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Description;

/// <summary>Serves api/Manual/openapi.json, which the program embeds. It is read at the first request. Thread-safe.</summary>
internal sealed class OpenApi(RouteTable routes)
{
    private byte[]? _document;

    /// <summary>GET /v1/openapi.json: Returns the OpenAPI document of the routes that this agent serves.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", "/v1/openapi.json", new OpenApi(routes).AnswerAsync, RouteRules.Public);

    private ValueTask AnswerAsync(ApiRequest request) => request.RespondJsonAsync(json => json.Raw(_document ??= Read()));

    /// <summary>Leaves out the paths of features that are turned off.</summary>
    private byte[] Read()
    {
        using Stream stream = typeof(OpenApi).Assembly.GetManifestResourceStream("openapi.json")!;
        byte[] text = new byte[stream.Length];
        stream.ReadExactly(text);
        var document = (SortedList<string, object?>)new GoJsonReader(text).ReadAny()!;
        ((SortedList<string, object?>)document["info"]!)["version"] = ProductVersion.Own;
        var paths = (SortedList<string, object?>)document["paths"]!;
        HashSet<string> served = [.. routes.All.Select(static path => path.All[0].Path)];
        // The path of a route ends before the first parameter.
        foreach (string absent in paths.Keys.Where(path => !served.Contains(path.Split('{')[0])).ToArray())
            paths.Remove(absent);
        return CompactJson.BytesOf(json => json.Any(document));
    }
}
