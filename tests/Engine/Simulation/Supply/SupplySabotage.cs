namespace Praetor.Tests.Simulation.Supply;

/// <summary>Deliberate faults between the followers, the cores and the proxy.</summary>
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

    /// <summary>The last instances of a dead datacenter stay healthy.</summary>
    LossUntold,

    /// <summary>Any silence counts as the loss of a datacenter.</summary>
    SilenceAsLoss,

    /// <summary>A reconnecting Envoy gets unknown endpoints as none.</summary>
    UnknownAsNone,

    /// <summary>A restarted proxy gets nothing from its predecessor.</summary>
    PredecessorUntold,
}
