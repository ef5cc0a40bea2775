using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Views;

/// <summary>
/// Runs an agent's <see cref="Follower"/> for each datacenter: decides which questions get views, makes calls, wakes readers. Thread-safe.
/// </summary>
public sealed class ViewFollower : IDisposable
{
    /// <summary>Each has a stream while it has views. An unknown one takes its place until a server has refused it.</summary>
    private const int MaxOtherDatacenters = 64;

    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_readCheck = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ViewKey, View> _views = new();
    private readonly RecentQuestions _recent = new();
    private readonly ChangeSignal _progress = new();
    private readonly List<BarrierRead> _reads = [];
    private readonly Duties _duties;
    private readonly ViewBudget _budget;
    private readonly Follower _own;
    private readonly List<Follower> _followers;
    private readonly IViewServers _servers;
    private readonly TimeProvider _time;
    private readonly ViewMeters _meters;
    private readonly ITimer _retry;
    private readonly ITimer _readCheck;
    private bool _isReadCheckSet;
    private EventLoop? _sendingLoop;
    private long _pastResets;
    private long _pastStreams;
    private readonly ThreadCounter _hits = new();

    /// <summary>Creates a follower without views. It makes no call until it has one.</summary>
    public ViewFollower(IViewServers servers, long maxBytes, TimeProvider time, Meter meter)
    {
        _duties = new Duties(time);
        _servers = servers;
        _time = time;
        var account = new MemoryAccount(MemoryLedger.OfProcess, AccountKind.Views, _ => Evict()) { CeilingBytes = maxBytes };
        _budget = new ViewBudget(maxBytes) { Account = account };
        _followers = [_own = new Follower(_budget, TokenRights.Decode, FollowerCalls.NewStream)];
        _meters = new ViewMeters(meter, () => Figures, () => _pastStreams + Total(static each => each.Streams), () => _followers.Count - 1);
        Watches = new WatchHub(time);
        _duties.Timer("views", () => Run(_own, () => _followers.ForEach(each => each.Tick(NowMs)))).Every(s_tick);
        _retry = _duties.Timer("views", () => Run(_own, static () => { }));
        _readCheck = _duties.Timer("views", CheckReads);
    }

    /// <summary>Wakes the readers of a view when it changes, ends, or is no longer current.</summary>
    public WatchHub Watches { get; }

    /// <summary>True while no server accepts a stream of this datacenter.</summary>
    public bool IsDown => _own.IsDown;

    /// <summary>True from a failed attempt to begin a stream until one succeeds, whatever else the servers answer.</summary>
    public bool LastAttemptFailed => _own.LastAttemptFailed;

    /// <summary>The present figures.</summary>
    public ViewFigures Figures => new(_budget.Views, _budget.Bytes, _hits.Value,
        _pastResets + Total(static each => each.Resets), _own.Count == 0 ? 0 : NowMs - _own.Progress.ReceivedMs);

    private long NowMs => ViewMeters.NowMs(_time);

    /// <summary>Returns the view for a question, or null if the question is to be forwarded. A new view has no content yet.</summary>
    /// <param name="token">The token of the question.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="willRepeat">The question deserves a view although it is the first of its kind.</param>
    /// <param name="waits">The reader waits for a change. It must call <see cref="View.RemoveWaiter"/> on the result.</param>
    /// <param name="datacenter">Another datacenter; empty for the agent's own.</param>
    public View? Find(string token, ViewTopic topic, bool willRepeat, bool waits, string datacenter = "") =>
        Find(token, topic, willRepeat, waits, datacenter, out _);

    /// <summary>The same, and tells whether the view was there before. The rows of a new one may arrive before this returns.</summary>
    public View? Find(string token, ViewTopic topic, bool willRepeat, bool waits, string datacenter, out bool wasKnown)
    {
        var key = new ViewKey(datacenter, token, topic);
        wasKnown = _views.TryGetValue(key, out View? view);
        if (view is not null)
            return Use(view, waits);
        if (token.Length > FollowRequest.MaxTokenLength || topic.Name.Length > ViewTopic.MaxNameLength
            || datacenter.Length > ViewCall.MaxDatacenterLength)
            return null;
        lock (_gate)
        {
            if (!_views.TryGetValue(key, out view))
            {
                if (!_recent.Admits(key, willRepeat, waits, NowMs) || _own.IsDown)
                    return null;
                if (FollowerOf(datacenter) is not { } follower)
                {
                    _meters.Ended.Add(1, ViewMeters.Label(ViewEnd.TooMany));
                    return null;
                }

                _views[key] = view = follower.Follow(token, topic, NowMs);
            }

            Use(view, waits);
        }

        Run(view.Follower, static () => { });
        return view;
    }

