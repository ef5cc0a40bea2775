namespace Praetor.Core.Background;

/// <summary>What follows from the failure of a duty.</summary>
public enum DutyOutcome
{
    /// <summary>A task or a timer's action has broken off. Its next trigger does the work again.</summary>
    Dropped,

    /// <summary>A loop begins again after a pause.</summary>
    Restarted,

    /// <summary>The duty has logged the failure, and tries again by itself.</summary>
    Handled,

    /// <summary>The process must end.</summary>
    Fatal,

    /// <summary>The work of a <see cref="DutyState"/> fails now, and has logged that.</summary>
    Lasts,

    /// <summary>It no longer does.</summary>
    Ended,
}

/// <summary>The failure of work that no caller awaits.</summary>
/// <param name="Name">Name of the duty. It is a label of metrics and is shown by the doctor, so it contains no text of users.</param>
/// <param name="Cause">The exception.</param>
/// <param name="Outcome">What follows.</param>
public sealed record DutyFailure(string Name, Exception Cause, DutyOutcome Outcome)
{
    /// <summary>The sender of <see cref="DutyOutcome.Lasts"/> and <see cref="DutyOutcome.Ended"/>; otherwise null.</summary>
    public DutyState? State { get; init; }
}
