using Praetor.Core.Codec;
using Praetor.Core.Views.Publishing;

namespace Praetor.Core.Views.Following;

/// <summary>
/// An agent's end of its stream: which calls to make, and what their answers mean. After each event, send all of <see cref="NextCall"/>
/// and wake the readers of <see cref="TakeChanged"/>. Pure. Only <see cref="Read"/> and the numbers of barriers are thread-safe.
/// </summary>
/// <param name="budget">Limits its views, together with those of other followers.</param>
/// <param name="readRights">Decodes the rights that a server has sent.</param>
/// <param name="newStream">Returns a number that others cannot guess.</param>
public sealed class Follower(ViewBudget budget, Func<byte[], ViewRights> readRights, Func<ulong> newStream)
{
    private const int FirstPauseMs = 50;

    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(FirstPauseMs), TimeSpan.FromSeconds(1));

    private readonly ViewTable _views = new(budget, readRights);
    private OpenStream? _stream;
    private BarrierKind _wanted;
    private long _nextBarrier = 1;
    private long _failedBarrier;
    private long _writeBarrier;
    private volatile int _failures;

    /// <summary>The datacenter whose views the servers relay; empty for their own.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>If an attempt to begin a stream fails so long after the last delivery, all views end. Null keeps them.</summary>
    public int? PatienceMs { get; init; }

    /// <summary>Number of views.</summary>
    public int Count => _views.Count;

    /// <summary>An estimate of their memory.</summary>
    public long Bytes => _views.Bytes;

    /// <summary>Number of times that a view was too far behind, and had to ask for what differs.</summary>
    public long Resets => _views.Resets;

    /// <summary>Number of streams that a server has accepted.</summary>
    public long Streams { get; private set; }

    /// <summary>How far the stream has come.</summary>
    public Progress Progress => _views.Published.Progress;

    /// <summary>The number of the first barrier after the last <see cref="NoteWrite"/>.</summary>
    public long WriteBarrier => Volatile.Read(ref _writeBarrier);

    /// <summary>Barriers up to this number must not be waited for any longer.</summary>
    public long FailedBarrier => Volatile.Read(ref _failedBarrier);

    /// <summary>True from a failed attempt to begin a stream until one succeeds.</summary>
    public bool IsDown => _failures > 0;

    /// <summary>Unlike <see cref="IsDown"/>, it stays true after <see cref="RetryNow"/>.</summary>
    public bool LastAttemptFailed { get; private set; }

    /// <summary>When the next attempt is due while <see cref="IsDown"/>.</summary>
    public long RetryAtMs { get; private set; }

    /// <summary>Its views keep their rows encoded, and note which have changed.</summary>
    internal bool IsRelay { get; init; }

    /// <summary>The epoch of the last stream; null before the first.</summary>
    internal ulong? Epoch { get; private set; }

    /// <summary>Returns a view's content; null before its first snapshot and after its end.</summary>
    public ViewContent? Read(View view)
    {
        HeldViews held = _views.Published;
        return held.ByView.TryGetValue(view, out HeldView? found) ? new ViewContent(found, held.Progress) : null;
    }

    /// <summary>Begins a view. It may have ended at once.</summary>
    public View Follow(string token, ViewTopic topic, long nowMs) => _views.Add(this, token, topic, nowMs);

    /// <summary>True if a call has asked for rows of this view, and its answer has not arrived.</summary>
    public bool IsUnanswered(View view) => _stream is { Asking: { } asking } stream
        && (asking.Follows.Any(follow => follow.Id == view.Id) || _views.AwaitsPiecesOf(view))
        && !stream.Early.Exists(static early => !early.Call.Waits);

    /// <summary>Notes a write that later reads must not miss.</summary>
    public void NoteWrite() => Volatile.Write(ref _writeBarrier, _nextBarrier);

    /// <summary>Asks for a barrier. It holds for a view when that is current and its progress has the returned number.</summary>
    public long AskBarrier(BarrierKind barrier)
    {
        Want(barrier);
        return _nextBarrier;
    }

    /// <summary>Returns the next call to make, or null.</summary>
    public ViewCall? NextCall(long nowMs)
    {
        if (_views.Count == 0)
            Forget();
        else if (_stream is null && nowMs >= RetryAtMs)
            return Ask(_stream = new OpenStream(newStream()), resumeIndex: Progress.Index, nowMs);
        if (_stream is not { Applied: > 0 } stream)
            return null;
        bool hasNews = _views.ToFollow.Count > 0 || _views.ToDrop.Count > 0 || _views.AwaitsPieces;
        if (stream.Asking is null && (_wanted != BarrierKind.None || hasNews))
            return Ask(stream, resumeIndex: null, nowMs);
        return stream.Waiting is null ? stream.Waiting = new ViewCall(stream.Id) { Datacenter = Datacenter, Waits = true } : null;
    }

    /// <summary>Takes the answer to a call.</summary>
    /// <exception cref="InvalidDataException">Malformed. All views have ended.</exception>
    public void OnAnswer(ViewCall call, ReadOnlyMemory<byte> answer, long nowMs) => Receive(new(call, answer, null), nowMs);

    /// <summary>Takes a delivery after which the waiting call stays open.</summary>
    /// <param name="call">That call.</param>
    /// <param name="delivery">The delivery.</param>
    /// <param name="grant">Sends credit on that call, now or at a later event. It must not call this object.</param>
    /// <param name="nowMs">A monotonic clock.</param>
    /// <exception cref="InvalidDataException">Malformed, or beyond the credit. All views have ended.</exception>
    public void OnPush(ViewCall call, ReadOnlyMemory<byte> delivery, Action<byte> grant, long nowMs) =>
        Receive(new(call, delivery, grant), nowMs);

    /// <summary>An answer is lost, maybe with changes. A new stream begins at once, unless this was the attempt at one.</summary>
    public void OnFailure(ViewCall call, long nowMs)
    {
        if (_stream is not { } stream || stream.Id != call.Stream)
            return;
        _stream = null;
        Want(stream.Asking?.Barrier ?? BarrierKind.None);
        // A snapshot or piece that a server cannot send would make every further stream fail, too.
        if (stream.Asking is { } asking && nowMs - stream.AskedMs > Publisher.PulseMs)
            _views.EndLate(asking.Follows);
        _views.LeaveAll();
        _views.Publish();
        // The second delivery shows that the server keeps the stream. Otherwise agent and server could start anew without a pause.
        if (stream.Applied > 1 || (stream.Applied > 0 && nowMs - stream.OpenedMs >= FirstPauseMs))
            return;
        LastAttemptFailed = true;
        RetryAtMs = nowMs + (long)s_backoff.After(++_failures).TotalMilliseconds;
        FailBarriers();
        if (PatienceMs is { } patienceMs && (Progress.Index == 0 || nowMs - Progress.ReceivedMs >= patienceMs))
            EndAll(ViewEnd.Unreachable);
    }

    /// <summary>A server has answered something else, so the next attempt need not wait.</summary>
    public void RetryNow() => (_failures, RetryAtMs) = (0, 0);

    /// <summary>Ends idle views. Without a server they are kept, since they could not be fetched again.</summary>
    public void Tick(long nowMs)
    {
        if (!IsDown)
            _views.EndIdle(nowMs);
        _views.Publish();
    }

    /// <summary>Ends all views.</summary>
    public void EndAll(ViewEnd reason)
    {
        _views.EndAll(reason);
        _views.Publish();
        Forget();
    }

    /// <summary>Ends all views, and forgets the history that they came from. Later views then fit any server.</summary>
    public void StartOver()
    {
        (Epoch, _views.Progress) = (null, HeldViews.None.Progress);
        EndAll(ViewEnd.Replaced);
    }

    /// <summary>Returns the views whose content, standing or end has changed since the last time.</summary>
    public View[] TakeChanged()
    {
        View[] changed = [.. _views.Changed];
        _views.Changed.Clear();
        return changed;
    }

    /// <summary>Ends one view.</summary>
    internal void End(View view, ViewEnd reason)
    {
        _views.End(view, reason);
        _views.Publish();
    }

    private static long NumberOf(ReadOnlyMemory<byte> answer) => new FieldReader(answer.Span).Index();

    private void Want(BarrierKind barrier) => _wanted = barrier > _wanted ? barrier : _wanted;

    private void FailBarriers()
    {
        Volatile.Write(ref _failedBarrier, Interlocked.Increment(ref _nextBarrier) - 1);
        _wanted = BarrierKind.None;
    }

    /// <summary>Without views there is no stream. The server forgets it when the calls stop.</summary>
    private void Forget()
    {
        if (_wanted != BarrierKind.None || _stream?.Asking?.Barrier > BarrierKind.None)
            FailBarriers();
        _stream = null;
        RetryNow();
        _views.LeaveAll();
    }

    private ViewCall Ask(OpenStream stream, long? resumeIndex, long nowMs)
    {
        stream.AskedMs = nowMs;
        var follows = new List<FollowRequest>();
        while (follows.Count < ViewCall.MaxFollows && _views.ToFollow.TryDequeue(out View? view))
        {
            if (view.End == ViewEnd.None)
                follows.Add(_views.RequestFor(view));
        }

        // A new server may be behind the last one, and a new view must not be older than the forwarded answers before it.
        if (follows.Count > 0 || _views.AwaitsPieces)
        {
            Want(BarrierKind.Default);
            _views.ToDrop.Add(ViewCall.PieceMark);
        }

        stream.Asking = new ViewCall(stream.Id)
        {
            Datacenter = Datacenter,
            ResumeIndex = resumeIndex,
            Barrier = _wanted,
            MaxViewBytes = (int)Math.Min(budget.MaxBytes / 4, Publisher.MaxViewBytes),
            Follows = follows,
            Drops = [.. _views.ToDrop],
        };
        if (_wanted != BarrierKind.None)
            stream.AskedBarrier = Interlocked.Increment(ref _nextBarrier) - 1;
        _wanted = BarrierKind.None;
        _views.ToDrop.Clear();
        return stream.Asking;
    }

    private void Receive(Arrival arrival, long nowMs)
    {
        if (_stream is not { } stream || stream.Id != arrival.Call.Stream || arrival.Bytes.IsEmpty)
        {
            arrival.Grant?.Invoke(Credit.Leave);
            OnFailure(arrival.Call, nowMs);
            return;
        }

        try
        {
            stream.Early.Add(arrival);
            while (_stream == stream && stream.Early.Find(early => NumberOf(early.Bytes) == stream.Applied) is { } next)
            {
                stream.Early.Remove(next);
                Apply(stream, next, nowMs);
            }

            // Each call's deliveries come in order, so only those of one can be early. Nothing is granted for them yet.
            if (stream.Early is [var first, ..]
                && (stream.Applied == 0 || stream.Early.Count > Credit.Window || first.Call.Waits != stream.Early[^1].Call.Waits))
                throw new InvalidDataException("a delivery is missing");
        }
        catch (InvalidDataException)
        {
            EndAll(ViewEnd.Unsupported);
            throw;
        }

        budget.Evict();
        _views.Publish();
    }

    private void Apply(OpenStream stream, Arrival arrival, long nowMs)
    {
        ViewCall call = arrival.Call;
        var reader = new FieldReader(arrival.Bytes.Span);
        Delivery delivery = Delivery.Read(ref reader);
        if (stream.Applied++ == 0 && !Open(stream, delivery, nowMs))
            return;
        Progress before = _views.Progress;
        long barrier = before.Barrier;
        if (arrival.Grant is { } grant)
            stream.Owe(Credit.CostOf(arrival.Bytes.Length), grant, nowMs);
        else if (call.Waits)
            (stream.Waiting, stream.Owed) = (null, 0);
        else
            stream.Asking = null;
        if (call.Barrier != BarrierKind.None && delivery.IsConfirmed)
            barrier = stream.AskedBarrier;
        else if (call.Barrier != BarrierKind.None)
            Volatile.Write(ref _failedBarrier, stream.AskedBarrier);
        _views.Progress = new Progress(delivery.Index, barrier, nowMs, delivery.Leader) { Tables = delivery.Tables.After(before.Tables) };
        while (!reader.AtEnd)
            _views.Apply(ref reader, before);
        // Default waits must not sleep in a view that no leader stands behind.
        if (delivery.Leader.IsLost && !before.Leader.IsLost && !IsRelay)
            _views.Changed.AddRange(_views.All);
    }

    /// <summary>Returns false if the server has another history than the views. They end, and their indexes with them.</summary>
    private bool Open(OpenStream stream, in Delivery first, long nowMs)
    {
        bool isReplaced = (Epoch is { } known && known != first.Epoch) || first.Index < Progress.Index;
        (Epoch, _failures, LastAttemptFailed, stream.OpenedMs) = (first.Epoch, 0, false, nowMs);
        Streams++;
        if (!isReplaced)
            return true;
        _views.Progress = HeldViews.None.Progress;
        EndAll(ViewEnd.Replaced);
        return false;
    }

    /// <summary>A delivery. Only one that was pushed has a way to grant.</summary>
    private sealed record Arrival(ViewCall Call, ReadOnlyMemory<byte> Bytes, Action<byte>? Grant);

    private sealed class OpenStream(ulong id)
    {
        private long _grantedMs;

        public ulong Id => id;

        /// <summary>Number of deliveries that are applied.</summary>
        public long Applied { get; set; }

        public long OpenedMs { get; set; }

        /// <summary>The call that waits for changes.</summary>
        public ViewCall? Waiting { get; set; }

        /// <summary>The other call.</summary>
        public ViewCall? Asking { get; set; }

        public long AskedMs { get; set; }

        /// <summary>Number of the last barrier that was sent.</summary>
        public long AskedBarrier { get; set; }

        /// <summary>Deliveries that have overtaken another.</summary>
        public List<Arrival> Early { get; } = [];

        /// <summary>The credit that applied pushes have taken since the last grant.</summary>
        public int Owed { get; set; }

        public void Owe(int cost, Action<byte> grant, long nowMs)
        {
            if (!Credit.IsDue(Owed += cost, nowMs - _grantedMs))
                return;
            grant(byte.CreateSaturating(Owed));
            (Owed, _grantedMs) = (0, nowMs);
        }
    }
}
