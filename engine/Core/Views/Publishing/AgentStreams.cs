using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Core.Views.Publishing;

/// <summary>The present as all feeds of a source show it. Each delivery begins with it.</summary>
internal readonly record struct StreamsNow(
    ulong Epoch, long Index, TableIndexes Tables, LeaderContact Leader, long NowMs, DateTimeOffset Now);

/// <summary>The streams of all agents to one source of feeds: takes their calls, and writes deliveries. Not thread-safe.</summary>
/// <param name="source">The feeds.</param>
/// <param name="pieceBytes">A longer view travels in pieces of about this length.</param>
/// <param name="shards">Number of objects that share the limits of a server.</param>
internal sealed class AgentStreams(IFeedSource source, int pieceBytes, int shards = 1)
{
    private const int MaxAgents = 100_000;
    private const int MaxViews = 2_000_000;

    private const int KeptBufferBytes = 64 * 1024;

    /// <summary>The slowest link for which a stream outlasts a long delivery: 64 kbit/s.</summary>
    private const int SlowBytesPerMs = 8;

    /// <summary>Views beyond so many bytes of one delivery must ask again. With one more view, it still fits into a frame.</summary>
    private readonly int _deliveryBytes = Math.Min(4 * 1024 * 1024, pieceBytes);

    private readonly Dictionary<string, Subscriber> _subscribers = new(StringComparer.Ordinal);
    private ArrayBufferWriter<byte> _output = new();
    private ArrayBufferWriter<byte> _rows = new();

    public Subscriptions Subscriptions { get; } = new(source);

    /// <summary>The owner sets it together with each step of the feeds.</summary>
    public StreamsNow Now { get; set; } = new(0, 0, TableIndexes.None, default, 0, default);

    /// <summary>Number of agents with a stream.</summary>
    public int Agents => _subscribers.Count;

    /// <summary>True if <see cref="AnswerDue"/> has left agents for its next call.</summary>
    public bool HasBacklog => Subscriptions.Woken.Count > 0;

    /// <summary>Called for each view that this server refuses or ends.</summary>
    public Action<ViewEnd>? OnEnded { get; set; }

    /// <summary>Called for each stream whose agent does not keep up with pushes.</summary>
    public Action<StreamDrop>? OnDropped { get; set; }

    /// <summary>Called after each push, where an agent that polls would make its next call.</summary>
    public Action<Subscriber>? OnPushed { get; set; }

    /// <summary>Returns the stream of an agent, or null.</summary>
    public Subscriber? Find(string agent) => _subscribers.GetValueOrDefault(agent);

    /// <summary>Answers the waiting calls of at most so many agents that something is due for.</summary>
    public void AnswerDue(int maxAgents)
    {
        while (maxAgents-- > 0 && Subscriptions.Woken.TryDequeue(out Subscriber? next))
        {
            if (next.Due.Count > 0)
                AnswerWaiting(next);
        }
    }

    /// <summary>Takes a call, and answers it now or later, exactly once.</summary>
    public void Take(string agent, ViewCall call, bool isConfirmed, Action<byte[]> answer, PushDelivery? push)
    {
        if (call.ResumeIndex is not null)
            Open(agent, call, isConfirmed);
        if (!_subscribers.TryGetValue(agent, out Subscriber? subscriber) || subscriber.Stream != call.Stream)
        {
            answer([]);
            return;
        }

        subscriber.LastCallMs = Now.NowMs;
        if (!call.Waits || subscriber.Waiting is not null)
        {
            answer(Deliver(subscriber, call, isConfirmed).ToArray());
            return;
        }

        (subscriber.Waiting, subscriber.Push, subscriber.Credit) = (answer, push, Credit.Window);
        PlanPulse(subscriber);
        CatchUp(subscriber);
    }

    /// <summary>Takes a grant for the call that came with <paramref name="push"/>.</summary>
    public void Grant(string agent, PushDelivery push, byte credit)
    {
        if (Find(agent) is not { } subscriber || subscriber.Push != push)
            return;
        bool hadNone = subscriber.Credit <= 0;
        (subscriber.Credit, subscriber.LastCallMs) = (Math.Min(subscriber.Credit + credit, Credit.Window), Now.NowMs);
        if (credit == Credit.Leave)
            Close(subscriber);
        else if (hadNone)
            CatchUp(subscriber);
    }

    /// <summary>Sends the pulses that are due, and forgets silent streams.</summary>
    public void Tick()
    {
        if (Math.Max(_output.Capacity, _rows.Capacity) > KeptBufferBytes)
            (_output, _rows) = (new(), new());
        foreach (Subscriber subscriber in _subscribers.Values)
        {
            if (Now.NowMs >= subscriber.PulseAtMs && subscriber is { Waiting: not null, Push: null })
                AnswerWaiting(subscriber);
            else if (Now.NowMs - Math.Max(subscriber.LastCallMs, subscriber.ReceivingUntilMs) > Publisher.SilenceMs)
                Close(subscriber, subscriber.Push is null ? null : StreamDrop.NoCredit);
            else if (Now.NowMs >= subscriber.PulseAtMs)
                AnswerWaiting(subscriber);
        }
    }