    /// <summary>Lets a view that has ended for its rights be opened again at once, for the readers that wait.</summary>
    public void Readmit(View ended)
    {
        lock (_gate)
            _recent.Forget(ViewKey.Of(ended), NowMs);
    }

    /// <summary>Returns a view of this datacenter if it exists. The question does not count towards a new one.</summary>
    public View? FindExisting(string token, ViewTopic topic) =>
        _views.TryGetValue(new ViewKey("", token, topic), out View? view) ? Use(view, waits: false) : null;

    /// <summary>Returns the time since a server has confirmed a content.</summary>
    public TimeSpan AgeOf(ViewContent content) => TimeSpan.FromMilliseconds(NowMs - content.Progress.ReceivedMs);

    /// <summary>Counts a question that a view has answered.</summary>
    public void CountHit()
    {
        _hits.Increment();
        _meters.Hits.Add(1);
    }

    /// <summary>Notes that a write has passed this agent. Call it before the write is acknowledged.</summary>
    /// <param name="isLocal">It is certain that no other datacenter has taken the write.</param>
    public void NoteWrite(bool isLocal = false)
    {
        lock (_gate)
        {
            if (isLocal)
                _own.NoteWrite();
            else
                _followers.ForEach(static each => each.NoteWrite());
        }

        // The write shows that a server answers again. The next read must not be answered as if none did.
        if (IsDown)
        {
            Run(_own, () =>
            {
                _own.RetryNow();
                _own.NoteWrite();
            });
        }
    }

    /// <summary>Waits for the first snapshot of a view. Returns null if it has not begun to arrive in time.</summary>
    public async ValueTask<ViewContent?> BeginAsync(View view, TimeSpan limit)
    {
        Task late = _time.Delay(limit);
        while (true)
        {
            Task next = _progress.Next;
            if (view.Content is not null || view.End != ViewEnd.None || view.Follower.IsDown)
                return view.Content;
            if (late.IsCompleted)
            {
                // A forwarded read would fetch the same rows again, over the same slow link.
                if (!IsUnanswered(view) || !_servers.IsReceiving)
                    return view.Content;
                late = _time.Delay(limit);
            }

            await Task.WhenAny(next, late).ConfigureAwait(false);
        }
    }

    /// <summary>Returns a content with all that was committed before the call; null if no server confirms one.</summary>
    public ValueTask<ViewContent?> ReadAfterAsync(View view, BarrierKind barrier)
    {
        EventLoop? loop = EventLoop.Current;
        BarrierRead read;
        lock (_gate)
        {
            if (view.End != ViewEnd.None || view.Follower.IsDown)
                return default;
            // Every call ends in time, with an answer or a failure.
            _reads.Add(read = new BarrierRead(view, view.Follower.AskBarrier(barrier), loop));
            if (!_isReadCheckSet)
                SetReadCheck();
            if (loop is not null && loop == _sendingLoop)
                return new(read.Task);
            _sendingLoop = loop;
        }

        // All reads of a loop's turn share one call.
        if (loop is null)
            SendBarriers();
        else
            loop.AtEndOfTurn(static views => ((ViewFollower)views!).SendBarriers(), this);
        return new(read.Task);
    }

    /// <summary>
    /// Returns a content that has the writes that passed this agent, unless no server confirms one within <paramref name="limit"/>. Without
    /// such writes it returns at once. Null after the view's end, and if another datacenter does not confirm them.
    /// </summary>
    public ValueTask<ViewContent?> ReadStaleAsync(View view, TimeSpan limit)
    {
        ViewContent? content = view.Content;
        return content is { } had && !HasOwnWrites(view, had) ? ReadOwnWritesAsync(view, limit) : new(content);
    }

    /// <summary>True if a stale read of this content need not wait for writes that passed this agent.</summary>
    public bool HasOwnWrites(View view, ViewContent content) =>
        Math.Max(content.Progress.Barrier, view.Follower == _own ? _own.FailedBarrier : 0) >= view.Follower.WriteBarrier;

    /// <summary>Drops all that came from a state which is known to be replaced.</summary>
    public void StartOver() => Run(_own, () => _followers.ForEach(static each => each.StartOver()));

    /// <summary>Ends all views and their calls.</summary>
    public void Dispose()
    {
        _duties.Dispose();
        Run(_own, static () => { });
        Watches.Dispose();
    }

    private void Evict() => Run(_own, _budget.Evict);

