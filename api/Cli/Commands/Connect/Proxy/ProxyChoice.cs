using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Connect.Proxy;

/// <summary>The proxy that the flags of <c>connect proxy</c> mean.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Banner">Lines of the form <c>label: value</c>.</param>
internal sealed record ProxyChoice(string Id, IReadOnlyList<string> Banner)
{
    /// <summary>See <see cref="ProxyConfig.ProxySource.PlanQuery"/>.</summary>
    public string PlanQuery { get; init; } = "";

    /// <summary>See <see cref="ProxyConfig.ProxySource.Node"/>.</summary>
    public string Node { get; init; } = "";

    /// <summary>What the command registers. Optional.</summary>
    public OwnRegistration? Registration { get; init; }

    /// <summary>A proxy whose registration says what it does.</summary>
    public static ProxyChoice Registered(string id, params string[] lines) => new(id, ["Configuration mode: Agent API", .. lines, $"Proxy ID: {id}"]);

    /// <summary>Returns the id of the only sidecar of a service, or throws as <see cref="FindAsync"/> does.</summary>
    public static Task<string> FindSidecarAsync(ConsulClient client, string owner, CancellationToken cancellation) => FindAsync(client,
        each => owner.Equals(each.Field("Proxy").Text("DestinationServiceID"), StringComparison.OrdinalIgnoreCase),
        $"No sidecar proxy registered for {owner}", $"More than one sidecar proxy registered for {owner}", cancellation);

    /// <summary>Returns the id of the only such service of the agent.</summary>
    /// <exception cref="FormatException">There is none, or several; the message is for the user.</exception>
    public static async Task<string> FindAsync(ConsulClient client, Func<JsonElement, bool> isWanted, string none, string several, CancellationToken cancellation)
    {
        using JsonDocument services = (await client.GetAsync(new ApiQuery("/v1/agent/services"), cancellation).ConfigureAwait(false)).ReadJson(out string? error)
            ?? throw new FormatException($"Failed looking up the services of the agent: {error}");
        string[] ids = [.. services.RootElement.Members().Where(service => isWanted(service.Value)).Select(static service => service.Name)];
        return ids is [string only] ? only
            : throw new FormatException(ids.Length == 0 ? none
                : $"{several}.\n    Start proxy with -proxy-id and one of the following IDs: {CliOutput.Plain(string.Join(", ", ids))}");
    }
}