    /// <summary>Ends all streams. Their agents resume, here or elsewhere.</summary>
    public void CloseAll()
    {
        foreach (Subscriber subscriber in _subscribers.Values)
            Close(subscriber);
    }

    /// <summary>
    /// An agent may be ahead of this server. If a barrier has confirmed the state nevertheless, the agent has its index from another
    /// history, and starts again.
    /// </summary>
    private void Open(string agent, ViewCall call, bool isConfirmed)
    {
        if (_subscribers.TryGetValue(agent, out Subscriber? earlier))
            Close(earlier);
        if (_subscribers.Count < MaxAgents / shards && (isConfirmed || call.ResumeIndex <= Now.Index))
            _subscribers[agent] = new Subscriber(agent, call.Stream);
    }

    private void Close(Subscriber subscriber, StreamDrop? drop = null)
    {
        if (drop is { } reason)
            OnDropped?.Invoke(reason);
        _subscribers.Remove(subscriber.Agent);
        foreach (Subscription subscription in subscriber.Subscriptions.Values)
            Subscriptions.End(subscription, ViewEnd.Idle);
        subscriber.Due.Clear();
        EndWaiting(subscriber, []);
    }

    private static void EndWaiting(Subscriber subscriber, byte[] answer)
    {
        subscriber.Waiting?.Invoke(answer);
        (subscriber.Waiting, subscriber.Push) = (null, null);
    }

    /// <summary>Each stream has its own period. Otherwise a change that all agents follow would align their pulses.</summary>
    private void PlanPulse(Subscriber subscriber) =>
        subscriber.PulseAtMs = Now.NowMs + (Publisher.PulseMs / 2) + (long)(subscriber.Stream % (Publisher.PulseMs / 2));

    /// <summary>Sends what became due while the agent could take nothing, but not ahead of other agents.</summary>
    private void CatchUp(Subscriber subscriber)
    {
        if (subscriber.Due.Count > 0 && HasBacklog)
            Subscriptions.Woken.Enqueue(subscriber);
        else if (subscriber.Due.Count > 0)
            AnswerWaiting(subscriber);
    }

    private void AnswerWaiting(Subscriber subscriber)
    {
        if (subscriber.Waiting is null || subscriber.Credit <= 0)
            return;
        ReadOnlySpan<byte> delivery = Deliver(subscriber, call: null, isConfirmed: false);
        subscriber.Credit -= Credit.CostOf(delivery.Length);
        PlanPulse(subscriber);
        if (subscriber.Push is not { } push || delivery.Length > Credit.MaxPushBytes)
            EndWaiting(subscriber, delivery.ToArray());
        else if (push(delivery))
            OnPushed?.Invoke(subscriber);
        else
            Close(subscriber, StreamDrop.Unsent);
    }

    /// <summary>The result is valid until the next delivery.</summary>
    private ReadOnlySpan<byte> Deliver(Subscriber subscriber, ViewCall? call, bool isConfirmed)
    {
        _output.ResetWrittenCount();
        var writer = new FieldWriter(_output);
        new Delivery(subscriber.Deliveries++, Now.Epoch, Now.Index, Now.Tables, isConfirmed, Now.Leader).Write(writer);
        foreach (int id in call?.Drops ?? [])
            Drop(subscriber, id);
        foreach (Subscription due in subscriber.Due)
            WriteDue(writer, subscriber, due);
        subscriber.Due.Clear();
        long work = _output.WrittenCount;
        foreach (FollowRequest follow in call?.Follows ?? [])
            WriteSnapshot(writer, subscriber, follow, call!, ref work);
        if (call is { TakesPieces: true } && work <= _deliveryBytes)
            WritePiece(writer, subscriber, ref work);
        // Only refused snapshots and pieces have added something since.
        subscriber.Due.Clear();
        if (_output.WrittenCount > Credit.MaxPushBytes)
            subscriber.ReceivingUntilMs = Math.Max(subscriber.ReceivingUntilMs, Now.NowMs + (_output.WrittenCount / SlowBytesPerMs));
        return _output.WrittenSpan;
    }

    /// <summary>Ends a view without telling its agent.</summary>
    private void Drop(Subscriber subscriber, int id)
    {
        if (!subscriber.Subscriptions.Remove(id, out Subscription? subscription))
            return;
        Subscriptions.End(subscription, ViewEnd.Idle);
        subscription.IsDue = false;
    }

