using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.MeshTopics;

/// <summary>What only the agent of a proxy knows (mesh 14). Immutable.</summary>
/// <param name="Address">The agent's advertised address, from which its checks may come.</param>
/// <param name="Domains">The agent's DNS domains.</param>
/// <param name="Checks">The checks that reach the service through the proxy.</param>
internal sealed record NodeFacts(string Address, IReadOnlyList<string> Domains, IReadOnlyList<ExposePath> Checks)
{
    /// <summary>The id of the proxy follows.</summary>
    public const string Path = "/v1/internal/mesh/node/";

    private static readonly SubscriptionPolicy s_policy = SubscriptionPolicy.LastGood.PolledEvery(TimeSpan.FromSeconds(1));

    /// <summary>True if the agent has no such proxy.</summary>
    public bool IsUnregistered { get; init; }

    /// <summary>Returns the topic for a proxy in another process. Its route has no index.</summary>
    public static Topic<NodeFacts> TopicOf(string id) => new(Path + Uri.EscapeDataString(id), s_policy) { FromBody = Read };

    /// <summary>Returns the topic for a proxy that this agent configures. Its id is empty if it is on another node.</summary>
    public static Topic<NodeFacts> TopicOf(
        LocalAgent agent, IReadOnlyList<string> domains, string id, TimeProvider time) => new(id, s_policy)
        {
            Sharing = Sharing.None,
            Compute = async (subscription, stopping) =>
            {
                while (true)
                {
                    Task change = agent.NextChange;
                    subscription.Publish(Of(agent, domains, id));
                    // Each result of any check is a change, and an agent may have thousands of proxies.
                    await time.Delay(s_policy.RequestPause, stopping).ConfigureAwait(false);
                    await change.WaitAsync(stopping).ConfigureAwait(false);
                }
            },
        };

    /// <summary>Returns the facts for one proxy. Its id is empty if it is on another node.</summary>
    public static NodeFacts Of(LocalAgent agent, IReadOnlyList<string> domains, string id)
    {
        (LocalSnapshot local, List<ExposePath> checks) = (agent.Snapshot, []);
        ServiceProxy? proxy = local.Services.GetValueOrDefault(id)?.Record.Proxy;
        foreach (LocalCheck check in proxy is null ? [] : local.ChecksOfService(proxy.DestinationServiceId))
        {
            bool isHttp = check.Spec?.ProxyHttp.Length > 0;
            if (check is not { Record.ExposedPort: > 0, Spec: { } spec }
                || !Uri.TryCreate(isHttp ? spec.Http : $"http://{spec.Grpc}", UriKind.Absolute, out Uri? url))
                continue;
            (string path, string protocol) = isHttp ? (url.AbsolutePath, "http") : ("/grpc.health.v1.Health/Check", "http2");
            checks.Add(new ExposePath(check.Record.ExposedPort, path, url.Port, protocol, ParsedFromCheck: true));
        }

        return new NodeFacts(agent.Options.Address, domains, checks) { IsUnregistered = !local.Services.ContainsKey(id) };
    }

    public bool Equals(NodeFacts? other) => Address == other?.Address && IsUnregistered == other.IsUnregistered
        && Domains.SequenceEqual(other.Domains) && Checks.SequenceEqual(other.Checks);

    public override int GetHashCode() => Checks.Count;