    private bool IsUnanswered(View view)
    {
        lock (_gate)
            return view.Follower.IsUnanswered(view);
    }

    private void SetReadCheck()
    {
        _isReadCheckSet = true;
        _readCheck.Change(s_readCheck, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Deliveries count in their order, so a long one holds up all barriers. A forwarded read passes it.</summary>
    private void CheckReads()
    {
        bool isHeldUp = _servers.IsReceiving;
        lock (_gate)
        {
            if (isHeldUp)
                _reads.RemoveAll(static read => read.TryGiveUp());
            _isReadCheckSet = false;
            if (_reads.Count > 0)
                SetReadCheck();
        }
    }

    private void SendBarriers() => Run(_own, () => _sendingLoop = null);

    private async ValueTask<ViewContent?> ReadOwnWritesAsync(View view, TimeSpan limit)
    {
        Task<ViewContent?> confirming = ReadAfterAsync(view, BarrierKind.Default).AsTask();
        await ((Task)confirming).WithinAsync(limit, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return view.Follower == _own ? view.Content : confirming.IsCompleted ? await confirming.ConfigureAwait(false) : null;
    }

    private View Use(View view, bool waits)
    {
        if (NowMs is var now && view.LastUseMs != now)
            view.LastUseMs = now;
        if (waits)
            view.AddWaiter();
        return view;
    }

    /// <summary>Returns the follower of a datacenter, or a new one; null if there is no room for that.</summary>
    private Follower? FollowerOf(string datacenter)
    {
        foreach (Follower known in _followers)
        {
            if (known.Datacenter == datacenter)
                return known;
        }

        if (_followers.Count > MaxOtherDatacenters)
            return null;
        // Without a stream its requests are forwarded, and fail as the datacenter does.
        var follower = new Follower(_budget, TokenRights.Decode, FollowerCalls.NewStream) { Datacenter = datacenter, PatienceMs = 0 };
        follower.NoteWrite();
        _followers.Add(follower);
        return follower;
    }

    private long Total(Func<Follower, long> figure)
    {
        long total = 0;
        lock (_gate)
        {
            foreach (Follower follower in _followers)
                total += figure(follower);
        }

        return total;
    }

    /// <summary>Gives a follower an event, and carries out what follows from it. That may concern the views of the others.</summary>
    private void Run(Follower target, Action step)
    {
        List<Tuple<Follower, ViewCall>>? calls = null;
        List<View>? changed = null;
        bool hasMoved;
        using EventLoop.Batch wakes = EventLoop.BeginBatch();
        lock (_gate)
        {
            (Progress progress, long failed) = (target.Progress, target.FailedBarrier);
            step();
            long now = NowMs;
            for (int i = _followers.Count - 1; i >= 0; i--)
            {
                Follower follower = _followers[i];
                if (_duties.Stopping.IsCancellationRequested)
                    follower.EndAll(ViewEnd.Unsupported);
                while (follower.NextCall(now) is { } call)
                    (calls ??= []).Add(Tuple.Create(follower, call));
                if (follower.TakeChanged() is { Length: > 0 } views)
                    (changed ??= []).AddRange(views);
                if (follower == _own || follower.Count > 0)
                    continue;
                _followers.RemoveAt(i);
                (_pastResets, _pastStreams) = (_pastResets + follower.Resets, _pastStreams + follower.Streams);
            }

            if (_own.IsDown && _own.RetryAtMs > now)
                _retry.Change(TimeSpan.FromMilliseconds(_own.RetryAtMs - now + 1), Timeout.InfiniteTimeSpan);
            changed?.ForEach(ForgetIfEnded);
            hasMoved = changed is not null || !ReferenceEquals(progress, target.Progress) || failed != target.FailedBarrier;
            if (hasMoved)
                _reads.RemoveAll(static read => read.TryResume());
        }

        calls?.ForEach(Send);
        if (hasMoved)
            _progress.Raise();
        changed?.ForEach(Wake);
    }

    private void ForgetIfEnded(View view)
    {
        if (view.End == ViewEnd.None || !_views.TryRemove(KeyValuePair.Create(ViewKey.Of(view), view)))
            return;
        _recent.Ended(view, NowMs);
        _meters.Ended.Add(1, ViewMeters.Label(view.End));
    }

    private void Wake(View view)
    {
        foreach (WatchTopic topic in view.WatchTopics)
            Watches.Wake(topic);
    }

    private void Send(Tuple<Follower, ViewCall> call) => _duties.Track("views",
        FollowerCalls.MakeAsync(_servers, call.Item1, call.Item2, step => Run(call.Item1, step), _time, _duties.Stopping));
}
