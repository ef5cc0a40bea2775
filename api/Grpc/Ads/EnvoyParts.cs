using System.Diagnostics.Metrics;
using Praetor.Api.ProxyConfig;
using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Server;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Grpc.Ads;

/// <summary>What the feeds of all Envoys at one agent share. Thread-safe.</summary>
internal sealed class EnvoyParts
{
    public required LocalAgent Agent { get; init; }

    public required AgentTokens Tokens { get; init; }

    /// <summary>Null while access control is off.</summary>
    public required ICallerResolver? Callers { get; init; }

    /// <summary>Null on a client agent.</summary>
    public required ServerRuntime? Server { get; init; }

    /// <summary>Null on a client agent, and on a server that takes any number of streams.</summary>
    public required StreamSlots? Slots { get; init; }

    /// <summary>Null if the agent runs no proxies.</summary>
    public required IOwnProxies? OwnProxies { get; init; }

    /// <summary>The request for a proxy of this node, without its id.</summary>
    public required PlanRequest Request { get; init; }

    /// <summary>See <see cref="ProxySource.DeniesByDefault"/>.</summary>
    public bool DeniesByDefault { get; init; }

    /// <summary>The DNS domains of the agent.</summary>
    public required IReadOnlyList<string> Domains { get; init; }

    public required TimeSpan RootChangeSpread { get; init; }

    /// <summary>See <see cref="Proxy.ProxySetup.TcpIdleTimeoutNs"/>.</summary>
    public long TcpIdleTimeoutNs { get; init; }

    public LeafGauges? Leaves { get; init; }

    public required SubscriptionHub Subscriptions { get; init; }

    public required AccessJudge Judge { get; init; }

    public required KeptEnvoys Kept { get; init; }

    public required KeptFarPlans FarPlans { get; init; }

    public required XdsPacing Pacing { get; init; }

    public required WakeQueue Wakes { get; init; }

    public required AdsResources Resources { get; init; }

    public required ConnectedEnvoys Connected { get; init; }

    public required AdsLog Log { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Gets the time from the start of a stream to its first configuration.</summary>
    public required Histogram<double> StreamStart { get; init; }

    /// <summary>Returns the node of a stream's proxy. Only a server serves those of other nodes.</summary>
    public string NodeOf(AdsClient client) =>
        Server is null || client.NodeName.Length == 0 || client.NodeName.Equals(Request.Node, StringComparison.OrdinalIgnoreCase)
            ? Request.Node
            : client.NodeName;
}

/// <summary>The proxies that an agent runs by itself. They listen where their Envoys would. Thread-safe.</summary>
internal interface IOwnProxies
{
    /// <summary>Stops a proxy until <see cref="Resume"/> is called as often. Completes when its ports are free.</summary>
    Task SuspendAsync(string id);

    /// <summary>Runs the proxy again. An Envoy that has only lost its stream still holds the ports, and the proxy waits for them.</summary>
    void Resume(string id);
}
