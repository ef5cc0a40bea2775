namespace Praetor.Runtime;

/// <summary>
/// A reading of both clocks, for a time that is shown or stored and also measures a duration. The wall clock can be set back and forward,
/// so differences come from the monotonic one. Valid only in this process. Immutable.
/// </summary>
/// <param name="Wall">The time of day.</param>
/// <param name="Monotonic">The time since an arbitrary start.</param>
public sealed record Moment(DateTimeOffset Wall, TimeSpan Monotonic)
{
    /// <summary>Reads the clocks.</summary>
    public static Moment Of(TimeProvider time) => new(time.GetUtcNow(), time.GetElapsedTime(0));

    /// <summary>Returns a later moment.</summary>
    public static Moment operator +(Moment moment, TimeSpan span) => new(moment.Wall + span, moment.Monotonic + span);

    /// <summary>Returns the time that has passed between two moments.</summary>
    public static TimeSpan operator -(Moment later, Moment earlier) => later.Monotonic - earlier.Monotonic;

    /// <summary>Returns the moment of a time of day, as seen from this one.</summary>
    public Moment At(DateTimeOffset wall) => this + (wall - Wall);

    /// <summary>
    /// Returns the time until either clock reaches a moment. For the renewal of certificates, which must not be late: the wall clock may
    /// be set back, and the monotonic one stands still while the machine sleeps.
    /// </summary>
    public TimeSpan UntilEither(Moment due) => TimeSpan.FromTicks(Math.Min((due - this).Ticks, (due.Wall - Wall).Ticks));
}
