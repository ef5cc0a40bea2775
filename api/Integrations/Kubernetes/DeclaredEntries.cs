using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Core.Mesh.Entries;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>A duty of the leader: keeps the config entries that a ConfigMap lists, and no former ones (kubernetes 7).</summary>
/// <param name="configMap">NAMESPACE/NAME.</param>
/// <param name="datacenter">Marks the entries as those of these servers.</param>
/// <param name="server">This server.</param>
/// <param name="ask">Asks the servers, with a management token.</param>
/// <param name="time">Clock.</param>
internal sealed class DeclaredEntries(string configMap, string datacenter, ServerRuntime server, DatacenterCall ask, TimeProvider time)
{
    private const string ListKey = "entries.json";
    private const string OwnerKey = "external-k8s-datacenter";
    private const int MaxNamed = 3;

    private static readonly JsonNodeOptions s_anyCase = new() { PropertyNameCaseInsensitive = true };

    private readonly LeaderUpkeep _upkeep = new(server, time);

    /// <summary>Null while there is no ConfigMap.</summary>
    private volatile string? _list;

    /// <summary>Follows the ConfigMap until that fails, or an entry is refused.</summary>
    public async Task FollowAsync(KubernetesClient kubernetes, Action works, CancellationToken cancellation)
    {
        string[] names = configMap.Split('/');
        string path = $"/api/v1/namespaces/{names[0]}/configmaps?fieldSelector=metadata.name%3D{names[1]}";
        _list = null;
        string version = await kubernetes.ListAsync(path, Take, isMetadataOnly: false, cancellation);
        await Attempt.RunAsync(
            [ended => kubernetes.WatchAsync(path, version, Take, ended), ended => KeepAsync(works, ended)], cancellation);

        void Take(JsonElement item, bool isGone)
        {
            _list = isGone ? null : item.Field("data").Text(ListKey);
            _upkeep.Wake();
        }
    }

    private static string NameOf(JsonObject entry) => $"{entry["Kind"]}/" + ($"{entry["Kind"]}", $"{entry["Name"]}") switch
    {
        ("mesh", _) => "mesh",
        ("proxy-defaults", "") => "global",
        (_, var name) => name,
    };

    private static string NameOf(ConfigEntry entry) => $"{entry.Kind.Name}/{entry.Name}";

    private static bool MayDeny(ConfigEntry entry) =>
        entry is ServiceIntentions intentions && intentions.Sources?.Any(static source => source.Action != "allow") == true;

    /// <summary>The first round waits for the watch, whose failure must not look like a recovery.</summary>
    private async Task KeepAsync(Action works, CancellationToken cancellation)
    {
        await Attempt.UntilProvenAsync(time, cancellation);
        await _upkeep.RunAsync(WriteAsync, works, cancellation);
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        List<JsonObject> declared = Declared();
        Dictionary<string, ConfigEntry> stored = server.Root.ConfigEntries.All().Select(static each => each.Entry)
            .OfType<ConfigEntry>().ToDictionary(NameOf, StringComparer.OrdinalIgnoreCase);
        List<string> faults = [];
        Dictionary<string, DatacenterRequest> writes = new(StringComparer.OrdinalIgnoreCase);
        foreach (JsonObject entry in declared)
        {
            if (stored.Remove(NameOf(entry), out ConfigEntry? before) && !MayReplace(before))
                faults.Add($"{NameOf(entry)} was written by someone else: delete it, or take it off the list");
            else if (!writes.TryAdd(NameOf(entry), new("PUT", "/v1/config") { Body = Marked(entry) }))
                faults.Add($"{NameOf(entry)} is listed twice");
        }

        List<ConfigEntry> gone = [.. stored.Values.Where(entry => entry.Meta?.GetValueOrDefault(OwnerKey) == datacenter)];
        AddDeletions(gone.Where(static entry => !MayDeny(entry)));
        List<string> refusals = await SendAsync(writes, cancellation);
        // A refused entry may be a misspelt one that denies, whose stored form must then stay.
        if (!writes.Values.Any(static write => write.Method == "PUT"))
        {
            AddDeletions(gone.Where(MayDeny));
            refusals = await SendAsync(writes, cancellation);
        }

        if (faults.Count + refusals.Count > 0)
            throw new IOException(string.Join("; ", faults.Concat(refusals).Take(MaxNamed)));

        void AddDeletions(IEnumerable<ConfigEntry> entries)
        {
            foreach (ConfigEntry entry in entries)
                writes[NameOf(entry)] = new("DELETE", $"/v1/config/{entry.Kind.Name}/{Uri.EscapeDataString(entry.Name)}");
        }
    }

    /// <summary>An entry can need another one, so the refused are sent again while others succeed. Leaves those, and says why.</summary>
    private async Task<List<string>> SendAsync(Dictionary<string, DatacenterRequest> writes, CancellationToken cancellation)
    {
        while (true)
        {
            (int before, List<string> refusals) = (writes.Count, []);
            foreach ((string name, DatacenterRequest write) in writes)
            {
                if (await ask(write, cancellation) is { Failure: not null } refused)
                    refusals.Add($"{name} is refused: {refused.Error()}");
                else
                    writes.Remove(name);
            }

            if (writes.Count == 0 || writes.Count == before)
                return refusals;
        }
    }

    /// <summary>Only a whole list may delete an entry.</summary>
    private List<JsonObject> Declared()
    {
        try
        {
            if (JsonNode.Parse(_list ?? throw new IOException($"the ConfigMap {configMap} does not exist"), s_anyCase) is JsonArray list
                && list.All(static item => item is JsonObject { Count: > 0 }))
                return [.. list.Cast<JsonObject>()];
        }
        catch (Exception malformed) when (malformed is JsonException or ArgumentException)
        {
            // The sentence below covers it.
        }

        throw new IOException($"{ListKey} of the ConfigMap {configMap} is no JSON list of entries");
    }

    /// <summary>Those of HashiCorp's custom resources have the same source, and no owner.</summary>
    private bool MayReplace(ConfigEntry entry) => entry.Meta?.GetValueOrDefault(SyncedInstance.SourceKey) == SyncedInstance.Source
        && entry.Meta.GetValueOrDefault(OwnerKey, datacenter) == datacenter;

    private byte[] Marked(JsonObject entry)
    {
        if ((entry["Meta"] ??= new JsonObject()) is JsonObject meta)
            (meta[SyncedInstance.SourceKey], meta[OwnerKey]) = (SyncedInstance.Source, datacenter);
        return Encoding.UTF8.GetBytes(entry.ToJsonString());
    }
}
