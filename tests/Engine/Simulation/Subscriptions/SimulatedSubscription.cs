using Praetor.Core;
using Praetor.Core.Subscriptions;

namespace Praetor.Tests.Simulation.Subscriptions;

/// <summary>Faults of a subscription's shell, which each simulation must detect.</summary>
internal enum ShellFault
{
    None,

    /// <summary>A response that arrives after a watch has opened still counts.</summary>
    LateResponseTaken,

    /// <summary>A watch is read although a response has arrived while it was opened.</summary>
    OlderWatchTaken,

    /// <summary>A watch without a leader takes the place of responses.</summary>
    LeaderlessWatchTaken,
}

/// <summary>One attempt to open a watch, and then that watch.</summary>
/// <param name="IsOpen">Null while it is being opened; false if it cannot be had, or has ended.</param>
/// <param name="IsCurrent">True if a leader stands behind it.</param>
/// <param name="Read">Returns its value.</param>
internal sealed record SimulatedWatch<T>(Func<bool?> IsOpen, Func<bool> IsCurrent, Func<T> Read);

/// <summary>Runs the product's <see cref="SubscriptionMachine{T}"/> as its shell does, on virtual time and with late responses.</summary>
internal sealed class SimulatedSubscription<T>(SubscriptionPolicy policy, Random random) where T : class
{
    private readonly SubscriptionMachine<T> _machine = new(policy);
    private SimulatedWatch<T>? _watch;
    private long _openAtMs;
    private long _requestAtMs;

    /// <summary>The index at which the request under way blocks; null without one.</summary>
    private long? _blockedAt;
    private (long AtMs, T? Value, DatacenterFailure? Failure, long Index)? _response;
    private long _nowMs;

    /// <summary>Begins to open a watch.</summary>
    public required Func<SimulatedWatch<T>> Open { get; init; }

    /// <summary>Returns what a server would respond now. Null if only a watch has the value.</summary>
    public Func<(T? Value, DatacenterFailure? Failure, long Index)>? Respond { get; init; }

    /// <summary>The longest way of a response.</summary>
    public int MaxDelayMs { get; init; }

    public ShellFault Fault { get; init; }

    public SubscriptionState<T> State => _machine.State;

    public SubscriptionSource Source => _machine.Source;

    /// <summary>The current or stale value.</summary>
    public T? Value => State.Match(unknown: null, current: static value => value, stale: static value => value, refused: null);

    private TimeSpan Now => TimeSpan.FromMilliseconds(_nowMs);

    /// <summary>Lets all happen that is due. Returns true if the state has changed.</summary>
    public bool Step(long nowMs)
    {
        _nowMs = nowMs;
        SubscriptionState<T> before = State;
        if (Source == SubscriptionSource.Requests)
            Request();
        if (Source != SubscriptionSource.Watch)
            TryOpen();
        bool isReading = Source == SubscriptionSource.Watch;
        bool hasEnded = isReading && !TryRead(_watch!);
        if (Source != SubscriptionSource.Requests)
            EndRequest();
        if (hasEnded)
            Close();
        return State != before;
    }

    private void TryOpen()
    {
        if (_watch is null && _nowMs >= _openAtMs)
        {
            _machine.OnOpening();
            _watch = Open();
        }

        if (_watch?.IsOpen() is not { } isOpen)
            return;
        if (Fault == ShellFault.OlderWatchTaken)
            _machine.OnOpening();
        if (isOpen)
            _machine.OnOpened(_watch.IsCurrent() || Fault == ShellFault.LeaderlessWatchTaken, Now);
        else
            _machine.OnNoWatch();
        if (Source != SubscriptionSource.Watch)
            Close();
    }

    private bool TryRead(SimulatedWatch<T> watch) =>
        watch.IsOpen() == true && _machine.OnWatch(watch.Read(), failure: null, index: 0, watch.IsCurrent(), Now);

    private void Close()
    {
        _watch = null;
        _openAtMs = _nowMs + (long)_machine.OnClosed(Now, random.NextDouble()).TotalMilliseconds;
    }

    private void Request()
    {
        if (Respond is null)
        {
            _machine.Set(null, DatacenterFailure.NoView, 0, Now);
            return;
        }

        if (_blockedAt is null && _nowMs >= _requestAtMs)
        {
            _blockedAt = _machine.OnRequest(Now);
            // The shell has waited for the end of a cancelled request.
            _response = null;
        }

        if (_blockedAt is { } index && _response is null && Respond() is var now && (now.Failure is not null || now.Index > index))
            _response = (_nowMs + random.Next(MaxDelayMs + 1), now.Value, now.Failure, now.Index);
        if (_response is not { } response || _nowMs < response.AtMs)
            return;
        TimeSpan pause = _machine.OnResponse(response.Value, response.Failure, response.Index, Now, random.NextDouble());
        _requestAtMs = _nowMs + (long)pause.TotalMilliseconds;
        _blockedAt = null;
        _response = null;
    }

    /// <summary>A response that is on its way may outrun the cancellation.</summary>
    private void EndRequest()
    {
        _blockedAt = null;
        _requestAtMs = 0;
        if (_response is not { } late || _nowMs < late.AtMs)
            return;
        _response = null;
        if (Fault == ShellFault.LateResponseTaken)
            _machine.Set(late.Value, late.Failure, late.Index, Now);
        else
            _machine.OnResponse(late.Value, late.Failure, late.Index, Now, random.NextDouble());
    }
}
