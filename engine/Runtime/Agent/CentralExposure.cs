using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Agent;

/// <summary>What proxy-defaults and service-defaults say that the sidecars of a service expose (mesh 6). Immutable.</summary>
/// <param name="ExposesChecks">Their <c>Expose.Checks</c>.</param>
/// <param name="PathPorts">The listener ports of their <c>Expose.Paths</c>.</param>
public sealed record CentralExposure(bool ExposesChecks, IReadOnlyList<int> PathPorts)
{
    /// <summary>Returns the topic of a service's defaults. A name that a filter cannot quote is looked up among all entries.</summary>
    public static Topic<ConfigEntry[]> TopicOf(string service) =>
        ReceivedEntries.TopicOf(ServiceDefaults.Description, service.AsSpan().ContainsAny('"', '\\') ? null : [service]);

    /// <summary>Returns what the entries of that topic and of <see cref="ReceivedEntries.OfAllProxies"/> say.</summary>
    public static CentralExposure Of(string service, ConfigEntry[] entries)
    {
        var proxy = new ServiceProxy { DestinationServiceName = service };
        var bare = new ServiceRecord { Name = service, Kind = ServiceKinds.ConnectProxy, Proxy = proxy };
        ServiceProxy merged = CentralConfig.Merge(bare, new ReceivedEntries(entries)).Proxy!;
        return new(merged.ExposeChecks, [.. (merged.ExposePaths ?? []).Select(static path => path.ListenerPort)]);
    }

    /// <summary>Reads both topics once. Returns null if a request fails.</summary>
    public static async Task<CentralExposure?> ReadAsync(DatacenterCall send, string service, string token, CancellationToken cancellation)
    {
        async Task<ConfigEntry[]?> ReadAsync(Topic<ConfigEntry[]> topic) =>
            (await send(topic.Request() with { Token = token }, cancellation).ConfigureAwait(false)).ValueOf(topic.FromBody!);

        Task<ConfigEntry[]?[]> both = Task.WhenAll(ReadAsync(ReceivedEntries.OfAllProxies), ReadAsync(TopicOf(service)));
        await ((Task)both).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return both.IsCompletedSuccessfully && await both.ConfigureAwait(false) is [{ } general, { } own]
            ? Of(service, [.. general, .. own])
            : null;
    }

    /// <inheritdoc/>
    public bool Equals(CentralExposure? other) => ExposesChecks == other?.ExposesChecks && PathPorts.SequenceEqual(other.PathPorts);

    /// <inheritdoc/>
    public override int GetHashCode() => PathPorts.Count;
}
