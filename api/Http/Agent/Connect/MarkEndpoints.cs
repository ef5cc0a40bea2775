using Praetor.Api.Http.Pipeline;
using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Http.Agent.Connect;

/// <summary>Lets a built-in proxy in another process learn of a deny after its token has ended (dataplane 11.5). Thread-safe.</summary>
/// <param name="judge">Makes the marks.</param>
/// <param name="askers">Judges them.</param>
/// <param name="agent">Has the checks of proxies that register themselves.</param>
/// <param name="callers">Resolves the tokens of their registrations. Null while access control is off.</param>
internal sealed class MarkEndpoints(AccessJudge judge, RefusedAskers askers, LocalAgent agent, ICallerResolver? callers)
{
    /// <summary>Room for a gateway with 16,000 services.</summary>
    private const int MaxQuestionBytes = 256 * 1024;

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // GET /v1/internal/mesh/mark/: Gives a proxy the digests of its present intentions.
        routes.Map("GET", GivenMarks.Path, GiveAsync, RouteRules.Agent);
        // PUT /v1/internal/mesh/mark/: Tells a proxy whose token is refused whether the intentions behind its digests still hold.
        routes.Map("PUT", GivenMarks.Path, JudgeAsync, RouteRules.Public);
    }

    /// <summary>The agent reads the intentions itself. If it took them from the proxy, that could have guesses sealed for later.</summary>
    private async ValueTask GiveAsync(ApiRequest request)
    {
        if (AccessSubject.Parse(request.Query.Get("subject")) is not { } subject)
        {
            await request.RespondErrorAsync(400, "subject must be s and a service, or g and a gateway").ConfigureAwait(false);
            return;
        }

        request.Require(ProxyRights.Needed(subject.Service));
        Topic<ProxyAccess> topic = ProxyTopics.Access(subject);
        DatacenterAnswer answer =
            await judge.Subscriptions.SendAsync(topic.Request(), request.Token, request.Aborted).ConfigureAwait(false);
        if (answer.ValueOf(topic.FromBody!) is not { } access)
        {
            await request.RespondErrorAsync(answer.Status, answer.Text).ConfigureAwait(false);
            return;
        }

        bool isLocal = judge.Find(request.Options.NodeName, request.Tail) is not null;
        AccessMark mark = judge.KeyFor(isLocal).MarkOf(request.Tail, subject, judge.Remember(subject, access).Services);
        var given = new GivenMarks(mark.Seal, access.Hashes.Zip(mark.Digests).ToDictionary());
        await request.RespondJsonAsync(given.Write).ConfigureAwait(false);
    }

    private async ValueTask JudgeAsync(ApiRequest request)
    {
        string node = request.Query.Get("node") is { Length: > 0 } named ? named : request.Options.NodeName;
        byte[] body = await request.Body.ReadAsync(MaxQuestionBytes).ConfigureAwait(false) ?? [];
        if (MarkQuestion.Read(node, request.Tail, body) is not { } question)
        {
            await request.RespondErrorAsync(400, "the body must be a JSON object with a Mark").ConfigureAwait(false);
            return;
        }

        MarkAnswer answer = question.IsServing is { } isServing
            ? new(AccessVerdict.Unknown, await BeatAsync(request, question.Mark, isServing).ConfigureAwait(false))
            : await askers.AnswerAsync(question, request.Aborted).ConfigureAwait(false);
        await request.RespondJsonAsync(answer.Write).ConfigureAwait(false);
    }

    /// <summary>Renews the proxy's own heartbeat, and returns true if it has one. Otherwise its TTL would close it by a timer.</summary>
    private async Task<bool> BeatAsync(ApiRequest request, AccessMark mark, bool isServing)
    {
        string id = request.Tail, check = id + MarkQuestion.HeartbeatSuffix;
        return judge.HasSealed(mark, id) && judge.IsRegistered(request.Options.NodeName, id, mark.Subject)
            && agent.Snapshot.Checks.GetValueOrDefault(check)?.Record.ServiceId == id
            && agent.Snapshot.Services.GetValueOrDefault(id) is { } proxy
            && await IsRefusedAsync(proxy, request.Aborted).ConfigureAwait(false)
            && await agent.UpdateTtlAsync(check, isServing ? CheckStatus.Passing : CheckStatus.Critical, "", request.Aborted)
                .ConfigureAwait(false) is null;
    }

    /// <summary>A mark outlives its token. Its holder must not set the check of a successor, whose registration has a new one.</summary>
    private async Task<bool> IsRefusedAsync(LocalService proxy, CancellationToken cancellation)
    {
        try
        {
            Caller caller = await callers.CallerAsync(proxy.Token, cancellation).ConfigureAwait(false);
            string[] services = [proxy.Record.Name, ProxyRights.ServiceOf(proxy.Record)];
            return !Array.TrueForAll(services, each => caller.Authorizer.Allows(ProxyRights.Needed(each)));
        }
        catch (PermissionDeniedException)
        {
            return true;
        }
    }
}
