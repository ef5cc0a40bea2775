using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Views;

/// <summary>The way from an agent's views to the servers.</summary>
public interface IViewServers
{
    /// <summary>True if the server that would be asked now has views.</summary>
    bool HasViews { get; }

    /// <summary>Makes one call to that server, without a retry. After a failure, another server is next.</summary>
    /// <exception cref="IOException">No answer arrived.</exception>
    /// <exception cref="NotSupportedException">The server has no views.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallViewsAsync(ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation);
}

/// <summary>Runs an agent's <see cref="Follower"/>: decides which questions get views, makes calls, wakes readers. Thread-safe.</summary>
public sealed class ViewFollower : IDisposable
{
    private static readonly TimeSpan s_callLimit = TimeSpan.FromMilliseconds(2 * Publisher.PulseMs);
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<(string Token, ViewTopic Topic), View> _views = new();
    private readonly RecentQuestions _recent = new();
    private readonly ChangeSignal _progress = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Follower _follower;
    private readonly IViewServers _servers;
    private readonly TimeProvider _time;
    private readonly ViewMeters _meters;
    private readonly ITimer _ticks;
    private readonly ITimer _retry;
    private long _writeBarrier;
    private long _hits;

    /// <summary>Creates a follower without views. It makes no call until it has one.</summary>
    public ViewFollower(IViewServers servers, long maxBytes, TimeProvider time, Meter meter)
    {
        (_servers, _time) = (servers, time);
        _follower = new Follower(maxBytes, TokenRights.Decode, static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        _meters = new ViewMeters(meter, () => Figures, () => _follower.Streams);
        Watches = new WatchHub(time);
        _ticks = time.CreateTimer(_ => Run(() => _follower.Tick(NowMs)), null, s_tick, s_tick);
        _retry = time.CreateTimer(_ => Run(static () => { }), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Wakes the readers of a view when it changes, ends, or is no longer current.</summary>
    public WatchHub Watches { get; }

    /// <summary>True while no server accepts a stream.</summary>
    public bool IsDown => _follower.IsDown;

    /// <summary>The present figures.</summary>
    public ViewFigures Figures => new(_follower.Count, _follower.Bytes, Volatile.Read(ref _hits), _follower.Resets,
        _follower.Count == 0 ? 0 : NowMs - _follower.Progress.ReceivedMs);

    private long NowMs => ViewMeters.NowMs(_time);

    /// <summary>Returns the view for a question, or null if the question is to be forwarded. A new view has no content yet.</summary>
    /// <param name="token">The token of the question.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="willRepeat">The question deserves a view although it is the first of its kind.</param>
    /// <param name="waits">The reader waits for a change. It must call <see cref="View.RemoveWaiter"/> on the result.</param>
    public View? Find(string token, ViewTopic topic, bool willRepeat, bool waits)
    {
        if (_views.TryGetValue((token, topic), out View? view))
            return Use(view, waits);
        if (token.Length > FollowRequest.MaxTokenLength || topic.Name.Length > ViewTopic.MaxNameLength)
            return null;
        lock (_gate)
        {
            if (!_views.TryGetValue((token, topic), out view))
            {
                if (!_recent.Admits(token, topic, willRepeat, waits, NowMs) || _follower.IsDown || !_servers.HasViews)
                    return null;
                _views[(token, topic)] = view = _follower.Follow(token, topic, NowMs);
            }

            Use(view, waits);
        }

        Run(static () => { });
        return view;
    }

    /// <summary>Returns a view's content as it is; null before its first snapshot and after its end.</summary>
    public ViewContent? Read(View view) => _follower.Read(view);

    /// <summary>Returns the time since a server has confirmed a content.</summary>
    public TimeSpan AgeOf(ViewContent content) => TimeSpan.FromMilliseconds(NowMs - content.Progress.ReceivedMs);

    /// <summary>Counts a question that a view has answered.</summary>
    public void CountHit()
    {
        Interlocked.Increment(ref _hits);
        _meters.Hits.Add(1);
    }

    /// <summary>Notes that a write has passed this agent. Call it before the write is acknowledged.</summary>
    public void NoteWrite()
    {
        lock (_gate)
            Volatile.Write(ref _writeBarrier, _follower.NextBarrier);
        // The write shows that a server answers again. The next read must not be answered as if none did.
        if (IsDown)
        {
            Run(() =>
            {
                _follower.RetryNow();
                Volatile.Write(ref _writeBarrier, _follower.NextBarrier);
            });
        }
    }

    /// <summary>Waits for the first snapshot of a view. Returns null if it does not come in time.</summary>
    public async ValueTask<ViewContent?> BeginAsync(View view, TimeSpan limit)
    {
        Task late = Task.Delay(limit, _time);
        while (true)
        {
            Task next = _progress.Next;
            if (Read(view) is not null || view.End != ViewEnd.None || _follower.IsDown || late.IsCompleted)
                return Read(view);
            await Task.WhenAny(next, late).ConfigureAwait(false);
        }
    }

    /// <summary>Returns a content with all that was committed before the call; null if no server confirms one.</summary>
    public async ValueTask<ViewContent?> ReadAfterAsync(View view, BarrierKind barrier)
    {
        long number = 0;
        Run(() => number = _follower.IsDown ? 0 : _follower.AskBarrier(barrier));
        // Every call ends in time, with an answer or a failure.
        while (true)
        {
            Task next = _progress.Next;
            ViewContent? content = Read(view);
            if (view.End != ViewEnd.None || _follower.FailedBarrier >= number)
                return null;
            if (content is { IsCurrent: true } current && current.Progress.Barrier >= number)
                return content;
            await next.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns a content that has the writes that passed this agent, unless no server confirms one within <paramref name="limit"/>. Without
    /// such writes it returns at once. Null after the view's end.
    /// </summary>
    public ValueTask<ViewContent?> ReadStaleAsync(View view, TimeSpan limit) =>
        Read(view) is { } content && Math.Max(content.Progress.Barrier, _follower.FailedBarrier) < Volatile.Read(ref _writeBarrier)
            ? ReadOwnWritesAsync(view, limit)
            : new(Read(view));

    /// <summary>Ends all views and their calls.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        Run(static () => { });
        _ticks.Dispose();
        _retry.Dispose();
        Watches.Dispose();
    }

    private async ValueTask<ViewContent?> ReadOwnWritesAsync(View view, TimeSpan limit)
    {
        await ((Task)ReadAfterAsync(view, BarrierKind.Default).AsTask()).WaitAsync(limit, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Read(view);
    }

    private View Use(View view, bool waits)
    {
        view.LastUseMs = NowMs;
        if (waits)
            view.AddWaiter();
        return view;
    }

    /// <summary>Gives the follower an event, and carries out what follows from it.</summary>
    private void Run(Action step)
    {
        List<ViewCall>? calls = null;
        View[] changed;
        bool hasMoved;
        lock (_gate)
        {
            (Progress progress, long failed) = (_follower.Progress, _follower.FailedBarrier);
            step();
            if (_stopping.IsCancellationRequested)
                _follower.EndAll(ViewEnd.Unsupported);
            long now = NowMs;
            while (_follower.NextCall(now) is { } call)
                (calls ??= []).Add(call);
            if (_follower.IsDown && _follower.RetryAtMs > now)
                _retry.Change(TimeSpan.FromMilliseconds(_follower.RetryAtMs - now + 1), Timeout.InfiniteTimeSpan);
            changed = _follower.TakeChanged();
            foreach (View view in changed)
            {
                if (view.End == ViewEnd.None || !_views.TryRemove(KeyValuePair.Create((view.Token, view.Topic), view)))
                    continue;
                _recent.Ended(view, now);
                _meters.Ended.Add(1, ViewMeters.Label(view.End));
            }

            hasMoved = changed.Length > 0 || !ReferenceEquals(progress, _follower.Progress) || failed != _follower.FailedBarrier;
        }

        foreach (ViewCall call in calls ?? [])
            _ = CallAsync(call);
        if (hasMoved)
            _progress.Raise();
        foreach (View view in changed)
        {
            foreach (WatchTopic topic in view.WatchTopics)
                Watches.Wake(topic);
        }
    }

    private async Task CallAsync(ViewCall call)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await _servers.CallViewsAsync(call.Encode(), s_callLimit, _stopping.Token).ConfigureAwait(false);
            Run(() => _follower.OnAnswer(call, answer, NowMs));
        }
        catch (Exception lost) when (lost is IOException or OperationCanceledException or ObjectDisposedException)
        {
            Run(() => _follower.OnFailure(call, NowMs));
        }
        catch (Exception)
        {
            // The server has no views, or none that this agent understands. Forwarding gives the right answers.
            Run(() => _follower.EndAll(ViewEnd.Unsupported));
        }
    }
}
