namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>Faults between datacenters that the product must not have, and that the simulation must detect.</summary>
public enum WanSabotage
{
    None,

    /// <summary>A server of the primary sends its tables without asking its leader.</summary>
    StalePrimary,

    /// <summary>A deposed leader passes its copies on to the new one.</summary>
    DeposedLeaderCopies,

    /// <summary>The primary waits for the next change although the table has changed already.</summary>
    ChangeMissed,

    /// <summary>A record is deleted to free its name.</summary>
    DeletedForItsName,

    /// <summary>A write whose answer was lost counts as never sent.</summary>
    LostWriteRepeated,

    /// <summary>A write from another datacenter is acknowledged before it is committed.</summary>
    AckedBeforeCommit,
}
