using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Http.Views;

/// <summary>Answers the agent's own reads, such as those of roots and config entries, from views. Thread-safe.</summary>
internal sealed class OwnReads
{
    private readonly RouteTable _routes = new();
    private readonly OwnRequests _requests;

    /// <summary>Creates the way. The rules of listeners, the default token, the audit log and fairness do not apply to it.</summary>
    /// <param name="answers">Answers from views.</param>
    /// <param name="state">The routes as a server has them.</param>
    /// <param name="ask">Sends what no view answers.</param>
    /// <param name="agent">The services of the agent's listeners.</param>
    public OwnReads(ViewAnswers answers, RouteTable state, ForwardedAsk ask, ApiServices agent)
    {
        var forwarder = new RequestForwarder(ask, static _ => { });
        _routes.AddAll(state, route => RequestTopics.Of(route) is null
            ? null
            : route with { Handler = answers.HandlerOf(route, forwarder.ForwardAsync), Rules = route.Rules.Forwarded() });
        HttpOptions given = agent.Options;
        var options = new HttpOptions { Datacenter = given.Datacenter, NodeName = given.NodeName, HasMesh = given.HasMesh };
        // The readers log their own errors.
        var http = new ForwardedHttp(new ApiApplication(new ApiServices(null, options, agent.Time, NullLoggerFactory.Instance), _routes));
        _requests = new OwnRequests((request, _, _, cancellation) => http.AnswerAsync(request, cancellation), options.NodeName);
    }

    /// <summary>Returns the way for a request; null if views do not answer its route.</summary>
    public OwnRequests? Find(DatacenterRequest request) =>
        _routes.Find(request.Target.Split('?', 2)[0]).Routes?.Find(request.Method) is null ? null : _requests;
}
