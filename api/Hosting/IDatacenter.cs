using Praetor.Api.Dns;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Hosting;

/// <summary>
/// The agent's access to its datacenter. A server answers from its own state; a client agent calls a server. All other parts use both in
/// the same way. Thread-safe.
/// </summary>
internal interface IDatacenter
{
    /// <summary>"server" or "client", for the log.</summary>
    string Role { get; }

    /// <summary>The gossip pools.</summary>
    GossipPools Pools { get; }

    /// <summary>Writes to the catalog, and reads this agent's node.</summary>
    ICatalogAccess Catalog { get; }

    /// <summary>Resolves tokens; null while access control is off.</summary>
    ICallerResolver? Callers { get; }

    /// <summary>Runs all subscriptions of this agent.</summary>
    SubscriptionHub Subscriptions { get; }

    /// <summary>Returns the state of consensus; null on a client agent.</summary>
    Func<ConsensusStatus>? Consensus => Server is { } server ? () => server.Status : null;

    /// <summary>The state, for duties of the leader; null on a client agent.</summary>
    ServerRuntime? Server { get; }

    /// <summary>Calls one certain server.</summary>
    IRpcClient Calls { get; }

    /// <summary>Binds the ports for other nodes.</summary>
    /// <exception cref="AgentStartException">A port is in use, or a key ring is unreadable.</exception>
    void Bind();

    /// <summary>Starts to answer reads from the copy of a move, before <see cref="Bind"/>.</summary>
    void ServeCopy(RouteTable state, HttpOptions options);

    /// <summary>Sends a request about the move from Consul to the leader.</summary>
    Task<MoveAnswer> AskAsync(MoveRequest request, CancellationToken cancellation);

    /// <summary>Starts the duties that need gossip.</summary>
    void Start();

    /// <summary>Called when all ports are bound, and the agent begins to join.</summary>
    void OnJoining()
    {
    }

    /// <summary>Handles a change in the LAN pool. True if the catalog may be reachable again, which requires a full sync.</summary>
    bool OnMember(MemberChange change);

    /// <summary>Adds the routes that are answered from the state.</summary>
    /// <param name="routes">The agent's routes; extended by this method.</param>
    /// <param name="state">Routes of the state.</param>
    /// <param name="options">HTTP settings.</param>
    /// <returns>The services that the handlers of these routes use.</returns>
    ApiServices ServeState(RouteTable routes, RouteTable state, HttpOptions options);

    /// <summary>Starts to answer the doctors of all agents, with this one's facts. Null on a client agent.</summary>
    ServerReporter? ServeDoctor(Func<Authorizer, TimeSpan?, AgentFacts> own, Transport.Tls.TlsContext tls);

    /// <summary>Binds the DNS listeners and starts to answer.</summary>
    IDnsListener ListenDns(DnsServerOptions options);

    /// <summary>Sends a request of the agent itself to the HTTP API of the datacenter: a <see cref="DatacenterCall"/>.</summary>
    ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation);

    /// <summary>Prepares the cluster for this agent's leave, before gossip announces it. False if it must stay a member.</summary>
    Task<bool> BeforeLeaveAsync(bool isSignal, CancellationToken cancellation);

    /// <summary>Waits until the cluster can work without this agent, after gossip has announced its leave.</summary>
    Task AfterLeaveAsync(CancellationToken cancellation);
}
