using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Api.Ui;

namespace Praetor.Api.Hosting.Move;

/// <summary>The few routes that a front answers itself: those of the move, and the doctor. The leader judges their tokens.</summary>
internal static class FrontRoutes
{
    private const string DoctorPath = "/v1/operator/doctor";

    public static bool Has(ApiRequest request) =>
        request.EncodedPath.StartsWith(MoveEndpoints.Path, StringComparison.Ordinal) || request.EncodedPath is DoctorPath;

    /// <summary>Returns a server without listeners, for <see cref="HttpServer.AdoptAsync"/>.</summary>
    public static HttpServer ServerOf(AgentContext context, InertAgent agent)
    {
        var routes = new RouteTable();
        new MoveEndpoints(agent.AskAsync).Map(routes);
        MovePage.Map(routes);
        routes.Map("GET", DoctorPath, async request =>
        {
            MoveAnswer status =
                await agent.AskAsync(new MoveRequest(MoveVerb.Status, request.Token), request.Aborted).ConfigureAwait(false);
            if (status.Status == 200)
                await MoveDoctor.AnswerAsync(request, status.Body).ConfigureAwait(false);
            else
                await request.RespondErrorAsync(status.Status, status.Text).ConfigureAwait(false);
        }, RouteRules.Public);
        var services = new ApiServices(null, HttpApi.OptionsOf(context.Config), context.Time, context.Loggers)
        {
            DefaultToken = () => agent.DefaultToken,
        };
        return new HttpServer(services, routes);
    }
}
