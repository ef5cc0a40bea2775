namespace Praetor.Core.Background;

/// <summary>
/// Tells the receiver of failures whether a piece of work fails now. It is for work that handles and logs its failures itself. While the
/// work succeeds, a call costs one read. Thread-safe.
/// </summary>
/// <param name="name">See <see cref="DutyFailure.Name"/>.</param>
/// <param name="until">Ends the failure together with the work.</param>
public sealed class DutyState(string name, CancellationToken until = default)
{
    /// <summary>Longer than an election, a restart of a neighbour, or the first join.</summary>
    public static readonly TimeSpan UsualPatience = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private volatile string? _cause;
    private CancellationTokenRegistration _ending;

    /// <summary>The failure is a finding when it has lasted so long.</summary>
    public TimeSpan Patience { get; init; } = UsualPatience;

    /// <summary>For work that cannot tell its success: the failure has ended when it is not repeated within this time.</summary>
    public TimeSpan? Lapse { get; init; }

    /// <summary>Takes the failures in place of <see cref="Duties.ProcessReceiver"/>.</summary>
    public Action<DutyFailure>? Receiver { get; init; }

    /// <summary>True from a failure until a success.</summary>
    public bool IsFailing => _cause is not null;

    /// <summary>Returns the state of work that only tells its failures, several times within <see cref="UsualPatience"/>.</summary>
    public static DutyState Lapsing(string name) => new(name) { Lapse = UsualPatience };

    /// <summary>Notes the outcome of an attempt.</summary>
    /// <param name="cause">Null for a success. It must hold no secret: a token with agent:read sees it.</param>
    public void Set(string? cause)
    {
        if (cause == _cause && (cause is null || Lapse is null))
            return;
        lock (_gate)
        {
            bool begins = _cause is null && cause is not null;
            _cause = cause;
            DutyOutcome outcome = cause is null ? DutyOutcome.Ended : DutyOutcome.Lasts;
            (Receiver ?? Duties.ProcessReceiver)?.Invoke(new DutyFailure(name, new IOException(cause), outcome) { State = this });
            if (cause is null)
                _ending.Unregister();
            else if (begins)
                _ending = until.Register(() => Set(null));
        }
    }
}
