using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Core.Views.Publishing;

/// <summary>The present as all feeds of a source show it. Each delivery begins with it.</summary>
internal readonly record struct StreamsNow(
    ulong Epoch, long Index, TableIndexes Tables, LeaderContact Leader, long NowMs, DateTimeOffset Now);

/// <summary>The streams of all agents to one source of feeds: takes their calls, and writes deliveries. Not thread-safe.</summary>
internal sealed class AgentStreams(IFeedSource source)
{
    private const int MaxAgents = 100_000;
    private const int MaxViews = 2_000_000;

    /// <summary>Views beyond so many bytes of one delivery must ask again. With one more view, it still fits into a frame.</summary>
    private const int DeliveryBytes = 4 * 1024 * 1024;

    private const int KeptBufferBytes = 64 * 1024;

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
    public void Take(string agent, ViewCall call, bool isConfirmed, Action<byte[]> answer)
    {
        if (call.ResumeIndex is not null)
            Open(agent, call, isConfirmed);
        if (!_subscribers.TryGetValue(agent, out Subscriber? subscriber) || subscriber.Stream != call.Stream)
        {
            answer([]);
            return;
        }

        subscriber.LastCallMs = Now.NowMs;
        if (!call.Waits || subscriber.Waiting is not null || (subscriber.Due.Count > 0 && !HasBacklog))
        {
            answer(Deliver(subscriber, call, isConfirmed));
            return;
        }

        // Each stream has its own period. Otherwise a change that all agents follow would align their pulses.
        subscriber.PulseAtMs = Now.NowMs + (Publisher.PulseMs / 2) + (long)(call.Stream % (Publisher.PulseMs / 2));
        subscriber.Waiting = answer;
        if (subscriber.Due.Count > 0)
            Subscriptions.Woken.Enqueue(subscriber);
    }

    /// <summary>Sends the pulses that are due, and forgets silent streams.</summary>
    public void Tick()
    {
        if (Math.Max(_output.Capacity, _rows.Capacity) > KeptBufferBytes)
            (_output, _rows) = (new(), new());
        foreach (Subscriber subscriber in _subscribers.Values)
        {
            if (subscriber.Waiting is not null && Now.NowMs >= subscriber.PulseAtMs)
                AnswerWaiting(subscriber);
            else if (Now.NowMs - subscriber.LastCallMs > Publisher.SilenceMs)
                Close(subscriber);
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
        if (_subscribers.Count < MaxAgents && (isConfirmed || call.ResumeIndex <= Now.Index))
            _subscribers[agent] = new Subscriber(agent, call.Stream);
    }

    private void Close(Subscriber subscriber)
    {
        _subscribers.Remove(subscriber.Agent);
        foreach (Subscription subscription in subscriber.Subscriptions.Values)
            Subscriptions.End(subscription, ViewEnd.Idle);
        subscriber.Due.Clear();
        subscriber.Waiting?.Invoke([]);
        subscriber.Waiting = null;
    }

    private void AnswerWaiting(Subscriber subscriber)
    {
        if (subscriber.Waiting is not { } answer)
            return;
        subscriber.Waiting = null;
        answer(Deliver(subscriber, call: null, isConfirmed: false));
    }

    private byte[] Deliver(Subscriber subscriber, ViewCall? call, bool isConfirmed)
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
            WriteSnapshot(writer, subscriber, follow, Math.Min(call!.MaxViewBytes, Publisher.MaxViewBytes), ref work);
        // Only refused snapshots have added something since.
        subscriber.Due.Clear();
        return _output.WrittenSpan.ToArray();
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
        else if (due.Version < due.Feed.OldestVersion || _output.WrittenCount > DeliveryBytes)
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

    private void WriteSnapshot(FieldWriter writer, Subscriber subscriber, FollowRequest follow, int maxBytes, ref long work)
    {
        Drop(subscriber, follow.Id);
        // The mesh can hold thousands of these, and must leave room for DNS and the HTTP API.
        double share = follow.Topic.Kind is ViewKind.EndpointSet or ViewKind.Intentions ? 0.75 : 1;
        bool isFull = subscriber.Subscriptions.Count >= share * Publisher.MaxViewsOfAgent || Subscriptions.Count >= share * MaxViews;
        ViewEnd refusal = isFull ? ViewEnd.TooMany : work > DeliveryBytes ? ViewEnd.Lagged : ViewEnd.None;
        if (refusal == ViewEnd.None && Subscriptions.Add(subscriber, follow, out ViewRights? rights, out refusal) is { } added)
        {
            _rows.ResetWrittenCount();
            refusal = added.Feed.WriteSnapshot(new FieldWriter(_rows), follow.Digest, maxBytes, ref work);
            if (refusal == ViewEnd.None)
            {
                ReadOnlySpan<byte> unknownRights = follow.RightsHash == 0 ? rights!.Encoded.Span : [];
                work += unknownRights.Length;
                writer.Int(follow.Id);
                writer.Byte((byte)DeliveryItem.Snapshot);
                writer.Bytes(unknownRights);
                writer.Raw(_rows.WrittenSpan);
                return;
            }

            Drop(subscriber, follow.Id);
        }

        WriteEnd(writer, follow.Id, refusal);
    }

    private void WriteEnd(FieldWriter writer, int id, ViewEnd reason)
    {
        writer.Int(id);
        writer.Byte((byte)DeliveryItem.End);
        writer.Byte((byte)reason);
        OnEnded?.Invoke(reason);
    }
}
