using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move.Servers;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Move;

/// <summary>The routes of the move (move 1). The leader judges the token. Thread-safe.</summary>
/// <param name="ask">Takes a request to the leader.</param>
internal sealed class MoveEndpoints(Func<MoveRequest, CancellationToken, Task<MoveAnswer>> ask)
{
    public const string Path = "/v1/operator/move";

    private static readonly TimeSpan s_longestRehearsal = TimeSpan.FromHours(1);

    public void Map(RouteTable routes)
    {
        RouteRules change = RouteRules.Agent.Needing(AclResource.Operator, AclLevel.Write);
        // GET /v1/operator/move: Shows the phase, the hosts and the obstacles of a move from Consul.
        routes.Map("GET", Path, AnswerOf(MoveVerb.Status), RouteRules.Agent.Needing(AclResource.Operator, AclLevel.Read));
        // PUT /v1/operator/move/start: Starts a move from Consul by copying its state.
        routes.Map("PUT", Path + "/start", AnswerOf(MoveVerb.Start), change);
        // PUT /v1/operator/move/rehearse: Compares the answers of Consul to real reads with those of the copy.
        routes.Map("PUT", Path + "/rehearse", AnswerOf(MoveVerb.Rehearse), change);
        // PUT /v1/operator/move/switch: Makes Praetor answer in place of Consul.
        routes.Map("PUT", Path + "/switch", AnswerOf(MoveVerb.Switch), change);
        // PUT /v1/operator/move/finish: Ends the move, and sets the files of Consul aside.
        routes.Map("PUT", Path + "/finish", AnswerOf(MoveVerb.Finish), change);
    }

    private ApiHandler AnswerOf(MoveVerb verb) => async request =>
    {
        long duration = 60 * GoDuration.Second;
        if (request.Query.Get("dc") is { Length: > 0 } other && other != request.Options.Datacenter)
        {
            await request.RespondErrorAsync(400, "ask an agent of that datacenter about its move").ConfigureAwait(false);
            return;
        }

        if (request.Query.TryGet("duration", out string? given)
            && !(GoDuration.TryParse(given, out duration, out _) && duration > 0 && GoDuration.ToTimeSpan(duration) <= s_longestRehearsal))
        {
            await request.RespondErrorAsync(400, "duration must be a time above 0, and at most 1h").ConfigureAwait(false);
            return;
        }

        Version? envoy = null;
        if (request.Query.TryGet("envoy-version", out given) && !((envoy = ConsulApi.ReleaseOf(given)) >= XdsNode.OldestEnvoy))
        {
            string text = envoy is null ? "envoy-version must be a version such as 1.36.4"
                : $"Envoy {envoy} would miss every new deny after the switch. Upgrade each Envoy to {XdsNode.OldestEnvoy} or later";
            await request.RespondErrorAsync(envoy is null ? 400 : 409, text).ConfigureAwait(false);
            return;
        }

        var asked = new MoveRequest(verb, request.Token)
        {
            GivenUp = [.. request.Query.All("give-up"), .. envoy is null ? [] : new[] { MoveStatus.OldEnvoys }],
            AcceptsLosses = request.Query.Has("accept-losses") && request.Query.Get("accept-losses") != "false",
            Duration = verb == MoveVerb.Rehearse ? GoDuration.ToTimeSpan(duration) : TimeSpan.Zero,
        };
        // A switch goes on without its caller.
        MoveAnswer answer = await ask(asked, verb == MoveVerb.Rehearse ? request.ClientGone : request.Aborted).ConfigureAwait(false);
        if (answer.Status == 200)
            await request.SendAsync(200, ContentTypes.Json, answer.Body).ConfigureAwait(false);
        else
            await request.RespondErrorAsync(answer.Status, answer.Text).ConfigureAwait(false);
    };
}
