using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;

namespace Praetor.Api.Ui;

/// <summary>
/// Serves the page of the move (ui 4.17), at one address before and after the switch: in front of Consul, the web UI is Consul's own.
/// Its files are public, and it asks for the status with the user's token. Thread-safe.
/// </summary>
internal static class MovePage
{
    private const string Root = "/v1/operator/move/ui";

    private static readonly UiPages s_pages = new(EmbeddedUi.Instance, new UiFacts { ContentPath = Root + "/" }, []);

    // GET /v1/operator/move/ui/: Serves the web page that shows a move from Consul.
    /// <summary>Adds the route to an ordinary agent that has a web UI.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", $"{Root}/", AnswerAsync, RouteRules.Public);

    /// <summary>Answers at a front, which has no routes. Returns false if the request is not for the page.</summary>
    public static bool TryAnswer(ApiRequest request, out ValueTask answered)
    {
        ReadOnlySpan<char> path = request.EncodedPath;
        bool isOurs = request.Method == "GET" && path.StartsWith(Root, StringComparison.Ordinal) && path[Root.Length..] is [] or ['/', ..];
        answered = isOurs ? AnswerAtFrontAsync(request) : default;
        return isOurs;
    }

    private static async ValueTask AnswerAtFrontAsync(ApiRequest request)
    {
        // Unpacking is too long for an event loop.
        await Task.Yield();
        foreach ((string name, string value) in request.Options.ResponseHeaders)
            request.SetHeader(name, value);
        await AnswerAsync(request).ConfigureAwait(false);
    }

    private static ValueTask AnswerAsync(ApiRequest request)
    {
        if (!request.Options.UiEnabled)
            return request.RespondTextAsync(404, "The web UI is off on this agent. Use `praetor move status`.\n");
        if (request.Path.Length > Root.Length)
            return s_pages.SendFileAsync(request, request.Path[(Root.Length + 1)..] is { Length: > 0 } name ? name : "move.html");
        // Relative, for a proxy that adds a prefix.
        request.SetHeader("Location", "ui/");
        return request.RespondStatusAsync(301);
    }
}
