namespace Praetor.Tests.Simulation.Views;

/// <summary>Faults of views that the product must not have, and that the simulation must detect.</summary>
public enum ViewSabotage
{
    None,

    /// <summary>A delivery lacks the changes of one view.</summary>
    ChangeDropped,

    /// <summary>A server sends an agent that resumes all rows, and does not say which are gone.</summary>
    DigestIgnored,

    /// <summary>A server confirms a barrier with the state that it has.</summary>
    BarrierNotAwaited,

    /// <summary>A server takes an agent that is ahead of it.</summary>
    ResumeIndexIgnored,

    /// <summary>Streams go on through a restore.</summary>
    RestoreUnnoticed,

    /// <summary>A server resolves each token once.</summary>
    RightsKept,

    /// <summary>A server leaves it to the agent to hide rows.</summary>
    RowsUnfiltered,

    /// <summary>The readers of a changed view are not woken.</summary>
    ChangeNotReported,

    /// <summary>A server looks at its state only when a call arrives.</summary>
    WritesWakeNobody,

    /// <summary>An agent stays with a server that has lost its leader.</summary>
    CutServerKept,

    /// <summary>An agent takes the follower of a dead leader for a server that has one.</summary>
    SilenceIgnored,

    /// <summary>A server forgets the credit that comes back.</summary>
    GrantIgnored,

    /// <summary>A push costs no credit.</summary>
    PushIsFree,

    /// <summary>A server takes a push that its connection has refused for sent.</summary>
    RefusedPushIgnored,

    /// <inheritdoc cref="Subscriptions.ShellFault.LateResponseTaken"/>
    LateResponseTaken,
}
