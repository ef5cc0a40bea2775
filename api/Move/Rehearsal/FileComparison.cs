using System.Text.Json.Nodes;
using Praetor.Api.Http.Agent;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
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

    /// <summary>Returns what an agent has after a start on a store; null if a definition is refused.</summary>
    public Task<LocalSnapshot?> LoadAsync(MemoryAgentStore store) => TrialRegistration.LoadAsync(Node, Checks, Definitions, store);

    /// <summary>The same after the agent has read the central defaults of its proxies from a datacenter.</summary>
    public Task<LocalSnapshot?> LoadAsync(MemoryAgentStore store, DatacenterCall datacenter, CancellationToken cancellation)
    {
        Task<CentralExposure?> AskAsync(LocalService proxy) => CentralExposure.ReadAsync(
            datacenter, proxy.Record.Proxy!.DestinationServiceName, Tokens.OfRegistration(proxy.Token, proxy.Source), cancellation);

        return TrialRegistration.LoadAsync(Node, Checks, Definitions, store, AskAsync);
    }
}

/// <summary>What would become of a service, a check or a proxy. It has details only if something is wrong.</summary>
internal sealed record LocalFinding(string Kind, string Id, Outcome Outcome, IReadOnlyCollection<string> Details)
{
    public string Text => GoQuote.Printable($"{Id} ({string.Join(", ", Details)})");
}

/// <summary>Compares what the child has registered with what Praetor would load from its files and its configuration.</summary>
internal sealed class FileComparison(string dataDirectory, LocalSetup setup, DatacenterCall consul, string token)
{
    public const string Services = "local services", Checks = "local checks";
    public const string Refused = "a definition of the configuration is refused: see `praetor validate`";

    private const string Appears = "would appear";
    private const string ExposedPort = "ExposedPort";
    private const int MaxTokens = 500;

    /// <summary>The definition of a check, as far as Consul shows it.</summary>
    private static readonly string[] s_checkFields = ["Name", "Notes", "ServiceID", "Type", "Interval", "Timeout", ExposedPort];

    /// <summary>Consul merges central defaults into these fields of a proxy. Praetor does that when the proxy asks.</summary>
    private static readonly string[] s_central =
        ["Config", "MeshGateway", "Expose", "Mode", "TransparentProxy", "AccessLogs", "EnvoyExtensions", "MutualTLSMode"];

    private LocalSnapshot? _loaded;

    /// <summary>The checks that the child has listed in the last reading.</summary>
    public ListedChecks Listed { get; private set; } = new([]);

    /// <summary>Compares, and has the copy make the plans of the proxies.</summary>
    /// <exception cref="IOException">A file cannot be read, or the child does not answer.</exception>
    public async Task<List<LocalFinding>> RunAsync(DatacenterCall copy, CancellationToken cancellation)
    {
        List<LocalFinding> found = await CompareAsync(copy, cancellation).ConfigureAwait(false);
        // A registration may have changed between the two readings.
        if (found.Exists(static each => each.Details.Count > 0))
        {
            HashSet<string> again = [.. (await CompareAsync(copy, cancellation).ConfigureAwait(false)).Select(static each => each.Text)];
            found = found.ConvertAll(each =>
                each.Details.Count == 0 || again.Contains(each.Text) ? each : each with { Outcome = Outcome.Newer, Details = [] });
        }

        foreach (LocalService proxy in _loaded?.Services.Values.Where(static each => each.Record.Kind.Length > 0) ?? [])
            found.Add(await ProxyTrial.RunAsync(proxy, setup, copy, consul, cancellation).ConfigureAwait(false));
        return found;
    }

