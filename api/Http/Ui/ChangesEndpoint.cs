using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui.Live;
using Praetor.Core.Json;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui;

/// <summary>What changed recently, the newest first (ui 2.3).</summary>
internal static class ChangesEndpoint
{
    private const int MaxRows = 1000;

    /// <summary>GET /v1/internal/ui/changes: Lists the recent changes of the state, the newest first.</summary>
    public static void Map(RouteTable routes) => routes.Map("GET", "/v1/internal/ui/changes", AnswerAsync, RouteRules.State);

    private static ValueTask AnswerAsync(ApiRequest request)
    {
        long since = long.TryParse(request.Query.Get("since"), NumberStyles.None, CultureInfo.InvariantCulture, out long id) ? id : 0;
        string about = request.Query.Get("about");
        string kind = request.Query.Get("kind");
        IEnumerable<RecentChange> listed = (since > 0 ? request.Services.Changes.After(since) : request.Services.Changes.All())
            .Where(change => kind.Length == 0 || ChangesTopic.NameOf(change.Change.Thing) == kind)
            .Where(change => about.Length == 0 || change.Change.Name == about || change.Change.Place.StartsWith(about, StringComparison.Ordinal))
            .Where(change => ChangesTopic.IsListed(change.Change, request.Caller.Authorizer, request.Options));
        List<RecentChange>[] found = [.. ChangesTopic.LinesOf(listed, request.Query.Has("fold")).Take(MaxRows)];
        return request.RespondObjectAsync(json =>
        {
            json.Name("changes"u8);
            json.List(found, ChangesTopic.WriteObject);
        });
    }
}
