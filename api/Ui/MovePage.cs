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
    /// <summary>Adds the route to a front, or to an ordinary agent that has a web UI.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", $"{Root}/", AnswerAsync, RouteRules.Public);

    private static ValueTask AnswerAsync(ApiRequest request)
    {
        if (!request.Options.UiEnabled)
            return request.RespondTextAsync(404, "The web UI is off on this agent. Use `praetor move status`.\n");
        return s_pages.SendFileAsync(request, request.Tail.Length > 0 ? request.Tail : "move.html");
    }
}
