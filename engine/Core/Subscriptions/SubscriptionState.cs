namespace Praetor.Core.Subscriptions;

/// <summary>
/// What is known of a subscribed value: it is unknown, current, stale or refused. Only <see cref="Match"/> returns the value, so that no
/// consumer can mistake one of these for another. Immutable.
/// </summary>
public sealed class SubscriptionState<T> where T : class
{
    internal SubscriptionState(T? value) => Value = value;

    /// <summary>Why the last attempt failed; null if it did not. After a refusal, this may be a later outage.</summary>
    public DatacenterFailure? Failure { get; internal init; }

    /// <summary>Why the value is refused; null in the other three states. A new value ends a refusal, and an outage does not.</summary>
    public DatacenterFailure? Refusal { get; internal init; }

    /// <summary>When a stale value was last known to be current, on the machine's clock; null in the other three states.</summary>
    public TimeSpan? StaleSince { get; internal init; }

    /// <summary>The index of the value, if <see cref="SubscriptionPolicy.TracksIndex"/> is set; otherwise 0.</summary>
    public long Index { get; internal init; }

    /// <summary>True until the first attempt has ended. The value is unknown then.</summary>
    public bool IsPending => Value is null && Failure is null;

    internal static SubscriptionState<T> Pending { get; } = new(null);

    internal T? Value { get; }

    /// <summary>Returns the result for the state that the value is in.</summary>
    /// <param name="unknown">No source has had the value yet. That does not mean that it is empty.</param>
    /// <param name="current">A leader stands behind the value.</param>
    /// <param name="stale">The value is cached, or comes from a server without a leader.</param>
    /// <param name="refused">A server has said that the value does not exist, or that the token may not read it.</param>
    public TResult Match<TResult>(TResult unknown, Func<T, TResult> current, Func<T, TResult> stale, TResult refused)
    {
        if (Value is null)
            return Refusal is null ? unknown : refused;
        return Failure is null ? current(Value) : stale(Value);
    }
}