    /// <summary>Writes them for a proxy in another process.</summary>
    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Member("Address"u8, Address);
        json.MemberIfTrue("Unregistered"u8, IsUnregistered);
        json.Name("Domains"u8);
        json.StringListOrEmpty(Domains);
        json.Name("Checks"u8);
        json.BeginArray();
        foreach (ExposePath check in Checks)
        {
            json.BeginObject();
            json.Member("ListenerPort"u8, check.ListenerPort);
            json.Member("Path"u8, check.Path);
            json.Member("LocalPathPort"u8, check.LocalPathPort);
            json.Member("Protocol"u8, check.Protocol);
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static NodeFacts Read(ReadOnlyMemory<byte> answer)
    {
        using var json = JsonDocument.Parse(answer);
        JsonElement facts = json.RootElement;
        return new NodeFacts(facts.Text(nameof(Address)), [.. facts.Field(nameof(Domains)).Elements().Select(static domain => domain.AsText())],
            [.. facts.Field(nameof(Checks)).Elements().Select(static check =>
                new ExposePath((int)check.Number("ListenerPort"), check.Text(nameof(ExposePath.Path)), (int)check.Number("LocalPathPort"),
                    check.Text("Protocol"), ParsedFromCheck: true))])
        {
            IsUnregistered = facts.IsSet("Unregistered"),
        };
    }

    /// <summary>Returns a sidecar's plan with a listener for each check, which only this machine may call (dataplane 12.11).</summary>
    public ProxyPlan Expose(ProxyPlan plan)
    {
        if (plan.Listeners.FirstOrDefault(static listener => listener.Id == "public_listener") is not { } inbound || plan.Clusters.FirstOrDefault(static cluster => cluster.Name == "local_app") is not { } app)
            return plan;
        string[] sources = ["127.0.0.0/8", "::1", Address];
        // A listener that is configured keeps its port.
        HashSet<int> taken = [.. plan.Listeners.Where(static listener => listener.IsInbound).Select(static listener => listener.Port)];
        foreach (ExposePath check in Checks.Where(each => !taken.Contains(each.ListenerPort)))
        {
            var cluster = new PlanCluster($"{MeshPorts.ExposedPrefix}check_{check.ListenerPort}")
            {
                Protocol = check.Protocol,
                ConnectTimeoutNs = app.ConnectTimeoutNs,
                SecondAddress = app.SecondAddress,
                Endpoints = [.. app.Endpoints.Select(endpoint => endpoint.Port > 0 ? endpoint with { Port = check.LocalPathPort } : endpoint)],
            };
            // The cluster of the service must speak the protocol of the check.
            bool isAtApp = app.Endpoints is [{ } only] && only.Port == check.LocalPathPort
                && (check.Protocol == "http2" ? app.Protocol is "http2" or "grpc" : app.Protocol != "grpc");
            PlanListener open = PlanListener.Exposing(check, inbound.Address, isAtApp ? app.Name : cluster.Name);
            open = open with { SecondAddress = inbound.SecondAddress, Entrances = [open.Entrances[0] with { Sources = sources }] };
            plan = plan with { Clusters = isAtApp ? plan.Clusters : [.. plan.Clusters, cluster], Listeners = [.. plan.Listeners, open] };
        }

        return plan;
    }

    /// <summary>True if clients from outside the mesh check the names in the proxy's leaf.</summary>
    public static bool NamesHosts(ProxyPlan plan) => plan.Kind == ServiceKinds.IngressGateway || (plan.Kind == ServiceKinds.ApiGateway
        && plan.Listeners.SelectMany(static listener => listener.Entrances).Any(static entrance => entrance.Tls?.NamesHosts == true));

    /// <summary>Returns the DNS names in the certificate of an ingress or API gateway (mesh 9).</summary>
    public IReadOnlyList<string> HostsOf(ProxyPlan plan)
    {
        PlanEntrance[] secured = [.. plan.Listeners.SelectMany(static listener => listener.Entrances).Where(static entrance => entrance.Tls is not null)];
        IEnumerable<string> given = NamesIn(secured);
        // Of two certificates for one name, Envoy would show the leaf.
        if (plan.Kind == ServiceKinds.ApiGateway)
            given = given.Except(NamesIn(secured.Where(static entrance => !entrance.Tls!.NamesHosts)), StringComparer.OrdinalIgnoreCase);
        string label = plan.Kind == ServiceKinds.ApiGateway ? plan.Kind : "ingress";
        IEnumerable<string> own = Domains.SelectMany(domain => new[] { $"*.{label}.{domain}", $"*.{label}.{plan.Datacenter}.{domain}" });
        return secured.Length == 0 ? [] : [.. own.Concat(given).Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    private static IEnumerable<string> NamesIn(IEnumerable<PlanEntrance> entrances) =>
        entrances.SelectMany(static entrance => entrance.Hosts ?? []).SelectMany(static host => host.Domains)
            .Select(static domain => domain.Split(':')[0]).Where(static domain => !domain.EndsWith('*'));
}
