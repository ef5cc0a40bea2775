using Praetor.Core.Background;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Http.Agent;

/// <summary>Proxies and gateways of this agent with the settings of config entries, which the agent gets from its datacenter (http-agent 2.7, mesh 4.2). Thread-safe.</summary>
/// <param name="agent">The services.</param>
/// <param name="mesh">Keeps the config entries; null if the mesh is turned off.</param>
/// <param name="time">Clock.</param>
internal sealed class MergedServices(LocalAgent agent, LocalMesh? mesh, TimeProvider time)
{
    /// <summary>With more upstreams than this, the request for their settings would be too long.</summary>
    private const int MaxNames = 50;

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(10);

    /// <summary>Returns a service. With a hash, waits until its content has another one, or the time is up. Null if the service is not registered here.</summary>
    /// <param name="id">Id of the service.</param>
    /// <param name="hash">The content that the client knows; empty for none.</param>
    /// <param name="wait">Maximum wait.</param>
    /// <param name="token">The client's token.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<LocalService?> ReadAsync(string id, string hash, TimeSpan wait, string token, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        while (true)
        {
            LocalService? service = agent.Snapshot.Services.GetValueOrDefault(id);
            TimeSpan left = wait - time.GetElapsedTime(begun);
            if (service is null || mesh is null || !CentralConfig.Concerns(service.Record))
                return hash.Length == 0 ? service : await agent.WaitForServiceAsync(id, hash, left, cancellation).ConfigureAwait(false);

            Topic<ConfigEntry[]>[] targets = [ReceivedEntries.OfAllProxies, TopicOf(service.Record)];
            DatacenterAnswer<ConfigEntry[]>[] answers =
                await Task.WhenAll(targets.Select(target => AskAsync(mesh, target, token, cancellation))).ConfigureAwait(false);
            LocalService merged = Merge(service, answers);
            if (TopicOf(merged.Record) is var all && all.Key != targets[1].Key)
            {
                // The entries have added upstreams, which have settings of their own.
                targets[1] = all;
                answers[1] = await AskAsync(mesh, all, token, cancellation).ConfigureAwait(false);
                merged = Merge(service, answers);
            }

            if (hash.Length == 0 || merged.ContentHash != hash || left <= TimeSpan.Zero)
                return merged;

            Task[] Changes(CancellationToken ended) =>
            [
                agent.WaitForServiceAsync(id, service.ContentHash, left, ended),
                .. targets.Select((target, i) => answers[i].Value is not null
                    ? mesh.Answers.ReadAsync(target, token, answers[i].Index, left, ended).AsTask()
                    : time.Delay(s_retryPause, ended)),
            ];
            await Waits.FirstOfAsync(Changes, cancellation).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private static async Task<DatacenterAnswer<ConfigEntry[]>> AskAsync(
        LocalMesh mesh, Topic<ConfigEntry[]> target, string token, CancellationToken cancellation) =>
        (await mesh.Answers.ReadAsync(target, token, 0, TimeSpan.Zero, cancellation).ConfigureAwait(false)).Answer;

    /// <summary>Without a response there are no entries, and the proxy is shown as it was registered.</summary>
    private static LocalService Merge(LocalService service, DatacenterAnswer<ConfigEntry[]>[] answers) => service with
    {
        Record = CentralConfig.Merge(service.Record, new ReceivedEntries([.. answers.SelectMany(static answer => answer.Value ?? [])])),
    };

    /// <summary>Asks for the settings of the service behind a proxy, and of its upstreams.</summary>
    private static Topic<ConfigEntry[]> TopicOf(ServiceRecord service)
    {
        string[] names = [.. (service.Proxy?.Upstreams ?? []).Select(static upstream => upstream.DestinationName)
            .Prepend(service.Proxy?.DestinationServiceName ?? "").Prepend(service.Name)
            .Where(static name => name.Length > 0 && !name.Contains('"', StringComparison.Ordinal)).Distinct(StringComparer.Ordinal)];
        return ReceivedEntries.TopicOf(ServiceDefaults.Description, names.Length > MaxNames ? null : names);
    }
}
