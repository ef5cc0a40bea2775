using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>What a bootstrap takes from the registration of a proxy, merged with the config entries.</summary>
/// <param name="Kind">Sidecar, or which gateway.</param>
/// <param name="Service">The service behind a sidecar, or the name of a gateway.</param>
/// <param name="Datacenter">Where it is registered.</param>
/// <param name="Config">Its Proxy.Config.</param>
internal sealed record RegisteredProxy(string Kind, string Service, string Datacenter, JsonElement Config)
{
    private const string ProxyDefaults = "/v1/config/proxy-defaults/global";

    /// <summary>Without a leader or a server, a read fails only after the hold time, for which Envoy's start would wait.</summary>
    private static readonly TimeSpan s_leaderTime = TimeSpan.FromSeconds(1), s_serverTime = TimeSpan.FromSeconds(2);

    /// <summary>Asks the agent, or with a node's name the catalog.</summary>
    /// <exception cref="FormatException">The message is for the user.</exception>
    public static async Task<RegisteredProxy> ReadAsync(ConsulClient client, string id, string node, CancellationToken cancellation)
    {
        ApiQuery query = node.Length == 0 ? new ApiQuery($"/v1/agent/service/{ApiQuery.EscapePath(id)}")
            : new ApiQuery($"/v1/catalog/node-services/{ApiQuery.EscapePath(node)}").WithFlag("merge-central-config");
        using JsonDocument found = (await client.GetAsync(query, cancellation).ConfigureAwait(false)).ReadJson(out string? error)
            ?? throw new FormatException(node.Length == 0 ? $"failed fetch proxy config from local agent: {error}"
                : $"failed to fetch proxy config from catalog for node {GoQuote.Quote(node)}: {error}");
        if (node.Length == 0)
            return Of(found.RootElement, found.RootElement.Text("Datacenter"));
        foreach (JsonElement service in found.RootElement.Field("Services").Elements())
        {
            if (service.Text("ID") == id)
                return Of(service, found.RootElement.Field("Node").Text("Datacenter"));
        }

        throw new FormatException($"Proxy service with ID {GoQuote.Quote(id)} not found");
    }

    /// <summary>Returns the access logs of proxy-defaults, if they are enabled. A registration's own could name any file.</summary>
    public static async Task<AccessLogs?> AccessLogsAsync(
        ConsulClient client, Action<string> warn, TimeProvider time, CancellationToken cancellation)
    {
        ApiAnswer? answer = await AskAsync(new ApiQuery(ProxyDefaults), s_leaderTime).ConfigureAwait(false)
            ?? await AskAsync(new ApiQuery(ProxyDefaults).WithFlag("stale"), s_serverTime).ConfigureAwait(false);
        string? error = "no server answers";
        using JsonDocument? entry = answer?.ReadJson(out error);
        if (entry is null && answer?.IsNotFound != true)
            warn($"proxy-defaults cannot be read, so the bootstrap may lack its settings: {error}");
        JsonElement logs = entry?.RootElement.Field("AccessLogs") ?? default;
        return logs.Text("Enabled") != "true" ? null
            : new AccessLogs(true, false, logs.Text("Type"), logs.Text("Path"), logs.Text("JSONFormat"), logs.Text("TextFormat"));

        async Task<ApiAnswer?> AskAsync(ApiQuery query, TimeSpan patience)
        {
            using var limit = time.Deadline(patience);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
            try
            {
                return await client.GetAsync(query, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Has the agent's built-in proxies leave the port for Prometheus, which Envoy binds before it opens its stream. A failure means
    /// nothing: the token may not be that of the proxy.
    /// </summary>
    public static async Task ClaimMetricsPortAsync(ConsulClient client, BootstrapRequest request, CancellationToken cancellation)
    {
        if (request.NodeName.Length > 0 || BootstrapAddresses.Parse(request.Config.Text("envoy_prometheus_bind_addr")) is not { } address)
            return;
        ApiQuery query = new ApiQuery(NodeFacts.Path + ApiQuery.EscapePath(request.ProxyId)).With("metrics-port", $"{address.Port}");
        await client.PutAsync(query, null, cancellation).ConfigureAwait(false);
    }

    private static RegisteredProxy Of(JsonElement service, string datacenter)
    {
        if (service.Text("Kind").Length == 0)
            throw new FormatException("service is not a Connect proxy or gateway");
        JsonElement proxy = service.Clone().Field("Proxy");
        string name = Texts.FirstOf(proxy.Text("DestinationServiceName"), service.Text("Service"));
        return new RegisteredProxy(service.Text("Kind"), name, datacenter, proxy.Field("Config"));
    }
}
