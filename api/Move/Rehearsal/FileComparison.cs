using System.Text.Json.Nodes;
using Praetor.Api.Http.Agent;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>What an agent takes from its configuration to register its services and checks.</summary>
internal sealed record LocalSetup(AgentOptions Node, CheckRunnerOptions Checks, AgentDefinitions Definitions)
{
    public AgentTokens Tokens { get; init; } = new();
}

/// <summary>Compares what the child has registered with what Praetor would load from its files and its configuration.</summary>
internal sealed class FileComparison(string dataDirectory, LocalSetup setup, DatacenterCall consul, string token)
{
    public const string Services = "local services", Checks = "local checks";

    private const int MaxTokens = 500;

    /// <summary>The definition of a check, as far as Consul shows it.</summary>
    private static readonly string[] s_checkFields = ["Name", "Notes", "ServiceID", "Type", "Interval", "Timeout"];

    /// <summary>Consul merges central defaults into these fields of a proxy. Praetor does that when the proxy asks.</summary>
    private static readonly string[] s_central =
        ["Config", "MeshGateway", "Expose", "Mode", "TransparentProxy", "AccessLogs", "EnvoyExtensions", "MutualTLSMode"];

    /// <summary>What Praetor would load. Null before <see cref="RunAsync"/>, and if the configuration is refused.</summary>
    public LocalSnapshot? Loaded { get; private set; }

    /// <exception cref="IOException">A file cannot be read, or the child does not answer.</exception>
    public async Task RunAsync(Tally tally, CancellationToken cancellation)
    {
        Dictionary<string, Compared> first = await CompareAsync(cancellation).ConfigureAwait(false), second = first;
        // A registration may have changed between the two readings.
        if (first.Values.Any(static each => each.Fields.Count > 0))
            second = await CompareAsync(cancellation).ConfigureAwait(false);
        foreach ((string id, Compared one) in first)
        {
            if (one.Fields.Count == 0)
                tally.Add(one.Kind, Outcome.Equal);
            else if (second.GetValueOrDefault(id)?.Fields.SetEquals(one.Fields) == true)
                tally.Add(one.Kind, Outcome.Different, one.Fields);
            else
                tally.Add(one.Kind, Outcome.Newer);
        }
    }

    private async Task<Dictionary<string, Compared>> CompareAsync(CancellationToken cancellation)
    {
        MemoryAgentStore store = ConsulRegistrations.Read(dataDirectory);
        IReadOnlyList<StoredDocument> serviceFiles = store.Load(AgentFileKind.Service), checkFiles = store.Load(AgentFileKind.Check);
        Loaded = await TrialRegistration.LoadAsync(setup.Node, setup.Checks, setup.Definitions, store).ConfigureAwait(false);
        if (Loaded is not { } local)
            return new() { [""] = new(Services, ["a definition of the configuration is refused: see `praetor validate`"]) };
        Dictionary<string, JsonObject> services = await ListAsync("/v1/agent/services",
            local.Services.ToDictionary(static each => each.Key, static each => each.Value.Token), cancellation).ConfigureAwait(false);
        Dictionary<string, JsonObject> checks = await ListAsync("/v1/agent/checks",
            local.Checks.ToDictionary(static each => each.Key, static each => each.Value.Token), cancellation).ConfigureAwait(false);
        string merged = Path.Join(dataDirectory, "services", "configs");
        bool hasCentral = Directory.Exists(merged) && Directory.EnumerateFiles(merged).Any();
        Dictionary<string, Compared> compared = [];
        foreach ((string id, JsonObject theirs) in services)
        {
            JsonNode? ours = local.Services.TryGetValue(id, out LocalService? service)
                ? Render(json => AgentJson.Service(json, service, setup.Node.Datacenter))
                : null;
            // The catalog owns such tags.
            if (service?.Record.EnableTagOverride == true)
                theirs.Remove("Tags");
            if (hasCentral)
                RemoveCentral(theirs["Proxy"]);
            compared[$"service {id}"] = Compare(Services, theirs, ours);
        }

        foreach ((string id, JsonObject theirs) in checks)
        {
            foreach (string field in theirs.Select(static pair => pair.Key).ToList())
            {
                if (!s_checkFields.Contains(field) || (field is "Type" or "Interval" or "Timeout" && theirs[field]?.ToString() == ""))
                    theirs.Remove(field);
            }

            compared[$"check {id}"] = Compare(Checks, theirs,
                local.Checks.TryGetValue(id, out LocalCheck? check) ? Render(json => CatalogJson.HealthCheck(json, check.Record)) : null);
        }

        AddUnloaded(Services, serviceFiles, local.Services.Keys.Concat(services.Keys));
        AddUnloaded(Checks, checkFiles, local.Checks.Keys.Concat(checks.Keys));
        return compared;

        // A file that is not loaded gives no token, so Consul may not have listed it.
        void AddUnloaded(string kind, IReadOnlyList<StoredDocument> files, IEnumerable<string> ids)
        {
            foreach (string name in files.Select(static file => file.Place).Except(ids.Select(FileAgentStore.NameOf)))
                compared[$"{kind} {name}"] = Compare(kind, [], ours: null);
        }
    }

    /// <summary>Returns what the agent's token sees, and what the tokens of the registrations add.</summary>
    private async Task<Dictionary<string, JsonObject>> ListAsync(
        string path, Dictionary<string, string> tokensById, CancellationToken cancellation)
    {
        Dictionary<string, JsonObject> seen = [];
        HashSet<string> asked = [];
        await AskAsync(token).ConfigureAwait(false);
        foreach ((string id, string own) in tokensById)
        {
            if (!seen.ContainsKey(id) && !asked.Contains(own) && asked.Count < MaxTokens)
                await AskAsync(own).ConfigureAwait(false);
        }

        return seen;

        async Task AskAsync(string secret)
        {
            asked.Add(secret);
            DatacenterAnswer answer = await consul(new("GET", path) { Token = secret }, cancellation).ConfigureAwait(false);
            if (answer.Status == 403)
                return;
            if (answer.Status != 200 || AnswerComparison.Parse(answer.Body.Span) is not JsonObject all)
                throw new IOException($"Consul answers {path} with status {answer.Status}");
            foreach ((string id, JsonNode? each) in all)
                seen[id] = each as JsonObject ?? [];
        }
    }

    private static void RemoveCentral(JsonNode? settings)
    {
        if (settings is not JsonObject fields)
            return;
        Array.ForEach(s_central, field => fields.Remove(field));
        if (fields["Upstreams"] is not JsonArray upstreams)
            return;
        upstreams.RemoveAll(static upstream => upstream?["CentrallyConfigured"]?.ToString() == "true");
        foreach (JsonNode? upstream in upstreams)
            RemoveCentral(upstream);
    }

    private static Compared Compare(string kind, JsonObject theirs, JsonNode? ours) =>
        new(kind, ours is null ? ["would be lost"] : AnswerComparison.Between(kind, theirs, ours));

    private static JsonNode? Render(Action<GoJsonWriter> write) => AnswerComparison.Parse(CompactJson.BytesOf(write));

    private sealed record Compared(string Kind, SortedSet<string> Fields);
}