    private void WriteDue(FieldWriter writer, Subscriber subscriber, Subscription due)
    {
        if (!due.IsDue)
            return;
        if (due.Token.ExpirationTime <= Now.Now)
            Subscriptions.End(due, ViewEnd.Rights);
        else if (due.End == ViewEnd.None && due.Feed.Refresh() is not ViewEnd.None and var refusal)
            Subscriptions.End(due, refusal);
        else if (due.Version < due.Feed.OldestVersion || _output.WrittenCount > _deliveryBytes)
            Subscriptions.End(due, ViewEnd.Lagged);
        due.IsDue = false;
        if (due.End != ViewEnd.None)
        {
            subscriber.Subscriptions.Remove(due.Id);
            WriteEnd(writer, due.Id, due.End);
            return;
        }

        writer.Int(due.Id);
        writer.Byte((byte)DeliveryItem.Changes);
        due.Feed.WriteChanges(writer, due.Version);
        due.Version = due.Feed.Version;
        due.Feed.Behind--;
        due.Feed.Trim();
    }

    private void WriteSnapshot(FieldWriter writer, Subscriber subscriber, FollowRequest follow, ViewCall call, ref long work)
    {
        Drop(subscriber, follow.Id);
        // The mesh can hold thousands of these, and must leave room for DNS and the HTTP API.
        double share = follow.Topic.Kind is ViewKind.EndpointSet or ViewKind.Intentions ? 0.75 : 1;
        bool isFull = subscriber.Subscriptions.Count >= share * Publisher.MaxViewsOfAgent
            || Subscriptions.Count >= share * MaxViews / shards;
        if (isFull || work > _deliveryBytes)
        {
            WriteEnd(writer, follow.Id, isFull ? ViewEnd.TooMany : ViewEnd.Lagged);
            return;
        }

        if (Subscriptions.Add(subscriber, follow, out ViewRights? rights, out ViewEnd refusal) is { } added)
        {
            refusal = BeginRows(added, follow.Digest, call, ref work);
            if (refusal == ViewEnd.None)
            {
                ReadOnlySpan<byte> unknownRights = follow.RightsHash == 0 ? rights!.Encoded.Span : [];
                work += unknownRights.Length;
                writer.Int(follow.Id);
                writer.Byte((byte)(added.Unsent is null ? DeliveryItem.Snapshot : DeliveryItem.Outline));
                writer.Bytes(unknownRights);
                writer.Raw(_rows.WrittenSpan);
                return;
            }

            Drop(subscriber, follow.Id);
        }

        WriteEnd(writer, follow.Id, refusal);
    }

    /// <summary>Puts the snapshot into the buffer for rows, or its outline if it is longer than a piece.</summary>
    private ViewEnd BeginRows(Subscription added, IReadOnlyList<ulong> digest, ViewCall call, ref long work)
    {
        int maxBytes = Math.Min(call.MaxViewBytes, Publisher.MaxViewBytes);
        _rows.ResetWrittenCount();
        ViewEnd refusal = added.Feed.WriteSnapshot(new FieldWriter(_rows), digest, maxBytes, pieceBytes, ref work);
        if (refusal != ViewEnd.TooLarge || pieceBytes >= maxBytes)
            return refusal;
        refusal = added.Feed.WriteOutline(new FieldWriter(_rows), digest, maxBytes, ref work, out UnsentSlices? unsent);
        added.Unsent = unsent is { IsEmpty: false } ? unsent : null;
        return refusal;
    }

    /// <summary>Writes the next piece of one view, if there is any. All changes before it have been written.</summary>
    private void WritePiece(FieldWriter writer, Subscriber subscriber, ref long work)
    {
        if (subscriber.Subscriptions.Values.FirstOrDefault(static each => each.Unsent is not null) is not { Unsent: { } unsent } view)
            return;
        _rows.ResetWrittenCount();
        ViewEnd refusal = view.Token.ExpirationTime <= Now.Now
            ? ViewEnd.Rights
            : view.Feed.WritePiece(new FieldWriter(_rows), unsent.TakePiece(pieceBytes), ref work);
        if (refusal != ViewEnd.None)
        {
            Drop(subscriber, view.Id);
            WriteEnd(writer, view.Id, refusal);
            return;
        }

        view.Unsent = unsent.IsEmpty ? null : unsent;
        writer.Int(view.Id);
        writer.Byte((byte)(unsent.IsEmpty ? DeliveryItem.LastPiece : DeliveryItem.Changes));
        writer.Raw(_rows.WrittenSpan);
    }

    private void WriteEnd(FieldWriter writer, int id, ViewEnd reason)
    {
        writer.Int(id);
        writer.Byte((byte)DeliveryItem.End);
        writer.Byte((byte)reason);
        OnEnded?.Invoke(reason);
    }
}
