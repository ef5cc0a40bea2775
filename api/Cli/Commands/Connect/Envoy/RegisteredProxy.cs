using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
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
    public static async Task<AccessLogs?> AccessLogsAsync(ConsulClient client, Action<string> warn, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(new ApiQuery("/v1/config/proxy-defaults/global"), cancellation).ConfigureAwait(false);
        using JsonDocument? entry = answer.ReadJson(out string? error);
        if (entry is null && !answer.IsNotFound)
            warn($"proxy-defaults cannot be read, so the bootstrap may lack its settings: {error}");
        JsonElement logs = entry?.RootElement.Field("AccessLogs") ?? default;
        return logs.Text("Enabled") != "true" ? null
            : new AccessLogs(true, false, logs.Text("Type"), logs.Text("Path"), logs.Text("JSONFormat"), logs.Text("TextFormat"));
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
