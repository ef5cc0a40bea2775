using Praetor.Core.Background;

namespace Praetor.Runtime.Datacenters;

/// <summary>One query of <see cref="WatchedAnswers"/> with its current answer. The counters of readers belong to the lock of the owner; the rest is thread-safe.</summary>
internal sealed class WatchedQuery(TimeProvider time, CancellationTokenSource stopping)
{
    private readonly ChangeSignal _changed = new();
    private volatile DatacenterAnswer? _answer;
    private volatile DatacenterAnswer? _last;
    private long _lostAt = -1;
    private int _readers;

    /// <summary>Ends the query.</summary>
    public CancellationTokenSource Stopping { get; } = stopping;

    /// <summary>Its memory, as the owner has counted it.</summary>
    public long Bytes { get; set; }

    /// <summary>The current answer; null before the first one.</summary>
    public DatacenterAnswer? Answer => _answer;

    /// <summary>Time since the servers could not be reached any more; zero while they can.</summary>
    public TimeSpan Age => Volatile.Read(ref _lostAt) is >= 0 and var lost ? time.GetElapsedTime(lost) : TimeSpan.Zero;

    /// <summary>True while a reader waits.</summary>
    public bool IsRead => _readers > 0;

    /// <summary>Time of the last read.</summary>
    public long LastRead { get; private set; } = time.GetTimestamp();

    public void BeginRead() => _readers++;

    public void EndRead()
    {
        _readers--;
        LastRead = time.GetTimestamp();
    }

    /// <summary>Replaces the answer, unless it is the same.</summary>
    public void Publish(DatacenterAnswer answer)
    {
        Volatile.Write(ref _lostAt, -1);
        if (_answer is { Body.IsEmpty: false } current && current.Index == answer.Index
            && current.Body.Span.SequenceEqual(answer.Body.Span))
            return;
        _answer = answer;
        _changed.Raise();
    }

    /// <summary>Keeps the time since which the servers cannot be reached. Returns false if it was known.</summary>
    public bool Lose(long since) => Interlocked.CompareExchange(ref _lostAt, since, -1) == -1;

    /// <summary>Gives all readers the last answer. Nothing follows it.</summary>
    public void End(DatacenterAnswer last)
    {
        _last = last;
        _changed.Raise();
    }

    /// <summary>Returns the answer, or waits for one with a higher index.</summary>
    public async ValueTask<DatacenterAnswer> ReadAsync(long index, TimeSpan wait, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        while (true)
        {
            Task changed = _changed.Next;
            if (_last is { } last)
                return last;
            DatacenterAnswer? answer = _answer;
            if (answer is not null && (index == 0 || answer.Index > index))
                return answer;
            TimeSpan left = answer is null ? Timeout.InfiniteTimeSpan : wait - time.GetElapsedTime(begun);
            if (answer is not null && left <= TimeSpan.Zero)
                return answer;
            try
            {
                await changed.WithinAsync(left, time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                return _last ?? _answer!;
            }
        }
    }
}
