using Praetor.Core;

namespace Praetor.Runtime.Enrollment;

/// <summary>For how long the servers have refused this agent's certificate, by its attempts to connect. Thread-safe.</summary>
public sealed class OwnRefusals(TimeProvider time)
{
    /// <summary>An agent without a connection tries every few seconds. One that works tries another server less often than this.</summary>
    private static readonly TimeSpan s_longestGap = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly ChangeSignal _refused = new();
    private readonly ChangeSignal _accepted = new();
    private long? _first;
    private long _last;

    /// <summary>Completes when a server refuses the certificate.</summary>
    internal Task NextRefusal => _refused.Next;

    /// <summary>Completes when a server accepts it.</summary>
    internal Task NextAcceptance => _accepted.Next;

    /// <summary>The time from the first to the last refusal since a connection was accepted.</summary>
    internal TimeSpan Duration
    {
        get
        {
            lock (_gate)
                return _first is { } first ? time.GetElapsedTime(first, _last) : TimeSpan.Zero;
        }
    }

    /// <summary>Takes the end of an attempt to connect: null, or its failure. Other failures than a refusal tell nothing.</summary>
    public void Note(RequestFailure? failure)
    {
        if (failure is null)
        {
            Forget();
            _accepted.Raise();
        }
        else if (failure.Kind == FailureKind.AgentRefused)
        {
            lock (_gate)
            {
                long now = time.GetTimestamp();
                if (_first is null || time.GetElapsedTime(_last, now) > s_longestGap)
                    _first = now;
                _last = now;
            }

            _refused.Raise();
        }
    }

    /// <summary>Forgets the refusals so far.</summary>
    internal void Forget()
    {
        lock (_gate)
            _first = null;
    }
}
