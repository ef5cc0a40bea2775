using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.Views;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Agent;

/// <summary>Proxies and gateways of this agent with the settings of config entries, which the agent gets from its datacenter (http-agent 2.7, mesh 4.2). Thread-safe.</summary>
/// <param name="agent">The services.</param>
/// <param name="mesh">Keeps the config entries; null if the mesh is turned off.</param>
/// <param name="time">Clock.</param>
internal sealed class MergedServices(LocalAgent agent, LocalMesh? mesh, TimeProvider time)
{
    /// <summary>With more upstreams than this, the request for their settings would be too long.</summary>
    private const int MaxNames = 50;

    private static readonly WatchedQuestion<ConfigEntry[]> s_ofAll = QuestionOf(ProxyDefaults.Description, null);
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

            WatchedQuestion<ConfigEntry[]>[] targets = [s_ofAll, QuestionOf(service.Record)];
            DatacenterAnswer<ConfigEntry[]>[] answers =
                await Task.WhenAll(targets.Select(target => AskAsync(mesh, target, token, cancellation))).ConfigureAwait(false);
            LocalService merged = Merge(service, answers);
            if (QuestionOf(merged.Record) is var all && all.Target != targets[1].Target)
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
        LocalMesh mesh, WatchedQuestion<ConfigEntry[]> target, string token, CancellationToken cancellation) =>
        (await mesh.Answers.ReadAsync(target, token, 0, TimeSpan.Zero, cancellation).ConfigureAwait(false)).Answer;

    private static LocalService Merge(LocalService service, DatacenterAnswer<ConfigEntry[]>[] answers) =>
        service with { Record = CentralConfig.Merge(service.Record, new ReceivedEntries(answers)) };

    /// <summary>Asks for the settings of the service behind a proxy, and of its upstreams.</summary>
    private static WatchedQuestion<ConfigEntry[]> QuestionOf(ServiceRecord service)
    {
        string[] names = [.. (service.Proxy?.Upstreams ?? []).Select(static upstream => upstream.DestinationName)
            .Prepend(service.Proxy?.DestinationServiceName ?? "").Prepend(service.Name)
            .Where(static name => name.Length > 0 && !name.Contains('"', StringComparison.Ordinal)).Distinct(StringComparer.Ordinal)];
        return QuestionOf(ServiceDefaults.Description, names.Length > MaxNames ? null : names);
    }

    /// <summary>Asks for the entries of a kind with these names, or with any.</summary>
    internal static WatchedQuestion<ConfigEntry[]> QuestionOf(EntryKind kind, string[]? names)
    {
        string filter = names is null ? ""
            : "?filter=" + Uri.EscapeDataString(string.Join(" or ", names.Select(static name => $"Name == \"{name}\"")));
        return new($"/v1/config/{kind.Name}{filter}", new(ViewKind.ConfigEntries, kind.Name), root =>
        {
            EntryTable table = root.ConfigEntries;
            ConfigEntry[] found = [.. (names?.Select(name => table.FindAny(kind, name)).OfType<ConfigEntry>() ?? table.AllOf(kind))
                .Where(entry => root.Viewer is not { } viewer || EntryAccess.MissingRead(viewer.Rights, kind.Name, entry.Name) is null)];
            return new(found, Math.Max(1, table.IndexOf(kind.Name))) { Bytes = found.Length * IntPtr.Size };
        }, ReceivedEntries.ReadAll);
    }

    /// <summary>The config entries of some answers. Without an answer there are none, and the proxy is shown as it was registered.</summary>
    internal sealed class ReceivedEntries(DatacenterAnswer<ConfigEntry[]>[] answers) : IConfigEntries
    {
        private readonly ConfigEntry[] _entries = [.. answers.SelectMany(static answer => answer.Value ?? [])];

        public ConfigEntry? FindAny(EntryKind kind, string name) => Array.Find(_entries, entry => entry.Kind == kind && string.Equals(entry.Name, name, StringComparison.OrdinalIgnoreCase));

        public IEnumerable<ConfigEntry> AllOf(EntryKind kind) => _entries.Where(entry => entry.Kind == kind);

        public static ConfigEntry[] ReadAll(ReadOnlyMemory<byte> body)
        {
            var json = new GoJsonReader(body.Span);
            return json.ReadAny() is List<object?> documents ? [.. documents.Select(static document => EntryKinds.Read(document, DocumentSource.State, out _)).OfType<ConfigEntry>()] : [];
        }
    }
}
