namespace Praetor.Tests.Simulation.Xds;

/// <summary>Faults of an xDS server that the product must not have, and that the simulation must detect.</summary>
public enum XdsSabotage
{
    None,

    /// <summary>A changed cluster is not followed by its endpoints.</summary>
    ChildrenNotResent,

    /// <summary>The server goes on as soon as it has sent clusters.</summary>
    ClustersNotAwaited,

    /// <summary>The server removes clusters as soon as it has sent routes, which may yet be refused.</summary>
    RoutesNotAwaited,

    /// <summary>A NACK counts as an ACK.</summary>
    RefusalIgnored,

    /// <summary>What is refused is offered again at once.</summary>
    RefusalRetriedAtOnce,

    /// <summary>The server takes a proxy that reconnects for an empty one.</summary>
    InitialVersionsIgnored,

    /// <summary>The server is silent about endpoints that do not exist.</summary>
    AbsenceUntold,

    /// <summary>Changed endpoints do not reach the stream.</summary>
    ChangeDropped,

    /// <summary>Endpoints are sent only after the ACK of the clusters.</summary>
    EndpointsBehindClusters,

    /// <summary>Secrets are sent only after the ACK of the clusters.</summary>
    SecretsBehindClusters,

    /// <summary>The server is silent about secrets that do not exist.</summary>
    AbsenceOfSecretsUntold,

    /// <summary>The source of secrets depends on a setting.</summary>
    SourceOfSecretsChanges,

    /// <summary>A service without a resolver has its routes inside the listener, as in release da08e1a8.</summary>
    InlineRoutes,

    /// <summary>An aggregate leaves together with its members, as in release da08e1a8.</summary>
    AggregateWithMembers,

    /// <summary>Intentions wait for the clusters, as in release da08e1a8.</summary>
    DenyBehindClusters,

    /// <summary>The clusters of a draining listener's routes are removed, as in release f3b66dab.</summary>
    ClustersOfDrainsRemoved,
}
