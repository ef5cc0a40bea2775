using Praetor.Api.MeshTopics;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>Where the setups of one proxy come from.</summary>
/// <param name="Id">Id of the proxy on its node.</param>
/// <param name="Ask">Sends requests to the HTTP API. Outside an agent, it adds the token of the proxy.</param>
internal sealed record ProxySource(string Id, DatacenterCall Ask)
{
    /// <summary>The agent does not run a proxy whose service meta has <see cref="External"/> under this key.</summary>
    public const string MetaKey = "proxy";

    /// <summary>Says that the proxy has a process of its own.</summary>
    public const string External = "external";

    /// <summary>Says that the agent runs the proxy, although Nomad has registered it.</summary>
    private const string BuiltIn = "built-in";

    /// <summary>
    /// True if an agent with built-in proxies runs this registration. Nomad runs its proxies in the network of their allocation. On the
    /// host, their upstreams would lend the job's identity to every local program. A job can replace Nomad's meta, but not the id.
    /// </summary>
    public static bool IsForAgent(ServiceRecord service)
    {
        string? wanted = service.Meta?.GetValueOrDefault(MetaKey);
        bool isOfNomad = service.Meta?.GetValueOrDefault("external-source") == "nomad"
            || service.Id.StartsWith("_nomad-task-", StringComparison.Ordinal);
        return service.Kind.Length > 0 && wanted != External && (!isOfNomad || wanted == BuiltIn);
    }

    /// <summary>Describes a proxy that is not registered (mesh 14). Empty, or with a leading question mark.</summary>
    public string PlanQuery { get; init; } = "";

    /// <summary>The node of the proxy; empty for that of the asked agent.</summary>
    public string Node { get; init; } = "";

    /// <summary>False for a proxy that is not registered, whose reports the leader would refuse.</summary>
    public bool Reports { get; init; } = true;

    /// <summary>True if it replaces its token by itself, so that the end of one is no reason for a warning.</summary>
    public bool LogsIn { get; init; }

    /// <summary>Null if the proxy is fed by another process.</summary>
    public FeedingAgent? Agent { get; private init; }

    /// <summary>True if the setups are for an Envoy, which reads certificates from files and from SDS by itself.</summary>
    public bool IsForEnvoy { get; init; }

    /// <summary>True if calls without an intention are denied, even if the plan of the servers allows them.</summary>
    public bool DeniesByDefault { get; init; }

    /// <summary>The far clusters of the proxy's last run, which count until it has a setup in use. Optional.</summary>
    public ProxyPlan? Predecessor { get; init; }

    /// <summary>The permissions of its token, if the feed ends when they change. It then shares its leaves with other proxies.</summary>
    public Authorizer? Permissions { get; init; }

    /// <summary>Empty outside an agent, where <see cref="Ask"/> adds the token. Secret.</summary>
    public string Token => Agent?.Token ?? "";

    /// <summary>Shows the proxy's certificates as metrics of the agent. Optional.</summary>
    public LeafGauges? Leaves { get; init; }

    /// <summary>After a change of the root, certificates are renewed at a random moment within this time.</summary>
    public TimeSpan RootChangeSpread { get; init; } = RenewalTimes.Window;

    /// <summary>Returns the source of a proxy that is fed inside an agent.</summary>
    public static ProxySource In(FeedingAgent agent, string id) => new(id, agent.Subscriptions.Send) { Agent = agent, Node = agent.Node };

    public override string ToString() => Id;
}

/// <summary>What an agent gives to the feed of one proxy.</summary>
/// <param name="Subscriptions">Those of the agent.</param>
/// <param name="Token">Of the proxy. Secret.</param>
/// <param name="Node">Of the proxy.</param>
/// <param name="Facts">Returns the topic of what only the agent knows. Optional.</param>
internal sealed record FeedingAgent(SubscriptionHub Subscriptions, string Token, string Node, Func<Topic<NodeFacts>>? Facts = null)
{
    /// <summary>Returns the agent's own token, which reads the intentions while that of the proxy is refused. Secret.</summary>
    public Func<string> OwnToken { get; init; } = static () => "";

    public override string ToString() => Node;
}