    private async Task<List<LocalFinding>> CompareAsync(DatacenterCall copy, CancellationToken cancellation)
    {
        MemoryAgentStore store = ConsulRegistrations.Read(dataDirectory);
        List<StoredDocument> serviceFiles = [.. store.Load(AgentFileKind.Service)], checkFiles = [.. store.Load(AgentFileKind.Check)];
        if ((_loaded = await setup.LoadAsync(store).ConfigureAwait(false)) is not { } local)
            return [new(Services, "all", Outcome.Different, [Refused])];
        Dictionary<string, JsonObject> services = [], checks = [];
        HashSet<string> asked = [];
        // A token sees only some rows, but that of a registration sees its own.
        bool seesNode = await ListWithAsync(token).ConfigureAwait(false);
        foreach (LocalService hidden in local.Services.Values.Where(each => !services.ContainsKey(each.Record.Id)))
            await ListWithAsync(setup.Tokens.OfRegistration(hidden.Token, hidden.Source)).ConfigureAwait(false);
        foreach (LocalCheck hidden in local.Checks.Values.Where(each => !checks.ContainsKey(each.Record.CheckId)))
            await ListWithAsync(setup.Tokens.OfRegistration(hidden.Token, hidden.Source)).ConfigureAwait(false);
        Listed = new(checks.ToDictionary(static each => each.Key,
            static each => each.Value[ExposedPort] is JsonValue value && value.TryGetValue(out int port) ? port : 0));
        // The takeover keeps the ports that Consul lists, and the defaults in the copy then decide which checks are exposed.
        LocalSnapshot exposed = local.Services.Values.Any(static each => each.Record.Kind == ServiceKinds.ConnectProxy)
            ? await setup.LoadAsync(ConsulRegistrations.Read(dataDirectory, Listed), copy, cancellation).ConfigureAwait(false) ?? local
            : local;
        string merged = Path.Join(dataDirectory, "services", "configs");
        bool hasCentral = Directory.Exists(merged) && Directory.EnumerateFiles(merged).Any();
        List<LocalFinding> compared = [];
        foreach ((string id, JsonObject theirs) in services)
        {
            JsonNode? ours = local.Services.TryGetValue(id, out LocalService? service)
                ? Render(json => AgentJson.Service(json, service, setup.Node.Datacenter))
                : null;
            // The catalog owns such tags.
            if (service?.Record.EnableTagOverride == true)
                theirs.Remove("Tags");
            if (hasCentral)
                Array.ForEach([theirs["Proxy"], ours?["Proxy"]], RemoveCentral);
            // The servers give out virtual addresses.
            if (theirs["TaggedAddresses"] is JsonObject tagged)
            {
                foreach (string key in tagged.Select(static each => each.Key).Where(IsVirtual).ToList())
                    _ = (tagged.Remove(key), (ours?["TaggedAddresses"] as JsonObject)?.Remove(key));
            }

            compared.Add(Compare(Services, id, theirs, ours));
        }

        foreach ((string id, JsonObject theirs) in checks.Where(static each => each.Value["Notes"]?.ToString() != CheckStandIns.Notes))
        {
            foreach (string field in theirs.Select(static pair => pair.Key).ToList())
            {
                if (!s_checkFields.Contains(field) || (field is "Type" or "Interval" or "Timeout" && theirs[field]?.ToString() == ""))
                    theirs.Remove(field);
            }

            LocalCheck? check = exposed.Checks.GetValueOrDefault(id) ?? local.Checks.GetValueOrDefault(id);
            // Consul also gives a port to a check with TLS, which cannot pass there.
            if (check is { CanBeExposed: false })
                theirs.Remove(ExposedPort);
            // A check that only Praetor exposes centrally is no difference, because it falls back to its own address.
            if (check is { IsCentrallyExposed: true } && Listed.Ports[id] == 0)
                theirs.Remove(ExposedPort);
            compared.Add(Compare(Checks, id, theirs, check is null ? null : Render(json => CatalogJson.HealthCheck(json, check.Record))));
        }

        foreach (string id in local.Services.Keys.Except(services.Keys))
        {
            // Consul answers 403 for a service that it only hides.
            var request = new DatacenterRequest("GET", $"/v1/agent/service/{Uri.EscapeDataString(id)}") { Token = token };
            if ((await consul(request, cancellation).ConfigureAwait(false)).Status == 404)
                compared.Add(new(Services, id, Outcome.Different, [Appears]));
        }

        // The right to a service covers its checks. The takeover leaves out the default checks that a stored sidecar does not have.
        compared.AddRange(local.Checks.Values
            .Where(each => !checks.ContainsKey(each.Record.CheckId) && !ConsulRegistrations.MayBeImplied(each, local)
                && (each.Record.ServiceId.Length == 0 ? seesNode : services.ContainsKey(each.Record.ServiceId)))
            .Select(static each => new LocalFinding(Checks, each.Record.CheckId, Outcome.Different, [Appears])));
        AddUnloaded(Services, serviceFiles, local.Services.Keys.Concat(services.Keys));
        AddUnloaded(Checks, checkFiles, local.Checks.Keys.Concat(checks.Keys));
        return compared;

        async Task<bool> ListWithAsync(string secret) => asked.Count < MaxTokens && asked.Add(secret)
            && await ListAsync("/v1/agent/services", secret, services, cancellation).ConfigureAwait(false)
            && await ListAsync("/v1/agent/checks", secret, checks, cancellation).ConfigureAwait(false);

        // A file that is not loaded gives no token, so Consul may not have listed it.
        void AddUnloaded(string kind, IReadOnlyList<StoredDocument> files, IEnumerable<string> ids)
        {
            foreach (string name in files.Select(static file => file.Place).Except(ids.Select(FileAgentStore.NameOf)))
                compared.Add(Compare(kind, $"the stored file {name}", [], ours: null));
        }
    }

    /// <summary>Adds the rows that a token sees. False if it is refused.</summary>
    private async Task<bool> ListAsync(string path, string secret, Dictionary<string, JsonObject> seen, CancellationToken cancellation)
    {
        DatacenterAnswer answer = await consul(new("GET", path) { Token = secret }, cancellation).ConfigureAwait(false);
        if (answer.Status == 403)
            return false;
        if (answer.Status != 200 || AnswerComparison.Parse(answer.Body.Span) is not JsonObject all)
            throw new IOException($"Consul answers {path} with status {answer.Status}");
        foreach ((string id, JsonNode? each) in all)
            seen[id] = each as JsonObject ?? [];
        return true;
    }

    private static bool IsVirtual(string tag) => tag.StartsWith("consul-virtual", StringComparison.Ordinal);

    private static void RemoveCentral(JsonNode? settings)
    {
        if (settings is not JsonObject fields)
            return;
        Array.ForEach(s_central, field => fields.Remove(field));
        if (fields["Upstreams"] is not JsonArray upstreams)
            return;
        // Only an upstream from central defaults has no listener.
        upstreams.RemoveAll(static each => $"{each?["LocalBindPort"]}{each?["LocalBindSocketPath"]}" is "" or "0");
        foreach (JsonNode? upstream in upstreams)
            RemoveCentral(upstream);
    }

    private static LocalFinding Compare(string kind, string id, JsonObject theirs, JsonNode? ours)
    {
        SortedSet<string> fields = ours is null ? ["would be lost"] : AnswerComparison.Between(kind, theirs, ours);
        return new(kind, id, fields.Count > 0 ? Outcome.Different : Outcome.Equal, fields);
    }

    private static JsonNode? Render(Action<GoJsonWriter> write) => AnswerComparison.Parse(CompactJson.BytesOf(write));
}
