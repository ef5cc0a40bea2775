namespace Praetor.Tests.Simulation.Agents;

/// <summary>Faults of agents and of the leader that the product once had, and that the simulation must detect.</summary>
public enum AgentSabotage
{
    None,

    /// <summary>What the token of a registration may not write, the agent token does not write either.</summary>
    RefusalIsFinal,

    /// <summary>The doctor says nothing of refused registrations.</summary>
    RefusalUntold,

    /// <summary>The leader handles a member that is gone as if it had no living namesake.</summary>
    GoneNamesakeDecides,

    /// <summary>After a start, checks are critical until they first run, within one interval.</summary>
    ResultsForgotten,

    /// <summary>After a start, checks keep their status until they first run, within one interval.</summary>
    LateFirstRun,

    /// <summary>A reload counts as a sign of life.</summary>
    ReloadRenewsTtls,

    /// <summary>The doctor says nothing of an id that is used twice.</summary>
    RepeatedIdUntold,
}
