using System.Globalization;
using System.Net;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.MeshTopics;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Agent.Connect;

/// <summary>Tells a proxy in another process what only this agent knows (mesh 14). Thread-safe.</summary>
internal sealed class NodeFactsEndpoint(LocalAgent agent, LocalMesh? mesh, IReadOnlyList<string> domains)
{
    private const string MetricsKey = "envoy_prometheus_bind_addr";

    /// <summary>For a proxy that is not registered here, or hidden, the answer has only what every DNS client knows.</summary>
    public ValueTask AnswerAsync(ApiRequest request)
    {
        var proxy = ProxyRights.Known(agent.Snapshot.Services.GetValueOrDefault(request.Tail)?.Record, request.Caller.Authorizer);
        if (proxy is not null)
            request.Require(ProxyRights.Needed(ProxyRights.ServiceOf(proxy)));
        return request.RespondJsonAsync(NodeFacts.Of(agent, domains, proxy?.Id ?? "").Write);
    }

    /// <summary>Takes the port at which the Envoy of a proxy will serve its metrics.</summary>
    /// <param name="request">Names the proxy and the port.</param>
    /// <param name="free">Frees the port for a proxy; null if the agent runs no proxies.</param>
    public async ValueTask ClaimPortAsync(ApiRequest request, Func<string, int, Task>? free)
    {
        var proxy = ProxyRights.Known(agent.Snapshot.Services.GetValueOrDefault(request.Tail)?.Record, request.Caller.Authorizer);
        request.Require(ProxyRights.Needed(proxy is null ? null : ProxyRights.ServiceOf(proxy)));
        if (proxy is not { Kind.Length: > 0 })
        {
            await request.RespondErrorAsync(404, $"unknown proxy ID: {request.Tail}").ConfigureAwait(false);
        }
        else if (!ushort.TryParse(request.Query.Get("metrics-port"), CultureInfo.InvariantCulture, out ushort port) || port == 0)
        {
            await request.RespondErrorAsync(400, "metrics-port must be a port").ConfigureAwait(false);
        }
        else if (port != await MetricsPortAsync(request, proxy.Id).ConfigureAwait(false))
        {
            await request.RespondErrorAsync(400, $"metrics-port must be the port of the proxy's {MetricsKey}").ConfigureAwait(false);
        }
        else
        {
            if (free is not null)
                await free(proxy.Id, port).WaitAsync(request.Aborted).ConfigureAwait(false);
            await request.RespondEmptyAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns the port that a bootstrap gets from the registration and the config entries; 0 for none.</summary>
    private async Task<int> MetricsPortAsync(ApiRequest request, string id)
    {
        LocalService? merged = await new MergedServices(agent, mesh, request.Services.Time)
            .ReadAsync(id, "", TimeSpan.Zero, request.Token, request.Aborted).ConfigureAwait(false);
        using var config = JsonDocument.Parse(merged?.Record.Proxy?.ConfigJson ?? "{}");
        return GoAddress.TryParseEndPoint(config.RootElement.Text(MetricsKey), out IPEndPoint? address) ? address.Port : 0;
    }
}
