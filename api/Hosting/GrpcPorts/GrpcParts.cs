using Praetor.Api.Grpc.Serving;
using Praetor.Api.Hosting.Proxies;
using Praetor.Api.Http;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.ProxyConfig.Refusals;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>What the services of gRPC can use.</summary>
/// <param name="Context">Configuration, logs, clock and meter.</param>
/// <param name="Datacenter">Answers requests for the state.</param>
/// <param name="Agent">The local services, DNS and certificates.</param>
/// <param name="Http">What the endpoints of HTTP use; on a server also its state.</param>
/// <param name="Routes">All routes of the HTTP API.</param>
/// <param name="Proxies">The built-in proxies; null if the agent runs none.</param>
/// <param name="Judge">Marks the intentions of Envoys.</param>
internal sealed record GrpcParts(AgentContext Context, IDatacenter Datacenter, AgentDependencies Agent, ApiServices Http, RouteTable Routes,
    AgentProxies? Proxies, AccessJudge Judge)
{
    /// <summary>Resolves the token of a call.</summary>
    public GrpcCaller Caller { get; } = new(Http.Callers, Http);
}
