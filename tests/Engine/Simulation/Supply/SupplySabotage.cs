namespace Praetor.Tests.Simulation.Supply;

/// <summary>Deliberate faults between the subscriptions, the cores and the proxy.</summary>
public enum SupplySabotage
{
    None,

    /// <summary>An answer that was asked for its endpoints also supplies intentions.</summary>
    TwoSourcesOfIntentions,

    /// <summary>A plan from the HTTP API goes to the proxy past the core.</summary>
    WholePlanUntold,

    /// <summary>A set with neither a view nor an answer is empty.</summary>
    EndpointsForgotten,

    /// <summary>An offer counts as taken when it was only looked at.</summary>
    LookCountsAsTaken,

    /// <summary>An offer that waits for other inputs is dropped.</summary>
    PostponedDropped,

    /// <summary>A deregistration counts as an outage.</summary>
    RefusalAsOutage,

    /// <summary>After a restart of the agent, the core is not told that the proxy runs, so a deny waits like a first plan.</summary>
    RestartUntold,

    /// <summary>An Envoy's feed takes a change of the layout for one of endpoints.</summary>
    LayoutAsEndpoints,

    /// <summary>A cluster whose set has not arrived is sent as one without endpoints.</summary>
    UnknownAsEmpty,

    /// <inheritdoc cref="Subscriptions.ShellFault.LateResponseTaken"/>
    LateResponseTaken,

    /// <inheritdoc cref="Subscriptions.ShellFault.OlderWatchTaken"/>
    OlderWatchTaken,

    /// <inheritdoc cref="Subscriptions.ShellFault.LeaderlessWatchTaken"/>
    LeaderlessWatchTaken,

    /// <summary>A proxy whose token is refused keeps its last plan, and nothing else happens.</summary>
    RefusalIgnored,

    /// <summary>A refused proxy closes after a grace.</summary>
    ClosedByTimer,

    /// <summary>A denial by the down policy counts as a refusal.</summary>
    DownPolicyAsRefusal,

    /// <summary>The plan from before a refusal is offered again in an outage.</summary>
    StalePlanAsNew,

    /// <summary>The agent does not keep what its marks stand for.</summary>
    OldIntentionsForgotten,

    /// <summary>The key of the marks ends with the agent's process.</summary>
    KeyOfProcess,

    /// <summary>The last instances of a dead datacenter stay healthy.</summary>
    LossUntold,

    /// <summary>Any silence counts as the loss of a datacenter.</summary>
    SilenceAsLoss,

    /// <summary>A reconnecting Envoy gets unknown endpoints as none.</summary>
    UnknownAsNone,

    /// <summary>A restarted proxy gets nothing from its predecessor.</summary>
    PredecessorUntold,

    /// <summary>A member that is passed over keeps its endpoints, as unhealthy ones.</summary>
    PassedOverAsUnhealthy,

    /// <summary>A lost member behind the one that serves keeps its endpoints until it is back.</summary>
    ReturnUntold,

    /// <summary>An agent does not store the far clusters of an Envoy.</summary>
    FarClustersUnstored,

    /// <summary>Local gateways count as healthy while the instances behind them are unknown.</summary>
    UnknownAsHealthy,
}
