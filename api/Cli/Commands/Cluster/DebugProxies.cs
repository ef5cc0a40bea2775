using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Cluster;

/// <summary>The plans and the live state of an agent's proxies, for <c>debug</c> (mesh 14). Neither contains a private key.</summary>
internal static class DebugProxies
{
    /// <summary>Writes <c>proxies.json</c>, if the agent has proxies. What cannot be read is replaced by the error.</summary>
    public static async Task CaptureAsync(ConsulClient client, string directory, CancellationToken cancellation)
    {
        async Task<object?> ReadAsync(string what, string name)
        {
            ApiAnswer answer = await client.GetAsync(new ApiQuery($"/v1/internal/mesh/{what}/{Uri.EscapeDataString(name)}").WithFlag("stale"), cancellation).ConfigureAwait(false);
            return answer.Error ?? new GoJsonReader(answer.Body).ReadAny();
        }

        using JsonDocument? services = (await client.GetAsync(new ApiQuery("/v1/agent/services"), cancellation).ConfigureAwait(false)).ReadJson(out _);
        var proxies = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (JsonMember proxy in (services?.RootElement.Members() ?? []).Where(static service => service.Value.Text("Kind").Length > 0))
        {
            proxies[proxy.Name] = new SortedList<string, object?>(StringComparer.Ordinal)
            {
                ["Plan"] = await ReadAsync("plan", proxy.Name).ConfigureAwait(false),
                ["Live"] = await ReadAsync("live", Texts.FirstOf(proxy.Value.Field("Proxy").Text("DestinationServiceName"), proxy.Value.Text("Service"))).ConfigureAwait(false),
            };
        }

        if (proxies.Count > 0)
            await File.WriteAllTextAsync(Path.Combine(directory, "proxies.json"), IndentedJson.Format(CompactJson.Of(json => json.Any(proxies)), "\t"), CancellationToken.None).ConfigureAwait(false);
    }
}
