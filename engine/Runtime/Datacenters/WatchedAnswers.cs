using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Runtime.Views;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Datacenters;

/// <summary>An answer from the cache of the agent.</summary>
/// <param name="Answer">The answer.</param>
/// <param name="IsCached">True if it was there before this read.</param>
/// <param name="Age">Time since the servers could not be reached any more; zero while they can.</param>
public readonly record struct WatchedRead<T>(DatacenterAnswer<T> Answer, bool IsCached, TimeSpan Age) where T : class;

/// <summary>
/// The cache of the agent (http-core 3). The first read starts to follow a topic, which keeps the answer current for later reads. While
/// there is no current watch, blocking queries do that, and tell refusals from outages. The last answer outlasts an outage. Thread-safe.
/// </summary>
/// <param name="ask">Sends the queries.</param>
/// <param name="time">Clock.</param>
/// <param name="random">Spreads the attempts of many agents after an outage. Only used here.</param>
/// <param name="log">Log.</param>
public sealed class WatchedAnswers(DatacenterCall ask, TimeProvider time, Random random, ILogger log) : IAsyncDisposable
{
    /// <summary>Maximum number of answers. The least recently read one makes room.</summary>
    public const int MaxAnswers = 8192;

    /// <summary>Longest wait of a query and of a reader.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    /// <summary>An answer without readers is dropped after this time.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromHours(72);

    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) { Jitter = (0.5, 1.5) };

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Target, string Token), WatchedQuery> _queries = [];
    private readonly Duties _duties = new(time);

    /// <summary>Most memory for all answers with their targets and tokens. Those without readers make room.</summary>
    public long MaxBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Counts that memory, and may leave less of it.</summary>
    public MemoryLedger Ledger { get; init; } = MemoryLedger.OfProcess;

    /// <summary>Null on an agent without views.</summary>
    public ITopicSource? Topics { get; init; }

    /// <summary>Number of answers.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _queries.Count;
        }
    }

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account => field ??= new(Ledger, AccountKind.Answers, Trim) { CeilingBytes = MaxBytes };

    /// <summary>
    /// Returns the current answer. With an index, waits for an answer with a higher one, at most for the given time. An error is returned as the answer; the next
    /// read then asks again.
    /// </summary>
    /// <param name="question">What is asked.</param>
    /// <param name="token">The token whose rights apply. Answers are never shared between tokens.</param>
    /// <param name="index">The index that the reader knows; 0 for none.</param>
    /// <param name="wait">Maximum wait.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="TooManyWaitersException">All answers that may be kept have readers.</exception>
    public async ValueTask<WatchedRead<T>> ReadAsync<T>(
        WatchedQuestion<T> question, string token, long index, TimeSpan wait, CancellationToken cancellation) where T : class
    {
        WatchedQuery query = Begin((question.Target, token), question, out bool isCached);
        try
        {
            DatacenterAnswer answer = await query.ReadAsync(index, wait, cancellation).ConfigureAwait(false);
            return new(answer.As(question.Read), isCached, query.Age);
        }
        finally
        {
            lock (_gate)
            {
                query.EndRead();
                Trim(Account.RoomBytes);
            }
        }
    }

    /// <summary>Ends all queries.</summary>
    public ValueTask DisposeAsync()
    {
        // Under the lock, so that each query that was admitted also runs, and ends its readers.
        lock (_gate)
            return _duties.DisposeAsync();
    }

    private WatchedQuery Begin((string Target, string Token) key, WatchedQuestion question, out bool isCached)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_duties.Stopping.IsCancellationRequested, this);
            if (!_queries.TryGetValue(key, out WatchedQuery? query))
            {
                if (_queries.Count >= MaxAnswers && !TryMakeRoom())
                    throw new TooManyWaitersException();
                _queries[key] = query = new WatchedQuery(time, CancellationTokenSource.CreateLinkedTokenSource(_duties.Stopping));
                _duties.Loop("watched answer", async _ =>
                {
                    await RunAsync(key, query, question).ConfigureAwait(false);
                    query.Stopping.Dispose();
                });
            }

            // A new query cannot publish its answer while the lock is held.
            isCached = query.Answer is not null;
            query.BeginRead();
            return query;
        }
    }

    /// <summary>Drops the least recently read answer. False if all have readers.</summary>
    private bool TryMakeRoom()
    {
        (string, string) key = ("", "");
        WatchedQuery? oldest = null;
        foreach (((string, string) each, WatchedQuery query) in _queries)
        {
            if (!query.IsRead && !(oldest?.LastRead <= query.LastRead))
                (key, oldest) = (each, query);
        }

        if (oldest is null)
            return false;
        Remove(key, oldest);
        oldest.Stopping.Cancel();
        return true;
    }

    private void Trim(long roomBytes)
    {
        lock (_gate)
        {
            while (Account.Bytes > roomBytes && TryMakeRoom())
            {
            }
        }
    }

    private void Publish((string Target, string Token) key, WatchedQuery query, DatacenterAnswer answer)
    {
        lock (_gate)
        {
            if (_queries.GetValueOrDefault(key) == query)
            {
                // The request under way has a copy of target and token.
                long bytes = (2L * sizeof(char) * (key.Target.Length + key.Token.Length)) + answer.Bytes;
                Account.Add(bytes - query.Bytes);
                query.Bytes = bytes;
                Trim(Account.RoomBytes);
            }
        }

        query.Publish(answer);
    }

    /// <summary>Asks until the answer has no readers for a long time, or is an error. Never throws.</summary>
    private async Task RunAsync((string Target, string Token) key, WatchedQuery query, WatchedQuestion question)
    {
        CancellationTokenSource stopping = query.Stopping;
        int attempt = 1;
        while (!TryDrop(key, query))
        {
            long begun = time.GetTimestamp();
            // After a watch or a failure, a query must not wait: its answer tells whether a new watch is worth trying.
            bool isProbe = Topics is not null && question.Topic is not null
                && (attempt > 1 || await FollowAsync(key, query, question).ConfigureAwait(false));
            long asked = time.GetTimestamp();
            long index = query.Answer?.Index ?? 0;
            DatacenterRequest request = question.After(isProbe ? 0 : index, MaxWait) with { Token = key.Token };
            DatacenterAnswer answer = await AskAsync(request, stopping.Token).ConfigureAwait(false);
            if (stopping.IsCancellationRequested)
            {
                query.End(DatacenterAnswer.Failed("agent is shutting down"));
                return;
            }

            if (answer.Failure is not { } failure)
            {
                Publish(key, query, question.Typed(answer));
                attempt = 1;
                // Queries must not follow each other at once if the server does not wait.
                if (answer.Index > index || time.GetElapsedTime(begun) > s_backoff.First)
                    continue;
            }
            else if (query.Answer is null || failure is { IsFinal: true, Rejection: not Rejection.Redirected })
            {
                Remove(key, query);
                query.End(answer);
                return;
            }
            else
            {
                if (query.Lose(asked))
                    DatacenterLog.NotRefreshed(log, key.Target, failure.Status, failure.Text);
                attempt++;
            }

            await time.Delay(PauseBefore(attempt), stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Publishes the answers of one watch, for as long as it is current. False if there is none.</summary>
    private async Task<bool> FollowAsync((string Target, string Token) key, WatchedQuery query, WatchedQuestion question)
    {
        CancellationToken stopping = query.Stopping.Token;
        try
        {
            using ITopicWatch? watch = await Topics!.OpenAsync(key.Token, question.Topic!.Value, "", stopping).ConfigureAwait(false);
            while (watch is { IsCurrent: true } && TryPublish(watch))
            {
                Task<bool> change = watch.ChangeAsync(stopping).AsTask();
                while (!change.IsCompleted)
                {
                    await ((Task)change).WithinAsync(MaxWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (TryDrop(key, query))
                        await query.Stopping.CancelAsync().ConfigureAwait(false);
                }

                if (!await change.ConfigureAwait(false))
                    break;
            }

            return watch is not null;
        }
        catch (Exception failure)
        {
            // Readers wait, so the query that follows must give them an answer.
            if (!stopping.IsCancellationRequested)
                DatacenterLog.NotRefreshed(log, key.Target, 500, failure.Message);
            return true;
        }

        // A method of its own, so that the wait holds no state.
        bool TryPublish(ITopicWatch watch)
        {
            if (watch.Read() is not { } root || question.AnswerIn(root) is not { Failure: null } answer)
                return false;
            Publish(key, query, answer);
            return true;
        }
    }

    private async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken stopping)
    {
        try
        {
            stopping.ThrowIfCancellationRequested();
            return await ask(request, stopping).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Readers wait for this: every failure must reach them.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return DatacenterAnswer.Failed(failure.Message);
        }
    }

    /// <summary>Removes the query if it has had no reader for a long time.</summary>
    private bool TryDrop((string, string) key, WatchedQuery query)
    {
        lock (_gate)
        {
            if (query.IsRead || time.GetElapsedTime(query.LastRead) < IdleTime)
                return false;
            Remove(key, query);
            return true;
        }
    }

    private void Remove((string, string) key, WatchedQuery query)
    {
        lock (_gate)
        {
            if (_queries.GetValueOrDefault(key) == query && _queries.Remove(key))
                Account.Add(-query.Bytes);
        }
    }

    private TimeSpan PauseBefore(int attempt)
    {
        lock (_gate)
            return s_backoff.After(attempt, random.NextDouble());
    }
}
